# Chaincodes that Docker builds, with podman as the daemon on a socket of the case's own. One peer is a Fabric peer and a node
# by turns. It needs root, podman with the images fabric-ccenv, -baseos and -nodeenv, and in GO_CHAINCODE a copy of docker/go that is the
# module example.com/values, with its dependencies vendored.

SUBJECT=peer2.org1 PREFIX=lab-peer2.org1.example.com
CHAINCODES="go1 js1 go2 js2 go3 go4 go5 go6 go7 go8"
export CONTAINERS_CONF=${CONTAINERS_CONF:-$INTEROP/docker/containers.conf}

case_docker() {
  if ! podman image exists hyperledger/fabric-ccenv:3.1 2> /dev/null || [ ! -d "${GO_CHAINCODE:-}" ]; then
    row docker "" "not checked" "needs podman with Fabric's images, and GO_CHAINCODE"
    return
  fi
  make_packages && start_daemon && define_all || { echo docker >> "$WORK/failed"; return; }
  report docker "a Fabric peer builds and runs a chaincode in Go and one in JavaScript" both become fabric -- installs go1 js1
  report docker "it is killed; a node takes its images and containers over" both crash -- takes_over node go1 js1
  report docker "the node builds and runs two more" installs go2 js2
  report docker "its images and containers have the settings of Fabric's" same_settings
  report docker "a build that fails" refused broken 'Error returned from build: 1.*syntax error'
  report docker "a build that hangs" hanging_build
  report docker "the daemon restarts" daemon_restarts
  report docker "a chaincode's container is killed" container_killed
  report docker "the node stops, and leaves no container" stops_cleanly
  report docker "a Fabric peer takes the node's images over" takes_over fabric go1 js1 go2 js2
  report docker "restarts with ten chaincodes: milliseconds until all have answered" restarts
  report docker "an image that is missing" missing_image
  stop_one $SUBJECT
  containers | xargs -r podman rm --force --time 0 > /dev/null
  podman images --format '{{.Repository}}' | grep -F -e "/$PREFIX-" -e /lab-javaenv | xargs -r podman rmi --force > /dev/null
  stop_one podman
}

start_daemon() {
  launch podman podman system service --time 0 "unix://$WORK/podman.sock"
  until_true 30 podman --url "unix://$WORK/podman.sock" version > /dev/null
}
containers() { podman ps --all --format '{{.Names}}' --filter "name=$PREFIX-"; }
package_id() { echo "$1:$(sha256sum < "$WORK/$1.tgz" | cut -d ' ' -f 1)"; }
container_of() { echo "$PREFIX-$(package_id "$1" | tr : -)"; }
image_of() { echo "$(container_of "$1")-$(printf %s "$(container_of "$1")" | sha256sum | cut -d ' ' -f 1)"; }
image_ids() { local name; for name in "$@"; do podman image inspect --format '{{.Id}}' "$(image_of "$name")"; done; }

