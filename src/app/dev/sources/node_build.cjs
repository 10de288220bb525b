// The part of builder.sh for Node.js: installs, builds and checks the chaincode in the working folder.
// Arguments: the output folder, `folder` or `package`, and the network's process id.
// It runs on the developer's Node.js as it is, so it is no TypeScript.
'use strict';
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const vm = require('node:vm');

const [output, mode, network] = process.argv.slice(2);
const source = process.cwd();
const LOCK_FILES = {
  'pnpm-lock.yaml': 'pnpm', 'pnpm-workspace.yaml': 'pnpm', 'yarn.lock': 'yarn', 'bun.lock': 'bun', 'bun.lockb': 'bun',
  'npm-shrinkwrap.json': 'npm', 'package-lock.json': 'npm',
};

const exists = (...parts) => fs.existsSync(path.join(...parts));
const read = (...parts) => (exists(...parts) ? fs.readFileSync(path.join(...parts), 'utf8') : undefined);
const upFrom = (folder) => (folder === path.dirname(folder) ? [folder] : [folder, ...upFrom(path.dirname(folder))]);

function fail(message) {
  console.error(message);
  process.exit(1);
}

function put(name, text) {
  fs.writeFileSync(path.join(output, `${name}.new`), text);
  fs.renameSync(path.join(output, `${name}.new`), path.join(output, name));
}

function manifestOf(folder) {
  try {
    return JSON.parse((read(folder, 'package.json') ?? '{}').replace(/^\uFEFF/, '')) ?? {};
  } catch (error) {
    return fail(`${folder}/package.json: ${error.message}`);
  }
}

function run(program, args, options) {
  const result = spawnSync(program, args, { stdio: 'inherit', encoding: 'utf8', maxBuffer: Infinity, ...options });
  if (result.error?.code === 'ENOENT') fail(`${program} is not installed, or not in PATH; this project needs it`);
  return result;
}

// Returns the package manager, and the folder in which it keeps the lock file: the chaincode's, or its workspace's.
function findManager() {
  for (const root of mode === 'package' ? [source] : upFrom(source)) {
    if (!exists(root, 'package.json') && !exists(root, 'pnpm-workspace.yaml')) continue;
    const manifest = manifestOf(root);
    if (root !== source && !manifest.workspaces && !exists(root, 'pnpm-workspace.yaml')) continue;
    const name = /^(npm|pnpm|yarn|bun)@/.exec(manifest.packageManager)?.[1] ??
      LOCK_FILES[Object.keys(LOCK_FILES).find((file) => exists(root, file))];
    if (name) return { name, root };
  }
  return { name: 'npm', root: source };
}

// Returns the packages that are linked into the chaincode, each behind those that it needs, and then the chaincode itself.
function findPackages(folder = source, seen = new Set([source])) {
  const manifest = manifestOf(folder);
  const isBuilt = Boolean(manifest.scripts?.build) || exists(folder, 'tsconfig.json');
  const needed = { ...manifest.dependencies, ...(isBuilt && mode === 'folder' && manifest.devDependencies) };
  const own = { folder, manifest, needed, missing: [] };
  const before = [];
  for (const [name, version] of Object.entries({ ...manifest.optionalDependencies, ...manifest.peerDependencies, ...needed })) {
    const above = upFrom(folder).find((one) => exists(one, 'node_modules', name));
    if (!above && name in needed && !manifest.optionalDependencies?.[name]) own.missing.push(name);
    const target = above && fs.realpathSync(path.join(above, 'node_modules', name));
    // Some package managers copy a folder that `file:` names. Then an edit there has to be copied, too.
    const named = /^file:/.test(version) && path.resolve(folder, version.slice('file:'.length));
    const isCopy = Boolean(target?.includes('/node_modules/'));
    const linked = isCopy ? named : target;
    if (!linked || seen.has(linked) || !exists(linked, 'package.json')) continue;
    before.push(...findPackages(linked, seen.add(linked)));
    before.at(-1).isCopy = isCopy;
    before.at(-1).installed = target;
  }
  return [...before, own];
}

function listSources(manager, packages) {
  const lines = packages.flatMap(({ folder }) => [
    `below * ${folder}`, `used ${folder}/package.json`, ...['test', 'tests', 'coverage'].map((name) => `skip ${folder}/${name}`),
    ...upFrom(folder).map((above) => path.join(above, 'tsconfig.json')).concat(path.join(manager.root, 'tsconfig.base.json'))
      .filter((file) => exists(file)).map((file) => `file ${file}`),
  ]);
  put('sources', [...lines, ...Object.keys(LOCK_FILES).map((file) => `used ${manager.root}/${file}`), ''].join('\n'));
}

