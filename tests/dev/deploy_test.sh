#!/usr/bin/env bash
# deploy_test.sh GRAPEVINE STORE_CHAINCODE: runs `grapevine chaincode deploy` for three organisations of a development network.
set -euo pipefail
if [ "${3:-}" != inside ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/bin"
  ln -s "$(realpath "$1")" "$work/bin/grapevine"
  run=$(printf '%q ' "$(realpath "$0")" "$1" "$(realpath "$2")" inside)
  cd "$work"
  cat > grapevine-dev.yaml <<'END'
organizations:
  - {msp_id: Org1MSP, peers: [peer0.org1.test, peer1.org1.test]}
  - {msp_id: Org2MSP, peers: [peer0.org2.test]}
  - {msp_id: Org3MSP, peers: [peer0.org3.test]}
END
  PATH=$work/bin:$PATH TMPDIR=$work grapevine dev --port 0 --run "$run" 2> terminal || { tail -n 30 terminal; exit 1; }
  exit
fi
exec 2>&1 < /dev/null

fail() { echo "FAILED in line ${BASH_LINENO[-2]}: $*"; exit 1; }
# expect STATUS PATTERN ARGUMENT...: runs the command, whose output is then in $said.
expect() {
  local status=0
  said=$(grapevine chaincode deploy "${@:3}" 2>&1) || status=$?
  [[ $status = "$1" && $said =~ $2 ]] || fail "status $status of ${*:3}: $said"
}
height() { grapevine peer channel getinfo -c mychannel 2> /dev/null | sed 's/.*"height":\([0-9]*\).*/\1/'; }
sequence() { grapevine chaincode status "$1" | sed -n 's/^ *committed .*sequence //p'; }
# pack LABEL TYPE FILE: writes LABEL.tgz. The network's builder runs the program that a file `location` names.
pack() {
  echo "{\"type\": \"$2\", \"label\": \"$1\"}" > metadata.json
  tar -czf code.tar.gz "$3"
  tar -czf "$1.tgz" metadata.json code.tar.gz
}
printf '%s\n' "$2" "$PWD" > location
for label in one two three; do pack $label grapevine-dev location; done
echo "[{\"name\": \"prices\", \"policy\": \"OR('Org1MSP.member', 'Org2MSP.member')\", \"memberOnlyRead\": true}]" > 'the collections.json'

echo "Bad input is refused before anything is approved"
before=$(height)
expect 1 "no folder or package 'nowhere'" store=nowhere
expect 1 "neither a chaincode's folder nor a package" store=location
expect 1 'needs an administrator' store=one.tgz --user User1
expect 1 'is not in channel other, but in mychannel' store=one.tgz -c other
expect 1 "cannot reach the peer at $ORDERER_ADDRESS" store=one.tgz --address "$CORE_PEER_ADDRESS" --address "$ORDERER_ADDRESS"
expect 1 'can never be satisfied' store=one.tgz --policy "AND('Org1MSP.peer', 'Org9MSP.peer')"
expect 1 'can never be satisfied' store=one.tgz --policy /Channel/Application/Endorsment
expect 1 'would refuse the definition: invalid chaincode version' store=one.tgz --version 'a b'
expect 1 'is not a regular file' store=one.tgz --collections /dev/null
sed s/Org2/Org9/ 'the collections.json' > stranger.json
expect 1 "member 'Org9MSP' is not part of the channel" store=one.tgz --collections stranger.json
mkdir src && touch src/index.js && pack broken node src
expect 1 'has not installed the package.*could not build chaincode' store=broken.tgz
expect 1 'needs confirmation.*of Org1MSP lacks the package' store=one.tgz --address "$CORE_PEER_ADDRESS" --yes
sed 's/, "memberOnlyRead": true//' 'the collections.json' > unstated.json
expect 1 "'prices' in .*unstated.json must state memberOnlyRead" store=one.tgz --collections unstated.json --yes
expect 1 'needs confirmation.*prices is added.*only their users may read.*for ever' store=one.tgz --collections 'the collections.json'
expect 1 'is installed at none of these peers' "store=one:$(printf %064d 0)"
expect 0 'steps +install at [^,]*, install at [^,]*, approve.Nothing was done' store=one.tgz --dry-run
echo '{"type": "grapevine-dev", "Label": "capital"}' > metadata.json
tar -czf code.tar.gz location && tar -czf capital.tgz metadata.json code.tar.gz
expect 0 'Warning: peers of Fabric 3.1.6 or later cannot use this package: .*"label".*steps +install' store=capital.tgz --dry-run
[ "$(height)" = "$before" ] || fail "a transaction was sent"

echo "Each organisation needs one command, and a repeat sends nothing"
expect 2 'Not approved yet by Org2MSP, Org3MSP' store=one.tgz --policy "store=OR('Org1MSP.peer', 'Org2MSP.peer')"
printed=$(grep -e '--org Org2MSP' <<< "$said")
expect 2 'steps +none' store=one.tgz --policy "OR('Org1MSP.peer', 'Org2MSP.peer')"
expect 1 'another definition by Org1MSP \(the policy changes' store=one.tgz --org Org2 --policy "OR('Org2MSP.peer')"
expect 1 'add --adopt [0-9a-f]{32}.*adopts the pending definition of Org1MSP.*the policy is OR' store=one.tgz --org Org2 --yes
said=$(grapevine chaincode status store --org Org2)
[[ $said =~ pending\ +version\ 1.0,\ sequence\ 1.*Org1MSP\ with\ (one:[0-9a-f]+).*(--adopt\ [0-9a-f]+) && $printed = *"${BASH_REMATCH[2]} "* ]] || fail "$said"
first_package=${BASH_REMATCH[1]} digest=${BASH_REMATCH[2]#* }
mkdir stale && (cd stale && printf '%s\n' "$2" / > location && pack one grapevine-dev location)
expect 1 "but Org1MSP has approved the package $first_package" store=stale/one.tgz --org Org2 --adopt "$digest"
eval "expect 0 'Committed sequence 1.*The chaincode answers' ${printed#*deploy}"
expect 1 "but Org1MSP has approved the package $first_package" store=stale/one.tgz --org Org2 --adopt "$digest"
grapevine chaincode invoke store put a first
expect 0 'Approved sequence 1' store=one.tgz --org Org3
before=$(height)
for org in Org1 Org2 Org3; do expect 0 '"committed": true.*"steps": \[\]' store=one.tgz --org $org --json; done
[ "$(height)" = "$before" ] || fail "a transaction was sent"

echo "An upgrade with a new collection is confirmed, keeps the policy, and can be waited for"
expect 1 'needs confirmation.*collection prices is added' store=two.tgz --collections 'the collections.json'
exec 3< <(grapevine chaincode deploy store=two.tgz --collections 'the collections.json' --yes --wait)
waiting=$!
while read -r line <&3 && [[ $line != 'Waiting for the approval'* ]]; do [[ $line != *'--org Org2MSP' ]] || printed=$line; done
eval "$printed"
wait $waiting
grapevine chaincode invoke store putpvt prices a --transient value=secret
[[ $(grapevine chaincode status store) = *"OR('Org1MSP.peer','Org2MSP.peer')"* ]] || fail "the policy was reset"
echo '[]' > none.json
expect 0 'steps +none.*lacks committed collections, which stay: prices' store=two.tgz --collections none.json

echo "A peer that the upgrade has left behind says so"
grep -m1 "'store' is no longer executed here" <(exec tail -n +1 -F --pid=$$ grapevine-dev/logs/peer0.org3.test.log)
said=$(grapevine node status --org Org3) || true
[[ $said = *"'store' is no longer executed, because the organisation has not approved sequence 2"* ]] || fail "$said"
said=$(grapevine chaincode status store --org Org3)
[[ $said = *'grapevine chaincode deploy store=SOURCE -c mychannel --sequence 2'* ]] || fail "$said"
expect 0 'steps +install at [^,]*, approve.Nothing was done' store=two.tgz -c mychannel --sequence 2 --org Org3 --dry-run
expect 0 'Approved sequence 2.*The chaincode answers' store=two.tgz --org Org3

echo "Three organisations that deploy new code at once end with one sequence"
commands=()
for org in Org1 Org2 Org3; do
  grapevine chaincode deploy store=three.tgz --org $org --wait > $org.log 2>&1 &
  commands+=($!)
done
for command in "${commands[@]}"; do wait "$command" || fail "$(cat Org?.log)"; done
[ "$(sequence store)" = 3 ] || fail "$(cat Org?.log)"
[ "$(grapevine chaincode query store getpvt prices a --org Org2)" = secret ] || fail "the collection is gone"

echo "A chaincode that cannot be launched is an error, and an installed package is the way back"
mkdir dead && (cd dead && printf '%s\n' /bin/false "$PWD" > location && pack dead grapevine-dev location)
expect 2 'Approved sequence 4' store=dead/dead.tgz
expect 1 'sequence 4 of store is committed, but does not answer.*could not launch.*here that is store=three:[0-9a-f]+ --version 1.0' store=dead/dead.tgz --org Org2
expect 1 'steps +none.*does not answer' store=dead/dead.tgz --org Org2
expect 0 'is deployed' store=dead/dead.tgz --org Org2 --skip-query
[[ $(grapevine chaincode status store --org Org2) = *"earlier"*"sequence 1"*"deploy store=$first_package --version 1.0"* ]] || fail "no earlier definition"
expect 0 'Approved sequence 4' store=dead/dead.tgz --org Org3 --skip-query
expect 2 'Approved sequence 5' "store=$first_package" --org Org2
expect 0 'collections +prices.*Committed sequence 5.*The chaincode answers' "store=$first_package" --org Org3

echo "A repeat names a peer that lacks the package"
expect 2 'Approved sequence 1' lone=one.tgz --version 2.0 --init-required --policy "AND('Org1MSP.peer', 'Org3MSP.peer')"
pack four grapevine-dev location
expect 2 'replaces the pending approval.*Approved sequence 1' lone=four.tgz --address "$CORE_PEER_ADDRESS" --only-named-peers
expect 2 'steps +none.*note +the peer [^ ]* of Org1MSP lacks the package' lone=four.tgz --address "$CORE_PEER_ADDRESS" --only-named-peers

echo "The printed command has the pending options, and the commit waits for those who must endorse"
printed=$(grep -e '--org Org2MSP' <<< "$said")
eval "expect 2 'The commit is held back.*Not approved yet by Org3MSP' ${printed#*deploy}"
expect 0 'version 2.0, sequence 1, Init required.*Committed sequence 1.*awaits Init' lone=four.tgz --org Org3 \
  --version 2.0 --init-required --policy "AND('Org1MSP.peer', 'Org3MSP.peer')"

echo "A deployment that cannot discover the further peers needs --only-named-peers"
without_discovery() {
  expect 0 'is deployed' store=one.tgz
  # Discovery admits only the channel's writers. The administrator keeps the lifecycle's queries.
  for query in QueryChaincodeDefinition QueryChaincodeDefinitions CheckCommitReadiness; do
    grapevine channel change acl _lifecycle/$query /Channel/Application/Readers --yes
  done
  grapevine channel change policy /Channel/Application/Writers "OR('Org1MSP.client')" --yes --force
  expect 1 'and add --only-named-peers.*discovery does not tell' store=one.tgz --skip-query --yes
  expect 0 'note +discovery does not tell.*is deployed' store=one.tgz --skip-query --only-named-peers
}
mkdir alone && cp one.tgz alone
{ declare -f; echo without_discovery; } > alone/step.sh
(cd alone && grapevine dev --port 0 --orgs 1 --folder . --run 'bash -eu step.sh' > said 2>&1) || fail "$(cat alone/said)"

echo "A service has the package that peers derive from its address"
expect 0 'start it at service.invalid:9999 with CHAINCODE_ID=remote:[0-9a-f]{64}.*Init required' remote=service.invalid:9999 --init-required --dry-run
expect 2 'must be running at service.invalid:9999.*deploy remote=YOUR_HOST:PORT ' remote=service.invalid:9999

echo "The project's file gives the path and a first definition"
mkdir -p project/{.git,code/lib}
echo code > project/code/lib/chaincode.jar
cat > project/grapevine-dev.yaml <<'END'
organizations: [{msp_id: Org1MSP, peers: [peer0.org1.test]}]
channels: [one, two]
chaincodes:
  - {name: filed, path: code, policy: "OR('Org2MSP.peer')", init_required: true, collections: ../the collections.json}
  - {name: inline, collections: [{name: open, policy: "OR('Org1MSP.member')"}]}
  - {name: twice, channel: one, init_required: true}
  - {name: twice, channel: two}
END
filed="grapevine-dev.yaml:4.*Init required.*policy +OR\('Org2MSP.peer'\).*collections +prices"
expect 0 "$filed" renamed=project/code --dry-run
cd project/code
expect 0 "$filed" filed --dry-run
expect 1 'yaml:5: the entry has no .path.' inline
expect 1 "'open' in .*yaml:5 must state memberOnlyRead" inline=service.invalid:9999 --yes
expect 1 'define the chaincode differently: add an entry for it in channel mychannel' twice=service.invalid:9999
cd ../..

if command -v npm > /dev/null; then
  echo "A folder for Node.js is started before it is approved, without the administrator's variables"
  mkdir script
  echo '{"name": "script", "version": "1.0.0", "scripts": {"start": "node index.js"}}' > script/package.json
  echo "throw new Error('keys at ' + process.env.CORE_PEER_MSPCONFIGPATH + ', no proxy for ' + process.env.no_grpc_proxy);" > script/index.js
  expect 1 'keys at undefined, no proxy for 127.0.0.1.*nothing was done, because the chaincode does not start' script
  echo "require('net').connect(process.argv.at(-1).split(':')[1], '127.0.0.1');" > script/index.js
  echo "A clean checkout gets its libraries for that, although it has no build"
  mkdir package && mv script/index.js package
  echo '{"name": "dial", "version": "1.0.0"}' > package/package.json
  tar -czf script/dial.tgz package
  echo "require('dial');" > script/index.js
  sed -i 's/}$/, "dependencies": {"dial": "dial.tgz"}}/' script/package.json
  expect 2 'starts on this machine.*Approved sequence 1' script --org Org2
  [ ! -e script/node_modules ] || fail "the libraries are in the developer's folder"
fi

echo "Equal sources give an equal package, wherever they are and whatever is ignored"
package_of() { expect 0 'package +(jar:[0-9a-f]+)' "jar=$1" --dry-run && package=${BASH_REMATCH[1]}; }
mkdir -p here/lib here/sub
echo code > here/lib/chaincode.jar
printf '%s\n' '*.jar' /notes > here/.gitignore
echo local > here/sub/.gitignore
cp -r here 'there too'
mkdir 'there too'/{grapevine-dev,organizations}
touch 'there too'/{notes,sub/local,build.log,nohup.out,.git,organizations/priv_sk}
ln -s ../here 'there too/link'
expect 1 "link' is neither a file nor a link" 'jar=there too'
echo link > 'there too/.grapevineignore'
cp 'there too/.grapevineignore' here
package_of here && first=$package
package_of 'there too'
[[ $package = "$first" && $said = *'leaves out what is ignored: link, notes, sub/local'* ]] || fail "$said"
grapevine chaincode deploy 'jar=there too' --dry-run > 'there too/output'
grep -q "$first" 'there too/output' || fail "the command's output is in the package"
echo changed > here/lib/chaincode.jar
package_of here
[ "$package" != "$first" ] || fail "the ignored jar is not in the package"
mkdir -p here/META-INF/statedb/couchdb/indexes
echo '{' > here/META-INF/statedb/couchdb/indexes/a.json
expect 1 'not a valid JSON' jar=here

echo "Secrets stay out of the package, and build output stays in"
git init -q repository && mkdir -p repository/cc/lib/wallet && cd repository/cc
printf '%s\n' passwords '*.pem' wallet/ lib/ '*.jar' > ../.gitignore
touch passwords .env .env.local lib/{chaincode.jar,tls.pem,wallet/admin.id}
echo '//registry.invalid/:_authToken=secret' > .npmrc
expect 0 'ignored: lib/tls.pem, lib/wallet, passwords.The package [^:]*secrets: .env, .env.local, .npmrc;' jar=. --dry-run
printf '# secrets\rpasswords\r' > .grapevineignore
expect 1 "grapevineignore': its lines end with CR alone" jar=. --dry-run
echo '!.env' > .grapevineignore
# shellcheck disable=SC2016
echo '//registry.invalid/:_authToken=${TOKEN}' > .npmrc
echo "const marker = '-----BEGIN PRIVATE KEY-----';" > lib/a.js
expect 0 'secrets: .env.local;.*"changes": \[\]' jar=. --dry-run --json
printf '{"privateKey": "-----BEGIN PRIVATE KEY-----\\r\\n%064d"}' 0 > admin.id
expect 1 'a private key in admin.id; list' jar=. --yes
mkdir -p grapevine-dev organizations/peerOrganizations
cp admin.id grapevine-dev && cp admin.id organizations/peerOrganizations
grapevine peer lifecycle chaincode package ../keys.tgz --path . --lang java --label jar
expect 1 'a private key in admin.id; pack it again' jar=../keys.tgz --yes
expect 0 'dry run' jar=../keys.tgz --allow-key admin.id --dry-run
echo '!/admin.id' > .grapevineignore
expect 0 '"changes": \[\]' jar=. --dry-run --json
openssl ecparam -genkey -name prime256v1 -outform DER -out curve.der
openssl ecparam -genkey -name secp521r1 -noout -outform DER -out p521.der
openssl pkcs8 -topk8 -in p521.der -inform DER -nocrypt -outform DER -out pkcs8.der
openssl pkcs8 -topk8 -in p521.der -inform DER -passout pass:secret -outform DER -out encrypted.der
openssl pkey -in p521.der -out ../key.pem
openssl req -x509 -key p521.der -subj /CN=test -out certificate.pem
export_store() { openssl pkcs12 -export -in certificate.pem -passout pass:secret "$@"; }
export_store -inkey ../key.pem -out admin.p12
export_store -inkey ../key.pem -keypbe NONE -out plain.p12
printf '\xfe\xed\xfe\xed%064d\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01' 0 > admin.jks
printf '\xce\xce\xce\xce%064d\x2b\x06\x01\x04\x01\x2a\x02\x13\x01' 0 > admin.jceks
# These files have no private key.
openssl x509 -in certificate.pem -outform DER -out certificate.der
openssl pkey -in p521.der -pubout -outform DER -out public.der
export_store -nokeys -certpbe NONE -out trust.p12
{ printf '\xce\xce\xce\xce' && cat certificate.der; } > trust.jceks
expect 1 'key in admin.jceks, admin.jks, admin.p12, curve.der, encrypted.der, p521.der, pkcs8.der, plain.p12; list' jar=. --yes
rm .grapevineignore && mkdir .grapevineignore
expect 1 'the ignore file' jar=. --dry-run
