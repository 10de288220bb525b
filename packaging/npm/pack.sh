#!/usr/bin/env bash
# pack.sh [--output FOLDER] [ARCHIVE...]: packs the command and the library as grapevine-fabric-VERSION.tgz, and prints its path.
# The package contains the program of each grapevine-VERSION-linux-PROCESSOR.tar.gz, and is put beside the first archive.
# Without an archive it is put into build/npm, and runs the grapevine that PATH has.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
fail() { echo "error: $*" >&2; exit 1; }

output=
if [ "${1:-}" = --output ]; then
  output=${2:?--output needs a folder}
  shift 2
fi
if [ $# -gt 0 ]; then output=${output:-$(dirname "$1")}; else output=${output:-$root/build/npm}; fi
command -v npm >/dev/null || fail "npm is not installed; the npm package needs it"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

version=
for archive; do
  [ -f "$archive" ] || fail "there is no file '$archive'"
  [[ ${archive##*/} =~ ^grapevine-(.+)-linux-(x86_64|arm64|aarch64)\.tar\.gz$ ]] ||
    fail "'$archive' is not named grapevine-VERSION-linux-x86_64.tar.gz or grapevine-VERSION-linux-arm64.tar.gz"
  [ "${version:=${BASH_REMATCH[1]}}" = "${BASH_REMATCH[1]}" ] || fail "'$archive' is not of version $version, as the first archive is"
  if [ "${BASH_REMATCH[2]}" = x86_64 ]; then processor=x64; else processor=arm64; fi
  program=$work/main/linux-$processor
  mkdir -p "$work/archive" "$program/bin"
  tar -xzf "$archive" -C "$work/archive" --strip-components=1
  [[ -x $work/archive/bin/grapevine && -d $work/archive/licenses ]] || fail "'$archive' lacks bin/grapevine or licenses"
  mv "$work/archive/bin/grapevine" "$program/bin"
  mv "$work/archive/licenses" "$program"
  rm -r "$work/archive"
done
: "${version:=$(sed -nE 's/^project\(Grapevine VERSION ([^ ]+).*/\1/p' "$root/CMakeLists.txt")}"

# The library is compiled in a copy, so that the sources stay as they are and several runs can overlap.
# The compiler of TypeScript is an optional package for each platform.
mkdir -p "$work/build" "$work/main"
cp -r "$here"/{.npmrc,package.json,package-lock.json,tsconfig.json,src} "$work/build"
npm ci --prefix "$work/build" --include=dev --include=optional --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error >&2
"$work/build/node_modules/.bin/tsc" --project "$work/build" --outDir "$work/main/dist" >&2
cp "$here"/{README.md,package.json} "$root/LICENSE" "$work/main"

mkdir -p "$output"
output=$(cd "$output" && pwd)
cd "$work/main"
npm pkg delete devDependencies
npm pkg set version="$version"
packed=$(npm pack --pack-destination "$output" --loglevel=error)
echo "$output/$packed"
