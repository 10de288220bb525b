#!/usr/bin/env bash
# skips.sh CASES RESULTS: lists the skipped tests. CASES has a line for each skipped case, and RESULTS is ctest's JUnit file.
# With GRAPEVINE_CHECK_SKIPS=1 it fails if the reason of one is not in tests/allowed_skips.txt.
set -euo pipefail
skips=$(awk -F '"' '
  /<testcase / { name = /status="(notrun|disabled)"/ ? $2 : "" }
  name != "" && gsub(/^.*<system-out>|<.system-out>|<system-out.>/, "") { print name ": " $0; name = "" }' "$2" | sort -u - "$1")
[ -n "$skips" ] || exit 0
printf '== these tests were skipped:\n%s\n' "$skips" >&2
if [ "${GRAPEVINE_CHECK_SKIPS:-}" = 1 ] && unexpected=$(grep -vFf "$(dirname "$0")/../tests/allowed_skips.txt" <<<"$skips"); then
  printf 'error: tests/allowed_skips.txt does not allow these skips:\n%s\n' "$unexpected" >&2
  exit 1
fi
