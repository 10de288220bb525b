#!/usr/bin/env bash
# check_program.sh PROGRAM: fails unless the program, for any processor, needs nothing but glibc 2.34.
set -euo pipefail
export LC_ALL=C
program=$1
oldest_glibc=34  # the minor version of Ubuntu 22.04 is 35, that of RHEL 9 is 34
fail() { printf 'error: %s %s:\n%s\n' "$program" "$1" "$2" >&2; exit 1; }

libraries=$(readelf --dynamic "$program" | awk '/\((NEEDED|RPATH|RUNPATH)\)/ && $NF !~ /^\[(libc|libm|ld-linux-[-a-z0-9]+)\.so\.[0-9]\]$/ {print $NF}')
[ -z "$libraries" ] || fail "needs libraries besides glibc" "$libraries"

# The loader checks these versions, some of which no symbol has.
versions=$(readelf --version-info "$program" | awk -v oldest=$oldest_glibc '
  $2 == "Name:" { split($3, part, "."); if (part[1] != "GLIBC_2" || part[2] > oldest) print $3 }')
symbols=$(readelf --dyn-syms --wide "$program")
[ -z "$versions" ] || fail "needs more than glibc 2.$oldest_glibc" "$(grep -oP "\S+@(${versions//$'\n'/|})\b" <<< "$symbols" || echo "$versions")"

# A token's library would call an exported function instead of the one in its own OpenSSL or C++ library.
# The allocator must be exported whole, or glibc would hand out memory that the program cannot free.
exported=$(awk '$4 ~ /FUNC/ && $7 != "UND" {print $8}' <<< "$symbols" | sort)
allocator=$(sed -n 's/^ *global://p' "$(dirname "$0")/exports.map" | grep -o '[a-z_]\+')
[ "$exported" = "$allocator" ] || fail "does not export just the allocator's functions, but" "$exported"
