#!/usr/bin/env bash
# earlier_folder_test.sh GRAPEVINE STORE_CHAINCODE DATA: opens folders of development networks as earlier releases left them.
# Their channels name the ports 7050, 7051 and 9051, so the test has a network namespace of its own.
set -euo pipefail
if [ "${4:-}" != inside ]; then
  unshare -rn busybox ip link set lo up || { echo "skipped: no network namespace can be made"; exit 77; }
  exec unshare -rn "$0" "$@" inside
fi
busybox ip link set lo up
data=$(realpath "$3")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/network" "$work/before"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$work/network" -xf "$data/data-folder-4.tar.gz"
tar -C "$work/before" -xf "$data/data-folder-4.tar.gz"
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

# The network renews the certificates of enrolled users when they are a year old.
sum_keys() {
  find keys organizations -type f -not -name 'connection-*' -not -path '*/users/[[:lower:]]*/signcerts/*' -print0 | xargs -0 sha256sum
}
mkdir "$work/project"
cd "$work/project"
tar -xf "$data/data-folder-5.tar.gz"
sum_keys > ../sums
sed -i "s|path: chaincode,|path: '$chaincode', collections: chaincode/collections_config.json,|" grapevine-dev.yaml
cat > read.sh <<'END'
set -e
grapevine chaincode query assets get bicycle --user alice
grapevine chaincode query assets getpvt prices bicycle --org ShopMSP --user bob
# Only the stored registry knows which certificate is alice's.
grapevine dev user revoke alice > /dev/null
grapevine chaincode query assets get bicycle --user alice 2>&1 | grep -o -m 1 'access denied'
grapevine dev restore toms > /dev/null
grapevine chaincode query assets get bicycle --user alice
END
grapevine dev --run 'sha256sum --check --quiet ../sums && sh read.sh' > answers
diff -u - answers <<'END'
{"id":"bicycle","owner":"Eve"}
250
access denied
{"id":"bicycle","owner":"Tom"}
END

cat > "$work/read.sh" <<'END'
set -e
show() { grapevine chaincode query assets get bicycle; grapevine chaincode query assets rangepvt prices z --org ShopMSP; }
show
grapevine chaincode query assets get bicycle --user carol 2>&1 | grep -o -m 1 'access denied'
grapevine dev restore before > /dev/null
show
END
for format in 6 7; do
  mkdir "$work/$format"
  cd "$work/$format"
  tar -xf "$data/data-folder-$format.tar.gz"
  sum_keys > ../sums
  sed -i "s|path: chaincode,|path: '$chaincode', collections: chaincode/collections_config.json,|" grapevine-dev.yaml
  grapevine dev --run 'sha256sum --check --quiet ../sums && sh ../read.sh' > answers
  diff -u - answers <<'END'
{"id":"bicycle","owner":"Eve"}
bicycle=260;cart=40;
access denied
{"id":"bicycle","owner":"Tom"}
bicycle=250;boat=900;cart=40;
END
done

mkdir "$work/8"
tar -C "$work/8" -xf "$data/data-folder-8.tar.gz"
cd "$work/8/project"
sum_keys > ../sums
sed -i "s|path: chaincode,|path: '$chaincode', collections: chaincode/collections_config.json,|" grapevine-dev.yaml
grapevine dev --host fabric --run 'sha256sum --check --quiet ../sums && grapevine chaincode query assets get bicycle &&
  grapevine chaincode query assets rangepvt prices z --org ShopMSP' > answers
diff -u - answers <<'END'
{"id":"bicycle","owner":"Eve"}
bicycle=260;
END

# read_project FORMAT ORIGIN: writes the output of read.sh to `answers`. With the origin `backup`, the backup replaces a peer's data.
read_project() {
  mkdir "$work/$1-$2"
  tar -C "$work/$1-$2" -xf "$data/data-folder-$1.tar.gz"
  cd "$work/$1-$2/project"
  grapevine backup --verify ../backup > verified
  if [ "$2" = backup ]; then
    rm -r grapevine-dev/nodes/peer0.mill.test/data
    cp -a ../backup grapevine-dev/nodes/peer0.mill.test/data
  fi
  sum_keys > ../sums
  sed -i "s|path: chaincode,|path: '$chaincode', collections: chaincode/collections_config.json,|" grapevine-dev.yaml
  grapevine dev --run 'sha256sum --check --quiet ../sums && sh ../../read.sh' > answers
}

