#!/usr/bin/env bash
# dev_edit.sh GRAPEVINE [FILES [EDITS]]: measures the time from saving a file of a chaincode in JavaScript to the new code's answer, in a small
# folder and in one with FILES more files. The chaincode has no build, and tells how long its own start has taken. One query is part of each
# figure. npm installs the libraries, unless NODE_MODULES names a folder that has fabric-shim.
set -euo pipefail
grapevine=$(realpath "${1:?the program}")
files=${2:-50000} edits=${3:-5}
example=$(realpath "$(dirname "$0")/../examples/assets")
work=$(mktemp -d)
network=
trap '[ -z "$network" ] || { kill "$network"; wait "$network"; }; rm -rf "$work"' EXIT
cd "$work"
if [ -n "${NODE_MODULES:-}" ]; then
  ln -s "$NODE_MODULES" node_modules
else
  cp "$example"/{package.json,package-lock.json,.npmrc} .
  npm ci --omit=dev --prefer-offline --silent
fi

# The uptime of the process at its first call is all of its own start.
mkdir cc
echo '{"main": "index.js"}' > cc/package.json
save() {
  echo "const { Contract } = require('fabric-contract-api');
    exports.contracts = [class Bench extends Contract { Get() { return '$1 ' + process.uptime(); } }];" > cc/index.js
}

# await_line TEXT: reads the network's terminal up to a line with the text.
await_line() {
  local line
  while IFS= read -r -t 120 line <&3; do [[ $line != *"$1"* ]] || return 0; done
  echo "the network has not said '$1'" >&2
  exit 1
}

measure() {
  save 0
  mkfifo terminal
  "$grapevine" dev --port 0 --fresh --folder network --orgs 1 --chaincode cc=cc > terminal 2>&1 &
  network=$!
  exec 3< terminal
  await_line Ctrl-C
  for edit in $(seq "$edits"); do
    local begin=$EPOCHREALTIME answer
    save "$edit"
    await_line 'has changed'
    answer=$("$grapevine" chaincode query --folder network cc Get)
    [ "${answer% *}" = "$edit" ] || { echo "the old code has answered: $answer" >&2; exit 1; }
    awk -v title="$1" -v begin="${begin/,/.}" -v end="${EPOCHREALTIME/,/.}" -v own="${answer#* }" \
      'BEGIN { printf "%-14s answer after %.2f s: %.2f s of its own start, %.2f s more\n", title, end - begin, own, end - begin - own }'
  done
  kill "$network"
  wait "$network"
  network=
  rm terminal
}

measure "2 files"
for folder in $(seq $((files / 100))); do
  mkdir -p "cc/packages/$folder"
  for file in {1..100}; do echo "exports.number = $file;" > "cc/packages/$folder/$file.js"; done
done
measure "$files files"
