# The program called as `peer` beside Fabric's `peer`: both run tests/peer_command/commands.sh, each in a new network of Fabric's peers and orderer.

transcript_of() { # transcript_of PROGRAM FILE
  GRAPEVINE=$GRAPEVINE PEER=$1 ORGANIZATIONS=$CRYPTO SNAPSHOTS=$DATA/peer0.org1/snapshots ORDERER_ADDRESS=$ORDERER ORDERER_CA=$ORD_CA \
    PEER0_ORG1_ADDRESS=127.0.0.1:$(port_of peer0.org1) PEER0_ORG1_CA=$ORG1_CA PEER0_ORG2_ADDRESS=127.0.0.1:$(port_of peer0.org2) PEER0_ORG2_CA=$ORG2_CA \
    FABRIC_2=$(grep -E '^v?2\.' <<< "$fabric_version") timeout 900 "$INTEROP/../peer_command/commands.sh" > "$2" 2>&1 || { tail -n 3 "$2"; return 1; }
  ! grep -E '^(NOT:|status 0)' "$2" && echo "$(grep -c '^\$ peer' "$2") commands"
}

# What the transcript masks is compared here, byte for byte.
same_answers() {
  local command count=0
  for command in "channel getinfo -c $CHANNEL" "channel fetch newest /dev/stdout -c $CHANNEL" "channel fetch config /dev/stdout -c $CHANNEL $(ord_flags org1)" \
    "lifecycle chaincode calculatepackageid $ART/$CC.tgz" "lifecycle chaincode querycommitted -C $CHANNEL -n $CC -O json" \
    "lifecycle chaincode queryapproved -C $CHANNEL -n $CC -O json" "chaincode query -C $CHANNEL -n qscc -c {\"Args\":[\"GetBlockByNumber\",\"$CHANNEL\",\"1\"]}"; do
    [[ $fabric_version != ?(v)2.* || $command != *'-O json' ]] || continue  # Fabric 2.5 leaves out zeros. The transcripts compare the rest.
    as_admin peer0.org1 $command > "$WORK/theirs" 2> /dev/null && BIN=$WORK/bin as_admin peer0.org1 $command > "$WORK/ours" && cmp "$WORK/theirs" "$WORK/ours" ||
      { echo "$command"; return 1; }
    count=$((count + 1))
  done
  echo "$count commands"
}

case_command_line() {
  have_cc && command -v go > /dev/null || { row W1-W4 "" "not checked" "needs chaincode and Go"; return; }
  mkdir -p "$WORK/bin" && ln -sf "$GRAPEVINE" "$WORK/bin/peer"
  report W1 "both command lines print the same bytes about one network" same_answers
  report W2 "Fabric's \`peer\` runs the commands" transcript_of "$BIN/peer" "$WORK/theirs.txt"
  fresh_network || return
  report W3 "Grapevine's \`peer\` runs them" transcript_of "$WORK/bin/peer" "$WORK/ours.txt"
  report W4 "output, log and exit status are the same" diff "$WORK/theirs.txt" "$WORK/ours.txt"
}
