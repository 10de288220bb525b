#!/usr/bin/env bash
# Runs the commands of `peer` in a new network with two organisations, and prints a transcript in which no key, port or time shows.
#
#   PEER                  the command line: Fabric's `peer`, or a link of that name to Grapevine; FABRIC_CFG_PATH has a core.yaml for it
#   GRAPEVINE             the program, which runs one more node
#   ORGANIZATIONS         the folder of cryptogen
#   SNAPSHOTS             ledger.snapshots.rootDir of the first organisation's peer
#   ORDERER_ADDRESS, ORDERER_CA, PEER0_ORG1_ADDRESS, PEER0_ORG1_CA, PEER0_ORG2_ADDRESS, PEER0_ORG2_CA
#   FABRIC_2              not empty: what Fabric 2.5 lacks or does otherwise is left out; needs jq
#
# The channel `mychannel` has the chaincode `labcc`, for which one endorsement is enough.
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
node=
trap '[ -z "$node" ] || { kill "$node"; wait; }; rm -rf "$work"' EXIT
cd "$work" || exit 1
export LC_ALL=C FABRIC_LOGGING_SPEC=grpc=error:info CORE_PEER_TLS_ENABLED=true CORE_PEER_TLS_CLIENTAUTHREQUIRED=true CORE_PEER_CLIENT_CONNTIMEOUT=60s
export GOFLAGS= GOPROXY=off GOTOOLCHAIN=local GOWORK=off GOCACHE=$work/go-cache GOPATH=$work/go

as() { # as Org1|Org2|Orderer [USER]
  local user=$ORGANIZATIONS/peerOrganizations/${1,}.example.com/users/${2:-Admin}@${1,}.example.com address=PEER0_${1^^}_ADDRESS ca=PEER0_${1^^}_CA
  [ "$1" != Orderer ] || user=$ORGANIZATIONS/ordererOrganizations/example.com/users/Admin@example.com
  export CORE_PEER_LOCALMSPID=$1MSP CORE_PEER_MSPCONFIGPATH=$user/msp CORE_PEER_ADDRESS=${!address:-} CORE_PEER_TLS_ROOTCERT_FILE=${!ca:-} \
    CORE_PEER_TLS_CLIENTCERT_FILE=$user/tls/client.crt CORE_PEER_TLS_CLIENTKEY_FILE=$user/tls/client.key
  orderer_tls=(--tls --cafile "$ORDERER_CA" --clientauth --certfile "$user/tls/client.crt" --keyfile "$user/tls/client.key" --connTimeout 60s)
  orderer=(-o "$ORDERER_ADDRESS" "${orderer_tls[@]}")
  echo "# as $1 ${2:-Admin}"
}
both=(--peerAddresses "$PEER0_ORG1_ADDRESS" --tlsRootCertFiles "$PEER0_ORG1_CA" --peerAddresses="$PEER0_ORG2_ADDRESS" --tlsRootCertFiles="$PEER0_ORG2_CA")
wait=(--waitForEvent --waitForEventTimeout 5m)

