#!/usr/bin/env bash
# java_test.sh GRAPEVINE SOURCES: runs the JUnit test of examples/assets-java, during which the chaincode must be quiet.
set -euo pipefail
command -v mvn >/dev/null || { echo "Maven is not installed"; exit 77; }
program=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/assets"
tar -C "$2/examples/assets-java" --exclude target -c . | tar -C "$work/assets" -x
cd "$work/assets"
export MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1"
"$program" dev --port 0 --orgs 1 --chaincode assets=. --run 'mvn --batch-mode --no-transfer-progress test' 2>&1 | tee ../terminal
grep -q 'Tests run: 2, Failures: 0' ../terminal
# Fabric's library writes one line to the root logger, whose level stays for the chaincode's own lines.
[ "$(grep -c '^\[assets Org1MSP\].*INFO' ../terminal)" -le 1 ]
