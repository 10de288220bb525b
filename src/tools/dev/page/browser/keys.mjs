// The view of a chaincode's keys, and the search.
import {callText, naming, placeLink} from './chain.mjs';
import {choice, code, count, counted, facts, indented, keyText, link, make, note, optionsOf, shortUser, span, table, timeText} from './elements.mjs';
import {calls} from './known_calls.mjs';
import {changedValue} from './values.mjs';

const MIN_ID_CHARACTERS = 8; // The terminal shows so many.
const MAX_KEY_LINKS = 8; // A search offers the keys of so many chaincodes.

/** @type {(visit: Visit, chaincode: string, key: string) => Promise<void>} */
async function showKey(visit, chaincode, key) {
  const {collection, changes} = visit.query;
  /** @type {KeyDetails} */
  const details = await visit.ask('key', {chaincode, collection, key, from: changes});
  // The peer lists the changes of a private key from the oldest on. One page of them can be turned round.
  const isOldestFirst = collection !== undefined && (changes !== undefined || details.next !== undefined);
  const rows = collection === undefined || isOldestFirst ? details.rows : details.rows.toReversed();
  visit.fill('detail', details, () => [
    make('h2', {}, keyText(details.key)),
    facts([['Chaincode', chaincode], ['Collection', collection],
      ['Version', details.version === undefined ? 'the key does not exist' : placeLink(visit, details.version)],
      ['Policy', details.policy && code(details.policy)]]),
    details.value !== undefined && make('pre', {tabIndex: 0}, indented(details.value)),
    rows.length > 0 && make('h3', {}, `History, ${isOldestFirst ? 'oldest' : 'newest'} first`),
    ...rows.map((row, i) => make('div', {className: 'change'},
      link(visit.address('transactions', naming(row)), `Block ${row.block}`), ' ', callText(row),
      span('muted', ` \u00b7 ${shortUser(row.creator)} \u00b7 ${timeText(row.time)}`),
      ...(row.value === undefined ? [make('div', {className: 'warning'}, 'deleted')] : changedValue(row.value, rows[isOldestFirst ? i - 1 : i + 1]?.value)))),
    details.historyError && note(details.historyError),
    visit.overview.explorer && changes !== undefined && details.next === undefined && note('A peer gives at most the newest 1,000 changes.'),
    details.first > 0 && details.next === undefined && note(`The ledger begins with block ${count(details.first)}, after a snapshot.`),
    make('nav', {}, ...visit.pageLinks('changes', details.next, isOldestFirst ? ['Oldest', 'Newer'] : ['Newest', 'Older'], {chaincode, key}))]);
}

/** @type {(visit: Visit, defined: Chaincodes) => Content[]} */
function keyTools(visit, {chaincodes, chaincode, collections}) {
  const {collection = '', text = ''} = visit.query;
  const input = make('input', {type: 'search', name: 'text', value: text, placeholder: 'Keys that contain\u2026',
    ariaLabel: 'Keys that contain', autocomplete: 'off', spellcheck: false});
  const filter = (/** @type {Event} */ event) => {
    event.preventDefault();
    location.hash = visit.address('keys', {chaincode, collection, text: input.value});
  };
  return [choice('Chaincode', optionsOf(chaincodes), chaincode, (value) => visit.address('keys', {chaincode: value, text})),
    (collections.length > 0 || collection !== '') && choice('Collection', [['', 'none (public)'], ...optionsOf(collections)], collection,
      (value) => visit.address('keys', {chaincode, collection: value, text})),
    make('form', {onsubmit: filter}, input)];
}

/** @type {import('./elements.mjs').Column<KeyRow>[]} */
const keyColumns = [
  {title: 'Key', className: 'half', cell: (row) => keyText(row.key)},
  {title: 'Value', className: 'grow', cell: (row) => code(row.value)},
  {title: 'Block', className: 'number', cell: (row) => count(Number.parseInt(row.version, 10))},
];

