// Node.js loads this file first in each process of `grapevine dev --check`. It applies the variables of conditions.cc.
// It runs on the developer's Node.js as it is, so its types are in JSDoc.
'use strict';
const { createHook, executionAsyncResource } = require('node:async_hooks');
const fs = require('node:fs');
const os = require('node:os');

const { GRAPEVINE_CHECK_SHIFT: shift, GRAPEVINE_CHECK_STOPPED: stopped, GRAPEVINE_CHECK_HOST: host, GRAPEVINE_CHECK_ACCESS: access } = process.env;
const list = fs.openSync(process.env.GRAPEVINE_CHECK_USES ?? os.devNull, 'a');
const listed = new Set();
// Taking a stack is slow, so only so many uses of each kind are looked at.
const budgets = { clock: 20_000, random: 20_000, key: 20_000, connection: 20_000, file: 20_000, hint: 20_000, callback: 20_000 };
/** @type {WeakMap<object, string[]>} The frames from which each callback was scheduled. */
const origins = new WeakMap();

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

/** @type {() => NodeJS.CallSite[]} */
function takeStack() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (/** @type {Error} */ _, /** @type {NodeJS.CallSite[]} */ sites) => sites, stackTraceLimit: 50 });
  const { stack } = new Error();
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return Array.isArray(stack) ? stack : [];
}

/** @type {(stack: NodeJS.CallSite[]) => string[]} A stack without the chaincode's own code goes on where it was scheduled. */
function describeStack(stack) {
  const frames = stack.map(describeFrame);
  return !stopped || frames.some((frame) => frame.startsWith('/')) ? frames : [...new Set([...frames, ...origins.get(executionAsyncResource()) ?? []])];
}

/** @type {(kind: keyof budgets, file?: string) => void} Writes a line as uses.h describes it. */
function noteUse(kind, file = '') {
  if (file.includes('/node_modules/') || budgets[kind]-- <= 0) return;
  const stack = takeStack();
  if (kind === 'clock' && stack.some(buildsDate)) return;
  const line = [kind, file, ...describeStack(stack)].join('\t');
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

/** @type {(topic: string, owner: any, names: RegExp, applies?: (...args: any[]) => boolean) => void} */
function observeForHint(topic, owner, names, applies = () => true) {
  for (const name of Object.getOwnPropertyNames(owner).filter((one) => names.test(one))) {
    const noted = (/** @type {any[]} */ args) => {
      if (applies(...args)) noteUse('hint', topic);
      return args;
    };
    owner[name] = new Proxy(owner[name], {
      apply: (original, self, args) => Reflect.apply(original, self, noted(args)),
      construct: (original, args, derived) => Reflect.construct(original, noted(args), derived),
    });
  }
}

// These observations are slow, so only the processes that search for a cause make them. Their clock is stopped.
function observeCauses() {
  const isLocal = (/** @type {unknown[]} */ ...args) => args.length > 1 || (typeof args[0] === 'string' && !/^[\d-]+$|Z$|GMT|UTC|:.*[+-]\d/.test(args[0]));
  observeForHint('zone', Date.prototype, /^[gs]et(?!UTC|Time$|Seconds|Milli)|^to(Date|Time)?String/);
  for (const owner of [Date.prototype, Intl]) observeForHint('zone', owner, /^toLocale|^DateTimeFormat$/, (_, options) => !options?.timeZone);
  for (const owner of [Date, globalThis]) observeForHint('zone', owner, /^(parse|Date)$/, isLocal);
  Date.prototype.constructor = Date;
  createHook({ init(_id, type, _trigger, resource) {
    if (/^(Immediate|TickObject|Timeout|Microtask)$/.test(type) && budgets.callback-- > 0) origins.set(resource, describeStack(takeStack()));
  } }).enable();
}

/** @param {object} stub the prototype of all stubs */
function observeAccess(stub) {
  const isTraced = (/** @type {string} */ name) => require('node:crypto').createHash('sha256').update(name).digest('hex') === access;
  observeForHint('access', stub, /^(put|delete)State$/, (key) => isTraced(`/${key}`));
  observeForHint('access', stub, /^(put|get)PrivateData$/, (collection, key) => isTraced(`${collection}/${key}`));
  observeForHint('access', stub, /^setEvent$/, () => isTraced('event'));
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
if (stopped) observeCauses();
process.setSourceMapsEnabled?.(true);
for (const owner of [process.hrtime, process, globalThis.performance, Date]) observe('clock', owner, 'bigint', 'hrtime', 'uptime', 'now');
for (const owner of [Math, require('node:crypto'), require('node:crypto').webcrypto]) {
  observe('random', owner, 'random', 'randomBytes', 'randomInt', 'randomUUID', 'randomFill', 'randomFillSync');
}
observe('random', require('node:crypto').webcrypto, 'getRandomValues');
observe('key', require('node:crypto'), 'generateKey', 'generateKeySync', 'generateKeyPair', 'generateKeyPairSync');
for (const owner of [require('node:crypto').webcrypto?.subtle, require('node:crypto').ECDH.prototype]) observe('key', owner, 'generateKey', 'generateKeys');
for (const owner of [require('node:net').Socket.prototype, globalThis]) observe('connection', owner, 'connect', 'fetch');
for (const owner of [fs, fs.promises]) observe('file', owner, 'readFile', 'readFileSync', 'open', 'openSync', 'createReadStream');
if (host) os.hostname = () => host;
const loadScript = require.extensions['.js'];
require.extensions['.js'] = (/** @type {NodeJS.Module} */ loaded, /** @type {string} */ file) => {
  loadScript(loaded, file);
  if (!file.endsWith('/fabric-shim/lib/stub.js') || !loaded.exports.prototype?.setEvent) return;
  reportReplacedEvents(loaded.exports.prototype);
  if (access) observeAccess(loaded.exports.prototype);
};