masked() {
  sed -E -e 's/[0-9a-f]{64}/HASH/g; s#(Hash":")[A-Za-z0-9+/]{43}=#\1HASH#g; s/(localhost|127\.0\.0\.1):[0-9]+/ADDRESS/g' \
    -e 's/([Bb]lock: |"height":|"lastBlockInSnapshot":)([2-9]|[1-9][0-9]+)/\1N/g'
}
typed() { # typed ARGUMENT...: the command without what only says where things are
  echo "\$ peer $*" | sed -E 's/ --(cafile|certfile|keyfile|tlsRootCertFiles?|connTimeout|snapshotpath)[ =][^ ]+| --clientauth//g' | masked
}
# Go's protobuf library varies its blanks and escapes between releases, and Fabric logs some things that no script reads.
logged() {
  sed -E -e 's/\x1b\[[0-9;]*m//g; /InitCmdFactory: Entry|Org specific endpoints|Deprecated global|Ignoring hidden file/d' -e 's/^[-0-9]+ [0-9:.]+ [^ ]+ [0-9a-f]{4} //' \
    -e 's/(Installed remotely:).*/\1/; s/(Retrieved channel.*:) .*/\1/; s/^INFO .* -> (Retrieved channel)/\1/; s/  +/ /g; s/ $//; s/^/! /' err | masked
}
run() { # run ARGUMENT...: shows the standard output, the log and the exit status
  typed "$@"
  "$PEER" "$@" > out 2> err
  local status=$?
  masked < out
  logged
  [ $status = 0 ] || echo "status $status"
}
refused() { # refused TEXT ARGUMENT...: shows the exit status, and whether the error has the text
  local text=$1
  shift
  typed "$@"
  "$PEER" "$@" > out 2> err
  echo "status $?: $(tr -s ' ' < err | grep -oF -m 1 -- "$text" || cat err)"
  cat out
}
quietly() { "$PEER" "$@" 2> /dev/null; }
definition() { # definition ARGUMENT...: shows a definition as JSON, for Fabric 2.5 without the values that it prints otherwise
  [ -n "${FABRIC_2:-}" ] || { run "$@" -O json; return; }
  typed "$@" -O json
  quietly "$@" -O json | jq 'del(.. | select(. == 0 or . == false)) | del(.collections | select(. == {}))' | masked
}
check() { if "${@:2}" > /dev/null; then echo "ok: $1"; else echo "NOT: $1"; fi; }
await() { # await PATH COMMAND...: runs the command at first and at each change of the file or folder, until it succeeds
  local changes watcher
  exec {changes}< <(exec timeout 120 node -e 'require("fs").watch(process.argv[1], () => console.log()); console.log()' "$1")
  watcher=$!
  while read -r -u "$changes"; do
    if "${@:2}"; then kill "$watcher"; exec {changes}<&-; return; fi
  done
  echo "never: ${*:2}"
  exit 1
}
height() { quietly channel getinfo -c mychannel | sed -E 's/.*"height":([0-9]+).*/\1/'; }
await_block() { # await_block NUMBER: a peer answers a request for a block when it has committed it
  timeout 120 "$PEER" channel fetch "$1" awaited.block -c mychannel 2> /dev/null || { echo "never: block $1"; exit 1; }
}
catch_up_with() { await_block $(($(as "$1" > /dev/null; height) - 1)); }
files() { for file; do mkdir -p "$(dirname "$file")" && echo "package main // $file" > "$file"; done; }
index() { mkdir -p "$1" && echo '{"index": {"fields": ["owner"]}, "name": "owner", "type": "json"}' > "$1/owner.json"; }
packed() { # packed ARGUMENT...: shows what is in the package
  run lifecycle chaincode package packed.tgz --label made_1 "$@"
  tar -xzOf packed.tgz metadata.json && echo
  tar -xzOf packed.tgz code.tar.gz | tar -tzv --numeric-owner | awk '{print $1, $2, $3, $6}' | sort -k 4
}

syntax() {
  as Org1
  check "version has the line that scripts read" grep -E '^ Version: v?[23]\.[0-9]+\.[0-9]+$' <(quietly version)
  refused 'trailing args detected' version now
  refused 'unknown command "chanel" for "peer"' chanel list
  refused 'unknown flag: --colour' channel list --colour
  refused "unknown shorthand flag: 'z' in -zc" channel getinfo -zc
  refused "flag needs an argument: 'c' in -c" channel getinfo -c
  refused 'invalid argument "5" for "-t, --timeout" flag' channel create -t 5
  refused 'trailing args detected: [true]' channel list --tls true
  refused 'Must supply channel ID' channel getinfo
  check "a group shows its help" grep joinbysnapshotstatus <(quietly channel)
  check "a command shows its flags" grep -e '-C, --channelID string' <(quietly help chaincode query)
  run channel list
  run -c mychannel channel --tls getinfo
  run channel getinfo -cnone -c=mychannel --tls=false
  FABRIC_LOGGING_SPEC=grpc,channelCmd=error:info run channel list
  CORE_PEER_MSPCONFIGPATH=$(realpath --relative-to "$FABRIC_CFG_PATH" "$CORE_PEER_MSPCONFIGPATH") run channel list
  CORE_PEER_MSPCONFIGPATH=$work/none refused 'Cannot run peer because cannot init crypto' channel list
  CORE_PEER_TLS_SERVERHOSTOVERRIDE=another CORE_PEER_CLIENT_CONNTIMEOUT=1s refused 'endorser client failed to connect to' channel list
  refused 'received bad response, status 500' channel getinfo -c none
}

