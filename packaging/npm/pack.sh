#!/usr/bin/env bash
# pack.sh [--output FOLDER] [ARCHIVE...]: makes the npm packages, and prints their paths, that of grapevine first.
#   grapevine-VERSION.tgz                   the command and the library
#   grapevine-linux-PROCESSOR-VERSION.tgz   the program, one for each grapevine-VERSION-linux-PROCESSOR.tar.gz
# They are put beside the first archive. Without an archive only the first is made, in build/npm; it then runs the
# grapevine that PATH has.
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
command -v npm >/dev/null || fail "npm is not installed; the npm packages need it"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

version=
processors=()
for archive; do
  [ -f "$archive" ] || fail "there is no file '$archive'"
  [[ ${archive##*/} =~ ^grapevine-(.+)-linux-(x86_64|arm64|aarch64)\.tar\.gz$ ]] ||
    fail "'$archive' is not named grapevine-VERSION-linux-x86_64.tar.gz or grapevine-VERSION-linux-arm64.tar.gz"
  [ "${version:=${BASH_REMATCH[1]}}" = "${BASH_REMATCH[1]}" ] || fail "'$archive' is not of version $version, as the first archive is"
  if [ "${BASH_REMATCH[2]}" = x86_64 ]; then processor=x64; else processor=arm64; fi
  processors+=("$processor")
  mkdir -p "$work/archive" "$work/$processor/bin"
  tar -xzf "$archive" -C "$work/archive" --strip-components=1
  [[ -x $work/archive/bin/grapevine && -d $work/archive/licenses ]] || fail "'$archive' lacks bin/grapevine or licenses"
  mv "$work/archive/bin/grapevine" "$work/$processor/bin"
  mv "$work/archive/licenses" "$work/$processor"
  rm -r "$work/archive"
done
: "${version:=$(sed -nE 's/^project\(Grapevine VERSION ([^ ]+).*/\1/p' "$root/CMakeLists.txt")}"

# The library is compiled in a copy, so that the sources stay as they are and several runs can overlap.
mkdir "$work/build" "$work/main"
cp -r "$here"/{.npmrc,package.json,package-lock.json,tsconfig.json,src} "$work/build"
npm ci --prefix "$work/build" --include=dev --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error >&2
"$work/build/node_modules/.bin/tsc" --project "$work/build" --outDir "$work/main/dist" >&2
cp "$here/README.md" "$work/main"

node - "$work" "$version" "${processors[@]}" <<'END'
const fs = require('node:fs');
const [work, version, ...processors] = process.argv.slice(2);
const write = (folder, fields) => fs.writeFileSync(`${work}/${folder}/package.json`, `${JSON.stringify(fields, null, 2)}\n`);
const main = { ...require(`${work}/build/package.json`), version, devDependencies: undefined, optionalDependencies: {} };
for (const cpu of processors) {
  const name = `grapevine-linux-${cpu}`;
  const description = `The program of the package grapevine, for Linux on ${cpu}`;
  write(cpu, { name, version, description, license: main.license, os: ['linux'], cpu: [cpu], preferUnplugged: true });
  // npm looks for this file beside the packed grapevine. A version here would make it ask a registry for the name.
  main.optionalDependencies[name] = `file:${name}-${version}.tgz`;
}
write('main', main);
END

mkdir -p "$output"
output=$(cd "$output" && pwd)
for folder in main "${processors[@]}"; do
  cp "$root/LICENSE" "$work/$folder"
  packed=$(cd "$work/$folder" && npm pack --pack-destination "$output" --loglevel=error)
  echo "$output/$packed"
done
