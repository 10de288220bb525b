// The views of transactions, events and blocks.
import {choice, code, count, counted, facts, keyText, link, make, note, optionsOf, shortUser, span, table, timeText} from './elements.mjs';
import {callOf, findingFacts} from './known_calls.mjs';
import {changedValue, changeLines, valueText} from './values.mjs';
import {PAGE_ROWS, routeAddress} from './visit.mjs';

/** @type {(row: {block: number, transaction: number}) => string} */
export const placeOf = (row) => `${row.block}.${row.transaction}`;

/** @type {(row: TransactionRow) => Query} Returns the arguments that name a transaction. Its id outlasts a restore, but names only its first occurrence. */
export function naming(row) {
  return row.valid && /^[0-9a-f]{64}$/.test(row.id) ? {id: row.id, at: undefined} : {id: undefined, at: placeOf(row)};
}

/** @type {(visit: Visit, place: string) => HTMLElement} */
export const placeLink = (visit, place) => link(visit.address('transactions', {at: place}), `block ${place.replace('.', ', transaction ')}`);

/** @type {(row: {chaincode?: string, function?: string}, summary?: string) => HTMLElement} */
export function callText(row, summary) {
  if (row.chaincode === undefined) return span('muted', 'configuration');
  return span('wraps', span('muted', `${row.chaincode} `), row.function, summary && span('muted', `(${summary})`));
}

// Shows a key that was read or written. Its chaincode is named only if it is another one than was called. `open` unfolds a new value.
/** @type {(visit: Visit, access: Access, called: string | undefined, open?: boolean) => HTMLElement} */
export function accessText(visit, access, called, open) {
  const {place, chaincode, collection, link: key, version, changedBy} = access;
  return span('', place !== called && span('muted', `${place} `),
    key === undefined || !visit.hasState ? keyText(access.key) : link(visit.address('keys', {chaincode, collection, key}), keyText(access.key)), ' ',
    version === undefined ? span('', ...changedValue(access.text, access.before, open)) : span('muted', 'as of ', placeLink(visit, version)),
    changedBy !== undefined && span('', ', ', span('bad', 'changed by '), placeLink(visit, changedBy)));
}

/** @type {(row: TransactionRow) => HTMLElement} */
const outcomeText = (row) => (row.valid ? span('', 'valid') : span('bad code-name', ...row.codeName.split(/(?<=_)/).flatMap((word) => [word, make('wbr', {})])));

/** @type {(visit: Visit, conflict: Conflict) => HTMLElement} The key and the earlier transaction in the peer's sentence become links. */
function conflictText(visit, {parts, chaincode, collection, link: key, changedBy}) {
  const hasView = key !== undefined && visit.hasState && !(collection && visit.overview.explorer);
  return span('', ...parts.map(([text, target]) => {
    if (target === 'changer') return placeLink(visit, placeOf(changedBy));
    return target === 'key' && hasView ? link(visit.address('keys', {chaincode, collection, key}), text) : text;
  }));
}

/** @type {(visit: Visit, transaction: Transaction | undefined) => Fact[]} Returns the facts about why a transaction is invalid. */
export const failureFacts = (visit, transaction) => [
  ['Conflict', ...(transaction?.conflicts ?? []).map((conflict) => conflictText(visit, conflict)), transaction?.conflictNote],
  ...(transaction?.policyFailure ? policyFacts(transaction.policyFailure) : [])];

/** @type {(failure: PolicyFailure) => Fact[]} */
const policyFacts = (failure) => [
  ['Failed', failure.kind === 'changedKey' ? failure.text : failure.failed, failure.keyHash && failure.key && span('', 'The key is ', keyText(failure.key))],
  ['It requires', failure.policy && code(failure.policy)],
  ['It has only', failure.policy && (failure.endorsedBy?.join(', ') || 'no valid endorsement')],
  ['Ignored', ...failure.ignored ?? []],
  ['Could have endorsed', failure.couldEndorse?.join(', ')],
  ['Note', failure.note]];

/** @type {(collection: CollectionDefinition) => HTMLElement} The names are those of a collections file. */
const collectionText = ({name, policy, ...settings}) => span('', span('key', name), ...Object.entries({policy, ...settings}).map(([setting, value]) =>
  make('div', {}, span('muted', `${setting} `), code(typeof value === 'object' ? Object.values(value).join() : String(value)))));

/** @type {(transaction: Transaction) => Fact[]} */
function systemFacts({definition, update}) {
  if (update) return [['Sequence', String(update.sequence)], ['Signed by', ...update.signers.map(({mspId, subject}) => span('', `${mspId} `, span('muted', subject)))], ['Note', update.note]];
  return definition === undefined ? [] : [
    ['Chaincode', definition.name],
    ['Version', `${definition.version}, sequence ${definition.sequence}${definition.initRequired ? ', requires Init' : ''}`],
    ['Policy', code(definition.policy)],
    ['Collections', ...definition.collections.map(collectionText)],
    ['Package', definition.packageId && code(definition.packageId)],
    ['Plugins', [definition.endorsementPlugin, definition.validationPlugin].filter(Boolean).join(', ')]];
}

