#!/usr/bin/env bash
# Tests what depends on the processor, or on the libraries that are linked into an archive of scripts/package.sh: commit
# hashes, the collation of rich queries, PKCS #11 tokens and the TLS of the operations endpoint. It also tests the projects of
# `dev new`, from the archive and from the npm package beside it, which is made if it is missing.
#   archive_test.sh ARCHIVE
# On x86-64 the arm64 archive runs under qemu-user. Not in the test suite, which builds no archive. Needs the packages
# that scripts/test.sh installs, and Go 1.27 or later.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
node_pid=''
trap '[ -z "$node_pid" ] || kill "$node_pid"; wait; rm -rf "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }
for name in $(compgen -e | grep -E '^(CORE|FABRIC|GRAPEVINE)_'); do unset "$name"; done

echo "the archive has $(stat -Lc %s "$1") bytes"
tar -xzf "$1" -C "$work" --strip-components=1
diff -r "$source/packaging/go" "$work/share/grapevine/go" || fail "the archive lacks the Go module for tests"
diff -r "$source/packaging/chart" "$work/share/grapevine/chart" || fail "the archive lacks the Helm chart"
archive=$(realpath -s "$1") outer_path=$PATH
PATH=$work/bin:$PATH
token_library=/usr/lib/softhsm/libsofthsm2.so
if [[ $1 == *-arm64.tar.gz && $(uname -m) != aarch64 ]]; then
  command -v qemu-aarch64 > /dev/null || fail "install the package qemu-user"
  "$source/packaging/archive/make_sysroot.sh" arm64 "$work/arm64" libsofthsm2 > /dev/null
  token_library=$work/arm64$token_library
  mkdir "$work/emulated"
  printf '#!/bin/sh\nexec qemu-aarch64 -L "%s/arm64" "%s/bin/grapevine" "$@"\n' "$work" "$work" > "$work/emulated/grapevine"
  chmod +x "$work/emulated/grapevine"
  PATH=$work/emulated:$PATH
fi
cd "$work"

grep -qE '^openssl 3\.5\.' licenses/packages.txt || fail "the archive does not name OpenSSL 3.5"
grep -q 'GCC RUNTIME LIBRARY EXCEPTION' licenses/gcc.txt || fail "the archive lacks the licence of libstdc++"
grep -qF '"name": "libstdc++"' licenses/sbom.cdx.json || fail "the bill of materials lacks libstdc++"

