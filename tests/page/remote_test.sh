#!/usr/bin/env bash
# remote_test.sh GRAPEVINE: `grapevine explore`, `tx` and `state` over the network.
set -euo pipefail
if ! command -v node > /dev/null; then
  echo "skipped: Node.js is needed (apt-get install nodejs)"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
node --test-reporter=spec "$(dirname "$0")/remote.test.js" "$(realpath "$1")" "$work"
