#!/bin/bash
# Checks that programs written against a release still compile (tests/api/README.md). It builds no library.
#   scripts/api.sh                                checks the installed headers against all releases
#   scripts/api.sh --record RELEASE [HEADER...]   records the sources as a new release, and freezes these test doubles
#   scripts/api.sh --self-test                    tests and lints the check itself
set -euo pipefail
folder=$(dirname "$0")/../tests/api
python=(/usr/bin/python3 -B) # Debian's own Python has the bindings of clang.
if [ "${1:-}" = --self-test ]; then
  cd "$folder"
  "${python[@]}" api_test.py
  "${python[@]}" -m flake8
  "${python[@]}" -m mypy .
else
  "${python[@]}" "$folder/api.py" "$@"
fi