make_package() { # make_package LABEL TYPE FOLDER
  [ -f "$WORK/code.$3" ] || tar czf "$WORK/code.$3" -C "$WORK/$3" src
  cp "$WORK/code.$3" "$WORK/code.tar.gz"
  echo "{\"type\":\"$2\",\"label\":\"$1\",\"path\":\"example.com/values\"}" > "$WORK/metadata.json"
  tar czf "$WORK/$1.tgz" -C "$WORK" metadata.json code.tar.gz
}
make_packages() {
  local name
  mkdir -p "$WORK"/{go,js,broken/src,javaenv}
  cp -r "$GO_CHAINCODE" "$WORK/go/src" && cp -r "$INTEROP/docker/node" "$WORK/js/src" || return
  echo 'module example.com/values' > "$WORK/broken/src/go.mod"
  echo 'package main; func main() { 1 + }' > "$WORK/broken/src/main.go"
  for name in $CHAINCODES; do case $name in go*) make_package "$name" golang go ;; *) make_package "$name" node js ;; esac; done
  make_package broken golang broken && make_package java java broken
  printf '#!/bin/sh\necho resolving dependencies\nexec tail -f /dev/null\n' > "$WORK/javaenv/build.sh" && chmod +x "$WORK/javaenv/build.sh"
  printf 'FROM hyperledger/fabric-baseos:3.1\nCOPY build.sh /chaincode/input/\nWORKDIR /chaincode/input\n' |
    podman build --quiet --network none --tag lab-javaenv --file - "$WORK/javaenv" > /dev/null
}
define_one() { # define_one NAME
  local terms="-C $CHANNEL -n $1 -v 1 --sequence 1 --signature-policy OR('Org1MSP.peer','Org2MSP.peer')" org
  for org in org1 org2; do
    as_admin peer0.$org lifecycle chaincode approveformyorg $(ord_flags $org) $terms --package-id "$(package_id "$1")" || return
  done
  until_true 40 is_approved $terms && as_admin peer0.org1 lifecycle chaincode commit $(ord_flags org1) $terms $(both_peers)
}
define_all() {
  local name pids=() pid
  for name in $CHAINCODES; do define_one "$name" >> "$LOGS/cli.log" 2>&1 & pids+=($!); done
  for pid in "${pids[@]}"; do wait "$pid" || return; done
}

# begin fabric|node [VARIABLE=VALUE...]: each kind has ledgers of its own, and both have the same packages.
begin() {
  local kind=$1 folder=$DATA/$SUBJECT.$1
  shift
  mkdir -p "$folder" "$DATA/packages" && ln -sfn "$DATA/packages" "$folder/lifecycle"
  set_up $SUBJECT $STATIC "CORE_VM_ENDPOINT=unix://$WORK/podman.sock" "CORE_PEER_FILESYSTEMPATH=$folder" "$@"
  if [ "$kind" = node ]; then start_peer $SUBJECT "$GRAPEVINE" node start; else start_peer $SUBJECT; fi
}
become() { # become fabric|node [VARIABLE=VALUE...]
  stop_one $SUBJECT
  begin "$@" && until_true 60 as_admin $SUBJECT channel list > /dev/null || return
  grep -qx $CHANNEL "$WORK/until.out" || as_admin $SUBJECT channel join -b "$ART/$CHANNEL.block" >> "$LOGS/cli.log" 2>&1
  until_true 90 is_level > /dev/null
}
is_level() { [ "$(height $SUBJECT)" = "$(height peer0.org1)" ]; }
crash() { stop_one $SUBJECT -KILL; echo "$(containers | wc -l) containers are left"; }
install_package() { as_admin $SUBJECT lifecycle chaincode install "$WORK/$1.tgz"; }
ask() { as_admin $SUBJECT chaincode query -C $CHANNEL -n "$1" -c '{"Args":["get","key"]}'; }
gives_its_name() { [ "$(ask "$1")" = "$1" ]; }

installs() { # installs NAME...: each is built, endorses a write, and reads it
  local name
  for name in "$@"; do
    install_package "$name" > "$WORK/answer" 2>&1 &&
      as_admin $SUBJECT chaincode invoke $(ord_flags org1) -C $CHANNEL -n "$name" -c "{\"Args\":[\"put\",\"key\",\"$name\"]}" > "$WORK/answer" 2>&1 ||
      { tail -n 3 "$WORK/answer"; return 1; }
    until_true 30 gives_its_name "$name" > /dev/null || return
    settings_of "$name" > "$WORK/settings.$name"
  done
  echo "$* have written and read"
}
takes_over() { # takes_over fabric|node NAME...
  local kind=$1 before name
  shift
  before=$(image_ids "$@")
  become "$kind" || return
  for name in "$@"; do until_true 60 gives_its_name "$name" > /dev/null || return; done
  echo "$* answer from the same images, in $(containers | wc -l) containers"
  [ "$(image_ids "$@")" = "$before" ] && [ "$(containers | wc -l)" = $# ]
}
settings_of() { # settings_of NAME: of its container, with what it inherits from its image. The scripts that start Node.js differ in words.
  podman container inspect "$(container_of "$1")" | jq -S '.[0] | {Config: (.Config | {User, Labels, Cmd: .Cmd[0:2], Env: (.Env | map(select(test("^HOSTNAME=|_ID_NAME=") | not)) | sort)}),
    HostConfig: (.HostConfig | del(.LogConfig.Path))}'
}
same_settings() {
  diff "$WORK"/settings.go{1,2} && diff "$WORK"/settings.js{1,2} && echo "$(wc -l < "$WORK/settings.go2") lines of podman inspect are equal"
}

