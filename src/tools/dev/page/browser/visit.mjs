// One attempt to show what the page's address names: it asks the network, makes addresses, and fills the page's regions.
import {byId, counted, link, make, span} from './elements.mjs';

export const PAGE_ROWS = 50;
const ANSWER_TIMEOUT = 8000; // milliseconds
const REMOTE_VIEW_TIMEOUT = 30000; // The explorer may read blocks over a slow link, and gives up after this time.
const MAX_SCAN_REQUESTS = {dev: 200, explorer: 10}; // Beyond these, a list continues only on request.

/** @param {Query} query */
function encode(query) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  return new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
}

/** @type {(route: string, query: Query) => string} */
export const routeAddress = (route, query) => `ledger/${route}.json?${encode({...query, token: new URLSearchParams(location.search).get('token') ?? ''})}`;

/**
 * Asks a route below /ledger/. The error has the network's explanation.
 * @template Answer
 * @param {string} route
 * @param {Query} query
 * @param {SentCall} [call] is posted, and may take as long as a debugger holds it
 * @param {number} [timeout]
 * @returns {Promise<Answer>}
 */
export async function request(route, query, call, timeout = ANSWER_TIMEOUT) {
  const options = call ? {method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify(call)} : {signal: AbortSignal.timeout(timeout)};
  const response = await fetch(routeAddress(route, query), options).catch(() => undefined);
  if (response === undefined) throw new Error(`the network does not answer${call?.submit ? '; the transaction may still be committed' : ''}`, {cause: 503});
  if (response.status === 413 || response.status === 414) throw new Error('the request is too large for the web UI: use the command line');
  if (response.ok) return response.json();
  const refusal = await response.json().catch(() => ({}));
  throw new Error(refusal.error ?? `the network answers with status ${response.status}`, {cause: response.status});
}

/** @type {Map<string, string>} What each region was made from. */
const shownData = new Map();

/** @type {(region: HTMLElement, former: Element) => void} Gives the focus to the element that is most like the one that had it. */
function restoreFocus(region, former) {
  const alike = [...region.querySelectorAll(former.tagName)];
  const sharing = (/** @type {string} */ name) => alike.find((one) => one.hasAttribute(name) && one.getAttribute(name) === former.getAttribute(name));
  const again = alike.find((one) => one === former) ?? sharing('name') ?? sharing('href') ?? alike.find((one) => one.textContent === former.textContent) ?? region;
  if (again instanceof HTMLElement) again.focus({preventScroll: true});
}

// Replaces a region only if its data has changed, so that selections and what is being typed stay. The focus stays, too.
/** @type {(id: string, data: unknown, build: () => Content[]) => void} */
export function fillRegion(id, data, build) {
  const text = JSON.stringify(data);
  if (shownData.get(id) === text) return;
  shownData.set(id, text);
  const region = byId(id);
  const focused = document.activeElement !== region && region.contains(document.activeElement) && document.activeElement;
  region.replaceChildren(...make('div', {}, ...build()).childNodes);
  if (focused) restoreFocus(region, focused);
}

/** @type {{name: string, stamp: number, part: Part<unknown>} | undefined} The list that was last read to its end. */
let lastList;

export class Visit {
  /** A later visit sets it. Then this one asks and shows nothing more. */
  isOver = false;
  /** A region shows an error, which may have gone at the next attempt. */
  hasError = false;
  /** The peer offers keys and queries to this user. */
  hasState = true;
  /** @type {Record<string, Build>} The states of the chaincodes that `dev` builds. */
  builds = {};

  /**
   * @param {string} view
   * @param {Record<string, string | undefined>} query the arguments in the address
   * @param {Overview} overview
   */
  constructor(view, query, overview) {
    this.view = view;
    this.query = query;
    this.overview = overview;
    this.channel = query.channel ?? overview.channels[0] ?? '';
  }

  /**
   * Returns the address of a view, in the same channel and at the same peer unless `query` has others.
   * @param {string} view
   * @param {Query} [query]
   */
  address(view, query = {}) {
    const peer = (query.channel ?? this.channel) === this.channel ? this.query.peer : undefined;
    return `#${view}?${encode({channel: this.channel, peer, ...query})}`;
  }

  /** @type {(changes: Query) => string} Returns this address with other arguments. */
  with(changes) {
    return this.address(this.view, {...this.query, ...changes});
  }

