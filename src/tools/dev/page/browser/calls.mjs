// The view of the calls that chaincodes have had since the network started, in all channels.
import {accessText, callText, failureFacts} from './chain.mjs';
import {choice, code, counted, facts, indented, link, make, note, optionsOf, shortUser, span, table, timeText} from './elements.mjs';
import {calls, findingFacts} from './known_calls.mjs';
import {indexText} from './query.mjs';
import {valueText} from './values.mjs';
import {PAGE_ROWS, request} from './visit.mjs';

/** @type {(call: CallRow) => boolean} */
export const hasFailed = (call) => call.state === 'failed' || call.state === 'invalid';

/** @type {(call: CallRow) => boolean} */
const isCommitted = (call) => call.state === 'valid' || call.state === 'invalid';

/** @type {(call: CallRow) => HTMLElement} */
const stateText = (call) => span(hasFailed(call) ? 'bad' : '', call.state, call.checking && make('div', {className: 'muted'}, 'checking'));

/** @type {import('./elements.mjs').Column<CallRow>[]} */
const callColumns = [
  {title: 'Time', className: 'wide', cell: (call) => timeText(call.time)},
  {title: 'Call', className: 'grow', cell: (call) => span('', callText(call, call.arguments.join(', ')),
    call.error && make('div', {className: 'bad'}, call.panic ?? call.error), call.warnings?.[0] && make('div', {className: 'warning'}, call.warnings[0]))},
  {title: 'User', className: 'wide', cell: (call) => shortUser(call.creator)},
  {title: 'Kind', className: 'wide', cell: (call) => call.kind},
  {title: 'Outcome', cell: stateText},
];

/** @type {(number: number) => Promise<[Call, Transaction | undefined]>} The transaction has the reasons of an invalid call. */
export async function readCall(number) {
  /** @type {Call | null} */
  const call = await request('call', {number});
  if (call === null) throw new Error(`call ${number} is not kept: the network has only the newest calls since its start`);
  return [call, call.state === 'invalid' ? await request('transaction', {channel: call.channel, id: call.id}).catch(() => undefined) : undefined];
}

/**
 * @param {Visit} visit
 * @param {[Call, Transaction | undefined]} known
 * @param {string} [result] is the whole response, which only the form has. It is shown first.
 */
export function callDetails(visit, [call, transaction], result) {
  const access = (/** @type {Access} */ one) => accessText(visit, one, call.chaincode);
  const written = (/** @type {Access} */ one) => accessText(visit,
    {...one, before: call.reads?.find(({place, key}) => place === one.place && key === one.key)?.text}, call.chaincode, call.writes?.length === 1);
  const [writesTitle, eventTitle] = call.state === 'valid' ? ['Written', 'Event']
    : ['endorsed', 'submitted'].includes(call.state) ? ['To be written', 'Event, to be sent'] : ['Not written', call.state === 'undone' ? 'Event, undone' : 'Event, not sent'];
  return [make('h2', {}, callText(call)), facts([
    ['Outcome', stateText(call), transaction?.policyFailure || transaction?.conflicts?.length ? transaction.codeName : call.error, call.panic && span('bad', call.panic)],
    ...failureFacts(visit, transaction),
    ...findingFacts(call),
    ['Response', result && make('pre', {}, indented(result))],
    ['Arguments', ...call.arguments.map((argument) => valueText(argument || '""'))],
    ['Transient data', ...(call.transient ?? []).map(code)],
    ['Again', !call.detailsDropped && link(visit.address('call', {channel: call.channel, chaincode: call.chaincode, repeat: call.number}), 'Repeat, or copy as a command')],
    ['Rich queries', ...(call.queries ?? []).map((plan) => `${counted(plan.documentsRead, 'document')} read; index: ${indexText(plan)}`)],
    [writesTitle, ...(call.writes ?? []).map(written)],
    ['Read', ...(call.reads ?? []).map(access)],
    ['Response', !result && call.response && valueText(call.response, !call.writes?.length)],
    [eventTitle, call.event && code(call.event)],
    // The network has escaped the colours and the tabs.
    ['Output', call.output && make('pre', {}, call.output.replace(/\\u001b\[[\d;]*m/g, '').replace(/^\\t/gm, '  '))],
    ['Left out', (call.leftOut ?? 0) > 0 && counted(call.leftOut ?? 0, 'more row'),
      call.detailsDropped && (call.purged ? 'the details, which a purge of private data has removed' : 'the details, which are kept for newer calls only')],
    ['Called by', `${call.creator}, as a ${call.kind}`],
    ['Executed by', ...call.peers],
    ['Time', `${timeText(call.time)}, for ${Math.round(call.milliseconds)} ms`],
    ['Channel', call.channel],
    ['Transaction', isCommitted(call) && link(visit.address('transactions', {channel: call.channel, id: call.id}), `in block ${call.block}`)],
    ['Id', code(call.id)],
  ])];
}

/** @type {Record<string, (call: CallRow) => boolean>} */
const callFilters = {
  failed: (call) => hasFailed(call) || (call.warnings ?? []).length > 0,
  queries: (call) => call.kind === 'query',
};

/** @param {Visit} visit */
export async function showCalls(visit) {
  const {only = '', chaincode = '', function: called = '', from = 'Infinity', call: named} = visit.query;
  const passes = Object.hasOwn(callFilters, only) ? callFilters[only] : () => true;
  const ofChaincode = [...calls.values()].filter((call) => chaincode === '' || call.chaincode === chaincode);
  const matching = ofChaincode.filter((call) => passes(call) && (called === '' || call.function === called));
  const all = matching.filter((call) => call.number <= Number(from)).sort((a, b) => b.number - a.number);
  const rows = all.slice(0, PAGE_ROWS);
  const number = named === undefined ? rows[0]?.number : Number(named);
  /** @type {import('./elements.mjs').Column<CallRow>[]} */
  const channel = visit.overview.channels.length > 1 ? [{title: 'Channel', className: 'wide', cell: (call) => call.channel}] : [];
  const chaincodes = [...new Set([...calls.values()].map((call) => call.chaincode))].filter(Boolean).sort();
  const functions = [...new Set(ofChaincode.map((call) => call.function))].filter(Boolean).sort();
  const filtered = (/** @type {Query} */ changes) => visit.address('calls', {only, chaincode, function: called, ...changes});
  visit.fill('tools', [chaincodes, functions], () => [
    choice('Show', [['', 'all calls'], ['failed', 'failures and warnings'], ['queries', 'queries']], only, (value) => filtered({only: value})),
    choice('Chaincode', [['', 'all'], ...optionsOf(chaincodes)], chaincode, (value) => filtered({chaincode: value, function: ''})),
    choice('Function', [['', 'all'], ...optionsOf(functions)], called, (value) => filtered({function: value}))]);
  visit.fill('list', rows, () => [rows.length === 0 ? note(calls.size === 0 ? 'No chaincode has been called since the network started.' : 'There is no such call.')
    : table(callColumns.toSpliced(2, 0, ...channel), rows, (call) => visit.with({call: call.number}), calls.get(number))]);
  const next = all[PAGE_ROWS]?.number.toString();
  visit.fill('pages', [next, matching.length], () => [...visit.pageLinks('from', next, ['Newest', 'Older'], {call: undefined}),
    matching.length > 0 && span('muted total', counted(matching.length, 'call'))]);
  if (number === undefined) return visit.fill('detail', null, () => []);
  await visit.attempt('detail', async () => {
    const known = await readCall(number);
    visit.fill('detail', known, () => callDetails(visit, known));
  });
}
