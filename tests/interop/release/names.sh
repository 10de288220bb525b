# shellcheck shell=bash
# Sourced by cases/release.sh: lists the names that Fabric's peer has, and compares them with Grapevine's.

# Usage: all_known KIND COMMAND... It reads Fabric's names of that kind, one in each line, and fails for those that
# left_out.txt does not list and for which the command fails. The name is the command's last argument.
all_known() {
  local kind=$1 name pattern patterns count=0 left_out=0 unknown=''
  mapfile -t patterns < <(awk -F ' [|] ' -v kind="$kind" '$1 == kind && $3 != "" {print $2}' "$INTEROP/release/left_out.txt")
  while read -r name; do
    count=$((count + 1))
    "${@:2}" "$name" < /dev/null && continue
    for pattern in "${patterns[@]}"; do
      # shellcheck disable=SC2053 # It is a pattern.
      if [[ $name == $pattern ]]; then left_out=$((left_out + 1)); continue 2; fi
    done
    unknown+="${unknown:+, }$name"
  done < <(sort -u)
  [ $count -gt 0 ] || { echo "no $kind was found in the release"; return 1; }
  echo "$count, of which $left_out are left out"
  [ -z "$unknown" ] || { echo "neither known nor in release/left_out.txt: $unknown"; return 1; }
}

# --- keys

# Every key gets a value, because an empty one is not read. A key that nobody has shows that the answer can be trusted.
compare_keys() {
  local folder=$WORK/all-keys invented=peer.inventedForThisTest
  mkdir -p "$folder"
  awk -f "$INTEROP/release/sample_keys.awk" "$FABRIC_CFG/core.yaml" > "$folder/keys"
  { cat "$folder/keys"; echo $invented; } | sed 's/$/: x/' > "$folder/core.yaml"
  (cd "$folder" && "$GRAPEVINE" node check --config core.yaml 2>&1) | grep 'no such key' > "$folder/unknown"
  if knows_key $invented; then echo "\`node check\` does not report the key $invented"; return 1; fi
  all_known key knows_key < "$folder/keys"
}
knows_key() { ! grep -qF " $1 = " "$WORK/all-keys/unknown"; }

# --- ACLs

knows_acl() { grep -qF "\"$1\"" "$INTEROP/../../src/common/base/access_table.h"; }
compare_sample_acls() { sed -nE 's|^[ #]*([A-Za-z_]+/[A-Za-z]+): */.*|\1|p' "$FABRIC_CFG/configtx.yaml" | all_known ACL knows_acl; }
compare_source_acls() { sed -nE 's|.*= *"([^"]+)".*|\1|p' "$FABRIC_SOURCE"/core/aclmgmt/resources/*.go | all_known ACL knows_acl; }

# --- commands and options

# These two take a command as one argument, such as "peer channel join".
fabric_help() {
  # shellcheck disable=SC2086
  FABRIC_CFG_PATH=$FABRIC_CFG "$FABRIC_BIN"/$1 --help 2> /dev/null
}
grapevine_help() {
  # shellcheck disable=SC2086
  "$GRAPEVINE" $1 --help 2>&1
}

fabric_commands() { # fabric_commands COMMAND: it, and all below it unless Grapevine lacks it
  local name
  echo "$1"
  knows_command "$1" || return 0
  for name in $(fabric_help "$1" | awk '/^[^ ]|^$/ {is_listing = /Commands:$/; next} is_listing {print $1}'); do fabric_commands "$1 $name"; done
}
knows_command() { [ "$1" = peer ] || grep -qE "^ +${1##* }( |$)" <<< "$(grapevine_help "${1% *}")"; }
compare_commands() { fabric_commands peer | all_known command knows_command; }

fabric_options() { # prints lines such as "peer channel join -b" for the commands that both have
  local command
  fabric_commands peer | while read -r command; do
    knows_command "$command" || continue
    fabric_help "$command" | sed -nE "s/^ +((-[A-Za-z]), )?(--[A-Za-z0-9-]+).*/\2 \3/p" | tr ' ' '\n' | sed -n "s/^-/$command -/p"
  done
}
# The help omits options that have no effect, so the parser is asked. That of `node` judges none beside --help.
knows_option() {
  case $1 in
    'peer node'*) grep -qE -- "[ ,]${1##* }([ ,]|$)" <<< "$(grapevine_help "${1% *}")" ;;
    *) ! grep -qE 'unknown (shorthand )?flag' <<< "$(grapevine_help "${1% *} --help ${1##* }")" ;;
  esac
}
compare_options() {
  if knows_option "peer version --inventedForThisTest"; then echo "an invented option is not refused"; return 1; fi
  fabric_options | all_known option knows_option
}

# --- metrics

# A unit test compares this table with the metrics that Grapevine has.
knows_metric() { grep -q "^| \`$1\` |" "$INTEROP/../../docs/reference/metrics.md"; }
compare_served_metrics() { http_get "$(ops "$1")" /metrics | awk '$2 == "TYPE" {print $3}' | all_known metric knows_metric; }
compare_documented_metrics() {
  awk '/^Peer Metrics/ {is_peers = 1} /^StatsD/ {is_peers = 0} is_peers && /^\| [a-z]/ {print $2}' \
    "$FABRIC_SOURCE/docs/source/metrics_reference.rst" | all_known metric knows_metric
}
