// Node.js loads this file first in each process of `grapevine dev --check`. It applies the variables of conditions.cc.
// It runs on the developer's Node.js as it is, so its types are in JSDoc.
'use strict';
const fs = require('node:fs');
const os = require('node:os');

const { GRAPEVINE_CHECK_SHIFT: shift, GRAPEVINE_CHECK_STOPPED: stopped, GRAPEVINE_CHECK_HOST: host } = process.env;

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
if (host) os.hostname = () => host;
const loadScript = require.extensions['.js'];
require.extensions['.js'] = (/** @type {NodeJS.Module} */ loaded, /** @type {string} */ file) => {
  loadScript(loaded, file);
  if (file.endsWith('/fabric-shim/lib/stub.js') && loaded.exports.prototype?.setEvent) reportReplacedEvents(loaded.exports.prototype);
};
