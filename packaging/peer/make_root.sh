#!/usr/bin/env bash
# make_root.sh PROGRAM FOLDER: makes the files of the image (Containerfile beside it) from those of this Debian system.
# PROGRAM is the target grapevine_for_image. The script needs the packages of the section "image" in scripts/packages.txt.
set -euo pipefail
program=$1 root=$2
here=$(dirname "$0")
# This system may prefer the libstdc++ of a newer GCC to Debian's.
debian_ldd() { LD_LIBRARY_PATH=/usr/lib/$(uname -m)-linux-gnu ldd "$@"; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mkdir -p "$root"/{usr/{bin,sbin,lib,lib64,local/bin},etc/hyperledger/fabric,var/{hyperledger,run,lib/dpkg/status.d},root,tmp}
chmod 1777 "$root/tmp"
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$root/$folder"; done
strip -o "$root/usr/local/bin/grapevine" "$program"
ln -s grapevine "$root/usr/local/bin/peer"
install -m 644 "$here/core.yaml" "$root/etc/hyperledger/fabric"
# The first two paragraphs leave out the Debian package's copy of libstdc++.
awk -v RS= -v ORS='\n\n' 'NR <= 2' "$here/../debian/copyright" | install -D -m 644 /dev/stdin "$root/usr/share/doc/grapevine/copyright"
"$here/../gcc_runtime.sh" licence "$program" > "$root/usr/share/doc/grapevine/gcc.txt"
printf 'root:x:0:0:root:/root:/bin/bash\n' > "$root/etc/passwd"
printf 'root:x:0:\n' > "$root/etc/group"
printf 'hosts: files dns\n' > "$root/etc/nsswitch.conf"
# The bundle of this system could contain its owner's private CAs.
awk 1 /usr/share/ca-certificates/mozilla/*.crt | install -D -m 644 /dev/stdin "$root/etc/ssl/certs/ca-certificates.crt"

loaded=$(debian_ldd "$program")
[[ $loaded != *libstdc++* ]] || { echo "error: a shared library of $program loads a second C++ runtime" >&2; exit 1; }

# People expect a shell, and external builders are scripts. Modules of tokens are linked against the small parts of glibc,
# and often against libstdc++.
libc=$(awk '$1 == "libc.so.6" {print $3}' <<< "$loaded")
tools=(/bin/bash /bin/busybox "${libc%/*}"/{libdl.so.2,libpthread.so.0,librt.so.1,libstdc++.so.6})
mapfile -t files < <({ printf '%s\n' "${tools[@]}"; debian_ldd "$program" "${tools[@]}" | grep -oP '/\S+(?= \(0x)'; } | sort -u)
for file in "${files[@]}"; do
  real=$(realpath "$file")
  # An installation of GCC may also have redirected Debian's link.
  [[ $file != */libstdc++.so.6 ]] || real=$(dpkg-query -L libstdc++6 | grep '/libstdc++\.so\.6\.[0-9.]*$')
  install -D "$real" "$root$file"
  dpkg-query -S "$real" 2> /dev/null || dpkg-query -S "${real#/usr}"
done | cut -d: -f1 | sort -u > "$work/packages"
# Operators start the peer as the last command of `sh -c`. Bash replaces itself by that command; BusyBox would stay
# process 1, and keep SIGTERM from the node.
ln -s bash "$root/bin/sh"
for tool in $(busybox --list); do [ -e "$root/bin/$tool" ] || ln -s busybox "$root/bin/$tool"; done

# Scanners look packages up by the distribution that these files of base-files name.
install -m 644 /usr/lib/os-release "$root/usr/lib"
ln -s ../usr/lib/os-release "$root/etc/os-release"
install -m 644 /etc/debian_version "$root/etc"
# They find the packages as in other images without dpkg. That includes the libraries that are linked into the program.
awk '!/^#/ {print $2}' "$here/libraries.txt" >> "$work/packages"
for package in $(sort -u "$work/packages") base-files ca-certificates libfmt-dev libxxhash-dev; do
  dpkg-query -s "$package" > "$root/var/lib/dpkg/status.d/$package"
  [ ! -e "/usr/share/doc/$package/copyright" ] || install -D -m 644 {,"$root"}"/usr/share/doc/$package/copyright"
done
mapfile -t packages < <(ls "$root/var/lib/dpkg/status.d")
"$here/../make_sbom.sh" "$program" / "${packages[@]}" > "$root/usr/share/doc/grapevine/sbom.cdx.json"
