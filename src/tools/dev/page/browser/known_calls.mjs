// The calls that the network keeps, and what it has found in them. Calls, transactions and the search show them.
import {code, make, span} from './elements.mjs';
import {request} from './visit.mjs';

/** @type {Map<number, CallRow>} The calls by their numbers. */
export const calls = new Map();
/** @type {string[]} The reasons why Fabric would refuse chaincodes. */
export const refusals = [];
let callsCursor = '';

/** Fetches the calls that are new or have changed, and returns a text that differs after each change. */
export async function updateCalls() {
  const since = callsCursor;
  /** @type {CallChanges} */
  const changes = await request('calls', {since});
  if (since !== callsCursor) return updateCalls(); // The form and the poll have asked at once, so this answer may be the older one.
  callsCursor = changes.next;
  for (const [number, {notable}] of calls) if (changes.reset || number < (notable ? changes.firstNotable : changes.first)) calls.delete(number);
  for (const call of changes.calls) calls.set(call.number, call);
  refusals.splice(0, Infinity, ...changes.refusals);
  return changes.next;
}

/** @type {(row: TransactionRow) => CallRow | undefined} */
export const callOf = (row) => [...calls.values()].find((call) => call.id === row.id && call.block === row.block);

/** @type {(differences: Difference[] | undefined, names: string[]) => HTMLElement[]} */
const differenceTexts = (differences, [first, second]) => (differences ?? []).map((one) => span('', one.what,
  make('div', {}, span('muted', `${first} `), code(one.first)), make('div', {}, span('muted', `${second} `), code(one.second))));

/** @type {(call: CallRow | undefined) => Fact[]} Returns the facts about what is wrong with a call. */
export function findingFacts(call) {
  return call === undefined ? [] : [
    ['Warnings', ...(call.warnings ?? []).map((warning) => span('warning', warning))],
    ['Differences', ...differenceTexts(call.differences, call.differingPeers ?? []), ...differenceTexts(call.checkDifferences, ['at the peer', 'new process'])],
    ['Likely cause', call.cause],
    ['Remedy', call.remedy],
  ];
}
