#!/usr/bin/env bash
# What an embedder does: builds the examples as projects of their own, with the library found by CMake and by pkg-config
# where it is installed, and with its sources as a part of the project, fetched by git and as a folder; and runs them.
#   install_test.sh BUILD_FOLDER SOURCE_FOLDER
set -euo pipefail
build=$1 source=$2
work=$(mktemp -d)
orderer_pid='' example_pid='' count=0
finish() {
  for pid in $example_pid $orderer_pid; do kill "$pid" 2> /dev/null || true; done
  rm -rf "$work"
}
trap finish EXIT
. "$source/tests/processes/common.sh"
fail() { echo "$*" >&2; exit 1; }
quietly() { "$@" > "$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }; }
# The installed libraries need the release of GCC that built them.
compiler=c++ other_compiler=/usr/bin/g++
installed=(-G Ninja -DCMAKE_PREFIX_PATH="$work/prefix" -DCMAKE_CXX_COMPILER="$compiler")
built_by_pkg_config() { # built_by_pkg_config EXAMPLE: to $work/EXAMPLE
  # shellcheck disable=SC2046,SC2086
  quietly $compiler "$source/examples/$1/main.cc" -o "$work/$1" ${LDFLAGS:-} $(PKG_CONFIG_PATH="$pc" pkg-config --cflags --libs grapevine)
}
hashes_file() { # hashes_file PROGRAM
  [ "$("$1" "$source/LICENSE")" = "$(sha256sum < "$source/LICENSE" | cut -d ' ' -f 1)" ] || fail "$1 prints another hash"
}

# Installed.
DESTDIR=$work quietly cmake --install "$build" --prefix /prefix
pc=$(dirname "$(find "$work/prefix" -name grapevine.pc)")
for example in print_blocks hash_file; do
  quietly cmake -S "$source/examples/$example" -B "$work/installed/$example" "${installed[@]}"
  quietly cmake --build "$work/installed/$example"
  built_by_pkg_config $example
done
hashes_file "$work/installed/hash_file/hash_file"
hashes_file "$work/hash_file"
release_of() { "$1" -dumpversion | cut -d . -f 1; }
if command -v $other_compiler > /dev/null && [ "$(release_of $other_compiler)" != "$(release_of $compiler)" ]; then
  is_refused() { ! "$@" > "$work/log" 2>&1 && grep -q 'need the release of GCC that built them' "$work/log"; }
  # shellcheck disable=SC2046
  is_refused $other_compiler -fsyntax-only "$source/examples/hash_file/main.cc" $(PKG_CONFIG_PATH="$pc" pkg-config --cflags grapevine) ||
    fail "$other_compiler is not refused with pkg-config"
  LDFLAGS='' quietly cmake -S "$source/examples/hash_file" -B "$work/other" "${installed[@]}" -DCMAKE_CXX_COMPILER=$other_compiler
  is_refused cmake --build "$work/other" || fail "$other_compiler is not refused with CMake"
fi

# As a part of the project. Both ways compile the same files to the same places, so that it is done once.
export CCACHE_BASEDIR=$work CCACHE_NOHASHDIR=1
options=(-G Ninja)
if command -v ccache > /dev/null; then options+=(-DCMAKE_CXX_COMPILER_LAUNCHER=ccache); fi
contained() { # contained CMAKE_OPTION...: built and run, and nothing that is Grapevine's own business is in the project
  quietly cmake -S "$source/examples/hash_file" -B "$work/contained" "${options[@]}" "$@"
  quietly cmake --build "$work/contained"
  hashes_file "$work/contained/hash_file"
  DESTDIR=$work/nothing quietly cmake --install "$work/contained"
  [ ! -e "$work/nothing" ] || fail "the project installs $(find "$work/nothing" -type f | head -n 3)"
  ! ninja -C "$work/contained" -t commands hash_file | grep 'hash_file.dir.*-Werror' || fail "the project has flags of Grapevine"
}
sources=$source
if [ -e "$source/.git" ] && git -C "$source" rev-parse HEAD > /dev/null 2>&1; then
  contained -DGRAPEVINE_REPOSITORY="file://$source"
  sources=$work/contained/_deps/grapevine-src
fi
contained -DGRAPEVINE_REPOSITORY= -DGRAPEVINE_SOURCE="$sources"

# Gossip alone. Compiling it from the sources would take minutes, so only the planned commands are checked.
quietly cmake -S "$source/examples/gossip_member" -B "$work/planned" -G Ninja -DGRAPEVINE_SOURCE="$source"
ninja -C "$work/planned" -t commands > "$work/commands"
linked=$(grep -oP 'libgrapevine_\K[a-z]+' "$work/commands" | sort -u | xargs)
[ "$linked" = "base channel comm crypto election embedding ledger membership msp os pairing rpc spreading wire" ] || fail "gossip_member links $linked"
! grep -E ' -c .*/src/gossip/' "$work/commands" || fail "the libraries are compiled file by file"
peer_only='rocksdb|leveldb|libicu|microhttpd'
! grep -iE "$peer_only" "$work/commands" "$work/planned/CMakeCache.txt" || fail "gossip needs a dependency of the peer"
quietly cmake -S "$source/examples/gossip_member" -B "$work/member" "${installed[@]}"
quietly cmake --build "$work/member"
if grep -qx GRAPEVINE_JOIN_LIBRARIES:BOOL=OFF "$build/CMakeCache.txt"; then # A joined build has only one archive.
  ! grep -iE "$peer_only" "$work/member"/{build.ninja,CMakeCache.txt} || fail "the installed gossip needs a dependency of the peer"
fi
"$source/tests/processes/gossip_member_test.sh" "$work/prefix/bin/grapevine" "$work/member/gossip_member"

# A peer.
grapevine=$work/prefix/bin/grapevine
make_network "$grapevine" 20
start_orderer "$grapevine"
for example in "$work/installed/print_blocks/print_blocks" "$work/print_blocks"; do
  write_core_yaml "$work/core.yaml" "$work/data$((++count))"
  rm -f "$work/blocks"
  mkfifo "$work/blocks"
  "$example" "$work/core.yaml" "$genesis" > "$work/blocks" 2> "$work/log" &
  example_pid=$!
  grep -q -m 1 -x 'mychannel 20' "$work/blocks" || { cat "$work/log" >&2; fail "$example ended early"; }
  kill "$example_pid"
  wait "$example_pid" || true
done
echo "built with the installed library and with its sources; joined a channel and printed its blocks"
