#!/usr/bin/env bash
# copy_manual.sh FOLDER: writes the manual of the archive and the Debian package, with the sample files that it links to.
# Packages have no source code, so a link to any other file becomes text that names its path in the sources.
set -euo pipefail
shopt -s globstar
folder=$(realpath -m "${1:?the folder for the manual}")
cd "$(dirname "$0")/.."

mkdir -p "$folder"
cp -r --parents -t "$folder" {README,ARCHITECTURE,CHANGELOG,CONTRIBUTING,SECURITY}.md docs bench/{README.md,compare/cpu.svg} \
  packaging/{compose.yaml,kubernetes.yaml,chart/values.yaml,peer/core.yaml,chart/monitoring}
cd "$folder"
chmod -R u=rwX,go=rX .

for page in ./**/*.md; do
  edits=
  while read -r target; do
    [[ $target != *://* && ! -e ${page%/*}/$target ]] || continue
    path=$(realpath -m --relative-to=. "${page%/*}/$target")
    edits+="s|\[([^][]*)\]\(${target//./[.]}(#[^)]*)?\)|\1 (\`$path\` in the sources)|g;"
  done < <(grep -oP '\]\(\K[^)#\s]+' "$page")
  [ -z "$edits" ] || sed -zEi "$edits" "$page"
done