/** @param {Visit} visit */
export async function showKeys(visit) {
  const {collection, text, start, key} = visit.query;
  /** @type {Chaincodes} */
  const defined = await visit.ask('chaincodes', {chaincode: visit.query.chaincode});
  const {chaincode} = defined;
  if (chaincode === '') {
    for (const region of /** @type {const} */ (['tools', 'pages', 'detail'])) visit.fill(region, null, () => []);
    return visit.fill('list', null, () => [note('This channel has no chaincode. ', code('grapevine dev --chaincode NAME=PATH'), ' defines one.')]);
  }
  visit.fill('tools', defined, () => keyTools(visit, defined));
  const isComposite = (/** @type {KeyRow} */ row) => Number(row.key.startsWith('\\0'));
  /** @type {(rows: KeyRow[]) => KeyRow[]} */
  const sorted = (rows) => (collection === undefined ? rows : rows.toSorted((a, b) => isComposite(a) - isComposite(b) || (a.key < b.key ? -1 : 1)));
  /** @type {(part: Part<KeyRow>, isComplete: boolean) => void} */
  const showList = (part, isComplete) => {
    const rows = sorted(part.rows);
    const chosen = key === undefined ? rows[0] : rows.find((row) => row.link === key);
    const {unnamed = 0} = part;
    visit.fill('list', [rows, isComplete, unnamed], () => [
      rows.length > 0 && table(keyColumns, rows, (row) => row.link && visit.with({chaincode, key: row.link, changes: undefined}), chosen),
      unnamed > 0 && note(`This peer has only hashes for ${counted(unnamed, 'key')}, and cannot search those. Choose a peer that holds the collection.`),
      rows.length + unnamed === 0 && isComplete && note((part.next ?? start) !== undefined ? 'No key was found in the part that was searched.' : text === undefined ? 'There are no keys.' : `No key contains '${text}'.`)]);
    visit.fill('pages', [part.next, isComplete, rows.length], () => (!isComplete ? [span('muted', 'Searching\u2026')] : [
      ...visit.pageLinks('start', part.next, ['First', 'Next'], {chaincode, key: undefined, changes: undefined}),
      collection !== undefined && /^[0-9a-f]+$/.test(String(part.next ?? start)) && span('muted', 'Private keys are divided into pages by their hashes.'),
      visit.total('start', part, 'key')]));
  };
  const show = (/** @type {string} */ shown) => visit.attempt('detail', () => showKey(visit, chaincode, shown));
  const [{rows}] = await Promise.all([visit.list('keys', {chaincode, collection, text, start, first: 'plain'}, showList), key !== undefined && show(key)]);
  if (key !== undefined) return;
  const first = sorted(rows)[0]?.link;
  if (first === undefined) visit.fill('detail', null, () => []);
  else await show(first);
}

/** @typedef {{kind: string, what: Node | string, value?: string, where: string, address?: string}} Hit */

/** @type {(visit: Visit, channel: string, found: Found) => Hit[]} */
function hitsOf(visit, channel, {block, ids, keys}) {
  const blocks = block === undefined || (channel !== visit.channel && block === Number(visit.query.text)) ? [] : [block]; // A hash counts in any channel.
  return [
    ...blocks.map((number) => ({kind: 'Block', what: String(number), where: channel, address: visit.address('blocks', {channel, from: number, block: number})})),
    ...ids.map((id) => ({kind: 'Transaction', what: code(id), where: channel, address: visit.address('transactions', {channel, id})})),
    ...keys.map(({key, link: typed, value, chaincode, collection}) => ({kind: 'Key', what: keyText(key), value,
      where: [channel, chaincode, collection].filter(Boolean).join(' / '),
      address: typed && visit.address('keys', {channel, chaincode, collection, key: typed})}))];
}

