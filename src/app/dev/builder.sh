#!/bin/sh
# The external builder of a development network, for chaincodes in Go, JavaScript, TypeScript and Java.
# It is called as detect, build and run by peers, and as `compile SOURCE OUTPUT` by `grapevine dev`.
# A package of type grapevine-dev has no code, but names a source and an output folder that are there already.
set -eu
exec 1>&2

field() { sed -n "s/.*\"$1\" *: *\"\([^\"]*\)\".*/\1/Ip" "$2" | head -n 1; }
need() { command -v "$1" >/dev/null || { echo "$1 is not installed, or not in PATH; $2 needs it"; exit 1; }; }

language() {
  if [ ! -d "$1" ]; then echo program
  elif [ -f "$1/package.json" ]; then echo node
  elif [ -f "$1/pom.xml" ] || [ -f "$1/build.gradle" ] || [ -f "$1/build.gradle.kts" ]; then echo java
  elif [ -f "$1/go.mod" ] || ls "$1"/*.go >/dev/null 2>&1; then echo go
  else echo "'$1' has no go.mod, package.json, build.gradle or pom.xml: name the folder that has one" >&2; exit 1
  fi
}

# Programs of npm packages may be installed further up, in a workspace.
enter_node_project() {
  cd "$1"
  folder=$PWD tools=
  while [ -n "$folder" ]; do tools=$tools$folder/node_modules/.bin:; folder=${folder%/*}; done
  PATH=$tools$PATH
}

compile_node() {
  need node "a chaincode in JavaScript or TypeScript"
  enter_node_project "$1"
  if ! command -v fabric-chaincode-node >/dev/null || { [ -f "$2/package.json" ] && ! cmp -s package.json "$2/package.json"; }; then
    need npm "a chaincode in JavaScript or TypeScript"
    npm install --no-audit --no-fund --loglevel=error
  fi
  cp package.json "$2/package.json"
  # A package that was made for Fabric's peers has been compiled before.
  if [ -f tsconfig.json ] && command -v tsc >/dev/null; then
    if grep -q '"build" *:' package.json; then npm run --silent build; else tsc; fi
  fi
}

compile_java() {
  need java "a chaincode in Java"
  cd "$1"
  if [ -f pom.xml ]; then
    if [ -x mvnw ]; then maven=./mvnw; else maven=mvn; need mvn "a project with a pom.xml"; fi
    $maven --batch-mode --quiet -DskipTests package
    jars=target
  else
    if [ -f gradlew ]; then gradle="sh gradlew"; else gradle=gradle; need gradle "a project with a build.gradle"; fi
    $gradle --quiet shadowJar
    jars=build/libs
  fi
  jar=$(ls -S "$jars"/*.jar | head -n 1) # the largest one has the libraries in it
  cp "$jar" "$2/chaincode.new" && mv "$2/chaincode.new" "$2/chaincode.jar"
}

compile_go() {
  need go "a chaincode in Go"
  cd "$1"
  if [ -f "$2/debug" ]; then flags='-gcflags=all=-N -l'; else flags=-trimpath; fi
  go build "$flags" -buildvcs=false -o "$2/chaincode.new" "${3:-.}"
  mv "$2/chaincode.new" "$2/chaincode"
}

compile_program() { [ -x "$1" ] || { echo "'$1' is no folder, and cannot be executed: look at its mode"; exit 1; }; }

# compile SOURCE OUTPUT [GO_PACKAGE]
compile() { kind=$(language "$1"); "compile_$kind" "$@"; }

# start SOURCE OUTPUT: the file OUTPUT/debug has a line "MSPID PORT" for each peer, if a debugger is to be attached.
start() {
  port=$(awk -v id="$CORE_PEER_LOCALMSPID" '$1 == id { print $2 }' "$2/debug" 2>/dev/null || true)
  case $(language "$1") in
    node)
      enter_node_project "$1"
      # At its own default level the library writes a line for each transaction.
      export CORE_CHAINCODE_LOGGING_LEVEL="${CORE_CHAINCODE_LOGGING_LEVEL:-warning}"
      options="${NODE_OPTIONS:-}${port:+ --inspect=127.0.0.1:$port}"
      script=$(field start package.json)
      case ${script#set -x && } in
        '' | 'fabric-chaincode-node start') NODE_OPTIONS=$options exec fabric-chaincode-node start --peer.address "$CORE_PEER_ADDRESS" ;;
        *) exec npm start --silent --node-options="$options" -- --peer.address "$CORE_PEER_ADDRESS" ;;
      esac ;;
    java) exec java ${port:+"-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:$port"} \
      -jar "$2/chaincode.jar" --peer.address "$CORE_PEER_ADDRESS" ;;
    go) program=$2/chaincode ;;
    program) program=$1 ;;
  esac
  [ -z "$port" ] || echo "a debugger can be attached to process $$: dlv attach $$"
  exec "$program" --peer.address "$CORE_PEER_ADDRESS"
}

case ${0##*/} in
  detect)
    field type "$2/metadata.json" | grep -qixE 'grapevine-dev|golang|node|java' ;;
  compile)
    compile "$1" "$2" ;;
  build)
    if [ -f "$1/location" ]; then cp "$1/location" "$3/location"; exit; fi
    cp -R "$1/src" "$3/source"
    compile "$3/source" "$3" "$(field path "$2/metadata.json")" ;;
  run)
    CORE_CHAINCODE_ID_NAME=$(field chaincode_id "$2/chaincode.json")
    CORE_PEER_ADDRESS=$(field peer_address "$2/chaincode.json")
    CORE_PEER_LOCALMSPID=$(field mspid "$2/chaincode.json")
    export CORE_CHAINCODE_ID_NAME CORE_PEER_ADDRESS CORE_PEER_LOCALMSPID CORE_PEER_TLS_ENABLED=false
    source=$1/source output=$1
    if [ -f "$1/location" ]; then { IFS= read -r source; IFS= read -r output; } <"$1/location"; fi
    start "$source" "$output" ;;
esac
