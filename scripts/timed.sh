#!/usr/bin/env bash
# timed.sh NAME COMMAND...: runs a test for ctest, and appends "NAME USER_SECONDS SYSTEM_SECONDS" to the file in
# $GRAPEVINE_TIMES. Processes for which the test does not wait are not counted.
[ -n "${GRAPEVINE_TIMES:-}" ] || exec "${@:2}"
TIMEFORMAT="$1 %1U %1S"
{ time { "${@:2}"; } 2>&3 3>&-; } 3>&2 2>>"$GRAPEVINE_TIMES"
status=$?
# ctest ignores the exit status of a test with PASS_REGULAR_EXPRESSION, but not its death by a signal.
((status <= 128)) || kill -ABRT $$
exit $status
