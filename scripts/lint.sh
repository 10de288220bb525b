#!/usr/bin/env bash
# clang-format and clang-tidy for C++, ShellCheck, ESLint, tsc, flake8, mypy, gofmt and go vet.
#   scripts/lint.sh              all sources
#   scripts/lint.sh FILE...      these
#   scripts/lint.sh --changed    what differs from the commit in $BASE, else from the merge base with main; on main itself, the last merge and what follows it
#   scripts/lint.sh --release    what differs from the last release, with the checks of --changed
# clang-tidy reads files together that the build compiles together: that takes a tenth of the time. What is left is mostly
# clang's analyser, which follows paths through the program: it looks at all sources or at files that are named, but for tests, where it
# finds nothing. Each file of the libraries is also compiled by itself, which finds missing includes.
# What has passed before with the same content is not checked again (remembered.sh).
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
# shellcheck source=scripts/changes.sh
. scripts/changes.sh
shopt -s extglob
# shellcheck disable=SC2119
install_packages
first_linted=873c6478  # Scripts that this commit has are older than their linters, and are checked only if they are named.
files=("$@")
scripts=("$@")
analyser=""
without_analyser=",-clang-analyzer-*"
# --changed leaves out these checks, which take nearly half of the time. So it does not report a parameter that is copied needlessly.
without_slow=",-performance-unnecessary-value-param,-misc-unused-using-decls,-bugprone-stringview-nullptr,-bugprone-standalone-empty"
# Tests seed their generators on purpose, and their fixtures may reuse a name such as the private Run of GoogleTest.
for_tests=$without_analyser",-performance-*,-bugprone-random-generator-seed,-bugprone-derived-method-shadowing-base-method"
base=""
declare -A former_name=()
without_comments() { sed -E 's,(^|[[:space:]])//.*,,' | tr -d '[:space:]'; }
code_of() { sed '/^#include/d' | without_comments; }
has_changed() { # has_changed FILTER FILE: whether the filter gives another text than for that file in $base, wherever it was
  [ -z "$base" ] || [ "$(git show "$base:${former_name[$2]:-$2}" 2>/dev/null | "$1")" != "$("$1" <"$2")" ]
}
has_new_code() { has_changed code_of "$1"; }
if [[ ${1:-} == --@(changed|release) ]]; then
  analyser=$without_analyser$without_slow
  for_tests+=$without_slow
  if [ "$1" = --release ]; then base=$(last_release); else base=${BASE:-$(recent_base)}; fi
  changed=$(git diff --name-only --diff-filter=d "$base")
  mapfile -t files <<<"$changed"
  while IFS=$'\t' read -r _ former now; do former_name[$now]=$former; done < <(git diff --name-status -M20% -l0 --diff-filter=R "$base")
  if [ -n "$changed" ]; then
    say "${#files[@]} files have changed since $base"
  else
    say "warning: no file has changed since $base, so clang-tidy checks none; name an earlier commit in BASE"
  fi
