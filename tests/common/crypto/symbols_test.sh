#!/bin/bash
# symbols_test.sh LIBRARY: every function of the library that uses AVX-512 is local to its object file. The linker could
# choose a weak or global one for the whole program, which would then die on a processor without these instructions.
set -euo pipefail
[ "$(uname -m)" = x86_64 ] || { echo "skipped: only x86-64 has AVX-512"; exit 77; }

# An AVX-512 instruction begins with the byte 62, or has a name that begins with v or k, as those of AVX have.
vectorised=$(objdump -d --insn-width=16 "$1" | awk -F '\t' '
  /^[0-9a-f]+ <.*>:$/ { name = $0; gsub(/^[^<]*<|>:$/, "", name) }
  $2 ~ /^62 / || $3 ~ /^[vk]/ { print name }' | sort -u)
[ -n "$vectorised" ] || { echo "no function uses AVX-512: the lanes are missing"; exit 1; }
visible=$(nm --defined-only --extern-only "$1" | awk 'NF == 3 { print $3 }' | sort -u)
both=$(comm -12 <(echo "$vectorised") <(echo "$visible"))
[ -z "$both" ] || { echo "these visible functions use AVX:"; c++filt <<< "$both"; exit 1; }
echo "$(wc -l <<< "$vectorised") functions use AVX-512, and all are local"
