#!/usr/bin/env bash
# packaging/Containerfile and the node of packaging/kubernetes.yaml, without Docker, Kubernetes or a registry: makes Debian's
# and micromamba's images, builds the container file with buildah, and runs the node in it as the example says: with its
# variables, as its user without any capability, on a read-only system, with a volume and a secret whose files are links.
#   container_test.sh [SYSTEM]
# SYSTEM: a folder made by `debootstrap --variant=minbase trixie`, which is taken instead of fetching it again.
# Not in the test suite: it fetches packages and takes minutes. Needs root, debootstrap, buildah, systemd-container and micromamba.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
quietly() { "$@" > "$work/log" 2>&1 || { tail "$work/log" >&2; exit 1; }; }
images() { buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"; }

system=${1:-$work/system}
if [ -z "${1:-}" ]; then  # from where this machine gets its packages
  # shellcheck disable=SC2016  # apt-get expands these.
  mirror=$(apt-get indextargets --format '$(REPO_URI) $(SUITE) $(CODENAME)' | awk '$3 ~ /^(bookworm|trixie)$/ && $2 !~ /-/ {print $1; exit}')
  quietly debootstrap --variant=minbase trixie "$system" ${mirror:+"$mirror"}
fi
debian=$(images from scratch)
folder=$(images mount "$debian")
cp -a "$system/." "$folder"
apt-config dump Acquire > "$folder/etc/apt/apt.conf.d/host"
echo 'path-exclude /usr/share/doc/*' > "$folder/etc/dpkg/dpkg.cfg.d/docker"  # as in the slim image
quietly images commit --rm "$debian" docker.io/library/debian:13
images tag docker.io/library/debian:13 docker.io/library/debian:13-slim
micromamba=$(images from scratch)
quietly images copy "$micromamba" "$(realpath "$(command -v micromamba)")" /bin/micromamba
quietly images commit --rm "$micromamba" docker.io/mambaorg/micromamba:2
quietly images bud --isolation chroot --pull-never -t grapevine -f "$source/packaging/Containerfile" "$source"
image=$(images mount "$(images from --pull-never grapevine)")
quietly ls "$image"/usr/share/doc/grapevine/{sbom.cdx.json,gcc.txt,docs/README.md}
run() { systemd-nspawn --quiet --pipe --register=no --keep-unit --private-network --as-pid2 -D "$image" "$@" < /dev/null; }

# A network, and the node's files as Kubernetes lays them: names, links to a folder, a folder whose name changes.
mkdir -p "$work"/{net,msp,tls,ledgers}
run --bind="$work/net:/srv" grapevine testnet --out /srv/net --orgs 1 --peers 1 --blocks 50 > "$work/log"
peer=$work/net/net/crypto/peerOrganizations/org1.example.com/peers/peer0.org1.example.com
for secret in msp tls; do
  cp -r "$peer/$secret" "$work/$secret/..2026_01_31"
  ln -s ..2026_01_31 "$work/$secret/..data"
  (cd "$work/$secret"; for file in ..data/*; do ln -s "$file" .; done)
done
awk '/^---/ {n++} n == 1 && /^    / {print substr($0, 5)}' "$source/packaging/kubernetes.yaml" > "$work/msp/..data/config.yaml"
chown -R 0:705 "$work"/{msp,tls}
chmod -R a+rX "$work/net"
chmod -R u=rX,g=rX,o= "$work"/{msp,tls}
chmod 755 "$work"/{msp,tls}
chown 0:705 "$work/ledgers"
chmod 2775 "$work/ledgers"

variables=$(awk '/^---/ {exit} /^  CORE_/ {sub(/: /, "="); print "--setenv=" $1}' "$source/packaging/kubernetes.yaml")
for variable in $(images inspect --format '{{range .OCIv1.Config.Env}}{{.}} {{end}}' grapevine); do variables+=" --setenv=$variable"; done

trial() {
  set -euo pipefail
  cd /tmp
  orderer=/srv/net/crypto/ordererOrganizations/example.com/orderers/orderer.example.com/tls
  grapevine replay-orderer --blocks /srv/net/chain --genesis /srv/net/mychannel.block --listen 127.0.0.1:17050 \
    --tls-cert $orderer/server.crt --tls-key $orderer/server.key > orderer.log &
  get() { exec 4<> /dev/tcp/127.0.0.1/9443; printf 'GET %s HTTP/1.0\r\n\r\n' "$1" >&4; head -n 1 <&4 | grep -q ' 200 '; }  # as probes do
  for run in 1 2; do
    mkfifo ready
    grapevine node start --ready-fd 3 3> ready > node.log 2>&1 &
    node=$!
    grep -q ready ready || { cat node.log; exit 1; }
    rm ready
    get /healthz
    get /version
    [ $run = 2 ] || grapevine channel join -b /dev/stdin < /srv/net/mychannel.block
    timeout 100 grapevine channel tail -c mychannel | head -n 51 | tail -n 1 | cut -c 1-70
    grapevine node status
    kill $node
    wait $node
  done
  kill %1
  echo "all is well"
}
# shellcheck disable=SC2086  # Each variable is one option.
run --read-only --user=grapevine --drop-capability=all --no-new-privileges=yes $variables \
  --bind-ro="$work/net:/srv" --bind-ro="$work/msp:/etc/grapevine/msp" --bind-ro="$work/tls:/etc/grapevine/tls" \
  --bind="$work/ledgers:/var/lib/grapevine" /bin/bash -c "$(declare -f trial); trial" | tee "$work/trial.log"
tail -n 1 "$work/trial.log" | grep -q -x 'all is well'