elif [ $# -eq 0 ]; then
  mapfile -t files < <(git ls-files)
fi
if [ $# -eq 0 ] || [ -n "$base" ]; then
  added=$(git diff --name-only -M -l0 --diff-filter=A "$(available "$first_linted")")
  mapfile -t scripts < <(printf '%s\n' "$added" .ci/run scripts/{common,test,lint}.sh src/tools/dev/builder.sh)
fi

# check PATTERN COMMAND...: runs the command with those lines of standard input that match, if there are any.
check() { sed -nE "\,$1,p" | xargs -r -d '\n' "${@:2}"; }
printf '%s\n' "${scripts[@]}" | check '\.sh$|^\.ci/run$' shellcheck --external-sources
python3 -m venv build/python
build/python/bin/pip install --quiet --disable-pip-version-check --requirement scripts/python-packages.txt
printf '%s\n' "${scripts[@]}" | check '^(bench|scripts|tests/interop)/.*\.py$' build/python/bin/flake8 --max-line-length 120
printf '%s\n' "${scripts[@]}" | check '^bench/.*\.py$' build/python/bin/mypy --strict --cache-dir /dev/null
npm_ci() { npm ci --prefix "$1" --prefer-offline --no-audit --no-fund --loglevel=error >/dev/null; }
npm_ci scripts/eslint
printf '%s\n' "${scripts[@]}" | check '\.[cm]?[jt]s$' scripts/eslint/node_modules/.bin/eslint --config scripts/eslint/eslint.config.mjs
# Every TypeScript project is checked, unless the named files include no script.
if [ $# -eq 0 ] || [ -n "$base" ] || [[ "$* " =~ \.(m?[jt]s|json)\  ]]; then
  mapfile -t projects < <(find src packaging -name node_modules -prune -o -name tsconfig.json -printf '%h\n')
  for project in "${projects[@]}"; do
    if [ -f "$project/package-lock.json" ]; then npm_ci "$project"; fi
    scripts/eslint/node_modules/.bin/tsc --noEmit --project "$project"
  done
fi

declare -A go_modules=()
for file in "${files[@]}"; do
  [[ $file == *.go ]] || continue
  gofmt "$file" | diff -u "$file" -
  if [ -f "${file%/*}/go.mod" ]; then go_modules[${file%/*}]=1; fi
done
# Users copy these modules, so they are checked in every run that names no files.
if [ $# -eq 0 ] || [ -n "$base" ]; then
  for module in packaging/go/grapevinetest examples/assets-go{,/test}; do go_modules[$module]=1; done
fi
for module in "${!go_modules[@]}"; do (cd "$module" && gofmt -l . | diff /dev/null - && go vet .); done

mapfile -t files < <(printf '%s\n' "${files[@]}" | check '\.(cc|h)$' printf '%s\n')
[ ${#files[@]} -eq 0 ] || clang-format-22 --dry-run -Werror "${files[@]}"

# The rest uses only idle CPU time, because .ci/run builds and tests beside it. The steps above keep their priority: they
# download packages, which can time out, and hold locks that tests need too.
renice -n 19 -p $$ >/dev/null || true
build lint -- grapevine_proto  # the compiler's commands as clang understands them, and the generated headers
# These are the settings of malloc that the build gives the compiler.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=60000:glibc.malloc.top_pad=0x4000000
groups=(src/*/)
includes=("${groups[@]/#/-I}" -Itesting "${groups[@]/#src/-Itests}" -Itests -isystem build/lint/proto
  -isystem "$(pkg-config --variable=includedir p11-kit-1)/p11-kit-1")
include_name() { # include_name HEADER: its path without the top folder, and without the group if it is in one
  local name=${1#*/}
  if [[ -d src/${name%%/*} ]]; then name=${name#*/}; fi
  echo "$name"
}
# The build folder may also hold units of an earlier layout, which the compiler's commands do not name.
current_units() { find build/lint "$@" | grep -oFf - build/lint/compile_commands.json | sort -u; }
mapfile -t joined < <(current_units -path '*/joined/*.cc')
mapfile -t together < <(current_units -name 'unity_*_cxx.cxx')

# In a joined unit, a file can use what an earlier file has included. So each file of the libraries is compiled by itself here.
# Tests are left to scripts/edit.sh, because one of their files takes several times as long.
declare -A is_listed=()
for file in "${files[@]}"; do is_listed[$file]=1; done
installed=()
alone=()
for file in "${files[@]}"; do
  # The files NAME_impl.h come with the headers that they implement, and main.cc is in no joined unit.
  [[ $file == @(src|testing)/* && $file != *_impl.h && $file != */main/main.cc ]] || continue
  has_changed without_comments "$file" || continue
  if [[ $file == *.h ]] && grep -qE "^$(include_name "$file")( |$)" cmake/installed_headers.txt; then
    installed+=("$file")
  elif [[ $file == *.cc || -z ${is_listed[${file%.h}.cc]:-} ]]; then # A source includes its own header first.
    alone+=("$file")
  fi
done
# No test builds the benchmarks. clang-tidy compiles those that have new code.
if [ -n "$base" ]; then
  for file in bench/*/*.cc; do has_new_code "$file" || alone+=("$file"); done
fi
compiler=(clang++-22 "$(gcc_library_option)" -std=c++23 "${includes[@]}")
compile_each() { # compile_each OPTION...: compiles the files on standard input; the builds report warnings
  sed '/^$/d' | xargs -r -d '\n' -P "$(nproc)" -n 1 scripts/remembered.sh "${compiler[@]}" -fsyntax-only -w "$@" -x c++
}
printf '%s\n' "${installed[@]}" | compile_each
if [ ${#alone[@]} -gt 0 ]; then
  "${compiler[@]}" -fpch-instantiate-templates -x c++-header scripts/common_headers.h -o build/lint/common_headers.pch
  printf '%s\n' "${alone[@]}" | compile_each -include-pch build/lint/common_headers.pch
fi

# The sources of a joined unit are checked in a unit beside it that has only those to check.
find build/lint -name '*.part.cc' -delete
units=()
for file in "${files[@]}"; do
  [[ $file != scripts/* ]] || continue # CMake does not build these, and CI lacks the headers of LLVM.
  has_new_code "$file" || continue
  if [[ $file == *.h ]]; then # A header is checked through its own source, or through another that includes it.
    header=$(include_name "$file") file=${file%.h}.cc
    [ -f "$file" ] || file=$(git grep -lF "#include \"$header\"" -- '*.cc' | sed -n 1p) || continue
  fi
  if unit=$(grep -lF "\"$file\"" "${joined[@]}"); then
    unit=${unit%.cc}.part.cc
    grep -qsF "\"$file\"" "$unit" || echo "#include \"$file\"" >>"$unit"
  else
    unit=$(grep -lF "\"$root/$file\"" "${together[@]}" | head -n 1 || true)
  fi
  units+=("${unit:-$file}")
done
[ ${#units[@]} -gt 0 ] || exit 0
tidy() { # tidy CHECKS... : those of the units on standard input
  xargs -r -P "$(nproc)" -n 1 scripts/remembered.sh clang-tidy-22 -quiet -p build/lint --config-file=.clang-tidy "--checks=-bugprone-suspicious-include$1"
}
printf '%s\n' "${units[@]}" | sort -u | sed -E '\,(^|/)tests/,d' | tidy "$analyser" 2> >(grep -v 'warnings generated' >&2)
printf '%s\n' "${units[@]}" | sort -u | sed -nE '\,(^|/)tests/,p' | tidy "$for_tests" 2> >(grep -v 'warnings generated' >&2)