/** @type {(transaction: Transaction) => HTMLElement[]} */
const configurationChanges = ({update}) => (!update?.changes.length ? [] : [
  make('h3', {}, counted(update.changes.length, 'change'), Boolean(update.leftOut) && `, and ${update.leftOut} that are left out`),
  ...update.changes.map(({path, removed, added}) => make('div', {className: 'change'}, path, ...changeLines(removed, added)))]);

/** @type {(visit: Visit, transaction: Transaction) => Content[]} */
function transactionDetails(visit, transaction) {
  const access = (/** @type {Access} */ one) => accessText(visit, one, transaction.chaincode, transaction.writes.length === 1);
  const call = callOf(transaction);
  /** @type {Fact[]} */
  const accesses = [[transaction.valid ? 'Written' : 'Not written', ...transaction.writes.map(access)], ['Read', ...transaction.reads.map(access)]];
  const whole = routeAddress('whole', {channel: visit.channel, peer: visit.query.peer, from: placeOf(transaction)});
  return [make('h2', {}, callText(transaction)), facts([
    ['Outcome', outcomeText(transaction), !transaction.policyFailure?.failed && transaction.reasons[0]],
    ...failureFacts(visit, transaction),
    ...findingFacts(call),
    ...systemFacts(transaction),
    ['Arguments', ...transaction.arguments.slice(transaction.definition ? 1 : 0).map((argument) => valueText(argument || '""'))],
    ...(transaction.definition ? [] : accesses),
    ['Response', transaction.response && valueText(transaction.response)],
    [transaction.valid ? 'Event' : 'Event, not sent', transaction.event && code(transaction.event)],
    ['Left out', transaction.leftOut !== undefined && counted(transaction.leftOut, 'more row')],
    ['Submitted by', transaction.creator],
    ['Endorsed by', ...transaction.endorsers],
    ['Time', timeText(transaction.time)],
    ['Place', span('', link(visit.address('blocks', {block: transaction.block}), `block ${transaction.block}`), `, transaction ${transaction.transaction}`)],
    ['Call', call && link(visit.address('calls', {from: call.number, call: call.number}), 'with the values that it read')],
    ['Id', transaction.id && code(transaction.id)],
    ['JSON', make('a', {href: whole, target: '_blank'}, 'Open the whole transaction')],
  ]), ...configurationChanges(transaction), transaction.definition && make('details', {}, make('summary', {}, 'Reads and writes'), facts(accesses))];
}

/** @type {import('./elements.mjs').Column<TransactionRow>[]} */
const transactionColumns = [
  {title: 'Block', className: 'number', cell: (row) => count(row.block)},
  {title: 'Call', className: 'grow', cell: (row) => callText(row, row.summary)},
  {title: 'Submitted by', className: 'wide', cell: (row) => shortUser(row.creator)},
  {title: 'Outcome', cell: outcomeText},
];

/** @type {import('./elements.mjs').Column<TransactionRow>[]} */
const eventColumns = [
  transactionColumns[0],
  {title: 'Event', className: 'grow', cell: (row) => span('', `${row.eventName} `, span('muted', code(row.eventPayload ?? '')))},
  {title: 'Chaincode', cell: (row) => row.chaincode},
  {title: 'Time', className: 'wide', cell: (row) => timeText(row.time)},
];

/** @type {(visit: Visit) => Promise<void>} Shows the views "transactions" and "events". */
export async function showTransactions(visit) {
  const {from, chaincode = '', only = '', writes, id, at} = visit.query;
  const isEvents = visit.view === 'events';
  const unchosen = {id: undefined, at: undefined};
  const isNamed = id !== undefined || at !== undefined;
  const showDetails = (/** @type {Query} */ query) => visit.attempt('detail', async () => {
    /** @type {Transaction} */
    const transaction = await visit.ask('transaction', query);
    visit.fill('detail', [transaction, callOf(transaction)], () => transactionDetails(visit, transaction));
  });
  const showTools = async () => {
    /** @type {Chaincodes} */
    const {chaincodes} = await visit.ask('chaincodes', {}).catch(() => ({chaincodes: []})); // A reader may not list them.
    const filtered = (/** @type {Query} */ changes) => visit.with({...unchosen, from: undefined, ...changes});
    visit.fill('tools', chaincodes, () => [
      choice('Chaincode', [['', 'all'], ...optionsOf(chaincodes)], chaincode, (value) => filtered({chaincode: value})),
      !isEvents && choice('Outcome', [['', 'any'], ['invalid', 'invalid']], only, (value) => filtered({only: value})),
      writes && span('', 'Writes ', keyText(writes), ' ', link(filtered({writes: undefined}), 'Clear'))]);
  };
  /** @type {(part: Part<TransactionRow>, isComplete: boolean) => void} */
  const showList = ({rows, next, first = 0}, isComplete) => {
    const isPaused = next !== undefined && rows.length < PAGE_ROWS;
    const isWhole = next === undefined && from === undefined && first === 0;
    const chosen = isNamed ? rows.find((row) => (id === undefined ? placeOf(row) === at : naming(row).id === id)) : rows[0];
    visit.fill('list', [rows, isComplete], () => [
      rows.length > 0 && table(isEvents ? eventColumns : transactionColumns, rows, (row) => visit.with(naming(row)), chosen),
      rows.length === 0 && isComplete && note(isEvents ? 'No valid transaction has set an event' : 'There is no such transaction', isWhole ? '.' : ' in the blocks that were searched.')]);
    visit.fill('pages', [next, isComplete, rows.length], () => (isComplete ? [...visit.pageLinks('from', next, ['Newest', isPaused ? 'Continue' : 'Older'], unchosen),
      isPaused && span('warning', `Not searched yet: the blocks ${count(first)} to ${count(Number.parseInt(next, 10))}.`),
      next === undefined && first > 0 && span('muted', `Not searched: the blocks before ${count(first)}, which a snapshot has replaced.`),
      visit.total('from', {rows, next}, isEvents ? 'event' : 'transaction')]
      : [span('muted', `Searching, at block ${count(Number.parseInt(next ?? '0', 10))}\u2026`)]));
    if (!isNamed && rows.length === 0) visit.fill('detail', null, () => []);
  };
  const query = {from, chaincode, key: writes, only: isEvents ? 'events' : only};
  const [{rows}] = await Promise.all([visit.list('transactions', query, showList, placeOf), showTools(), isNamed && showDetails({id, from: at})]);
  if (!isNamed && rows.length > 0) await showDetails({from: placeOf(rows[0])});
}

