#!/usr/bin/env bash
# java_test.sh GRAPEVINE SOURCES: runs the JUnit test of examples/assets-java, during which the chaincode must be quiet.
set -euo pipefail
command -v mvn >/dev/null || { echo "Maven is not installed"; exit 77; }
program=$(realpath "$1")
work=$(mktemp -d)
network=''
trap '[ -z "$network" ] || kill "$network"; wait; rm -rf "$work"' EXIT
mkdir "$work/assets"
tar -C "$2/examples/assets-java" --exclude target -c . | tar -C "$work/assets" -x
cd "$work/assets"
sed -i /finalName/d pom.xml # The chaincode still runs, but with a warning.
export MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1"
"$program" dev --port 0 --orgs 1 --chaincode assets=. --run 'mvn --batch-mode --no-transfer-progress test' 2>&1 | tee ../terminal
grep -q 'Tests run: 2, Failures: 0' ../terminal
# Fabric's library writes one line to the root logger, whose level stays for the chaincode's own lines.
[ "$(grep -c '^\[assets Org1MSP\].*INFO' ../terminal)" -le 1 ]
grep -qF '[jar-name]' ../terminal

echo "The same contract as a service is checked, and reloads"
cat >src/main/java/assets/Service.java <<'END'
package assets;

import org.hyperledger.fabric.contract.ContractRouter;
import org.hyperledger.fabric.shim.*;

public final class Service {
    public static void main(String[] args) throws Exception {
        String[] address = System.getenv("CHAINCODE_SERVER_ADDRESS").split(":");
        var properties = new ChaincodeServerProperties();
        properties.setServerAddress(new java.net.InetSocketAddress(address[0], Integer.parseInt(address[1])));
        var router = new ContractRouter(new String[] {"-i", System.getenv("CHAINCODE_ID")});
        router.startRouterWithChaincodeServer(new NettyChaincodeServer(router, properties));
    }
}
END
sed -i 's|<mainClass>.*<|<mainClass>assets.Service<|' pom.xml
contract=src/main/java/assets/Assets.java
sed -i '$s/^/@Transaction public String draw(Context ctx) { return "" + Math.random(); }/' $contract
export GRAPEVINE_DEV=$work/network
mkfifo ../lines
JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 "$program" dev --port 0 --orgs 1 --folder "$GRAPEVINE_DEV" --chaincode assets=. --check >../lines 2>&1 &
network=$!
exec 3<../lines
# says TEXT: reads the network's output up to a line with this text, which is then in $line.
says() {
  while read -r line <&3; do
    echo "$line"
    [[ $line != *'would refuse'* ]] || return 1
    [[ $line != *"$1"* ]] || return 0
  done
  return 1
}
says Ctrl-C
"$program" chaincode invoke assets create car Tom
"$program" chaincode invoke assets draw
says 'likely cause'
[[ $line == *"Lines to check: $contract:$(wc -l <$contract)" ]]
sed -i 's/"" + Math.random()/"edited"/' $contract
says 'chaincode assets has changed'
[ "$("$program" chaincode query assets draw)" = edited ]
kill "$network"
network=''
says 'Check: 1 deterministic, 1 not deterministic, 0 not checked'
