#!/usr/bin/env bash
# dev_save.sh GRAPEVINE [LANGUAGE [ROUNDS [CALLS]]]: saves a chaincode and calls it at once, ROUNDS times, and fails if old code answers.
# Before that it times CALLS commands without a save; compare those with another program's. LANGUAGE is javascript or go.
# npm installs the libraries, unless NODE_MODULES names a folder that has fabric-shim.
set -euo pipefail
if [ "${1:-}" != --inside ]; then
  GRAPEVINE=$(realpath "${1:?the program}") SCRIPT=$(realpath "$0")
  export GRAPEVINE SCRIPT KIND=${2:-javascript} ROUNDS=${3:-100} CALLS=${4:-200}
fi

save() {
  if [ "$KIND" = go ]; then
    printf 'package main\nfunc (*Assets) Get() string { return "%s" }\n' "$1" > cc/get.go
  else
    echo "exports.contracts = [class Cc extends require('fabric-contract-api').Contract { Get() { return '$1'; } }];" > cc/index.js
  fi
}

# call FILE: adds a line with the microseconds and the answer.
call() {
  local begin=${EPOCHREALTIME/[.,]/} answer
  answer=$("$GRAPEVINE" chaincode query cc Get)
  echo "$((${EPOCHREALTIME/[.,]/} - begin)) $answer" >> "$1"
}
summary() { sort -n "$1" | awk '{ t[NR] = $1 / 1000 } END { printf "fastest %.1f ms, median %.1f ms", t[1], t[int((NR + 1) / 2)] }'; }

if [ "$1" = --inside ]; then
  touch unsaved saved
  for _ in $(seq "$CALLS"); do call unsaved; done
  echo "$CALLS calls without a save: $(summary unsaved)"
  for round in $(seq "$ROUNDS"); do
    save "$round"
    call saved
  done
  old=$(awk '$2 != NR' saved | wc -l)
  echo "$ROUNDS calls after a save: $(summary saved); old code answered $old"
  exit $((old > 0))
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
if [ "$KIND" = go ]; then
  "$GRAPEVINE" dev new cc --language go > /dev/null
else
  mkdir cc
  echo '{"main": "index.js", "dependencies": {"fabric-contract-api": "2.5.8", "fabric-shim": "2.5.8"}}' > cc/package.json
  [ -z "${NODE_MODULES:-}" ] || ln -s "$NODE_MODULES" node_modules
fi
save 0
"$GRAPEVINE" dev --port 0 --orgs 1 --chaincode cc=cc --run "\"\$SCRIPT\" --inside" 2> terminal || { tail -n 5 terminal >&2; exit 1; }
