# shellcheck shell=bash
# Sourced by common.sh: the only functions that let time pass. tests/style finds waits in all other scripts.

# poll SECONDS COMMAND...: waits until a condition holds, and fails after SECONDS. Fabric's processes report most things
# in no other way. POLL_INTERVAL in the environment replaces the 0.1 s between two checks.
poll() {
  local poll_end=$((SECONDS + $1))
  until "${@:2}"; do
    [ $SECONDS -lt $poll_end ] || return 1
    let_time_pass "${POLL_INTERVAL:-0.1}"
  done
}

# These two are for a time that is part of what is tested. Nothing may rely on being ready afterwards.
keep_fault() { let_time_pass "$1"; }  # keep_fault SECONDS: the duration of a fault
observe_for() { let_time_pass "$1"; } # observe_for SECONDS: a measurement, or the normal operation between two faults

let_time_pass() { read -rt "$1" <> <(:) || true; }
