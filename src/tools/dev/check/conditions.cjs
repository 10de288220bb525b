// Node.js loads this file first in each process of `grapevine dev --check`. It applies the variables of conditions.cc.
// It runs on the developer's Node.js as it is, so its types are in JSDoc.
'use strict';
const fs = require('node:fs');
const os = require('node:os');

const { GRAPEVINE_CHECK_SHIFT: shift, GRAPEVINE_CHECK_STOPPED: stopped, GRAPEVINE_CHECK_HOST: host } = process.env;
const list = fs.openSync(process.env.GRAPEVINE_CHECK_USES ?? os.devNull, 'a');
const listed = new Set();
// Taking a stack is slow, so only so many uses of each kind are looked at.
const budgets = { clock: 20_000, random: 20_000, key: 20_000, connection: 20_000, file: 20_000 };

/** @type {(site: NodeJS.CallSite) => string} */
function describeFrame(site) {
  const pathOf = (/** @type {string} */ name) => (name.startsWith('file:') ? require('node:url').fileURLToPath(name) : name);
  const [file, line] = [site.getFileName() ?? '', site.getLineNumber() ?? 1];
  // The network's other scripts pass calls on, or act for the loader of modules.
  if (file.startsWith(require('node:path').dirname(__dirname))) return file.endsWith('/imports.cjs') ? 'internal/modules' : '';
  if (!/^(\/|file:)/.test(file) || file.includes('/node_modules/')) return file.replace(/.*\/node_modules\//, '');
  const original = require('node:module').findSourceMap(file)?.findEntry(line - 1, (site.getColumnNumber() ?? 1) - 1);
  return original?.originalSource ? `${pathOf(original.originalSource)}:${original.originalLine + 1}` : `${pathOf(file)}:${line}`;
}

/**
 * Luxon reads the clock whenever it builds a date from fields, to fill in missing ones. If it uses that time, the result differs.
 * @type {(site: NodeJS.CallSite) => boolean}
 */
const buildsDate = (site) => /\/node_modules\/luxon\/.* (fromObject|guessOffsetForZone)$/.test(`${site.getFileName()} ${site.getFunctionName()}`);

/** @type {(kind: keyof budgets, file?: string) => void} Writes a line as uses.h describes it. */
function noteUse(kind, file = '') {
  if (file.includes('/node_modules/') || budgets[kind]-- <= 0) return;
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (/** @type {Error} */ _, /** @type {NodeJS.CallSite[]} */ sites) => sites, stackTraceLimit: 50 });
  const { stack } = new Error();
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  if (kind === 'clock' && Array.isArray(stack) && stack.some(buildsDate)) return;
  const line = [kind, file, ...(Array.isArray(stack) ? stack.map(describeFrame) : [])].join('\t');
  if (!listed.has(line)) fs.writeSync(list, `${line}\n`);
  listed.add(line);
}

/** @type {(kind: keyof budgets, owner: any, ...names: string[]) => void} */
function observe(kind, owner, ...names) {
  for (const name of names.filter((one) => owner?.[one])) {
    let first;
    owner[name] = new Proxy(owner[name], { apply(original, self, args) {
      const file = args[0]?.href ? decodeURIComponent(args[0].pathname) : args[0];
      if (kind !== 'file') noteUse(kind);
      else if (typeof file === 'string' && !(name.startsWith('open') && /^[wa]/.test(args[1]))) noteUse(kind, file);
      return kind === 'clock' && stopped ? (first ??= Reflect.apply(original, self, args)) : Reflect.apply(original, self, args);
    } });
  }
}

// Timers use a monotonic clock, so they keep working.
function changeClock() {
  const System = Date;
  const systemNow = Date.now;
  /** @type {(time: number) => number} */
  const changed = (time) => (stopped ? 1000 * Number(stopped) : time + 1000 * Number(shift));
  System.now = () => changed(systemNow());
  globalThis.Date = System.prototype.constructor = new Proxy(System, {
    construct: (_, values, derived) => Reflect.construct(System, values.length > 0 ? values : [System.now()], derived),
    apply: () => new System(System.now()).toString(),
  });
  if (globalThis.performance) Object.defineProperty(performance, 'timeOrigin', { value: changed(performance.timeOrigin) });
}

/**
 * A peer never learns of an event that a later one has replaced, so the stub reports it.
 * @param {{getTxID(): string, setEvent(name: string, payload?: Uint8Array): void}} stub the prototype of all stubs
 */
function reportReplacedEvents(stub) {
  const { setEvent } = stub;
  /** @type {WeakMap<object, {name: string, text: string}>} */
  const events = new WeakMap();
  stub.setEvent = function (name, payload) {
    setEvent.call(this, name, payload);
    const [old, text] = [events.get(this), `${name} ${payload}`];
    if (old && old.text !== text) fs.writeSync(2, `\ngrapevine-check-event: ${this.getTxID()} ${old.name}\n`);
    events.set(this, { name, text });
  };
}

changeClock();
process.setSourceMapsEnabled?.(true);
for (const owner of [process.hrtime, process, globalThis.performance, Date]) observe('clock', owner, 'bigint', 'hrtime', 'uptime', 'now');
for (const owner of [Math, require('node:crypto'), require('node:crypto').webcrypto]) {
  observe('random', owner, 'random', 'randomBytes', 'randomInt', 'randomUUID', 'randomFill', 'randomFillSync');
}
observe('random', require('node:crypto').webcrypto, 'getRandomValues');
observe('key', require('node:crypto'), 'generateKey', 'generateKeySync', 'generateKeyPair', 'generateKeyPairSync');
for (const owner of [require('node:net').Socket.prototype, globalThis]) observe('connection', owner, 'connect', 'fetch');
for (const owner of [fs, fs.promises]) observe('file', owner, 'readFile', 'readFileSync', 'open', 'openSync', 'createReadStream');
if (host) os.hostname = () => host;
const loadScript = require.extensions['.js'];
require.extensions['.js'] = (/** @type {NodeJS.Module} */ loaded, /** @type {string} */ file) => {
  loadScript(loaded, file);
  if (file.endsWith('/fabric-shim/lib/stub.js') && loaded.exports.prototype?.setEvent) reportReplacedEvents(loaded.exports.prototype);
};
