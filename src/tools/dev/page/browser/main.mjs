// Shows what the address names, and shows it again when the network has changed. The address is #VIEW?ARGUMENTS.
import {showActivity} from './activity.mjs';
import {showCallForm, updateOutcome} from './call_form.mjs';
import {hasFailed, showCalls} from './calls.mjs';
import {showBlocks, showTransactions} from './chain.mjs';
import {showDefinitions, showMembers} from './channel.mjs';
import {byId, choice, code, count, counted, link, make, optionsOf, span} from './elements.mjs';
import {showKeys, showSearch} from './keys.mjs';
import {calls, refusals, updateCalls} from './known_calls.mjs';
import {showQuery} from './query.mjs';
import {fillRegion, request, Visit} from './visit.mjs';

const POLL_INTERVAL = 500; // milliseconds
const EXPLORER_POLL_INTERVAL = 2000; // The peer logs each request.
const MEMBERS_INTERVAL = 5000; // Peers come and go without a block.

/** @type {(visit: Visit) => Overview} */
const ledgerState = (visit) => visit.overview;
/** @type {(visit: Visit) => Promise<unknown>} */
const formState = async (visit) => [visit.builds, await visit.ask('users', {})];

/**
 * @typedef {object} View
 * @property {string} title
 * @property {(visit: Visit) => Promise<void>} show
 * @property {'dev' | 'state'} [needs]
 * @property {(visit: Visit) => unknown} [follows] The view is shown again when this changes. By default it follows the ledger and the calls.
 */
/** @type {Map<string, View>} */
const views = new Map([
  ['overview', {title: 'Overview', show: showActivity}],
  ['calls', {title: 'Calls', show: showCalls, needs: 'dev'}],
  ['call', {title: 'New call', show: showCallForm, needs: 'dev', follows: formState}],
  ['transactions', {title: 'Transactions', show: showTransactions}],
  ['keys', {title: 'Keys', show: showKeys, needs: 'state', follows: ledgerState}],
  ['query', {title: 'Query', show: showQuery, needs: 'state', follows: () => null}],
  ['events', {title: 'Events', show: showTransactions}],
  ['blocks', {title: 'Blocks', show: showBlocks, follows: ledgerState}],
  ['chaincodes', {title: 'Chaincodes', show: showDefinitions, follows: (visit) => [visit.overview, visit.builds]}],
  ['members', {title: 'Members', show: showMembers, follows: () => Math.floor(performance.now() / MEMBERS_INTERVAL)}],
  ['search', {title: 'Search', show: showSearch}],
]);

// A tab opens the first of its views.
const TABS = {Calls: ['calls', 'call'], Ledger: ['transactions', 'events', 'blocks', 'overview'], State: ['keys', 'query'], Channel: ['chaincodes', 'members']};

const panels = /** @type {HTMLElement} */ (document.querySelector('main'));
const searchField = /** @type {HTMLInputElement} */ (byId('search').querySelector('input'));

/** @type {Visit | undefined} */
let current;
let currentData = ''; // what the network had said when the current visit began
let isCurrentFinished = true;
let navigations = 0;
/** @type {Map<string, boolean>} Whether an explored peer offers keys, by channel. */
const offers = new Map();
/** @type {(visit: Visit) => Promise<boolean>} Only a refusal counts; other errors may pass. */
const offersState = (visit) => visit.ask('keys', {chaincode: '_lifecycle', start: '~'}).then(() => true, (error) => error.cause !== 400);

/** @type {(visit: Visit, view: string) => boolean} */
const isOffered = (visit, view) => views.has(view) && {dev: !visit.overview.explorer, state: visit.hasState, nothing: true}[views.get(view)?.needs ?? 'nothing'];

function readAddress() {
  const [, view, query] = /^#?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return {view, query: Object.fromEntries([...new URLSearchParams(query)].filter(([, value]) => value !== ''))};
}

/** @type {(visit: Visit) => Promise<string>} Chooses the view for an address that names none. */
async function firstView(visit) {
  if (visit.overview.explorer) return 'blocks';
  if (calls.size > 0) return 'calls';
  const {rows} = /** @type {Part<TransactionRow>} */ (await visit.ask('transactions', {}).catch(() => ({rows: []})));
  const chaincodes = new Set(rows.flatMap(({chaincode}) => chaincode ?? []));
  return chaincodes.size === 1 && chaincodes.has('_lifecycle') ? 'call' : 'overview';
}