packaging() {
  files js/{package.json,.npmrc,lib/a.js,lib/node_modules/b.js,node_modules/c/d.js,.git/HEAD,META-INF/.hidden} "js/lib/$(printf 'long%.0s' {1..30})é.js"
  ln -s lib/a.js js/link.js
  index js/META-INF/statedb/couchdb/indexes
  packed --path js/ --lang node
  files jar/{pom.xml,src/A.java,src/A.class,target/a.jar,build/b,src/out/c,out.txt}
  index jar/META-INF/statedb/couchdb/collections/few/indexes
  packed -p ./jar -l JAVA
  files module/{cmd/store/main.go,README,.env,.idea/a,vendor/example.org/lib/lib.go}
  printf 'module example.org/store\n\ngo 1.13\n' > module/go.mod
  index module/cmd/store/META-INF/statedb/couchdb/indexes
  packed --path module/cmd/store
  files go/src/example.org/{old/{main.go,notes.txt,more/unused.go},lib/{lib.go,notes.txt}}
  echo 'import ("fmt"; "example.org/lib")' >> go/src/example.org/old/main.go
  echo 'package lib' > go/src/example.org/lib/lib.go
  GO111MODULE=off packed --path example.org/old
  refused "'go list' failed" lifecycle chaincode package a.tgz --path none --label a
  refused "invalid label 'a b'" lifecycle chaincode package a.tgz --path js --lang node --label 'a b'
  refused 'unknown chaincodeType' lifecycle chaincode package a.tgz --path js --lang rust --label a
  echo '{"index": 1}' > js/META-INF/statedb/couchdb/indexes/owner.json
  refused 'is not a valid index definition' lifecycle chaincode package a.tgz --path js --lang node --label a
  if [ -z "${FABRIC_2:-}" ]; then
    echo '{"index": {"fields": [1]}}' > js/META-INF/statedb/couchdb/indexes/owner.json
    refused 'is not a valid index definition' lifecycle chaincode package a.tgz --path js --lang node --label a
    echo '{"index": {"fields": ["owner"]}, "name": "a", "name": "b"}' > js/META-INF/statedb/couchdb/indexes/owner.json
    refused 'is not a valid JSON' lifecycle chaincode package a.tgz --path js --lang node --label a
  fi
  files jar/META-INF/MANIFEST.MF
  refused 'metadata file path' lifecycle chaincode package a.tgz --path jar --lang java --label a
  check "no package is left" test ! -e a.tgz
  refused 'could not parse as a chaincode install package' lifecycle chaincode calculatepackageid js/package.json
}

installing() {
  local id
  echo '{"address": "127.0.0.1:1", "dial_timeout": "1s"}' > connection.json
  echo '{"type": "ccaas", "label": "service"}' > metadata.json
  tar -czf code.tar.gz connection.json && tar -czf service.tgz metadata.json code.tar.gz
  id=service:$(sha256sum < service.tgz | cut -d ' ' -f 1)
  check "the id is the label and the hash" test "$(quietly lifecycle chaincode calculatepackageid service.tgz)" = "$id"
  run lifecycle chaincode calculatepackageid service.tgz -O json
  run lifecycle chaincode queryinstalled
  run lifecycle chaincode queryinstalled --output JSON
  run lifecycle chaincode install service.tgz
  refused 'chaincode install failed with status: 500 - ' lifecycle chaincode install service.tgz
  refused "failed to read chaincode package at 'none': open none: no such file or directory" lifecycle chaincode install none
  mkdir fetched
  run lifecycle chaincode getinstalledpackage --package-id "$id" --output-directory fetched
  check "the package comes back" cmp service.tgz "fetched/$id.tar.gz"
  refused 'proposal failed with status: 500 - ' lifecycle chaincode getinstalledpackage --package-id none:1
}