cat > "$work/read.sh" <<'END'
set -e
grapevine chaincode query assets get bicycle
grapevine chaincode query assets rangepvt prices z
grapevine backup ../backup > /dev/null
END
for origin in project backup; do
  read_project 9 $origin
  grep '^not checked: channel bread: .* private sets' verified
  diff -u - answers <<'END'
{"id":"bicycle","owner":"Ann"}
bicycle=270;boat=4100;
END
done

# The only copy of the note is hidden until the peer that was rolled back has committed its block again. The backup lacks
# the last prices, which the peers must have exchanged before the first command.
cat > "$work/read.sh" <<'END'
set -e
grapevine state list assets --collection prices > listed
grapevine chaincode query assets get bicycle
grep -v '^L' listed
awk '/^L/ { ++lots; sum += $NF } END { print lots, "lots, sum", sum }' listed
grapevine chaincode query assets getpvt notes note --org ShopMSP
grapevine backup ../backup > /dev/null
END
for origin in project backup; do
  read_project 10 $origin
  diff -u - answers <<'END'
{"id":"bicycle","owner":"Ann"}
bicycle	270
boat	4100
299 lots, sum 74743
closed-on-mondays
END
done

# The price of the kite is lost at both peers, and only the mill's has accepted that. The saved state lacks nothing.
cat > "$work/read.sh" <<'END'
set -e
show() {
  grapevine state list assets --collection prices > listed
  grapevine chaincode query assets get bicycle
  grep -v '^L' listed
  awk '/^L/ { ++lots; sum += $NF } END { print lots, "lots, sum", sum }' listed
  grapevine chaincode query assets getpvt notes note --org ShopMSP
}
for org in MillMSP ShopMSP; do
  grapevine privatedata status --org $org | awk '$2 == "prices" { print $5, "missing,", $7, "purged,", $NF }'
done
show
grapevine backup ../backup > /dev/null
grapevine dev restore before > /dev/null
show
END
for origin in project backup; do
  read_project 11 $origin
  diff -u - answers <<'END'
1 missing, 2 purged, accepted
1 missing, 2 purged, incomplete
{"id":"bicycle","owner":"Ann"}
bicycle	270
boat	4100
299 lots, sum 74743
closed-on-mondays
{"id":"bicycle","owner":"Ann"}
bicycle	270
boat	4100
299 lots, sum 74743
closed-on-mondays
END
done

# The prices of the car and of one lot are purged.
cat > "$work/read.sh" <<'END'
set -e
grapevine state list assets --collection prices > listed
grapevine chaincode query assets get bicycle
grep -v '^L' listed
awk '/^L/ { ++lots; sum += $NF } END { print lots, "lots, sum", sum }' listed
END
for origin in project backup; do
  read_project 12 $origin
  diff -u - answers <<'END'
{"id":"bicycle","owner":"Eve"}
bicycle	270
boat	4100
299 lots, sum 74743
END
done
cd ../fork
grapevine dev --folder . --couchdb -c bread --chaincode "assets=$chaincode" --run 'sh ../../read.sh' > answers
diff -u - answers <<'END'
{"id":"bicycle","owner":"Zoe"}
bicycle	270
boat	4100
299 lots, sum 74743
END

# The peer's history is read from its sealed block files.
cd "$work/8"
export FABRIC_CFG_PATH=$PWD
mkfifo ready
grapevine node start --ready-fd 3 3> ready &
peer=$!
trap 'kill "$peer"; wait; rm -rf "$work"' EXIT
grep -q ready ready
timeout 60 grep -q '"block":20[,}]' < <(exec grapevine channel tail -c mychannel)
grapevine state get labcc asset1 --history | sed -n '/^history/,$p' > answers
diff -u <(echo white yellow green red blue) <(grep -oE 'white|yellow|green|red|blue' answers | xargs)
ls data/lifecycle/chaincodes/basic.4a710b1d*