const BUILD_FAILURES = {build: 'does not build', definition: 'cannot be defined', start: 'fails to start'};

/** @type {(entry: [string, Build]) => HTMLElement | false} */
const brokenBuildText = ([name, {state, failedStep = 'build', message}]) => state === 'broken' && make('details', {open: true},
  make('summary', {}, span('bad', `Chaincode ${name} ${BUILD_FAILURES[failedStep]}. `), 'Its calls fail.'), make('pre', {}, message));

/** @type {(waiting: number) => Content[]} */
const holdText = (waiting) => [span('warning', 'Blocks are held'), waiting > 0 && `, with ${counted(waiting, 'transaction')}`, '. ',
  code('grapevine dev cut'), ' makes a block, and ', code('grapevine dev release'), ' ends the hold.'];

/** @type {(names: string[]) => [string, string][]} Leaves out a domain that all peers share, so that their names fit a phone. */
function peerOptions(names) {
  const domain = /\.[^.]+\.[^.]+$/.exec(names[0])?.[0];
  return domain && names.every((name) => name.endsWith(domain)) ? names.map((name) => [name, name.slice(0, -domain.length)]) : optionsOf(names);
}

/** @param {Visit} visit */
function showHead(visit) {
  const {view, channel, query, overview: {channels, peers, held}} = visit;
  const peer = peers.find(({name}) => name === query.peer) ?? peers[0];
  const failures = [...calls.values()].filter(hasFailed).length;
  const warnings = [...calls.values()].reduce((sum, call) => sum + (call.warnings?.length ?? 0), 0);
  document.title = `${views.get(view)?.title} \u2013 ${channel} \u2013 Grapevine`;
  const offered = Object.entries(TABS).filter(([, [first]]) => isOffered(visit, first));
  const siblings = Object.values(TABS).find((names) => names.includes(view)) ?? [];
  fillRegion('tabs', [view, channel, query.peer, failures, warnings], () => offered.map(([title, names]) =>
    make('a', {href: visit.address(names[0]), ariaCurrent: names === siblings ? 'true' : null}, title,
      names === TABS.Calls && failures > 0 && span('bad', `${count(failures)} failed`),
      names === TABS.Calls && warnings > 0 && span('warning', counted(warnings, 'warning')))));
  const chaincode = siblings === TABS.State ? query.chaincode : undefined;
  fillRegion('views', [view, channel, query.peer, chaincode], () => [
    ...siblings.map((name) => make('a', {href: visit.address(name, {chaincode}), ariaCurrent: name === view ? 'page' : null}, views.get(name)?.title)),
    siblings === TABS.Channel && !visit.overview.explorer && link(`network${location.search}${visit.address('members')}`, 'Network')]);
  fillRegion('choices', [view, channel, query, channels, peers.map(({name}) => name)], () => [
    choice('Channel', optionsOf(channels), channel, (value) => visit.address(view === 'calls' || view === 'search' ? 'transactions' : view, {channel: value})),
    peers.length > 1 && choice('Peer', peerOptions(peers.map(({name}) => name)), peer.name, (value) => visit.with({peer: value}))]);
  fillRegion('refusals', refusals, () => refusals.map((line) => make('p', {}, span('bad', 'Fabric would refuse '), line)));
  fillRegion('hold', [held], () => (held === undefined ? [] : holdText(held)));
  const builds = Object.entries(visit.builds);
  fillRegion('builds', builds, () => builds.map(brokenBuildText));
  const building = builds.filter(([, {state}]) => state === 'building').map(([name]) => name).join(', ');
  fillRegion('status', [peer?.height, building], () => (building ? [span('warning', `Building ${building}\u2026`)]
    : [span('wide', visit.overview.explorer && `${peer.name} \u00b7 read-only \u00b7 `, peer && 'Live \u00b7 '), peer && `height ${count(peer.height)}`]));
}