defining() {
  local running terms=(-C mychannel -n second -v 1.0 --sequence 1 --init-required --collections-config collections.json
    --signature-policy "OR('Org1MSP.peer', AND('Org2MSP.peer', OutOf(1, 'Org2MSP.member', 'Org1MSP.admin')), 'Org2MSP.client')")
  cat > collections.json <<< "[{\"name\": \"few\", \"policy\": \"OR('Org1MSP.member')\", \"blockToLive\": 9, \"memberOnlyRead\": true,
    \"endorsementPolicy\": {\"signaturePolicy\": \"OR('Org1MSP.peer')\"}}, {\"name\": \"all\", \"policy\": \"OR('Org1MSP.member', 'Org2MSP.member')\",
    \"endorsementPolicy\": {\"channelConfigPolicy\": \"/Channel/Application/Endorsement\"}}]"
  running=$(quietly lifecycle chaincode queryinstalled | sed -n 's/^Package ID: \(labcc[^,]*\),.*/\1/p')
  refused "The required parameter 'sequence' is empty" lifecycle chaincode approveformyorg "${orderer[@]}" -C mychannel -n second -v 1
  refused 'invalid signature policy' lifecycle chaincode approveformyorg "${orderer[@]}" "${terms[@]}" --signature-policy 'OR(nobody'
  refused 'cannot specify both' lifecycle chaincode commit "${orderer[@]}" "${terms[@]}" --channel-config-policy /Channel/Application/Admins
  run lifecycle chaincode approveformyorg "${orderer[@]}" "${terms[@]}" --package-id "$running" "${wait[@]}"
  run lifecycle chaincode queryapproved -C mychannel -n second
  definition lifecycle chaincode queryapproved -C mychannel -n second --sequence 1
  run lifecycle chaincode checkcommitreadiness "${terms[@]}"
  run lifecycle chaincode checkcommitreadiness "${terms[@]}" -O json
  if [ -z "${FABRIC_2:-}" ]; then
    run lifecycle chaincode checkcommitreadiness "${terms[@]}" -v 2 --inspect
    run lifecycle chaincode checkcommitreadiness "${terms[@]}" -v 2 --inspect -O json
    check "all approvals are listed" grep '^name: second, sequence: 1, version: 1.0, init-required: true' <(quietly lifecycle chaincode queryapproved -C mychannel)
  fi
  refused 'transaction invalidated with status (ENDORSEMENT_POLICY_FAILURE)' lifecycle chaincode commit "${orderer[@]}" "${terms[@]}" "${wait[@]}"
  as Org2
  catch_up_with Org1
  # Without -o the orderer is found in the channel's configuration, but not by Fabric 2 if only organisations name it.
  run lifecycle chaincode approveformyorg ${FABRIC_2:+-o "$ORDERER_ADDRESS"} "${orderer_tls[@]}" "${terms[@]}" "${wait[@]}"
  run lifecycle chaincode queryapproved -C mychannel -n second # Fabric 3.1.6 has no JSON for an approval without a package.
  as Org1
  catch_up_with Org2
  run lifecycle chaincode commit "${orderer[@]}" "${terms[@]}" "${both[@]}" "${wait[@]}"
  run lifecycle chaincode querycommitted -C mychannel -n second
  definition lifecycle chaincode querycommitted -C mychannel -n second
  check "all definitions are listed" grep -x 'Name: second, Version: 1.0, Sequence: 1, Endorsement Plugin: escc, Validation Plugin: vscc' \
    <(quietly lifecycle chaincode querycommitted -C mychannel)
  [ -n "${FABRIC_2:-}" ] || check "false is printed, and no empty list of collections" \
    test "$(quietly lifecycle chaincode querycommitted -C mychannel -n labcc -O json | grep -oE '"init_required": false|"collections": [{][}]')" = '"init_required": false'
  refused 'query failed with status: 404 - namespace none is not defined' lifecycle chaincode querycommitted -C mychannel -n none
}

