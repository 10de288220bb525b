#!/usr/bin/env bash
# The program still shows and accepts what the recorded releases did (README.md).
#   releases_test.sh GRAPEVINE
set -euo pipefail
grapevine=$(realpath "$1")
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
status=0

# includes SETTING RECORD...: with that grapevine.compatibility the program gives every line of the records.
includes() {
  local setting=$1 record lost
  shift
  for record in "$@"; do
    lost=$(comm -23 <(sort "$record") <(sort "$work/$setting/${record#*/}"))
    [ -s "$record" ] && [ -z "$lost" ] && continue
    printf '%s\n' "with the setting $setting, these lines of $record are lost:" "$lost" >&2
    status=1
  done
}
# equals SETTING RECORD PATTERN: the lines with the pattern are exactly those of the record.
equals() {
  diff -u --label "$2" --label "with the setting $1" <(grep "$3" "$2") <(grep "$3" "$work/$1/${2#*/}") >&2 || status=1
}

CORE_GRAPEVINE_COMPATIBILITY='' ./observe.sh "$grapevine" "$work/unset"
includes unset 0.6/* 0.5/* 0.4/* 0.3/* 0.2/{grapevine.metrics,grapevine.version,accepted.settings,dev.files}
equals unset 0.3/peer.metrics '^ledger_.*_bucket'

for release in 0.2 0.3; do
  CORE_GRAPEVINE_COMPATIBILITY=$release ./observe.sh "$grapevine" "$work/$release"
  includes "$release" "$release"/*
  for name in grapevine peer; do equals "$release" "$release/$name.metrics" '^ledger_.*_bucket'; done
  equals "$release" "$release/quiet-gossip.lines" .
  equals "$release" "$release/dev.files" /cacerts/
done

# A release accepts its own number as a level, and names the accepted ones for any other.
own=$("$grapevine" version | grep -oP '^grapevine \K\d+\.\d+')
CORE_GRAPEVINE_COMPATIBILITY=$own "$grapevine" dev --help > /dev/null || status=1
CORE_GRAPEVINE_COMPATIBILITY=0.1 "$grapevine" dev --help 2> "$work/said" && status=1
grep "accepts 0.2, .*$own" "$work/said" || status=1

# Up to 0.4, a script could set a development network's log levels under any host name, and a web page could change channels.
# shellcheck disable=SC2016
TMPDIR=$work CORE_GRAPEVINE_COMPATIBILITY=0.4 PROGRAM=$grapevine "$grapevine" dev --port 0 --orgs 1 --run '
  page=$("$PROGRAM" dev list --json | grep -oE "http://[0-9.:]+")
  curl -sSf --noproxy "*" -X PUT -d {} -H "Host: box" "$page/logspec" || exit
  key=$(find "$GRAPEVINE_DEV" -path "*/orderers/*/tls/server.key")
  curl -sS --noproxy "*" --cacert "$ORDERER_CA" --cert "${key%key}crt" --key "$key" -X DELETE -H "Origin: http://localhost" \
    -w " %{http_code}" "https://$ORDERER_ADMIN_ADDRESS/participation/v1/channels/absent" | grep " 404$"' || status=1

# A development network has the limits and timeouts of a new installation. The check fails because the peer has its ports.
TMPDIR=$work "$grapevine" dev --port 0 --orgs 1 --run "'$grapevine' node check --settings > '$work/settings'; true" > /dev/null || status=1
for setting in 'totalQueryLimit = 100000' {endorsement,broadcast}'Timeout = 30s' 'dialTimeout = 2m' 'startuptimeout = 5m'; do
  grep -F ".$setting (" "$work/settings" || { echo "a development network lacks $setting" >&2; status=1; }
done

# Only in 0.4, a scenario failed for a peer that had lost the orderers for good.
echo '{organizations: {org1: 1}, blocks: 9, events: [{at: 1500ms, cut: org1, from: orderers}]}' > "$work/cut.yaml"
CORE_GRAPEVINE_COMPATIBILITY=0.3 "$grapevine" simulate "$work/cut.yaml" > "$work/said" || status=1
CORE_GRAPEVINE_COMPATIBILITY=0.4 "$grapevine" simulate "$work/cut.yaml" > "$work/said" && status=1
grep '^FAILED' "$work/said" || status=1

# The program lists its kinds of findings when it gets an unknown one.
"$grapevine" dev --port 0 --folder "$work/dev" --chaincode cc=/bin/true --accept unknown --run true 2> "$work/said" || true
diff -u --label 'the kinds of the program' --label 'FindingKind of the npm package' \
  <(sed -n 's/.*the kinds are //p' "$work/said" | grep -oE '[a-z-]+' | sort) \
  <(sed -n '/type FindingKind/,/;/p' ../../packaging/npm/src/options.ts | grep -oE "'[a-z-]+'" | tr -d "'" | sort) >&2 || status=1
exit "$status"
