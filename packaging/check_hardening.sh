#!/usr/bin/env bash
# check_hardening.sh PROGRAM: fails unless the program has the checks of cmake/GrapevineHardening.cmake. It needs the
# program before it is stripped: linked libraries bring the same symbols, so only the recorded options prove anything.
set -euo pipefail
export LC_ALL=C
program=$1
fail() { echo "error: $program lacks $1" >&2; exit 1; }

facts=$(readelf --wide --file-header --program-headers --dynamic --syms "$program")
has() { grep -qE "$2" <<< "$facts" || fail "$1"; }
has "position independence" 'Type: +DYN'
has "read-only relocations" 'GNU_RELRO'
has "immediate binding" 'FLAGS.*NOW'
has "a stack without execution" 'GNU_STACK.* RW +0x'
has "the stack protector" '__stack_chk_fail'
has _FORTIFY_SOURCE ' __[a-z]+_chk(@|$)'
has _GLIBCXX_ASSERTIONS '__glibcxx_assert_fail'

# The linker keeps one line for each distinct set of options.
options=$(readelf --string-dump=.GCC.command.line "$program" 2> /dev/null | grep -E '^ +\[') || fail "the record of its compiler's options"
for option in -fstack-protector-strong -fstack-clash-protection '-fcf-protection|-mbranch-protection'; do
  ! grep -qvE -- "$option" <<< "$options" || fail "$option in some of its units"
done
