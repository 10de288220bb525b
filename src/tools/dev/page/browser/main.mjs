// Shows what the address names, and shows it again when the network has changed. The address is #VIEW?ARGUMENTS.
import {showActivity} from './activity.mjs';
import {showCallForm, updateOutcome} from './call_form.mjs';
import {hasFailed, showCalls} from './calls.mjs';
import {showBlocks, showTransactions} from './chain.mjs';
import {showDefinitions, showMembers} from './channel.mjs';
import {byId, choice, count, counted, link, make, optionsOf, span} from './elements.mjs';
import {showKeys, showSearch} from './keys.mjs';
import {calls, refusals, updateCalls} from './known_calls.mjs';
import {showQuery} from './query.mjs';
import {fillRegion, request, Visit} from './visit.mjs';

const POLL_INTERVAL = 500; // milliseconds
const EXPLORER_POLL_INTERVAL = 2000; // The peer logs each request.
const MEMBERS_INTERVAL = 5000; // Peers come and go without a block.

/** @type {Map<string, {title: string, show: (visit: Visit) => Promise<void>, needs?: 'dev' | 'state', ignoresBlocks?: boolean}>} */
const views = new Map([
  ['overview', {title: 'Overview', show: showActivity}],
  ['calls', {title: 'Calls', show: showCalls, needs: 'dev'}],
  ['call', {title: 'New call', show: showCallForm, needs: 'dev', ignoresBlocks: true}],
  ['transactions', {title: 'Transactions', show: showTransactions}],
  ['keys', {title: 'Keys', show: showKeys, needs: 'state'}],
  ['query', {title: 'Query', show: showQuery, needs: 'state', ignoresBlocks: true}],
  ['events', {title: 'Events', show: showTransactions}],
  ['blocks', {title: 'Blocks', show: showBlocks}],
  ['chaincodes', {title: 'Chaincodes', show: showDefinitions, ignoresBlocks: true}],
  ['members', {title: 'Members', show: showMembers, ignoresBlocks: true}],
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

/** @type {(entry: [string, Build]) => HTMLElement | false} */
const brokenBuildText = ([name, {state, message, answers}]) => state === 'broken' && make('details', {open: true},
  make('summary', {}, span('bad', `Chaincode ${name} does not build. `), answers ? 'Its old code still answers.' : 'Its calls fail.'), make('pre', {}, message));

/** @param {Visit} visit */
function showHead(visit) {
  const {view, channel, query, overview: {channels, peers}} = visit;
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
    siblings === TABS.Channel && !visit.overview.explorer && link(`network${location.search}`, 'Network')]);
  fillRegion('choices', [view, channel, query, channels, peers.map(({name}) => name)], () => [
    choice('Channel', optionsOf(channels), channel, (value) => visit.address(view === 'calls' || view === 'search' ? 'transactions' : view, {channel: value})),
    peers.length > 1 && choice('Peer', optionsOf(peers.map(({name}) => name)), peer.name, (value) => visit.with({peer: value}))]);
  fillRegion('refusals', refusals, () => refusals.map((line) => make('p', {}, span('bad', 'Fabric would refuse '), line)));
  const builds = Object.entries(visit.builds);
  fillRegion('builds', builds, () => builds.map(brokenBuildText));
  const building = builds.filter(([, {state}]) => state === 'building').map(([name]) => name).join(', ');
  fillRegion('status', [peer?.height, building], () => (building ? [span('warning', `Building ${building}\u2026`)]
    : [span('wide', visit.overview.explorer && `${peer.name} \u00b7 read-only \u00b7 `, peer && 'Live \u00b7 '), peer && `height ${count(peer.height)}`]));
}

/** @type {(isNavigation: boolean) => Promise<void>} Asks what has changed, and shows the address again if anything has. */
async function refresh(isNavigation) {
  const navigation = isNavigation ? ++navigations : navigations;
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
  if (navigation !== navigations) return;
  // The address keeps the choice, so that the first call does not take the form away.
  if (visit.view !== view) history.replaceState(null, '', visit.with({}));
  showHead(visit);
  if (visit.view === 'call') void updateOutcome();
  panels.dataset.view = visit.view;
  const period = visit.view === 'members' && Math.floor(performance.now() / MEMBERS_INTERVAL);
  const data = JSON.stringify(views.get(visit.view)?.ignoresBlocks ? [overview.generation, period, ['call', 'chaincodes'].includes(visit.view) && visit.builds] : [visit.view, overview, !['keys', 'blocks'].includes(visit.view) && callsState]);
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

/** @param {boolean} isNavigation */
async function refreshOrReport(isNavigation) {
  try {
    await refresh(isNavigation);
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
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
