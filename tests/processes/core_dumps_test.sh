#!/usr/bin/env bash
# `grapevine dev` can have the state of a real channel, so it forbids core dumps, but not those of the programs that it
# starts. The kernel shows that by giving a process's files in /proc to root.
#   core_dumps_test.sh GRAPEVINE
set -euo pipefail
grapevine=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
# Root takes another group, by which its own files in /proc differ from the kernel's choice.
other_group=()
[ "$(id -g)" != 0 ] || other_group=(setpriv --regid 65534 --clear-groups)
own=$("${other_group[@]}" stat -c %g /proc/self/environ) && [ "$own" != 0 ] || exit 77

groups() { # groups VALUE: prints the groups that own the files of the network and of its command
  # shellcheck disable=SC2016  # The network's shell expands these.
  CORE_GRAPEVINE_COREDUMPS=$1 "${other_group[@]}" "$grapevine" dev --orgs 1 --port 0 \
    --run 'stat -c %g /proc/$PPID/environ /proc/$$/environ > groups' >&2
  paste -s -d ' ' groups
}
[ "$(groups true)" = "$own $own" ] || { echo "the variable does not allow core dumps" >&2; exit 1; }
[[ $(groups false) != "$own "* ]] || { echo "the network may dump core" >&2; exit 1; }
[ "$(tail -n 1 groups)" = "$own" ] || { echo "the network's command may not dump core" >&2; exit 1; }