// None of these commands writes the lock file.
function install({ name, root }) {
  const commands = {
    npm: [['install', '--no-save', '--no-audit', '--no-fund', '--loglevel=error']],
    pnpm: [...(exists(root, 'pnpm-lock.yaml') ? [['install', '--frozen-lockfile']] : []), ['install', '--no-lockfile']],
    yarn: [['install', exists(root, '.yarnrc.yml') || read(root, 'yarn.lock')?.includes('__metadata:') ? '--immutable' : '--pure-lockfile']],
    bun: [['install', '--no-save']],
  };
  const succeeds = (args) => {
    console.error(`Installing the libraries: ${name} ${args.slice(0, 2).join(' ')}`);
    return run(name, args, { cwd: root }).status === 0;
  };
  if (!commands[name].some(succeeds)) fail(`${name} cannot install the libraries in '${root}'`);
}

// After `git pull`, for example, npm's lock file names other versions than are installed.
function hasOtherVersions({ name, root }, { needed }) {
  if (name !== 'npm' || !parses(() => JSON.parse(read(root, 'package-lock.json')))) return false;
  const locked = JSON.parse(read(root, 'package-lock.json')).packages ?? {};
  return Object.keys(needed).map((library) => `node_modules/${library}`).some((place) =>
    locked[place]?.version && exists(root, place) && manifestOf(path.join(root, place)).version !== locked[place].version);
}

// Files are replaced and not overwritten, since a package manager may have linked them to its store.
function refreshCopy(manager, { folder, installed }) {
  if (installed.startsWith(`${folder}/`)) return install(manager);
  fs.cpSync(folder, installed, { recursive: true, filter(from, to) {
    if (from !== folder && ['node_modules', '.git'].includes(path.basename(from))) return false;
    if (!fs.lstatSync(from).isDirectory()) fs.rmSync(to, { force: true });
    return true;
  } });
}

function build(manager, { folder, manifest }) {
  const hasCompiler = process.env.PATH.split(':').some((one) => exists(one, 'tsc'));
  const script = manifest.scripts?.build ?? (hasCompiler && exists(folder, 'tsconfig.json') && 'tsc');
  if (!script) return;
  const [program, ...args] = manifest.scripts?.build ? [manager.name, 'run', ...(manager.name === 'yarn' ? [] : ['--silent']), 'build'] : ['tsc'];
  const isCompilerAlone = /^tsc( [^&|;]*)?$/.test(script) && !/ (-b|--build|--noEmit)\b/.test(script);
  const { status, stdout } = run(program, args, { cwd: folder, stdio: ['ignore', isCompilerAlone ? 'pipe' : 'inherit', 'inherit'] });
  if (stdout) process.stderr.write(stdout);
  if (status === 0) return;
  // With status 2 tsc has written the code in spite of errors. Those with numbers below 2000 are syntax errors.
  if (status !== 2 || !isCompilerAlone || /\bTS1\d{3}:/.test(stdout)) fail(`'${script}' has failed in '${folder}'`);
  console.error('Warning: the code runs in spite of these type errors. "noEmitOnError" in tsconfig.json prevents that.');
}

// A build rewrites what the chaincodes of other running networks are loading. So if one of them has built since this network
// did, and no file has changed since, that build is used. A list has the processes of the networks that use it.
function buildUnlessShared(packages, buildAll) {
  if (!packages.some(({ folder, manifest }) => manifest.scripts?.build || exists(folder, 'tsconfig.json'))) return buildAll();
  const list = path.join(source, 'node_modules', '.cache', 'grapevine-networks');
  const users = read(list)?.match(/\d+:\d+/g) ?? [];
  // Process ids are used again, so a process is known by its id and its time of start.
  const processOf = (id) => `${id}:${read('/proc', id, 'stat')?.replace(/^.*\) /s, '').split(' ')[19]}`;
  const findNewer = ['.', '(', '-name', 'node_modules', '-o', '-name', '.?*', '-type', 'd', ')', '-prune', '-o', '-newer', list, '-print'];
  const hasChanged = ({ folder }) => spawnSync('find', findNewer, { cwd: folder, encoding: 'utf8' }).stdout !== '';
  const isNewer = (file) => exists(file) && fs.statSync(file).mtimeMs > fs.statSync(list).mtimeMs;
  const named = [...read(output, 'sources').matchAll(/^(?:file|used) (.*)/gm)].map(([, file]) => file);
  const isShared = !users.includes(processOf(network)) && users.some((other) => other === processOf(other.split(':')[0]));
  if (!isShared || packages.some(hasChanged) || named.some(isNewer)) {
    fs.rmSync(list, { force: true });
    buildAll();
  }
  try {
    fs.mkdirSync(path.dirname(list), { recursive: true });
    fs.appendFileSync(list, `${processOf(network)}\n`);
  } catch {
    // Without the list every network builds.
  }
}

function resolve(file) {
  try {
    return require.resolve(file);
  } catch {
    return undefined;
  }
}

function parses(parse) {
  try {
    return Boolean(parse());
  } catch {
    return false;
  }
}