calling() {
  local call=(-C mychannel -n labcc) own=_implicit_org_Org1MSP
  as Org1 User1
  run chaincode invoke "${orderer[@]}" "${call[@]}" -c '{"Args":["put","a","{\"é\": \"<1>\"}\n"]}' "${both[@]}" "${wait[@]}"
  run chaincode query "${call[@]}" -c '{"function":"get","args":["a"]}'
  run chaincode query "${call[@]}" -xc '{"Args":["get","a"]}'
  run chaincode query "${call[@]}" -c '{"Args":["get","a"]}' --raw
  [ -n "${FABRIC_2:-}" ] || run chaincode invoke --tls true "${orderer[@]}" "${call[@]}" -c '{"Args":["get","a"]}' "${wait[@]}"
  run chaincode --transient '{"value":"c2VjcmV0"}' invoke "${orderer[@]}" "${call[@]}" -c "{\"Args\":[\"putpvt\",\"$own\",\"b\"]}" "${wait[@]}"
  run chaincode query "${call[@]}" -c "{\"Args\":[\"getpvt\",\"$own\",\"b\"]}"
  run channel fetch newest private.block -c mychannel
  check "the block has the transaction, but not its transient input" test "$(grep -ac putpvt private.block) $(grep -ac secret private.block)" = "1 0"
  refused 'endorsement failure during invoke. response: status:500 message:"put needs 2 arguments, got 0"' chaincode invoke "${orderer[@]}" "${call[@]}" -c '{"Args":["put"]}'
  refused 'must call as init first' chaincode query -C mychannel -n second -c '{"Args":["get","a"]}'
  run chaincode invoke "${orderer[@]}" -C mychannel -n second -Ic '{"Args":[]}' "${wait[@]}"
  refused 'chaincode argument error' chaincode query "${call[@]}" -c '{"Args":["get",1]}'
  refused "must contain the following keys: 'Args' or 'Function' and 'Args'" chaincode query "${call[@]}" -c '{"Function":"get"}'
  refused 'error parsing transient string' chaincode query "${call[@]}" -c '{"Args":["get","a"]}' --transient '{"value":"no base64"}'
  if [ -z "${FABRIC_2:-}" ]; then
    refused 'chaincode argument error' chaincode query "${call[@]}" -c '{"Args":["get","\ud800"]}'
    refused 'chaincode argument error' chaincode query "${call[@]}" -c '{"Args":["get","a"],"Args":["get","b"]}'
    refused 'error parsing transient string' chaincode query "${call[@]}" -c '{"Args":["get","a"]}' --transient '{"a":"","a":""}'
  fi
  refused 'one peer' chaincode query "${call[@]}" -c '{"Args":["get","a"]}' "${both[@]}"
  refused 'number of peer addresses (2) does not match the number of TLS root cert files (1)' chaincode invoke "${orderer[@]}" "${call[@]}" -c '{"Args":[]}' "${both[@]:0:5}"
  printf 'channels: {mychannel: {peers: {two: {endorsingPeer: true}, other: {}}}}\npeers: {two: {url: "%s", tlsCACerts: {path: "%s"}}}\n' \
    "$PEER0_ORG2_ADDRESS" "$PEER0_ORG2_CA" > profile.yaml
  CORE_PEER_ADDRESS=none run chaincode query "${call[@]}" -c '{"Args":["get","a"]}' --connectionProfile profile.yaml
  as Org2
  CORE_PEER_ADDRESS=none run lifecycle chaincode queryinstalled --connectionProfile profile.yaml --targetPeer two
}

configuring() {
  local next
  as Org1
  run channel fetch 0 -c mychannel "${orderer[@]}"
  run channel fetch oldest first.block -c mychannel
  run channel fetch config -c mychannel "${orderer[@]}" --bestEffort
  check "the configuration is in the first block" cmp mychannel_0.block mychannel_config.block
  refused "can't read the block: &{NOT_FOUND}" channel fetch 0 -c none "${orderer[@]}"
  refused 'fetch target illegal: last' channel fetch last -c mychannel
  refused 'orderer client failed to connect to' channel fetch 0 -c mychannel "${orderer[@]}" --tlsHandshakeTimeShift 200000h --connTimeout 1s
  cp "$here/../data/peer/batch_timeout.tx" update.tx
  refused 'got unexpected status: BAD_REQUEST -- ' channel update -c mychannel -f update.tx "${orderer[@]}"
  refused 'mismatched channel ID mychannel != other' channel update -c other -f update.tx "${orderer[@]}"
  refused 'got unexpected status: BAD_REQUEST -- ' channel create -c mychannel -f update.tx "${orderer[@]}"
  as Orderer
  run channel signconfigtx -f update.tx
  as Org1
  next=$(height)
  run channel update -c mychannel -f update.tx "${orderer[@]}"
  await_block "$next"
  quietly channel fetch config peer.block -c mychannel
  run channel fetch newest newest.block -c mychannel
  check "the configuration is in the newest block" cmp peer.block newest.block
  # `create` takes any update that the orderer accepts, and then fetches the first block. This one sets the timeout again.
  sed 's/\x08\x01\x12\x04/\x08\x02\x12\x04/' "$here/../data/peer/batch_timeout.tx" > again.tx
  as Orderer
  run channel create -c mychannel -f again.tx "${orderer[@]}" -t 5m
  check "create has written the first block" cmp mychannel.block mychannel_0.block
  as Org1
}

