#!/bin/sh
# Builds and starts chaincodes for `grapevine dev --check`, so that they can run under another clock.
# It takes the place of the builder's `compile SOURCE OUTPUT`, and it is called as
# `check SOURCE OUTPUT ID ADDRESS MSPID SECONDS [ZONE ZONE_SECONDS]` to start a process whose date is SECONDS ahead.
set -eu
exec 1>&2
output=$2

# Go reads the clock without the C library, so its package time is compiled from a changed copy. Without the two
# variables the program behaves as usual, and the peers run it that way.
write_go_overlay() {
  original=$1/src/time/time.go
  grep -q '^func Now() Time {$' "$original" || { echo "--check cannot shift the clock of the Go in '$1'"; return 1; }
  sed -e 's/^package time$/&; import checkSystem "syscall"/' -e 's/^func Now() Time {$/func systemNow() Time {/' \
    "$original" >"$output/time.go.txt"
  cat >>"$output/time.go.txt" <<'GO'

func checkSeconds(variable string) Duration {
	text, _ := checkSystem.Getenv(variable)
	duration, _ := ParseDuration(text + "s")
	return duration / Second
}

var checkShift int64

func init() {
	checkShift = int64(checkSeconds("GRAPEVINE_CHECK_SHIFT"))
	if offset := checkSeconds("GRAPEVINE_CHECK_ZONE"); offset != 0 {
		Local = FixedZone("CHK", int(offset))
	}
}

func Now() Time {
	t := systemNow()
	t.addSec(checkShift)
	return t
}
GO
  overlay "$original" "$output/time.go.txt"
}

# shellcheck disable=SC2034 # The builder reads it.
go_overlays=write_go_overlay

# The builder does its work here if the name of this script is `compile`; else it only defines its functions.
# shellcheck source=/dev/null
. "${0%/*}/run"
[ "${0##*/}" = check ] || exit 0

# Timers of Node.js use a monotonic clock, so they keep working.
node_clock='const shift = 1000 * process.env.GRAPEVINE_CHECK_SHIFT, System = Date, systemNow = Date.now;
System.now = () => systemNow() + shift;
globalThis.Date = System.prototype.constructor = new Proxy(System, {
  construct: (_, values, derived) => Reflect.construct(System, values.length > 0 ? values : [System.now()], derived),
  apply: () => new System(System.now()).toString(),
});
if (globalThis.performance) Object.defineProperty(performance, "timeOrigin", { value: performance.timeOrigin + shift });'

shift_node() {
  # Several checks may start at once, so the file appears in one step.
  printf '%s\n' "$node_clock" >"$output/clock.$$" && mv "$output/clock.$$" "$output/clock.cjs"
  file=$(json_text "$output/clock.cjs")
  export NODE_OPTIONS="--require \"$file\" ${NODE_OPTIONS:-}"
  export npm_config_update_notifier=false # npm would find that it has not looked for updates for a year
}

shift_java() {
  for library in /usr/lib/*/faketime/libfaketimeMT.so.1 /usr/lib*/faketime/libfaketimeMT.so.1; do
    [ -f "$library" ] || continue
    export LD_PRELOAD="$library ${LD_PRELOAD:-}" FAKETIME="+$GRAPEVINE_CHECK_SHIFT" FAKETIME_DONT_FAKE_MONOTONIC=1 \
      FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1
    return
  done
  echo "grapevine-check: the date of Java is shifted only if libfaketime is installed"
}

export CORE_CHAINCODE_ID_NAME="$3" CORE_PEER_ADDRESS="$4" CORE_PEER_LOCALMSPID="$5" CORE_PEER_TLS_ENABLED=false
export GRAPEVINE_CHECK_SHIFT="$6"
if [ $# -gt 6 ]; then export TZ="$7" GRAPEVINE_CHECK_ZONE="$8"; fi
if [ "$6" != 0 ]; then
  case $(language "$1") in
    node) shift_node ;;
    java) shift_java ;;
    go) ;;
    *) echo "grapevine-check: the date of a finished program cannot be shifted" ;;
  esac
fi
start "$1" "$2"
