# Many applications that listen to the blocks of one peer: what they cost it, a Fabric peer and a node in turn.

case_listeners() {
  LISTENERS_PROGRAM=$(dirname "$(dirname "$GRAPEVINE")")/tests/interop/event_listeners
  if ! have_cc || [ ! -x "$LISTENERS_PROGRAM" ]; then row listeners "" "not checked" "needs chaincode and the program event_listeners"; return; fi
  local node=peer2.org1 name
  # shellcheck disable=SC2086
  set_up $node $STATIC
  start_node $node
  cut_blocks 1
  until_true 60 equal_chains $node peer0.org1 peer1.org1 > /dev/null
  until_true 120 judged $node > /dev/null # Catching up must not count as the cost of the listeners.
  for name in peer1.org1 $node; do
    report listeners "$(kind $name): ${LISTENERS:-200} listeners at ${RATE:-50} blocks per second, one transaction each" listened $name
  done
  report listeners "the node needs less for them than the Fabric peer" cheaper peer1.org1 $node
  cut_blocks 10
}

memory_of() { awk '/^VmRSS/ {print $2}' "/proc/$1/status"; } # memory_of PID: in kB
loaded() { # loaded PID: CPU in ms per block while blocks come for SECONDS_OF_LOAD
  local before
  before=$(cpu_of "$1")
  "$INTEROP/network/invoke.sh" $((${RATE:-50} * 20)) -rate "${RATE:-50}" -c 50 -prefix "heard$SECONDS" > "$WORK/load" 2>&1 || { tail -n 2 "$WORK/load" >&2; return 1; }
  awk -v t=$(($(cpu_of "$1") - before)) -v hz="$(getconf CLK_TCK)" -v n=$((${RATE:-50} * 20)) 'BEGIN {printf "%.3f", t / hz * 1000 / n}'
}
requests_of() { total "$(ops "$1")" deliver_requests_received; }
has_requests() { [ "$(requests_of "$1")" -ge "$2" ]; }
listened() { # listened NAME: figures to $WORK/listened.NAME
  local pid quiet busy memory more client asked
  pid=$(pid_of "$1")
  quiet=$(loaded "$pid") && memory=$(memory_of "$pid") || return 1
  asked=$(requests_of "$1")
  "$LISTENERS_PROGRAM" "127.0.0.1:$(port_of "$1")" "$(user_dir User1 org1)" Org1MSP $CHANNEL "$(height_of "$1")" "${LISTENERS:-200}" 35 > "$WORK/heard" 2>&1 &
  client=$!
  until_true 10 has_requests "$1" $((asked + ${LISTENERS:-200})) > /dev/null || { echo "not all listeners have connected"; return 1; }
  busy=$(loaded "$pid") && more=$(memory_of "$pid") || return 1
  wait $client || { cat "$WORK/heard"; return 1; }
  jq -nc --argjson quiet "$quiet" --argjson busy "$busy" --argjson before "$memory" --argjson after "$more" --slurpfile heard "$WORK/heard" \
    '{cpu_ms_per_block: (($busy - $quiet) * 1000 | round / 1000), memory_mb: (($after - $before) / 102.4 | round / 10), heard: $heard[0]}' | tee "$WORK/listened.$1"
  jq -e '.heard.lowest == .heard.highest and .heard.messages > 0' "$WORK/listened.$1" > /dev/null
}
cheaper() { # cheaper PEER NODE
  jq -s '{cpu: (.[1].cpu_ms_per_block / .[0].cpu_ms_per_block * 100 | round), memory: (.[1].memory_mb / .[0].memory_mb * 100 | round)}' \
    "$WORK/listened.$1" "$WORK/listened.$2" > "$WORK/ratio"
  jq -r '"\(.cpu) % of the CPU, \(.memory) % of the memory"' "$WORK/ratio"
  jq -e '.cpu < 100 and .memory < 100' "$WORK/ratio" > /dev/null
}
