#!/usr/bin/env bash
# lint_base_test.sh SOURCES: tests with which commit `scripts/lint.sh --changed` compares, in a repository of its own.
set -euo pipefail
command -v git >/dev/null || { echo "skipped: git is not installed"; exit 77; }
# shellcheck source=scripts/changes.sh
. "$1/scripts/changes.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }
say() { echo "$*" >>"$work/said"; }
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 GIT_{AUTHOR,COMMITTER}_NAME=test GIT_{AUTHOR,COMMITTER}_EMAIL=test@example.com
commit() { echo "$1" >"$1" && git add -A && git commit -qm "$1"; }
merge() { # merge FILE [OPTION...]: merges a branch that adds this file
  git checkout -qb "$1" && commit "$1" && git checkout -q main
  git merge -q --no-ff --no-edit "${@:2}" "$1" && git branch -qd "$1"
}
checks() { # checks FILES [FUNCTION]
  local base found
  base=$("${2:-recent_base}")
  found=$(git diff --name-only "$base" | sort | xargs)
  [ "$found" = "$1" ] || fail "line ${BASH_LINENO[0]}: '$found' would be checked instead of '$1'"
}

git init -q -b main "$work/full"
cd "$work/full"
commit first
merge old
last_release_commit=$(git rev-parse --short HEAD)
commit a
checks a
merge b
merge c
checks c
commit d
checks 'c d'
merge dropped -s ours
checks 'c d'
checks 'a b c d' last_release

git checkout -qb topic
commit e
checks e
git checkout -q --detach main
git branch -qD main topic
checks 'c d'
[ ! -e "$work/said" ] || fail "a whole clone is taken for a shallow one"

git clone -q --depth 1 "file://$work/full" "$work/shallow" 2>/dev/null
cd "$work/shallow"
checks ''
grep -q 'git fetch --unshallow' "$work/said" || fail "a clone without history checks nothing, and does not say so"
