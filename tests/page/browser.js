// Drives Chromium through its debugging pipe.
'use strict';
const { spawn } = require('node:child_process');
const { EventEmitter, once } = require('node:events');

class Browser extends EventEmitter {
  // Errors of scripts, refused resources and dialogs, none of which a page should have.
  problems = [];
  #pending = new Map();
  #lastId = 0;
  #session;

  static async start(profileFolder) {
    const browser = new Browser(profileFolder);
    const { targetId } = await browser.send('Target.createTarget', { url: 'about:blank' });
    browser.#session = (await browser.send('Target.attachToTarget', { targetId, flatten: true })).sessionId;
    browser.on('Runtime.exceptionThrown', ({ exceptionDetails }) => browser.problems.push(exceptionDetails.exception?.description));
    browser.on('Log.entryAdded', ({ entry }) => entry.source === 'security' && browser.problems.push(entry.text));
    browser.on('Page.javascriptDialogOpening', ({ message }) => browser.problems.push(`dialog: ${message}`));
    for (const domain of ['Page', 'Runtime', 'Log']) await browser.send(`${domain}.enable`);
    return browser;
  }

  constructor(profileFolder) {
    super();
    this.process = spawn('chromium', ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
      '--disable-component-update', '--disable-sync', '--remote-debugging-pipe', '--window-size=1280,900', `--user-data-dir=${profileFolder}`,
      ...(process.getuid() === 0 ? ['--no-sandbox'] : [])], { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] });
    this.closed = once(this.process, 'close');
    let unread = '';
    this.process.stdio[4].setEncoding('utf8').on('data', (text) => {
      const messages = (unread + text).split('\0');
      unread = messages.pop();
      for (const message of messages.map((one) => JSON.parse(one))) {
        if (message.method) this.emit(message.method, message.params);
        else this.#pending.get(message.id)(message);
      }
    });
  }

  async send(method, params = {}) {
    const id = ++this.#lastId;
    this.process.stdio[3].write(`${JSON.stringify({ id, method, params, sessionId: this.#session })}\0`);
    const ended = this.closed.then(() => ({ error: { message: 'Chromium has ended' } }));
    const { result, error } = await Promise.race([new Promise((resolve) => this.#pending.set(id, resolve)), ended]);
    if (error) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  // Runs a function in the page, and returns what it resolves to.
  async run(action, ...args) {
    const expression = `(${action})(...${JSON.stringify(args)})`;
    const { result, exceptionDetails } = await this.send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true });
    if (exceptionDetails) throw new Error(exceptionDetails.exception?.description ?? exceptionDetails.text);
    return result.value;
  }

  // Loads an address as a bookmark does, without anything of the page before.
  async open(address) {
    for (const url of ['about:blank', address]) await Promise.all([once(this, 'Page.loadEventFired'), this.send('Page.navigate', { url })]);
  }

  // Waits until the text of an element matches, and returns it with single blanks. The error has the text that it had.
  shows(selector, pattern, milliseconds = 60_000) {
    return this.run((wanted, source, limit) => new Promise((resolve, reject) => {
      const read = () => (globalThis.document.querySelector(wanted)?.innerText ?? '').replace(/\s+/g, ' ');
      const look = () => {
        if (!new RegExp(source).test(read())) return;
        observer.disconnect();
        resolve(read());
      };
      const observer = new globalThis.MutationObserver(look);
      observer.observe(globalThis.document, { subtree: true, childList: true, attributes: true });
      AbortSignal.timeout(limit).onabort = () => reject(new Error(`${wanted} does not match /${source}/: ${read()}`));
      look();
    }), selector, pattern.source, milliseconds);
  }

  // Waits until the page of a development network has all parts of its view.
  settled() {
    return this.shows('main[aria-busy=false]', /./);
  }

  // Clicks the first of the elements that has the text.
  async click(selector, text) {
    await this.settled();
    return this.run((wanted, label) => [...globalThis.document.querySelectorAll(wanted)].find((one) => one.textContent.includes(label)).click(), selector, text);
  }

  // Opens a view by way of its tab.
  async view(title) {
    const tabs = { Calls: ['Calls', 'New call'], State: ['Keys', 'Query'], Channel: ['Chaincodes', 'Members', 'Network'] };
    if (!(await this.shows('#views', /^/)).includes(title)) {
      await this.click('#tabs a', Object.keys(tabs).find((tab) => tabs[tab].includes(title)) ?? 'Ledger');
      await this.shows('#views', new RegExp(title));
    }
    return this.click('#views a', title);
  }

  // Fills a field or a choice, and confirms it.
  async enter(selector, value) {
    await this.settled();
    return this.run((wanted, typed) => {
      const field = Object.assign(globalThis.document.querySelector(wanted), { value: typed });
      return field.form ? field.form.requestSubmit() : field.dispatchEvent(new Event('change'));
    }, selector, value);
  }

  async stop() {
    this.#session = undefined;
    await this.send('Browser.close').catch(() => {});
    await this.closed;
  }
}

module.exports = { Browser };
