#!/bin/bash
# Checks that the manual and the program name the reference releases of releases.txt.
set -euo pipefail
cd "$(dirname "$0")/../.."
mapfile -t releases < <(grep -v '^#' tests/interop/releases.txt)
status=0
complain() { echo "$*"; status=1; }

[ ${#releases[@]} -gt 0 ] || complain "tests/interop/releases.txt names no release"
for release in "${releases[@]}"; do
  [[ $release =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || complain "tests/interop/releases.txt: '$release' is no release"
  for page in README.md docs/reference/interoperability.md; do
    grep -qwF "$release" "$page" || complain "$page does not name the reference release $release"
    newest=$(grep -owE "${release%.*}\.[0-9]+" "$page" | sort --version-sort | tail -n 1) || continue
    [ "$(printf '%s\n' "$newest" "$release" | sort --version-sort | tail -n 1)" = "$release" ] ||
      complain "$page names $newest, which is later than the reference release $release"
  done
done
grep -rqE "kFabricRelease = \"${releases[0]}\"" src || complain "kFabricRelease in src, which \`peer version\` prints, is not ${releases[0]}"
exit $status
