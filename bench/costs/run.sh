#!/usr/bin/env bash
# run.sh [OPTION...] GRAPEVINE [ROW...]: searches for the workload in which Grapevine does worst beside Fabric's peer.
# README.md explains it, and --help lists the options.
set -euo pipefail
CHECKOUT=$(cd "$(dirname "$0")/../.." && pwd)
export CHECKOUT
go build -C "$CHECKOUT/bench/costs" -buildvcs=false -o "$CHECKOUT/build/costs/costs" .
exec "$CHECKOUT/build/costs/costs" "$@"
