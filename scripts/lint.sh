#!/usr/bin/env bash
# clang-format and clang-tidy.
#   scripts/lint.sh              all sources
#   scripts/lint.sh FILE...      these
#   scripts/lint.sh --changed    what differs from the commit in $BASE; without it, from the newest one that is 195 minutes older than HEAD
# clang-tidy reads the files of a target together, as unity builds compile them: that takes a tenth of the time. What is left is mostly
# clang's analyser, which follows paths through the program: it looks at all sources or at files that are named, but for tests, where it
# finds nothing. Headers are compiled by themselves, too, as for whoever includes them first.
# What has passed before with the same content is not checked again (remembered.sh).
. "$(dirname "$0")/common.sh"
install_packages
files=("$@")
analyser=""
without_analyser=",-clang-analyzer-*"
for_tests=$without_analyser",-performance-*"
declare -A former_name=()
code_of() { sed -E '/^#include/d; s,(^|[[:space:]])//.*,,' | tr -d '[:space:]'; }
has_new_code() { # has_new_code FILE: whether more than its place, comments and includes differ from $base
  [ "$(git show "$base:${former_name[$1]:-$1}" 2>/dev/null | code_of)" != "$(code_of <"$1")" ]
}
if [ "${1:-}" = --changed ]; then
  analyser=$without_analyser
  earlier=$(($(git log -1 --format=%ct) - 195 * 60))
  base=${BASE:-$(git rev-list -1 --before=$earlier HEAD)}
  base=${base:-$(git rev-list --max-parents=0 HEAD | tail -n 1)}
  mapfile -t files < <(git diff --name-only --diff-filter=d "$base" -- '*.cc' '*.h')
  while IFS=$'\t' read -r _ former now; do former_name[$now]=$former; done < <(git diff --name-status -M -l0 --diff-filter=R "$base")
  say "${#files[@]} sources have changed since $base"
elif [ $# -eq 0 ]; then
  mapfile -t files < <(git ls-files '*.cc' '*.h')
fi
[ ${#files[@]} -gt 0 ] || exit 0
clang-format-19 --dry-run -Werror "${files[@]}"

build lint -- grapevine_proto  # the compiler's commands as clang understands them, and the generated headers
rooms=()
for room in build/lint/include/*-room; do rooms+=("-I$room"); done
for file in "${files[@]}"; do
  [[ $file == @(src|testing)/*.h && $file != *_impl.h ]] || continue  # those come with the headers that they implement
  [ "${1:-}" != --changed ] || has_new_code "$file" || continue
  printf '%s\n' "$file"
done | xargs -r -P "$(nproc)" -n 1 scripts/remembered.sh clang++-19 -std=c++23 -fsyntax-only -Wno-pragma-once-outside-header "${rooms[@]}" \
  -isystem build/lint/proto -x c++

mapfile -t together < <(find build/lint -name 'unity_*_cxx.cxx')
units=()
for file in "${files[@]}"; do
  [[ $file == *.cc ]] || continue
  [ "${1:-}" != --changed ] || has_new_code "$file" || continue
  unit=$(grep -lF "\"$root/$file\"" "${together[@]}" | head -n 1 || true)
  units+=("${unit:-$file}")
done
[ ${#units[@]} -gt 0 ] || exit 0
tidy() { # tidy CHECKS... : those of the units on standard input
  xargs -r -P "$(nproc)" -n 1 scripts/remembered.sh clang-tidy-19 -quiet -p build/lint --config-file=.clang-tidy "--checks=-bugprone-suspicious-include$1"
}
printf '%s\n' "${units[@]}" | sort -u | sed -E '\,(^|/)tests/,d' | tidy "$analyser" 2> >(grep -v 'warnings generated' >&2)
printf '%s\n' "${units[@]}" | sort -u | sed -nE '\,(^|/)tests/,p' | tidy "$for_tests" 2> >(grep -v 'warnings generated' >&2)