start_node() { # start_node FOLDER: a node with the first peer's identity, which gets no blocks
  local own=$ORGANIZATIONS/peerOrganizations/org1.example.com/peers/peer0.org1.example.com clock
  mkdir -p "$1" && ln -sf "$GRAPEVINE" "$1/peer" && mkfifo "$1/ready"
  cat > "$1/core.yaml" <<< "peer: {id: new, localMspId: Org1MSP, mspConfigPath: $own/msp, fileSystemPath: data, address: '127.0.0.1:0', listenAddress: '127.0.0.1:0',
    chaincodeListenAddress: '127.0.0.1:0', gossip: {orgLeader: false, useLeaderElection: false},
    tls: {enabled: true, cert: {file: $own/tls/server.crt}, key: {file: $own/tls/server.key}, rootcert: {file: $own/tls/ca.crt}}}"
  # The peer inherits only the variables of libfaketime, so that its clock agrees with that of its clients.
  mapfile -t clock < <(env | grep -E '^(LD_PRELOAD|NO_FAKE_STAT|FAKETIME[A-Z_]*)=')
  env -i "${clock[@]}" FABRIC_CFG_PATH="$work/$1" "$1/peer" node start > "$1/ready" 2> "$1/log" &
  node=$!
  exec 3< "$1/ready"
  IFS=' ,' read -r _ _ _ _ _ _ CORE_PEER_ADDRESS _ <&3 || { cat "$1/log"; exit 1; }
  export CORE_PEER_TLS_SERVERHOSTOVERRIDE=peer0.org1.example.com
}
stop_node() { kill "$node" && wait "$node"; node=; }
has_snapshot() { snapshot=$(compgen -G "$SNAPSHOTS/completed/mychannel/*[0-9]"); }
has_joined() { quietly channel joinbysnapshotstatus | grep -q '^No'; }
joining() {
  local request=(-c mychannel --tlsRootCertFile "$PEER0_ORG1_CA") snapshot
  run snapshot submitrequest "${request[@]}" -b 1000
  run snapshot submitrequest "${request[@]}" --blockNumber 900 --peerAddress "$PEER0_ORG1_ADDRESS"
  run snapshot listpending "${request[@]}"
  run snapshot cancelrequest "${request[@]}" -b 900
  refused 'failed to cancel the request: rpc error: code = Unknown desc = no snapshot request exists for block number 900' snapshot cancelrequest "${request[@]}" -b 900
  refused "the required parameter 'tlsRootCertFile' is empty" snapshot listpending -c mychannel
  run snapshot submitrequest "${request[@]}"
  mkdir -p "$SNAPSHOTS/completed/mychannel"
  await "$SNAPSHOTS/completed/mychannel" has_snapshot
  refused 'proposal failed (err: bad proposal response 500: ' channel join -b mychannel_0.block
  refused 'genesis block file not found open none: no such file or directory' channel join -b none
  start_node by-block
  run channel list
  run channel join -b mychannel_0.block
  run channel getinfo -c mychannel
  stop_node
  start_node by-snapshot
  run channel joinbysnapshot --snapshotpath "$snapshot"
  await by-snapshot/log has_joined
  run channel joinbysnapshotstatus
  run channel getinfo -c mychannel
  stop_node
}

for part in syntax packaging installing defining calling configuring joining; do
  printf '\n## %s\n' $part
  $part
done