/** @type {(navigation: number, isNavigation: boolean) => Promise<void>} Asks what has changed, and shows the address again if anything has. */
async function refresh(navigation, isNavigation) {
  if (isNavigation && current) current.isOver = true;
  const {view, query} = readAddress();
  /** @type {Overview} */
  const overview = await request('overview', {channel: query.channel});
  const callsState = !overview.explorer && await updateCalls();
  const visit = new Visit(view, query, overview);
  if (overview.explorer && !offers.has(visit.channel)) offers.set(visit.channel, await offersState(visit));
  if (!overview.explorer) visit.builds = await request('builds', {});
  visit.hasState = offers.get(visit.channel) ?? true;
  if (!isOffered(visit, view)) visit.view = await firstView(visit);
  const follows = views.get(visit.view)?.follows;
  const data = JSON.stringify([visit.view, overview.generation, follows ? await follows(visit) : [overview, callsState]]);
  if (navigation !== navigations) return;
  // The address keeps the choice, so that the first call does not take the form away.
  if (visit.view !== view) history.replaceState(null, '', visit.with({}));
  showHead(visit);
  if (visit.view === 'call') void updateOutcome();
  panels.dataset.view = visit.view;
  if (current && !current.isOver && !current.hasError && data === currentData) return;
  currentData = data;
  if (current) current.isOver = true;
  current = visit;
  isCurrentFinished = false;
  await visit.attempt('list', async () => views.get(visit.view)?.show(visit));
  if (visit.isOver) return;
  isCurrentFinished = true;
  if (isNavigation) document.querySelector('#list tr:has([aria-current])')?.scrollIntoView({block: 'nearest'});
  panels.ariaBusy = 'false';
}

/** @type {(last: Visit, message: string) => void} Opens the address with what the network has last said, and says why it is empty. */
function showUnanswered(last, message) {
  const {view, query} = readAddress();
  const visit = Object.assign(new Visit(isOffered(last, view) ? view : last.view, query, last.overview), {hasState: last.hasState, builds: last.builds});
  current = visit;
  showHead(visit);
  panels.dataset.view = visit.view;
  for (const region of /** @type {const} */ (['tools', 'pages', 'detail'])) visit.fill(region, null, () => []);
  visit.fill('list', message, () => [make('p', {className: 'note bad'}, `This view cannot be read now: ${message}`)]);
  panels.ariaBusy = 'false';
}

/** @param {boolean} isNavigation */
async function refreshOrReport(isNavigation) {
  const navigation = isNavigation ? ++navigations : navigations;
  try {
    await refresh(navigation, isNavigation);
  } catch (error) {
    if (navigation !== navigations) return;
    const message = error instanceof Error ? error.message : String(error);
    if (isNavigation && current) showUnanswered(current, message);
    fillRegion('status', message, () => [span('bad', `Not live: ${message}`)]);
    // The next answer shows everything again.
    if (current) current.isOver = true;
    isCurrentFinished = true;
  }
}

/** @type {(address: string) => string} Returns what decides the rows of the list, as opposed to the row that is chosen. */
const listOf = (address) => address.replace(/&(id|at|block|rest|key|changes|call)=[^&]*/g, '');

addEventListener('hashchange', ({oldURL, newURL}) => {
  panels.ariaBusy = 'true';
  if (listOf(oldURL) !== listOf(newURL)) byId('list').scrollTop = 0;
  byId('detail').scrollTop = 0;
  void refreshOrReport(true);
});

// The arrow keys move in the table that has the focus, or else in the list. They choose a row whose details are beside it.
addEventListener('keydown', (event) => {
  const step = {ArrowUp: -1, ArrowDown: 1}[event.key];
  const focused = document.activeElement ?? document.body;
  if (step === undefined || event.altKey || event.ctrlKey || event.metaKey || event.shiftKey || focused.matches('input, select, textarea')) return;
  const rows = focused.closest('tbody, #detail') ?? byId('list');
  const links = rows.id === 'detail' ? [] : /** @type {HTMLAnchorElement[]} */ ([...rows.querySelectorAll('a.choice')]);
  if (links.length === 0) return;
  event.preventDefault();
  const from = links.find((one) => one === focused) ?? links.find((one) => one.ariaCurrent);
  const next = links[from ? links.indexOf(from) + step : 0];
  if (next === undefined) return;
  next.focus();
  if (byId('list').contains(next) && next.hash.startsWith(`#${current?.view}?`)) location.replace(next.href);
});

byId('search').addEventListener('submit', (event) => {
  event.preventDefault();
  const text = searchField.value.trim();
  if (text !== '' && current) location.hash = current.address('search', {text});
});

await refreshOrReport(true);
for (;;) {
  await new Promise((resolve) => { setTimeout(resolve, offers.size > 0 ? EXPLORER_POLL_INTERVAL : POLL_INTERVAL); });
  if (isCurrentFinished && !document.hidden) await refreshOrReport(false);
}
