#!/usr/bin/env bash
# Unpacks an archive of scripts/package.sh in minimal Debian 12 and 13 systems. There a user without privileges commits a
# transaction with `grapevine dev --run`, with no checkout and no network but loopback.
#   archive_systems_test.sh ARCHIVE [SYSTEM...]
# A SYSTEM is the root folder of a Linux system. It is copied, and used instead of those two.
# Not in the test suite: it fetches packages and takes minutes. Needs root, debootstrap and iproute2.
set -euo pipefail
archive=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cat > "$work/trial.sh" <<'TRIAL'
set -eu
grep PRETTY_NAME /etc/os-release
cd /tmp
tar -xzf /archive.tar.gz
PATH=$(echo /tmp/grapevine-*/bin):$PATH
grapevine dev --couchdb --run 'set -e
  export FABRIC_CFG_PATH=$GRAPEVINE_DEV/grapevine-dev/nodes/peer0.org1.example.com
  grapevine peer lifecycle chaincode approveformyorg -C mychannel -n trial -v 1 --sequence 1 \
    -o "$ORDERER_ADDRESS" --tls --cafile "$ORDERER_CA"
  grapevine peer lifecycle chaincode checkcommitreadiness -C mychannel -n trial -v 1 --sequence 1' > approvals
grep -x 'Org1MSP: true' approvals
TRIAL

run_trial() { # Runs the trial in $work/system, and removes that folder.
  cp "$archive" "$work/system/archive.tar.gz"
  cp "$work/trial.sh" "$work/system"
  echo '127.0.0.1 localhost' > "$work/system/etc/hosts"
  chmod 644 "$work/system"/{archive.tar.gz,trial.sh,etc/hosts}
  # shellcheck disable=SC2016  # The inner shell expands $1.
  unshare --net --pid --fork --mount-proc="$work/system/proc" sh -ec '
    ip link set lo up
    chroot --userspec=65534:65534 "$1" /usr/bin/env -i HOME=/tmp PATH=/usr/bin:/bin sh /trial.sh' - "$work/system" < /dev/null
  rm -rf "$work/system"
}

for system; do
  cp -a "$system" "$work/system"
  run_trial
done
if [ $# -eq 0 ]; then
  # shellcheck disable=SC2016  # apt-get expands these.
  mirror=$(apt-get indextargets --format '$(REPO_URI) $(LABEL)' | awk '$2 == "Debian" && !found++ {print $1}')
  for release in bookworm trixie; do
    debootstrap --variant=minbase "$release" "$work/system" ${mirror:+"$mirror"} > "$work/log" 2>&1 || { tail "$work/log" >&2; exit 1; }
    run_trial
  done
fi
echo "passed"
