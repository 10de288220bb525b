# shellcheck shell=bash
# Follows docs/operate/migration.md under load: one Fabric peer moves to Grapevine on its own folder, one on a separate folder,
# and both go back. Each is prepared while it serves.
# Unlike the page, it takes no backup, and leaves the short pullRetryThreshold set throughout.
# shellcheck source=tests/interop/bank/bank.sh
. "$INTEROP/bank/bank.sh"

case_migration() {
  local shared=peer1.org1 separate=peer1.org2
  bank_network || { echo network >> "$WORK/failed"; return; }
  report migration "four Fabric peers form a network" form_network "$BIN/peer" true $shared $separate
  start_application "$PEERS $shared $separate" -item migration
  report migration "load before the move" advances 150 $shared $separate
  report migration "$shared is prepared while it serves, despite a kill" prepare_in_place $shared
  under_load migration "$shared moves to Grapevine" move_in_place $shared
  under_load migration "$separate moves to a separate folder" move_by_import $separate
  report migration "load on Grapevine" advances 150 $shared $separate
  under_load migration "$shared goes back" move_back $shared
  under_load migration "$separate goes back" move_back $separate
  under_load migration "$shared restarts without Grapevine's subfolder" remove_subfolder $shared
  under_load migration "$shared is killed during a commit, and moves again" \
    both kill_during_commit $shared -- move_in_place $shared
  finish_application
}

# Usage: with_variables_of PEER COMMAND...
with_variables_of() (
  # shellcheck disable=SC2317 # start_peer calls it.
  launch() { "${@:2}"; }
  start_peer "$@"
)

operator() { quietly with_variables_of "$1" "$GRAPEVINE" "${@:2}"; }

prepare_in_place() (
  export CORE_GRAPEVINE_SHAREDDATAFOLDER=true
  local follower
  operator "$1" node check || return
  # shellcheck disable=SC2016
  exec 4< <(with_variables_of "$1" bash -c 'echo $$; exec "$0" node prepare --follow 2>&1' "$GRAPEVINE" 2> /dev/null)
  read -r follower <&4
  timeout 120 grep -q 'applying block' <&4
  kill -KILL "$follower"
  cat <&4 > /dev/null
  advances 40 "$1" && with_variables_of "$1" "$GRAPEVINE" node prepare 2>> "$LOGS/cli.log" | grep 'prepared to height'
)

move_in_place() {
  if alive "$1"; then stop_peer "$1" -TERM; fi
  bank_settings "$1" CORE_GRAPEVINE_SHAREDDATAFOLDER=true
  start_grapevine "$1"
}

move_by_import() {
  bank_settings "$1" "CORE_PEER_FILESYSTEMPATH=$DATA/$1.grapevine"
  operator "$1" node prepare "$DATA/$1" || return
  stop_peer "$1" -TERM
  operator "$1" node import "$DATA/$1" && start_grapevine "$1"
}

# A shell stands between the scripts and the peer, to record its exit status.
start_grapevine() {
  operator "$1" node check || return
  # shellcheck disable=SC2016
  start_peer "$1" bash -c 'trap "kill \$!" TERM; "$0" node start & wait $!; wait $!; echo $? > "$1"' \
    "$GRAPEVINE" "$STATE/status.$1"
  until_true 120 is_validated "$1" && advances 40 "$1" && until_true 120 misses_nothing "$1" && operator "$1" peers
}

is_validated() { with_variables_of "$1" "$GRAPEVINE" node status | grep ', validated$'; }

misses_nothing() {
  with_variables_of "$1" "$GRAPEVINE" privatedata status |
    awk '$1 == "bank" { ++collections; missing += $5 } END { exit collections == 0 || missing > 0 }'
}

move_back() {
  stop_one "$1"
  echo "exit status $(cat "$STATE/status.$1")"
  [ "$(cat "$STATE/status.$1")" = 0 ] || return
  bank_settings "$1"
  start_as "$1" "$BIN/peer" && catches_up "$1" && quietly as_admin "$1" channel getinfo -c "$CHANNEL"
}

remove_subfolder() {
  rm -r "${DATA:?}/$1/grapevine-node" || return
  stop_peer "$1" -TERM
  start_as "$1" "$BIN/peer" && advances 40 "$1"
}

# Stops the process, and lets it continue unless it is in the middle of a commit.
is_stopped_in_commit() {
  kill -STOP "$(pid_of "$1")" && is_committing "$1" && return
  kill -CONT "$(pid_of "$1")"
  return 1
}

kill_during_commit() {
  POLL_INTERVAL=0.02 poll 120 is_stopped_in_commit "$1" || return
  stop_one "$1" -KILL
}
