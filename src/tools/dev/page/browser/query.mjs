// The view that runs a rich query, and shows how the peer has answered it.
import {button, choice, code, count, facts, indented, keyText, make, note, optionsOf, span, table} from './elements.mjs';
import {PAGE_ROWS} from './visit.mjs';

const MAX_DOCUMENTS = 100_000; // Beyond these, a scan continues only on request.
const MAX_FIELD_COLUMNS = 20;

/** @type {(rows: KeyRow[], query: string) => import('./elements.mjs').Column<KeyRow>[]} The fields that the query names come first. */
function resultColumns(rows, query) {
  const documents = new Map(rows.map((row) => [row, new Map(Object.entries(row.fields ?? {}))]));
  const rank = (/** @type {string} */ name) => Number(query.includes(`"${name}"`) || query.includes(`"${name}.`));
  const names = [...new Set([...documents.values()].flatMap((members) => [...members.keys()]))].sort((a, b) => rank(b) - rank(a));
  /** @type {(title: string, textOf: (row: KeyRow) => string | undefined) => import('./elements.mjs').Column<KeyRow>} */
  const column = (title, textOf) => ({title, className: 'field', cell: (row) => make('code', {title: textOf(row) ?? ''}, textOf(row))});
  const isPartial = names.length > MAX_FIELD_COLUMNS || [...documents.values()].some(({size}) => size === 0);
  return [{title: 'Key', className: 'field', cell: (row) => keyText(row.key)},
    ...names.slice(0, MAX_FIELD_COLUMNS).map((name) => column(name, (row) => documents.get(row)?.get(name))), ...(isPartial ? [column('Whole value', (row) => row.value)] : [])];
}

/** @type {(plan: QueryPlan) => string} */
export const indexText = ({index = 'none', scan}) => (scan ? `${index}; the query scans all documents` : index);

/** @type {(plan: QueryPart) => HTMLElement} */
const planFacts = (plan) => facts([['Rows', count(plan.entries.length)], ['Documents read', count(plan.documentsRead)],
  ['Index', span(plan.scan ? 'warning' : '', indexText(plan)), plan.sortLacksIndex && span('bad', 'CouchDB refuses this sort without an index.'),
    !plan.keepsIndexes && "Indexes need CouchDB's rules, and the chaincode at this peer."],
  ['Suggested index', plan.suggestedIndex && span('', 'Save it as a .json file in ', code('META-INF/statedb/couchdb/indexes'), make('pre', {}, indented(plan.suggestedIndex)))]]);

/** @type {{query: string | undefined, editor: HTMLTextAreaElement} | undefined} */
let lastEditor;

/** @type {(query: string | undefined) => HTMLTextAreaElement} What was typed stays until the address names another query. */
function editorOf(query) {
  if (lastEditor === undefined || lastEditor.query !== query) {
    lastEditor = {query, editor: make('textarea', {name: 'query', value: query ?? '{"selector": {}}', ariaLabel: 'Rich query', spellcheck: false})};
  }
  return lastEditor.editor;
}

/** @param {Visit} visit */
export async function showQuery(visit) {
  const {query, run = '0'} = visit.query;
  const {chaincodes, chaincode} = /** @type {Chaincodes} */ (await visit.ask('chaincodes', {chaincode: visit.query.chaincode}));
  const editor = editorOf(query);
  visit.fill('tools', chaincodes, () => [editor, choice('Chaincode', optionsOf(chaincodes), chaincode, (value) => visit.address('query', {chaincode: value, query: editor.value})),
    button('Run', () => { location.hash = visit.address('query', {chaincode, query: editor.value, run: (Number(run) || 0) + 1}); }, 'primary')]);
  visit.fill('detail', null, () => []);
  visit.fill('list', null, () => [query === undefined && note('Enter a query such as ', code('{"selector": {"owner": "Org1MSP/alice"}}'))]);
  let isRunning = query !== undefined;
  visit.fill('pages', true, () => [isRunning && button('Cancel', () => { isRunning = false; })]);
  /** @type {QueryPart} */
  let found = {entries: [], documentsRead: 0, scan: false, keepsIndexes: true, bookmark: visit.query.bookmark};
  while (isRunning && !visit.isOver) {
    // The error is caught here, because the page would otherwise repeat the query at each poll.
    const part = /** @type {QueryPart | Error} */ (await visit.ask('query', {chaincode, query, bookmark: found.bookmark}).catch((error) => error));
    if (part instanceof Error) {
      visit.fill('list', part.message, () => [note(span('bad', part.message))]);
      break;
    }
    found = {...part, entries: [...found.entries, ...part.entries], documentsRead: found.documentsRead + part.documentsRead};
    isRunning &&= found.bookmark !== undefined && found.entries.length < PAGE_ROWS && found.documentsRead < MAX_DOCUMENTS;
    visit.fill('list', found, () => [found.entries.length === 0 ? note(`No document matches${found.bookmark ? ' so far' : ''}.`)
      : table(resultColumns(found.entries, query ?? ''), found.entries, (row) => row.link && visit.address('keys', {chaincode, key: row.link}))]);
    visit.fill('detail', found, () => [make('h2', {}, 'Plan'), planFacts(found)]);
  }
  visit.fill('pages', false, () => [...visit.pageLinks('bookmark', found.bookmark, ['First', 'Continue']), visit.total('bookmark', {rows: found.entries, next: found.bookmark}, 'row')]);
}