/** @type {import('./elements.mjs').Column<Hit>[]} */
const hitColumns = [
  {title: 'Kind', cell: (hit) => hit.kind},
  {title: 'Found', className: 'half', cell: (hit) => hit.what},
  {title: 'Value', className: 'grow', cell: (hit) => hit.value && code(hit.value)},
  {title: 'Where', cell: (hit) => hit.where},
];

/** @type {(visit: Visit, answers: (Found & {channel: string})[]) => Promise<HTMLElement[]>} Links to the chaincodes in which keys were found, or else to all of the channel. */
async function containingLinks(visit, answers) {
  const {text} = visit.query;
  let places = answers.flatMap(({channel, keys}) => keys.map(({chaincode, collection}) => ({channel, chaincode, collection})));
  if (places.length === 0) {
    const {chaincodes} = /** @type {Chaincodes} */ (await visit.ask('chaincodes', {}).catch(() => ({chaincodes: []}))); // A reader may not list them.
    places = chaincodes.map((chaincode) => ({channel: visit.channel, chaincode, collection: undefined}));
  }
  const named = new Map(places.map((place) => [[place.channel !== visit.channel && place.channel, place.chaincode, place.collection].filter(Boolean).join(' / '), place]));
  return [...named].slice(0, MAX_KEY_LINKS).map(([name, place]) => link(visit.address('keys', {...place, text}), `Keys that contain '${text}' in ${name} \u203a`));
}

// Searches the chosen channel, and in `dev` the others. A single hit takes the place of the search in the browser's history.
/** @type {(visit: Visit) => Promise<void>} */
export async function showSearch(visit) {
  const {text = '', chaincode} = visit.query;
  for (const region of /** @type {const} */ (['tools', 'detail'])) visit.fill(region, null, () => []);
  /** @type {Hit[]} */
  const hits = [];
  /** @type {(Found & {channel: string})[]} */
  const answers = [];
  let unlisted = text.length < MIN_ID_CHARACTERS ? [] : [...calls.values()].filter(({id}) => id.startsWith(text.toLowerCase()));
  for (const channel of new Set([visit.channel, ...(visit.overview.explorer || chaincode ? [] : visit.overview.channels)])) {
    /** @type {Found} */
    const found = await visit.ask('search', channel === visit.channel ? {text, chaincode} : {text, channel, peer: undefined});
    if (visit.isOver) return;
    hits.push(...hitsOf(visit, channel, found));
    answers.push({...found, channel});
    unlisted = unlisted.filter(({id, block}) => block === undefined || !found.ids.includes(id));
  }
  hits.push(...unlisted.map(({id, channel, number, state}) =>
    ({kind: 'Call', what: code(id), value: state, where: channel, address: visit.address('calls', {from: number, call: number})})));
  const isFinished = answers.every(({next}) => next === undefined);
  const coversKeys = isFinished && !chaincode && answers.every(({keysSearched}) => keysSearched);
  const notSearched = [...new Set(answers.flatMap((found) => found.notSearched))].join('; ');
  if (isFinished && hits.length === 1 && hits[0].address !== undefined) return location.replace(hits[0].address);
  visit.fill('list', hits.map((hit) => [hit.address, hit.value]), () => [hits.length > 0 ? table(hitColumns, hits, (hit) => hit.address)
    : note(`Nothing was found for '${text}'${coversKeys && !notSearched ? '' : ' in what was searched'}.`),
  notSearched && note(`Not searched: ${notSearched}.`),
  !coversKeys && note(link(visit.address('transactions', {writes: text}), `Search the blocks for writes of the key '${text}' \u203a`))]);
  const containing = visit.hasState ? await containingLinks(visit, answers) : [];
  visit.fill('pages', [answers, containing.length], () => [answers.some(({more}) => more) && span('muted', 'There are more keys.'),
    ...answers.map(({channel, next}) => next && link(visit.address('search', {channel, text, chaincode: next}), `Continue with chaincode ${next} \u203a`)),
    ...containing]);
}
