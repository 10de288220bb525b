#!/usr/bin/env bash
# newest_tools_test.sh GRAPEVINE: tests and deploys the starters with the newest npm and TypeScript, on the Node.js of the PATH.
# Its result depends on the day, so only the weekly workflow runs it.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
cd "$work"
export npm_config_audit=false npm_config_fund=false npm_config_loglevel=error PATH=$work/bin:$PATH
npm install --global --prefix "$work" npm@latest
hash -r
typescript=$(npm view typescript version)
echo "Node.js $(node --version), npm $(npm --version), TypeScript $typescript"

for language in typescript javascript; do
  grapevine dev new $language --language $language
  for folder in $language $language/third_party/grapevine-fabric; do
    (cd "$folder" && npm pkg set "devDependencies.typescript=$typescript")
  done
  (cd $language && npm test)
done
mkdir network && cd network
grapevine dev --port 0 --orgs 1 --run 'grapevine chaincode deploy assets=../typescript'

echo "The versions of npm-shrinkwrap.json hold, in a folder and in a package"
mkdir ../locked && cd ../locked
cat >package.json <<'END'
{"scripts": {"start": "fabric-chaincode-node start"}, "main": "index.js", "dependencies": {"fabric-shim": "2.5.8", "is-number": "6.0.0"}}
END
cat >index.js <<'END'
exports.contracts = [class Locked extends require('fabric-contract-api').Contract {
  async Version() { return require('is-number/package.json').version; }
}];
END
npm install --package-lock-only
sed -i 's/"is-number": "6.0.0"/"is-number": ">=6.0.0"/' package.json package-lock.json
mv package-lock.json npm-shrinkwrap.json
cd ../network
grapevine dev --port 0 --orgs 1 --chaincode folder=../locked --run 'grapevine chaincode deploy package=../locked &&
  grapevine chaincode query folder Version | grep -x 6.0.0 && grapevine chaincode query package Version | grep -x 6.0.0'
test ! -e ../locked/package-lock.json
