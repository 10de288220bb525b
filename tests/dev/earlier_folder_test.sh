#!/usr/bin/env bash
# earlier_folder_test.sh GRAPEVINE STORE_CHAINCODE ARCHIVE: opens the folder of a development network as an earlier release left it.
# Its channel names the ports 7050, 7051 and 9051, so the test has a network namespace of its own.
set -euo pipefail
if [ "${4:-}" != inside ]; then
  unshare -rn busybox ip link set lo up || { echo "skipped: no network namespace can be made"; exit 77; }
  exec unshare -rn "$0" "$@" inside
fi
busybox ip link set lo up
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/network" "$work/before"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$work/network" -xf "$3"
tar -C "$work/before" -xf "$3"
cat > "$work/read.sh" <<'END'
set -e
show() { grapevine chaincode query assets get bicycle; grapevine chaincode query assets get boat; grapevine chaincode query assets getpvt prices bicycle --org Org2; }
show
grapevine dev restore toms > /dev/null
show
grapevine dev user add alice > /dev/null
grapevine chaincode invoke assets put raft new --user alice
END
chaincode=$(realpath "$2")
cd "$work"
export PATH=$work/bin:$PATH TMPDIR=$work
grapevine dev --folder network --chaincode "assets=$chaincode" --run 'sh read.sh' > answers
# The second start reads the settings in the format that the first one has written.
grapevine dev --folder network --chaincode "assets=$chaincode" --run 'grapevine chaincode query assets get raft' >> answers
diff -u - answers <<'END'
{"id":"bicycle","owner":"Eve"}
{"id":"boat","owner":"Ann"}
250
{"id":"bicycle","owner":"Tom"}
250
new
END
# No key and no certificate has changed.
cd before
find organizations -type f -not -name 'connection-*' -print0 | xargs -0 sha256sum | (cd ../network && sha256sum --check --quiet)
