#!/usr/bin/env bash
# npm_test.sh GRAPEVINE SOURCES: packs the npm package, installs it in a copy of examples/assets, and runs the example's
# tests and those of this folder there.
set -euo pipefail
SOURCES=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export SOURCES PACKAGES="$work/packed files" TMPDIR=$work/tmp
export npm_config_prefer_offline=true npm_config_audit=false npm_config_fund=false npm_config_loglevel=error
export npm_config_ignore_scripts=true npm_config_update_notifier=false
export npm_config_before=2027-01-08 # The tutorial has no lock file, so later releases of its libraries are left out.
# Without Node.js's headers, npm skips the client's optional PKCS #11 module.
export npm_package_config_node_gyp_nodedir=$work/none
unset GRAPEVINE_PROGRAM
mkdir -p "$TMPDIR" "$PACKAGES" "$work/assets" "$work/top/bin" "$work/top/licenses"

# The archives have a script in the program's place, because compressing an unoptimised program takes long.
printf '#!/usr/bin/env bash\nexec %q "$@"\n' "$(realpath "$1")" >"$work/top/bin/grapevine"
chmod +x "$work/top/bin/grapevine"
echo 'A licence' >"$work/top/licenses/library.txt"
for processor in x86_64 arm64; do tar -C "$work" -czf "$PACKAGES/grapevine-1.2.3-linux-$processor.tar.gz" top; done
"$SOURCES/packaging/npm/pack.sh" "$PACKAGES"/*.tar.gz

tar -C "$SOURCES/examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
cp -r "$SOURCES"/tests/npm/{*.js,*.mjs,probe} "$work/assets/test"
cd "$work/assets"
npm install --no-save "$PACKAGES"/grapevine-fabric-*.tgz
npm test
for file in command library retries lifetime builds managers starter; do node --test-reporter=spec "test/$file.test.js"; done
npm_config_ignore_scripts=false PATH=$work/top/bin:$PATH node --test-reporter=spec test/tutorial.test.js