// Finds a syntax error in a file and in those that it loads by relative paths, while the old processes still run.
function checkSyntax(file, seen) {
  if (!/\.[cm]?js$/.test(file) || seen.has(file)) return;
  seen.add(file);
  const text = read(file).replace(/^#!.*/, '');
  if (!parses(() => vm.compileFunction(text)) && !parses(() => new vm.SourceTextModule(text))) {
    const { status, stderr } = run(process.execPath, ['--check', file], { stdio: 'pipe' });
    if (status !== 0) fail(stderr.split(/\n+ +at /)[0]);
  }
  for (const [, name] of text.matchAll(/^(?![ \t]*(?:\/\/|\/?\*)).{0,200}?\b(?:require\(|from |import )['"](\.[^'"\n]*)['"]/gm)) {
    checkSyntax(resolve(path.resolve(path.dirname(file), name)), seen);
  }
}

// This function runs in the chaincode's process. It lists the files that the process loads, reads or writes.
function noteUsedFiles() {
  const fs = require('node:fs');
  const list = `${__dirname}/used`;
  const { appendFileSync, existsSync, readFileSync, realpathSync, statSync } = fs;
  const seen = new Set(existsSync(list) ? readFileSync(list, 'utf8').split('\n') : []);
  const note = (kind, file, isListing) => {
    if (typeof file !== 'string' && !(file instanceof URL)) return;
    const full = require('node:path').resolve(file instanceof URL ? require('node:url').fileURLToPath(file) : file);
    if (full.startsWith(__dirname) || /\/node_modules\/|^\/(proc|sys|dev|etc)\/|\n/.test(full) || seen.has(`${kind} ${full}`)) return;
    // A folder in the list stands for all its files. Fabric's library lists the working folder, only to find package.json.
    if (isListing ? full === process.cwd() : existsSync(full) && statSync(full).isDirectory()) return;
    seen.add(`${kind} ${full}`);
    appendFileSync(list, `${kind} ${existsSync(full) ? realpathSync(full) : full}\n`);
  };
  const kinds = { readFile: 'used', readdir: 'used', exists: 'used', open: 'used', writeFile: 'written', appendFile: 'written' };
  for (const [verb, kind] of Object.entries(kinds)) {
    for (const [owner, name] of [[fs, verb], [fs, `${verb}Sync`], [fs.promises, verb]].filter(([one, key]) => one[key])) {
      owner[name] = new Proxy(owner[name], {
        apply(original, self, args) {
          try {
            note(verb === 'open' && /^[wa]/.test(args[1]) ? 'written' : kind, args[0], verb === 'readdir');
          } catch {
            // The call itself tells what is wrong with its path.
          }
          return Reflect.apply(original, self, args);
        },
      });
    }
  }
}

function main() {
  const manager = findManager();
  let packages = findPackages();
  listSources(manager, packages);
  const { manifest } = packages.at(-1);
  const entry = () => resolve(path.resolve(/^node (?:-\S+ )*([^-\s]\S*)/.exec(manifest.scripts?.start)?.[1] ?? manifest.main ?? 'index.js'));
  // The network lists the files that have changed since the last build that succeeded; before the first one it does not.
  const changed = read(output, 'changed')?.split('\n');
  const isTouched = ({ folder }) => changed?.some((file) => file.startsWith(`${folder}/`));
  // Yarn's Plug'n'Play has no node_modules.
  const loader = path.join(manager.root, '.pnp.cjs');
  const missing = () => (exists(loader) ? [] : packages.flatMap((one) => one.missing));
  const libraries = (absent) => JSON.stringify([absent, packages.map((one) => one.needed), Object.keys(LOCK_FILES).map((file) => read(manager.root, file))]);
  // What the last installation has left missing is no reason for another one.
  const noted = read(output, 'libraries');
  if (noted ? noted !== libraries(missing()) : missing().length > 0 || hasOtherVersions(manager, packages.at(-1))) {
    install(manager);
    packages = findPackages();
    // A workspace above the chaincode may not include it.
    if (manager.root !== source && !exists(loader) && packages.at(-1).missing.length > 0) {
      install({ name: 'npm', root: source });
      packages = findPackages();
    }
    listSources(manager, packages);
  }
  put('libraries', libraries(missing()));

  // Fabric's peers run a package as it was compiled before.
  const first = changed ? packages.findIndex((one) => isTouched(one) || one.folder === source) : 0;
  buildUnlessShared(packages, () => {
    for (const one of mode === 'folder' || !entry() ? packages.slice(first) : []) {
      // A linked package without its build tools is used as it is, until it is edited.
      if (one.folder === source || one.missing.length === 0 || isTouched(one)) build(manager, one);
      if (one.isCopy && mode === 'folder') refreshCopy(manager, one);
    }
  });
  const seen = new Set();
  for (const file of [entry(), ...packages.slice(0, -1).map((one) => resolve(one.folder))]) checkSyntax(file, seen);
  if (mode === 'package') return;
  put('used.cjs', `(${noteUsedFiles})();\n`);
  const preloaded = [...(exists(loader) ? [loader] : []), path.join(output, 'used.cjs')];
  put('node-options', preloaded.map((file) => `--require ${JSON.stringify(file)}`).join(' '));
}

main();
