#!/bin/bash
# Checks that programs written against a release still compile (tests/api/README.md).
#   scripts/api.sh                    checks the installed headers against all releases
#   scripts/api.sh --record RELEASE   records the sources as a new release
set -euo pipefail
# Debian's own Python is the one that has the bindings of clang.
exec /usr/bin/python3 -B "$(dirname "$0")/../tests/api/api.py" "$@"
