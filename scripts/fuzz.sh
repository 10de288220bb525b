#!/usr/bin/env bash
# Runs every fuzz target, or the one that is named, for a minute (or --seconds N). Its corpus starts from the recorded
# fixtures, and from the seeds that the target or a program beside it writes (fuzz/target.h).
# --quick builds without optimisation, in build/fuzz-quick, and runs each target for 3 s.
# New inputs are kept in build/fuzz/corpus; a crash leaves its input in build/fuzz/crashes and ends with status 1.
. "$(dirname "$0")/common.sh"
preset=fuzz
seconds=60
only=
while [ $# -gt 0 ]; do
  case $1 in
    --seconds) seconds=${2:?--seconds needs a number}; shift ;;
    --quick) preset=fuzz-quick seconds=3 ;;
    *) only=$1 ;;
  esac
  shift
done
install_packages
build $preset
data=tests/data/fabric-2.5.5
mkdir -p build/fuzz/crashes
seed_corpus() {
  case $1 in
    envelope) cp $data/captures/*.bin $data/negative/*.bin "$2" ;;
    identity) cp $data/identities/*.bin "$2"; find $data/crypto -name '*.pem' -exec cp --backup=numbered {} "$2" \; ;;
    certificate)
      find $data/crypto -name '*.pem' | while read -r file; do
        sed /-----/d "$file" | base64 -d >"$2/$(md5sum <"$file" | head -c 16)"
      done
      # The oracle's cases have every extension, and revocation lists. They need Go.
      { (cd tests/oracles/x509 && GOFLAGS='' go run -buildvcs=false . 1 100) || true; } |
        { grep -oE '"(der|list)":"[0-9a-f]+' || true; } | cut -d '"' -f 4 | tr a-f A-F | while read -r hex; do
        basenc --base16 -d <<<"$hex" >"$2/$(md5sum <<<"$hex" | head -c 16)"
      done ;;
    config_block) cp $data/*.block $data/blocks/config-*.block "$2" ;;
    filtered_block) for block in tests/data/validation/malformed/blocks/*.block; do cp "$block" "$2"; done ;;
    database_table) cp tests/data/data-folder-2/grapevine/private_data/*.sst "$2" ;;
    broadcast) cp tests/data/ordering/broadcast/*.pb "$2" ;;
    config_update) build/$preset/fuzz/config_update_seeds "$2" ;;
    ca_request)
      sed -n 's/^{"n":\([0-9]*\),.*"method":"\([A-Z]*\)","target":"\([^"]*\)"\(.*"body":"\({.*}\)",\)\?.*"expect".*/\1 \2 \3 \5/p' tests/data/ca/index.json |
        while read -r number method target body; do printf '%s\n' "$method" "$target" "${body//\\\"/\"}" >"$2/$number"; done
      printf 'POST\n/enroll\n{"hosts":["::1"],"certificate_request":"%s"}' "$(sed -z 's/\n/\\n/g' tests/data/ca/csr/admin-go.pem)" >"$2/enroll"
      sed /-----/d tests/data/ca/csr/admin-go.pem | base64 -d >"$2/der" ;;
    node) cp $data/captures/*.bin "$2" ;;
    transaction) for chain in malformed policies legacy; do cp --backup=numbered tests/data/validation/$chain/blocks/*.block "$2"; done ;;
    package) find tests/data/endorsement -name '?.tar.gz' -exec cp --backup=numbered {} "$2" \; ;;
    rich_query)
      sed -n 's/^{"selector":\(.*\),"answer":.*/\1/p' tests/data/rich_queries/selectors.json | while read -r selector; do
        printf '{"selector":%s}\n{"a":[1,"b"],"b":{"c":"x"},"size":2}' "$selector" >"$2/$(md5sum <<<"$selector" | head -c 16)"
      done ;;
    signature) for blocks in 1 3 20; do head -c $((blocks * 130)) $data/blocks/peer.blockfile_000000 >"$2/$blocks"; done ;;
    plan_file) sed -n '/^configtx:/,/^  - {from:/p' docs/reference/dev-file.md >"$2/manual" ;;
    backup_contents) printf '%s\n' 'grapevine-backup-1 "peer" "" 0' 'channel "c" 0 1 "ab" 1' 'file "a/b" 2 "cd" ""' >"$2/list" ;;
    ignore_rules) cp .gitignore "$2" ;;
    policy_text) cp examples/assets/collections_config.json "$2"; printf "OutOf(1, 'A.peer', AND('B.admin', \"C.member\"))" >"$2/policy" ;;
    peer_words) printf '%s\n' chaincode query -C a --name=b -xc '{"Args":["c"]}' >"$2/words"; printf '{"Args":["a"]}' >"$2/input" ;;
    project)
      for example in tests/data/projects/*/project; do
        find "$example" -type f -printf '=== %P\n' -exec cat {} \; -printf '\n' >"$2/$(basename "${example%/*}")"
      done ;;
    rpc_frame) build/$preset/fuzz/rpc_frame_seeds "$2" ;;
    snapshot)
      for file in _snapshot_signable_metadata.json public_state.metadata public_state.data; do
        cat tests/data/validation/couch/snapshot/$file
        printf '\n==\n'
      done >"$2/fabric" ;;
    sealed_file) head -c 70000 $data/blocks/peer.blockfile_000000 >"$2/peer" ;;
    block_file) head -c 200000 $data/blocks/peer.blockfile_000000 >"$2/peer"; head -c 200000 $data/blocks/orderer.blockfile_000000 >"$2/orderer" ;;
  esac
}
failed=0
for program in build/$preset/fuzz/*_fuzz; do
  name=$(basename "$program" _fuzz)
  [ -z "$only" ] || [ "$only" = "$name" ] || continue
  corpus=build/fuzz/corpus/$name
  mkdir -p "$corpus"
  seed_corpus "$name" "$corpus"
  say "fuzzing $name for $seconds s"
  GRAPEVINE_FUZZ_CORPUS=$corpus "$program" -max_total_time="$seconds" -max_len=65536 -rss_limit_mb=2048 -timeout=10 -use_value_profile=1 -print_final_stats=1 \
    -artifact_prefix=build/fuzz/crashes/"$name"- "$corpus" 2>&1 |
    { grep -aE '==ERROR|SUMMARY|violated:|stat::accepted|stat::number_of_executed|stat::average|stat::peak_rss|DONE' || true; } || failed=1
done
exit $failed