refused() { # refused NAME PATTERN: its installation fails so, and leaves nothing
  local images
  images=$(podman images --all --quiet --filter label=org.hyperledger.fabric.version | wc -l)
  ! install_package "$1" > "$WORK/answer" 2>&1 || return
  tr '\n' ' ' < "$WORK/answer" | cut -c 1-500 | grep -E -- "$2" || { cat "$WORK/answer"; return 1; }
  until_true 20 not is_building > /dev/null && [ "$(podman images --all --quiet --filter label=org.hyperledger.fabric.version | wc -l)" = "$images" ]
}
is_building() { [ -n "$(podman ps "${1:---all}" --quiet --filter "name=build-$PREFIX-")" ]; }
hanging_build() {
  become node CORE_CHAINCODE_JAVA_RUNTIME=lab-javaenv CORE_CHAINCODE_INSTALLTIMEOUT=15s CORE_VM_DOCKER_ATTACHSTDOUT=true &&
    refused java 'longer than chaincode.installTimeout.*resolving dependencies' && gives_its_name js1 && logged $SUBJECT "peer.chaincode.$(container_of js1).*main.js"
}
missing_image() { # The orderer's operations port stands for a registry that lacks the image.
  become node "CORE_CHAINCODE_JAVA_RUNTIME=$ORDERER_OPS/javaenv:1" && refused java 'lacks the image .* that chaincode.java.runtime names'
}
health_is() { http_get "$(ops $SUBJECT)" /healthz | grep -- "$1"; }
daemon_restarts() {
  stop_one podman -KILL
  until_true 20 health_is '"component":"docker"' && gives_its_name go1 && refused broken 'Docker does not answer at vm.endpoint' &&
    start_daemon && until_true 20 health_is '"status":"OK"'
}
container_killed() { podman kill "$(container_of go2)" > /dev/null && until_true 30 gives_its_name go2; }
stops_cleanly() { # while a build hangs
  local since
  install_package java > /dev/null 2>&1 &
  until_true 30 is_building --no-trunc > /dev/null || return
  since=${EPOCHREALTIME/[.,]/}
  stop_one $SUBJECT
  echo "stopped in $(((${EPOCHREALTIME/[.,]/} - since) / 1000)) ms during a build; $(containers | wc -l) containers"
  [ -z "$(containers)" ]
}

restart_time() { # restart_time fabric|node
  local since name
  stop_one $SUBJECT
  containers | xargs -r podman rm --force --time 0 > /dev/null
  since=${EPOCHREALTIME/[.,]/}
  begin "$1" && wait_port "127.0.0.1:$(port_of $SUBJECT)" 30 || return
  for name in $CHAINCODES; do until_true 120 ask "$name" > /dev/null || return; done
  echo $(((${EPOCHREALTIME/[.,]/} - since) / 1000))
}
restarts() { # The further chaincodes get the image of the first under their own names, which saves their builds.
  local name kind round
  for name in go3 go4 go5 go6 go7 go8; do
    podman tag "$(image_of go1)" "$(image_of $name)" && install_package $name >> "$LOGS/cli.log" 2>&1 || return
  done
  for round in 1 2 3; do for kind in node fabric; do restart_time $kind >> "$WORK/times.$kind" || return; done; done
  for kind in node fabric; do echo "$kind: $(paste -sd ' ' "$WORK/times.$kind")"; done
  [ "$(sort -n "$WORK/times.node" | sed -n 2p)" -le "$(sort -n "$WORK/times.fabric" | sed -n 2p)" ]
}