/** @type {(visit: Visit, number: number | string, listed?: Block) => Promise<void>} A block that the list has is not asked for again. */
async function showBlock(visit, number, listed) {
  /** @type {[Part<Block>, Part<TransactionRow>]} */
  const [{rows: [block]}, {rows, next, height = 0, first = 0}] = await Promise.all([listed ? {rows: [listed]} : visit.ask('blocks', {from: number, since: number}),
    visit.ask('transactions', {from: visit.query.rest ?? number, since: number})]);
  if (block === undefined) throw new Error(`there is no block ${number}: the ledger has the blocks ${first} to ${height - 1}`);
  const neighbour = (/** @type {number} */ other, /** @type {string} */ text) =>
    other >= first && other < height && link(visit.with({block: other, rest: undefined}), text);
  /** @type {import('./elements.mjs').Column<TransactionRow>[]} */
  const columns = [{title: 'No.', className: 'number', cell: (row) => String(row.transaction)}, transactionColumns[1], transactionColumns[3]];
  visit.fill('detail', [block, rows, block.number + 1 < height], () => [
    make('h2', {}, `Block ${block.number}`),
    facts([['Time', timeText(block.time)], ['Size', counted(block.bytes, 'byte')], ['Hash', code(block.hash)],
      ['Previous hash', block.previousHash && code(block.previousHash)], ['Data hash', code(block.dataHash)]]),
    make('nav', {}, neighbour(block.number - 1, '\u2039 Previous block'), neighbour(block.number + 1, 'Next block \u203a')),
    make('h3', {}, counted(block.transactions, 'transaction')),
    table(columns, rows, (row) => visit.address('transactions', {...naming(row), from: block.number})),
    make('nav', {}, ...visit.pageLinks('rest', next, ['Last', 'Earlier'], {block: block.number}))]);
}

/** @type {import('./elements.mjs').Column<Block>[]} */
const blockColumns = [
  {title: 'Block', className: 'number', cell: (block) => count(block.number)},
  {title: 'Content', className: 'grow', cell: (block) => span('wraps', block.configuration ? 'configuration' : counted(block.transactions, 'transaction'),
    block.invalid > 0 && span('bad', `, ${count(block.invalid)} invalid`))},
  {title: 'Time', cell: (block) => timeText(block.time)},
  {title: 'Bytes', className: 'number wide', cell: (block) => count(block.bytes)},
  {title: 'Hash', className: 'wide', cell: (block) => code(block.hash.slice(0, 12))},
];

/** @param {Visit} visit */
export async function showBlocks(visit) {
  const {from, block: named} = visit.query;
  visit.fill('tools', null, () => []);
  /** @type {(part: Part<Block>) => void} */
  const showList = ({rows, next, height = 0, first = 0}) => {
    const chosen = named === undefined ? rows[0] : rows.find((block) => String(block.number) === named);
    visit.fill('list', rows, () => [rows.length === 0 ? note('There is no such block.')
      : table(blockColumns, rows, (block) => visit.with({block: block.number, rest: undefined}), chosen)]);
    visit.fill('pages', [next, height], () => [...visit.pageLinks('from', next, ['Newest', 'Older'], {block: undefined, rest: undefined}), span('muted total', counted(height - first, 'block'))]);
  };
  const {rows} = await visit.list('blocks', {from}, showList, (block) => String(block.number));
  const number = named ?? rows[0]?.number;
  if (number === undefined) visit.fill('detail', null, () => []);
  else await visit.attempt('detail', () => showBlock(visit, number, rows.find((block) => String(block.number) === String(number))));
}
