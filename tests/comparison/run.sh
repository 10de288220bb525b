#!/bin/bash
# run.sh [OPTION...]: compares real peers under equal faults. README.md explains it, and --help lists the options.
set -euo pipefail
CHECKOUT=$(cd "$(dirname "$0")/../.." && pwd)
export CHECKOUT
go build -C "$CHECKOUT/tests/comparison" -trimpath -buildvcs=false -o "$CHECKOUT/build/comparison/compare" .
exec "$CHECKOUT/build/comparison/compare" "$@"
