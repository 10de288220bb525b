#!/usr/bin/env bash
# Prints a bill of materials in CycloneDX's JSON, from the database of dpkg.
#   make_sbom.sh PROGRAM                     lists the packages of the shared libraries that PROGRAM loads on this system
#   make_sbom.sh PROGRAM SYSTEM PACKAGE...   lists these Debian packages of SYSTEM, which is / or a sysroot
# Both add the libraries that consist of headers, and the libstdc++ that comes with PROGRAM, which must not be stripped.
# `--openssl SYSROOT`, before these, adds Debian 13's libssl-dev from there.
set -euo pipefail
export LC_ALL=C
here=$(dirname "$0")
# This system may prefer the libgcc_s of a newer GCC to Debian's.
debian_ldd() { LD_LIBRARY_PATH=/usr/lib/$(uname -m)-linux-gnu ldd "$@"; }
version=$(grep -oP '^project\(Grapevine VERSION \K\S+' "$here/../CMakeLists.txt")
openssl=
if [ "$1" = --openssl ]; then openssl=$2; shift 2; fi
program=$1 system=${2:-/}
packages=("${@:3}")
gcc_version=$("$here/gcc_runtime.sh" version "$program")
if [ $# -eq 1 ]; then
  owners=$(debian_ldd "$program" | grep -vF libstdc++.so | grep -oP '/\S+(?= \(0x)' | while read -r file; do
    file=$(realpath "${file%/*}")/${file##*/}
    dpkg-query -S "$file" 2> /dev/null || dpkg-query -S "${file#/usr}"
  done | grep -v '^diversion' | cut -d: -f1)
  mapfile -t packages <<< "$owners"
fi
# Other releases than Debian 12 have other numbers in these names.
mapfile -t headers < <(awk '$1 == "-" && $2 ~ /-dev$/ {sub(/1\.74/, "1.[0-9][0-9]", $2); print $2}' "$here/archive/libraries.txt")
distribution=$(sed -n 's/^ID=//p' /etc/os-release)
release=$(sed -n 's/^VERSION_ID=//p' /etc/os-release | tr -d '"')

list_packages() { # list_packages SYSTEM RELEASE PACKAGE...
  dpkg-query --admindir="$1/var/lib/dpkg" -W -f "\${Package} \${Architecture} \${source:Package} \${Version} release=$2 \${source:Version}\n" "${@:3}"
}
rows=$({ list_packages "$system" "$release" "${packages[@]}" "${headers[@]}" &&
  if [ -n "$openssl" ]; then list_packages "$openssl" 13 libssl-dev; fi; } | sort -u)
cat << END
{
  "bomFormat": "CycloneDX",
  "specVersion": "1.5",
  "version": 1,
  "metadata": {
    "component": {"type": "application", "name": "grapevine", "version": "$version", "licenses": [{"license": {"id": "Apache-2.0"}}]}
  },
  "components": [
END
# Trivy compares all versions with the fixes of one release. With an older release than OpenSSL's, it would take each of
# OpenSSL's advisories for fixed.
[ -z "$openssl" ] || release=13
printf '    {"type": "operating-system", "name": "%s", "version": "%s"}' "$distribution" "$release"
printf ',\n    {"type": "library", "name": "libstdc++", "version": "%s", "purl": "pkg:generic/gcc@%s", ' "$gcc_version" "$gcc_version"
printf '"cpe": "cpe:2.3:a:gnu:gcc:%s:*:*:*:*:*:*:*", "licenses": [{"expression": "GPL-3.0-or-later WITH GCC-exception-3.1"}]}' "$gcc_version"
# A package that is known but not installed has no version. Advisories name the source package, which Trivy reads from
# its own properties, and other scanners from `upstream`.
awk -v distribution="$distribution" '
  function escaped(text) { gsub(/\+/, "%2B", text); return text }
  function property(name, value) { return sprintf("{\"name\": \"aquasecurity:trivy:%s\", \"value\": \"%s\"}", name, value) }
  NF == 6 {
    release = substr($5, length("release=") + 1)
    printf ",\n    {\"type\": \"library\", \"name\": \"%s\", \"version\": \"%s\", ", $1, $4
    printf "\"purl\": \"pkg:deb/%s/%s@%s?arch=%s&distro=%s-%s&upstream=%s\", ", distribution, escaped($1), escaped($4), $2, distribution, release, escaped($3)
    printf "\"properties\": [%s, %s]}", property("SrcName", $3), property("SrcVersion", $6)
  }' <<< "$rows"
printf '\n  ]\n}\n'
