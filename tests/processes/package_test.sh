#!/usr/bin/env bash
# What the Debian package grapevine puts on a machine: it is complete, and works from another folder than it was built in.
# debian_test.sh installs and upgrades the package itself.
#   package_test.sh BUILD_FOLDER SOURCE_FOLDER
set -euo pipefail
build=$1 source=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }

DESTDIR=$work cmake --install "$build" --prefix /usr --component program > "$work/log" || fail "$(cat "$work/log")"
grapevine=$work/usr/bin/grapevine
for file in usr/share/grapevine/core.yaml etc/default/grapevine lib/systemd/system/grapevine{,@}.service usr/share/man/man1/grapevine.1.gz \
  usr/share/doc/grapevine/docs/operate/joining.md usr/lib/grapevine/libstdc++.so.6; do
  [ -s "$work/$file" ] || fail "$file is missing"
done

# The process has one C++ runtime, the package's own, even if LD_LIBRARY_PATH leads to another one.
mkdir "$work/vendor"
cp "$work/usr/lib/grapevine/libstdc++.so.6" "$work/vendor"
loaded=$(LD_LIBRARY_PATH=$work/vendor ldd "$grapevine" | awk '/libstdc\+\+/ {print $3}')
[ "$loaded" -ef "$work/usr/lib/grapevine/libstdc++.so.6" ] || fail "the program loads libstdc++ from '$loaded'"
! readelf --dynamic "$loaded" | grep -E 'R(UN)?PATH' || fail "libstdc++ has kept the search path of its compiler"

gcc_version=$(g++ -dumpfullversion)
for sign in "GCC $gcc_version" 'GCC RUNTIME LIBRARY EXCEPTION'; do
  grep -qF "$sign" "$work/usr/share/doc/grapevine/gcc.txt" || fail "the notice for libstdc++ lacks '$sign'"
done
grep -qF "\"name\": \"libstdc++\", \"version\": \"$gcc_version\"" "$work/usr/share/doc/grapevine/sbom.cdx.json" ||
  fail "the bill of materials lacks libstdc++"
grep -q '"name": "libssl.*"purl": "pkg:deb/' "$work/usr/share/doc/grapevine/sbom.cdx.json" || fail "the bill of materials lacks OpenSSL"
for sign in '"type": "operating-system"' 'SrcName", "value": "openssl"'; do
  grep -qF "$sign" "$work/usr/share/doc/grapevine/sbom.cdx.json" || fail "Trivy needs $sign in the bill of materials"
done

# An upgrade keeps a peer's settings: dpkg does not own core.yaml, and the image has the package's values.
[ ! -e "$work/etc/grapevine/core.yaml" ] || fail "an upgrade would replace core.yaml"
cp "$work/usr/share/grapevine/core.yaml" "$work/etc/grapevine/"
sed -n '/^RUN sed/,/^USER/ {/^USER/d; s/^RUN //; s| /etc| etc|; p}' "$source/packaging/Containerfile" | (cd "$work" && sh)
diff <(grep -v externalEndpoint "$source/packaging/core.yaml") "$work/etc/grapevine/core.yaml" ||
  fail "the image has other settings than the package"

# The service of further nodes is that of the first one, but for its folders.
diff <(sed '1,/^\[Service\]/d; /^EnvironmentFile=/d' "$work/lib/systemd/system/grapevine.service") \
  <(sed '1,/^\[Service\]/d; s/-%i//' "$work/lib/systemd/system/grapevine@.service") || fail "the services differ"

# The demo needs nothing but the program.
"$grapevine" demo --peers 2 --rate 0 > "$work/log" || fail "$(cat "$work/log")"

# The man page and the completion know a command and its options, also behind another option.
zcat "$work/usr/share/man/man1/grapevine.1.gz" | sed -n '/^\.SS "grapevine channel join"/,/^\.SS/p' | grep -F '\-\-snapshot' > /dev/null ||
  fail "the man page lacks an option"
. "$work/usr/share/bash-completion/completions/grapevine"
completes() { # completes WANTED WORD...
  local wanted=$1
  shift
  COMP_WORDS=(grapevine "$@") COMP_CWORD=$#
  _grapevine
  [ "${COMPREPLY[*]}" = "$wanted" ] || fail "'$*' is completed by '${COMPREPLY[*]}'"
}
completes join channel jo
completes --snapshot channel --config join join --sn
completes '' channel join --config /etc/gr

for script in preinst postinst prerm postrm; do sh -n "$source/packaging/debian/$script"; done
echo "complete, and works where it is installed"
