#!/bin/bash
# Makes what the case `docker` needs on a machine that reaches no registry of images and no proxy of Go modules.
#
# stand_ins.sh chaincode FOLDER   the chaincode of go/ as a module whose dependencies are vendored
# stand_ins.sh images             images in podman's storage under the names of fabric-baseos, fabric-ccenv and fabric-nodeenv
#
# The images hold this machine's busybox, gcc, Go and Node.js. Their builds need no network: the one for Go has the shim
# compiled already, and the one for Node.js has the modules of asset-transfer-basic. FABRIC_SOURCE names a checkout of Fabric 3.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
names=hyperledger/fabric

chaincode() {
  mkdir -p "$1" && cd "$1"
  cp "$here/go/main.go" "$FABRIC_SOURCE/go.sum" .
  sed 's#^module .*#module example.com/values#; /^tool (/,/^)/d; /^tool /d' "$FABRIC_SOURCE/go.mod" > go.mod
  (cd "$FABRIC_SOURCE" && go list -deps -f '{{if not .Standard}}vendor/{{.ImportPath}}{{end}}' github.com/hyperledger/fabric-chaincode-go/v2/shim |
    xargs -I{} find {} -maxdepth 1 -type f | tar cf - -T - vendor/modules.txt) | tar xf -
}

copy() { tar cf - --no-recursion -T - 2> /dev/null | tar xf - -C "$root" --keep-directory-symlink; } # the paths of standard input
libraries() { # libraries PROGRAM...
  { ldd "$@" 2> /dev/null || true; } | grep -o '\s/\S*' | sort -u | while read -r file; do cp -L --remove-destination --parents "$file" "$root"; done
}
import() { local name=$1; shift; tar cf - -C "$root" . | podman import -q "$@" - "$name" > /dev/null; }

begin() { # a shell, and the user that Fabric's images have
  root=$work/$1
  mkdir -p "$root"/{etc,tmp,home/chaincode,usr/{bin,lib,lib64,local/bin,local/src}}
  chmod 1777 "$root/tmp"
  for folder in bin lib lib64; do ln -s usr/$folder "$root/$folder"; done
  cp /bin/busybox "$root/bin" && libraries /bin/busybox
  for name in $(busybox --list | grep -vx 'busybox\|ar'); do ln -s busybox "$root/bin/$name"; done
  printf 'root:x:0:0::/root:/bin/sh\nchaincode:x:500:500::/home/chaincode:/bin/sh\n' > "$root/etc/passwd"
  printf 'root:x:0:\nchaincode:x:500:\n' > "$root/etc/group"
}

baseos() {
  begin baseos
  import $names-baseos:3.1 -c 'USER chaincode' -c 'ENV PATH=/usr/local/bin:/usr/bin'
}

ccenv() {
  begin ccenv
  dpkg -L gcc gcc-12 cpp-12 libgcc-12-dev libc6-dev linux-libc-dev binutils "binutils-$(gcc -dumpmachine | tr _ -)" |
    grep '^/usr/\(bin\|lib\|include\)' | grep -v 'lto1\|lto-dump\|san\.' | copy
  libraries /usr/bin/{gcc,ld,ld.gold,as} "$(gcc -print-prog-name=cc1)"
  cp -rL "$(go env GOROOT)" "$root/usr/local/go" && rm -rf "$root"/usr/local/go/{test,api,doc}
  mkdir -p "$root"/chaincode/{input,output}
  (chaincode "$root/chaincode/input/src")
  chown -R 500:500 "$root/chaincode" "$root/home/chaincode"
  local settings=(PATH=/usr/local/go/bin:/usr/bin CC=gcc CGO_ENABLED=1 GOTOOLCHAIN=local GOTELEMETRY=off)
  podman run --rm --network none --user 500 --workdir /chaincode/input/src "${settings[@]/#/--env=}" --rootfs "$root" go build -o /dev/null .
  rm -r "$root/chaincode/input/src"
  import $names-ccenv:3.1 -c 'USER chaincode' "${settings[@]/#/--change=ENV }"
}

nodeenv() {
  begin nodeenv
  cp -L "$(command -v node)" "$root/usr/bin" && libraries "$root/usr/bin/node"
  cp -rL "$(npm root -g)/npm" "$root/usr/lib/npm" && ln -s ../lib/npm/bin/npm-cli.js "$root/usr/bin/npm"
  mkdir -p "$root"/chaincode/{input,output,modules}
  npm install --silent --prefix "$root/chaincode/modules" fabric-shim@2.5 fabric-contract-api@2.5 json-stringify-deterministic@1 sort-keys-recursive@2
  printf '#!/bin/sh\ncp -a /chaincode/modules/node_modules /chaincode/input/src/. /chaincode/output\n' > "$root/chaincode/build.sh"
  printf '#!/bin/sh\ncd /usr/local/src && exec npm start -- "$@"\n' > "$root/chaincode/start.sh"
  chmod +x "$root"/chaincode/*.sh
  import $names-nodeenv:2.5 -c 'ENV PATH=/usr/local/bin:/usr/bin' -c 'ENV NPM_CONFIG_UPDATE_NOTIFIER=false'
}

case ${1:-} in
  chaincode) chaincode "$2" ;;
  images)
    work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT
    for image in baseos:3.1 nodeenv:2.5 ccenv:3.1; do podman image exists $names-$image || ${image%:*}; done
    for image in baseos ccenv; do podman tag $names-$image:3.1 $names-$image:2.5; done ;;
  *) sed -n '2,8s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
