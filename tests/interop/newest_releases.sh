#!/bin/bash
# newest_releases.sh GRAPEVINE: runs the case `release` with Fabric's newest published releases, which it downloads from GitHub.
#
# It takes the newest release of all, even of a new line, and the newest of each further line in releases.txt.
# It fails if the case does, and also if one of them is not in releases.txt, because the case finds only some changes.
# It needs curl and jq. GITHUB_TOKEN raises GitHub's limit of requests, and COUCHDB is passed on to the case.
set -euo pipefail
[ $# = 1 ] || { sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2; exit 2; }
interop=$(cd "$(dirname "$0")" && pwd)
api=${GITHUB_API_URL:-https://api.github.com}/repos/hyperledger/fabric
site=${GITHUB_SERVER_URL:-https://github.com}/hyperledger/fabric
downloads=$(mktemp -d)
trap 'rm -rf "$downloads"' EXIT

download() { curl --fail --silent --show-error --location "$@"; }
published=$(download ${GITHUB_TOKEN:+--header "Authorization: Bearer $GITHUB_TOKEN"} "$api/releases?per_page=100" |
  jq -r '.[] | select((.draft or .prerelease) | not) | .tag_name | capture("^v(?<number>[0-9.]+)$").number' | sort --version-sort)
unset GITHUB_TOKEN # The downloaded programs do not get it.

status=0 line=''
mapfile -t references < <(grep -v '^#' "$interop/releases.txt")
for reference in "${references[@]}"; do
  [ "$reference" = "${references[0]}" ] || line=${reference%.*}.
  newest=$(grep "^${line//./\\.}[0-9]" <<< "$published" | tail -n 1) ||
    { echo "GitHub lists no release in the place of $reference" >&2; exit 1; }
  folder=$downloads/$newest
  mkdir -p "$folder/source"
  download "$site/releases/download/v$newest/hyperledger-fabric-linux-$(go env GOARCH)-$newest.tar.gz" | tar -xz -C "$folder"
  download "$site/archive/refs/tags/v$newest.tar.gz" | tar -xz -C "$folder/source" --strip-components 1
  FABRIC_BIN=$folder/bin FABRIC_CFG=$folder/config FABRIC_SOURCE=$folder/source "$interop/run.sh" "$1" --cases release || status=1
  if [ "$newest" != "$reference" ]; then
    echo "Fabric has published $newest, and releases.txt names $reference. tests/interop/cases/README.md says what to do."
    status=1
  fi
done
exit $status