  /** @type {<Answer>(route: string, query: Query) => Promise<Answer>} */
  ask(route, query) {
    const height = this.overview.explorer ? this.overview.peers[0]?.height : undefined; // It saves a round trip to the peer.
    const timeout = this.overview.explorer ? REMOTE_VIEW_TIMEOUT : ANSWER_TIMEOUT;
    return request(route, {channel: this.channel, peer: this.query.peer, height, ...query}, undefined, timeout);
  }

  /** @type {(region: 'tools' | 'list' | 'pages' | 'detail', data: unknown, build: () => Content[]) => void} */
  fill(region, data, build) {
    if (!this.isOver) fillRegion(region, [this.view, this.channel, this.query, data], build);
  }

  /**
   * Shows an error in the place of a region whose work fails.
   * @param {'list' | 'detail'} region
   * @param {() => Promise<void>} work
   */
  async attempt(region, work) {
    try {
      await work();
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      this.hasError = true;
      this.fill(region, message, () => [make('p', {className: 'note bad'}, message)]);
      if (region === 'list') for (const other of /** @type {const} */ (['pages', 'detail'])) this.fill(other, null, () => []);
    }
  }

  /**
   * Reads a page of a list. Each request examines a bounded part of the ledger, so a filter may need many of them, and
   * `show` gets what has been found so far. Transactions that were examined before are not examined again. A short
   * page that has `next` has reached the bound of a scan.
   * @template Row
   * @param {'blocks' | 'transactions' | 'activity' | 'keys'} route
   * @param {Query} query
   * @param {(part: Part<Row>, isComplete: boolean) => void} show
   * @param {(row: Row) => string} [placeOf] is given for a list whose rows never change
   * @param {number} [wanted] is the number of rows in a page
   * @returns {Promise<Part<Row>>}
   */
  async list(route, query, show, placeOf, wanted = PAGE_ROWS) {
    const {generation, stamp} = this.overview;
    const name = JSON.stringify([generation, this.channel, this.query.peer, route, query, wanted]);
    const known = lastList?.name === name ? /** @type {Part<Row>} */ (lastList.part) : undefined;
    let part = lastList?.stamp === stamp ? known : undefined;
    if (part === undefined) {
      const since = placeOf && known?.height;
      part = /** @type {Part<Row>} */ (await this.ask(route, {...query, since}));
      let requests = MAX_SCAN_REQUESTS[this.overview.explorer ? 'explorer' : 'dev'];
      while (--requests > 0 && part.next !== undefined && part.rows.length < wanted && !this.isOver) {
        if (known === undefined) show(part, false);
        /** @type {Part<Row>} */
        const more = await this.ask(route, {...query, since, [route === 'keys' ? 'start' : 'from']: part.next});
        part = {...part, rows: [...part.rows, ...more.rows], next: more.next, first: more.first, unnamed: (part.unnamed ?? 0) + (more.unnamed ?? 0)};
      }
      if (since !== undefined && known && part.next === undefined) part = {...part, rows: [...part.rows, ...known.rows], next: known.next, first: known.first};
      if (placeOf && part.rows.length > wanted) part = {...part, rows: part.rows.slice(0, wanted), next: placeOf(part.rows[wanted])};
      if (!this.isOver) lastList = {name, stamp, part};
    }
    show(part, true);
    return part;
  }

  /**
   * Makes the links to the first and to the following page of a list.
   * @param {string} cursor the argument that says where a page begins
   * @param {string | undefined} next
   * @param {[first: string, following: string]} names
   * @param {Query} [forgotten] the arguments that do not apply to another page
   */
  pageLinks(cursor, next, [first, following], forgotten = {}) {
    return [this.query[cursor] !== undefined && link(this.with({...forgotten, [cursor]: undefined}), `\u00ab ${first}`),
      next !== undefined && link(this.with({...forgotten, [cursor]: next}), `${following} \u203a`)];
  }

  /**
   * Says how many rows a list has, or else its page.
   * @param {string} cursor the argument that says where a page begins
   * @param {Part<unknown>} part
   * @param {string} noun
   */
  total(cursor, {rows, next}, noun) {
    return rows.length > 0 && span('muted total', counted(rows.length, noun), (next ?? this.query[cursor]) !== undefined && ' on this page');
  }
}