echo "== The recorded chains get the commit hashes of Fabric's peers."
for index in "$source"/tests/data/validation/*/index.json; do
  chain=$(basename "$(dirname "$index")")
  mkdir -p "chains/$chain"
  node "$source/tests/processes/write_block_file.js" "$(dirname "$index")" "chains/$chain/blockfile_000000"
  options=()
  [ "$chain" != couch ] || options=(--couchdb)
  report=$(grapevine ledger audit --json "${options[@]}" "chains/$chain") || fail "$chain: $report"
  hash=$(node -p 'require(process.argv[1]).blocks.at(-1).commit_hash' "$index")
  grep -qE "\"commit_hash\": ?\"$hash\"" <<< "$report" || fail "$chain does not end with the commit hash $hash: $report"
  echo "$chain $hash"
done

echo "== Transactions are committed, and a rich query compares texts as CouchDB does."
mkdir chaincode
cp "$source"/examples/assets/package{,-lock}.json chaincode
cat > chaincode/index.js <<'JS'
const { Contract } = require('fabric-contract-api');
module.exports.contracts = [class Names extends Contract {
  async Add(ctx, names) {
    for (const name of names.split(' ')) await ctx.stub.putState(name, Buffer.from(JSON.stringify({ name })));
  }
  async Between(ctx, $gt, $lt) {
    const keys = [];
    for await (const { key } of ctx.stub.getQueryResult(JSON.stringify({ selector: { name: { $gt, $lt } } }))) keys.push(key);
    return keys.sort().join(' ');
  }
}];
JS
npm ci --prefix chaincode --omit=dev --prefer-offline --no-audit --no-fund --loglevel=error
found=$(grapevine dev --port 0 --folder net --couchdb --chaincode names=chaincode --run '
  grapevine chaincode invoke names Add "B b Z ä é" >&2 && grapevine chaincode query names Between a c')
[ "$found" = "B b ä" ] || fail "the names between a and c are '$found'"

echo "== A peer's keys are in a token, and its operations endpoint signs handshakes with one of them."
peer=$work/net/organizations/peerOrganizations/org1.example.com/peers/peer0.org1.example.com
export SOFTHSM2_CONF=$work/softhsm2.conf FABRIC_CFG_PATH=$work/net/grapevine-dev/nodes/peer0.org1.example.com \
  CORE_PEER_BCCSP_DEFAULT=PKCS11 CORE_PEER_BCCSP_PKCS11_LIBRARY=$token_library CORE_PEER_BCCSP_PKCS11_LABEL=ForFabric \
  CORE_PEER_BCCSP_PKCS11_PIN=71811222 CORE_OPERATIONS_LISTENADDRESS=127.0.0.1:0 CORE_OPERATIONS_TLS_ENABLED=true \
  CORE_OPERATIONS_TLS_CERT_FILE=$peer/tls/server.crt CORE_OPERATIONS_TLS_KEY_FILE=$peer/tls/server.key
mkdir tokens
echo "directories.tokendir = $work/tokens" > "$SOFTHSM2_CONF"
softhsm2-util --init-token --free --label ForFabric --so-pin 1234 --pin 71811222 > /dev/null
id=10
for key in "$peer/msp/keystore/priv_sk" "$peer/tls/server.key"; do
  softhsm2-util --import "$key" --token ForFabric --pin 71811222 --label key --id $((id++)) > /dev/null
  rm "$key"
done
if report=$(CORE_PEER_BCCSP_PKCS11_PIN=wrong-4711 grapevine node check 2>&1); then fail "a wrong PIN is accepted"; fi
grep -q 'has refused the PIN' <<< "$report" || fail "$report"
report=$(grapevine node check 2>&1) || fail "$report"
! grep X25519MLKEM768 <<< "$report" || fail "the program lacks the key exchange of OpenSSL 3.5"
mkfifo ready
grapevine node start --ready-fd 3 3> ready > log 2>&1 &
node_pid=$!
grep -q ready ready || fail "the peer does not start: $(cat log)"
port=$(sed -nE 's/.*operations.* 127\.0\.0\.1:([0-9]+).*/\1/p' log | head -n 1)
curl -fsS --noproxy '*' --cacert "$peer/tls/ca.crt" "https://localhost:${port:?$(cat log)}/healthz"
kill "$node_pid"
wait "$node_pid" || fail "the peer ends with status $?: $(cat log)"
node_pid=''

# An emulated program cannot be started by the npm package.
if [ ! -d emulated ]; then
  printf '\n== Three commands lead to a passing test.\n'
  for name in $(compgen -e | grep -E '^(CORE|FABRIC)_'); do unset "$name"; done
  export npm_config_prefer_offline=true npm_config_audit=false npm_config_fund=false npm_config_loglevel=error
  # Without Node.js's headers, npm skips the client's optional PKCS #11 module.
  export npm_package_config_node_gyp_nodedir=$PWD/none
  test_starters() { # test_starters COMMAND...
    for language in typescript javascript go; do
      "$@" dev new $language --language $language
      if [ $language = go ]; then tool=go passed='^PASS'; else tool=npm passed='pass 5'; fi
      report=$(cd $language && $tool test 2>&1) || fail "$language, from $*: $report"
      grep -q "$passed" <<< "$report" || fail "$language, from $*: no test has run: $report"
    done
  }
  mkdir from-archive from-npm
  (cd from-archive && test_starters grapevine)
  version=${archive##*/grapevine-}
  package=grapevine-fabric-${version%-linux-*}.tgz
  cp "${archive%/*}/$package" . 2> /dev/null || "$source/packaging/npm/pack.sh" --output . "$archive"
  npm install --prefix installed "./$package"
  # After npx, the program is not in PATH.
  (cd from-npm && PATH=$outer_path test_starters ../installed/node_modules/.bin/grapevine)
fi
printf '\npassed\n'
