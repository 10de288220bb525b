#!/usr/bin/env bash
# Plants one-line bugs, called mutants, and prints those that no test notices (tests/README.md#mutants).
#   scripts/mutants.sh PATH... [OPTION...]      in these files or folders of src
#   scripts/mutants.sh --changed [OPTION...]    in the lines that differ from $BASE, or else from the merge base with main
# GRAPEVINE_TEST_FOLDERS='election;node' names the tests, in the place of the libraries' own, and GRAPEVINE_MAX_SEEDS their seeds (3).
# GRAPEVINE_BUILD names a finished build that supplies all other code, in the place of the demo's. Its headers must be current.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
if [[ $# -eq 0 || $1 == --help ]]; then
  sed -n '2,/^# shellcheck/{/shellcheck/d; s/^# //p}' scripts/mutants.sh
  exec python3 scripts/mutants/run.py --help
fi
out=build/mutants
make_folder $out
files=() options=()
if [ "$1" = --changed ]; then
  base=${BASE:-$(git merge-base HEAD main)}
  git diff --no-color --no-ext-diff --no-prefix --unified=0 "$base" -- src >$out/changes.diff
  mapfile -t files < <(git diff --name-only --diff-filter=d "$base" -- 'src/*.cc' 'src/*.h')
  options=(--diff "$out/changes.diff")
  shift
fi
while [[ $# -gt 0 && $1 != -* ]]; do
  path=$(cd "$caller" && realpath -qe --relative-to="$root" -- "$1") || path=""
  [[ $path == src/* ]] || fail "'$1' is no file or folder below src; see scripts/mutants.sh --help"
  mapfile -t -O ${#files[@]} files < <(find "$path" -name '*.cc' -o -name '*.h' | sort)
  shift
done
# A header is mutated as far as its own source, the other named ones and the tests use it.
sources=()
for file in "${files[@]/%.h/.cc}"; do
  if [[ -f $file && $file != */main/* ]]; then sources+=("$file"); fi
done
[ ${#sources[@]} -gt 0 ] || fail "there is no .cc file to mutate; name one, or 'git add' a new one"

names=${GRAPEVINE_TEST_FOLDERS:-$(printf '%s\n' "${files[@]}" | cut -d/ -f3 | sort -u)}
tests=()
for name in ${names//;/ }; do
  entry=$(grep -zoP "grapevine_test\($name [^)]*" tests/CMakeLists.txt | tr -d '\0') ||
    fail "there is no test folder '$name'; name the tests, for example with GRAPEVINE_TEST_FOLDERS=runtime"
  mapfile -t -O ${#tests[@]} tests < <(find tests/*/"$name" -maxdepth 1 -name '*.cc')
  # The entry names the files of other folders that these tests need.
  for word in ${entry/golden_folder/validation/golden_folder.cc}; do
    if [[ $word == */*.cc ]]; then tests+=(tests/*/"$word"); fi
  done
done

install_packages build libraries demo tests mutants
# The mutated code has no network, sees no other process, and can write only to a temporary file system.
sandbox=(bwrap --unshare-all --cap-drop ALL --die-with-parent --new-session --ro-bind / / --dev /dev --proc /proc
  --tmpfs /run --tmpfs /tmp --ro-bind "$root" "$root" --setenv TMPDIR /tmp)
"${sandbox[@]}" true || fail "mutants run only in a sandbox; allow user namespaces, or start the container with --privileged"
[ -n "${GRAPEVINE_BUILD:-}" ] || build demo -- grapevine >&2
finished=${GRAPEVINE_BUILD:-$builds/demo}
[ -f "$finished/src/libgrapevine_base.a" ] || fail "GRAPEVINE_BUILD: $finished is no finished build"

groups=(src/*/)
roots=(. "${groups[@]}" "${groups[@]/#src/tests}" tests testing)
compile() { # compile NAME FLAG...: compiles the files on standard input as one unit
  say "compiling $1"
  sort -u | sed 's/.*/#include "&"/' >"$out/$1.cc"
  ccache clang++-22 "$(gcc_library_option)" -std=c++23 -w -DFMT_SHARED "${roots[@]/#/-I}" -isystem "$finished/proto" -isystem /usr/include/p11-kit-1 \
    "${@:2}" -c "$out/$1.cc" -o "$out/$1.o"
}
compile plugin -std=c++17 -fPIC -I/usr/include/llvm{,-c}-22 <<<scripts/mutants/plugin.cc
clang++-22 -shared $out/plugin.o -o $out/plugin.so
compile server -O1 <<<scripts/mutants/server.cc
find tests/support testing -name '*.cc' |
  compile support -DGRAPEVINE_SOURCE_DIR="\"$root\"" -DGRAPEVINE_BUILD_DIR="\"$root/$builds/test\""
(IFS='|' && echo "^(${files[*]})\$") >$out/pattern.txt
mutate() { # mutate NAME: compiles like `compile`, with the mutants
  GRAPEVINE_MUTATE=$(<$out/pattern.txt) CCACHE_EXTRAFILES=$out/pattern.txt:$out/plugin.so \
    compile "$1" -g1 -fno-discard-value-names -fdebug-prefix-map=./= -fpass-plugin=$out/plugin.so
}
# Tests instantiate the templates of headers with types of their own.
printf '%s\n' "${tests[@]}" | if [[ ${files[*]} == *.h* ]]; then mutate tests; else compile tests; fi
printf '%s\n' "${sources[@]}" | mutate mutated

# The linker keeps the first definition of a function, so the mutated ones come first.
mapfile -t libraries < <(sed -n '/^build src\/grapevine:/,/^$/s/^ *LINK_LIBRARIES = //p' "$finished/build.ninja" | tr ' ' '\n' |
  grep -vE '^$|^src/|jemalloc')
clang++-22 "$(gcc_library_option)" -fuse-ld=mold -Wl,--wrap=main,--allow-multiple-definition,--as-needed,-z,now $out/{mutated,server,support,tests}.o \
  "$finished"/src/*.a "${libraries[@]}" -lgmock -lgtest -o $out/program
export GRAPEVINE_MAX_SEEDS=${GRAPEVINE_MAX_SEEDS:-3} GRAPEVINE_QUICK=1
"${sandbox[@]}" python3 scripts/mutants/run.py $out/program "${options[@]}" "$@"
