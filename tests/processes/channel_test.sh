#!/bin/bash
# channel_test.sh GRAPEVINE: `channel config`, `change` and `sign` in a development network.
set -euo pipefail
grapevine=$1
if [ -z "${GRAPEVINE_DEV:-}" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  "$grapevine" dev --port 0 --run "$(printf '%q ' bash "$0" "$grapevine")"
  exit
fi

ends_with() { # ends_with STATUS PATTERN ARGUMENT...: of `grapevine channel`
  local said status=0
  said=$("$grapevine" channel "${@:3}" 2>&1 < /dev/null) || status=$?
  [[ $status = "$1" && $said =~ $2 ]] || { echo "FAIL: status $status of channel ${*:3}, expected $1 and '$2': $said"; exit 1; }
}

ends_with 0 'Org1MSP.*MAJORITY Admins.*EXPIRES' config
ends_with 0 'dry run' change anchor-peer localhost:1 --dry-run
ends_with 0 '\+ host: localhost, port: 1.*has the change' change anchor-peer localhost:1
ends_with 0 '"outcome": "unchanged"' change anchor-peer localhost:1 --json
ends_with 1 'is no administrator' change anchor-peer localhost:2 --user User1
ends_with 1 'only --force' change policy /Channel/Application/Org1MSP/Admins "OR('Org1.admin')" --yes
ends_with 1 'needs confirmation.*refuses everybody' change acl event/Block Missing
[ ! -e mychannel-update.pb ]

# Three organisations sign, and the proposer's repeat keeps their signatures.
ends_with 2 'sign all.pb --org OrdererMSP.*--org Org2MSP' change capability channel V3_0 --yes --out all.pb
ends_with 1 'needs confirmation' sign all.pb --org Org2
ends_with 1 'not for other' sign all.pb --org Org2 -c other --yes
ends_with 2 'signed by +Admin@org1' sign all.pb --org Org2 --yes
ends_with 2 'signed by.*Org2MSP' change capability channel V3_0 --yes --out all.pb
ends_with 1 'has another update' change batch-size 20 --out all.pb
ends_with 0 'has the change' sign all.pb --org OrdererMSP --yes
ends_with 0 'already' sign all.pb

ends_with 2 OrdererMSP change batch-size 20
# A second proposal gets another file, and a repeat finds its own.
ends_with 2 'is in mychannel-update-2.pb' change batch-size 21
ends_with 2 'is in mychannel-update-2.pb' change batch-size 21
ends_with 1 'has another update' change batch-size 21 --out mychannel-update.pb
ends_with 0 'has the change' change batch-size 30 --org OrdererMSP
cp mychannel-update.pb before.pb
ends_with 1 '"outcome": "refused".*does not fit.*make the change again' sign mychannel-update.pb --org OrdererMSP --yes --json
cmp mychannel-update.pb before.pb

# An administrator who is no writer gets a file, which a client submits.
writers=/Channel/Application/Org1MSP/Writers
ends_with 1 'needs confirmation.*administrators of Org1MSP lose' change policy $writers "OR('Org1MSP.client')"
ends_with 0 'has the change' change policy $writers "OR('Org1MSP.client')" --yes
ends_with 2 'clients of Org1MSP: +grapevine channel sign back.pb' change policy $writers "OR('Org1MSP.member')" --out back.pb
ends_with 0 'has the change' sign back.pb --user User1 --yes

ends_with 1 'did you mean Org2MSP' change remove-org Org2
ends_with 0 'Nothing was removed' change remove-org Org7MSP

# The last signer removes its own organisation, and so cannot read the block.
ends_with 2 '' change remove-org Org2MSP
ends_with 0 'has the change' sign mychannel-update.pb --org Org2 --yes
ends_with 0 '"transactions": 30' config --json --org OrdererMSP
