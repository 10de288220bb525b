// The view Overview, which plots the newest transactions over time, by chaincode or organisation.
import {placeOf} from './chain.mjs';
import {choice, count, counted, link, make, note, optionsOf, span, table, timeText} from './elements.mjs';

const PLOTTED_TRANSACTIONS = 1000;
const MAX_BARS = 30;
const COLOURS = ['#2484bd', '#e69f00', '#009e73', '#cc79a7', '#7cc7ef', '#7a5fc0']; // Further groups are grey.
const BAR_SECONDS = [1, 2, 3, 5, 10, 15, 30, 60, 120, 180, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200];
const UNIT_SECONDS = {day: 86_400, hour: 3600, minute: 60, second: 1};

/** @typedef {{name: string, colour: string, rows: ActivityRow[]}} Group */

/** @type {(row: ActivityRow) => number} */
const secondsOf = (row) => Date.parse(row.time) / 1000;
/** @type {(row: ActivityRow) => boolean} */
const isInvalid = (row) => !row.valid;
/** @type {(className: string, style: string) => HTMLElement} */
const patch = (className, style) => Object.assign(span(className), {style});

/** @type {(rows: ActivityRow[], by: string) => Group[]} The largest groups get colours, in the order of their names. */
function groupsOf(rows, by) {
  const names = rows.map((row) => (by === 'chaincode' ? row.chaincode : row.mspId) || 'unknown');
  const groups = [...new Set(names)].map((name) => ({name, rows: rows.filter((_, i) => names[i] === name)})).sort((a, b) => b.rows.length - a.rows.length);
  const coloured = groups.map(({name}) => name).filter((name) => name !== '_lifecycle').slice(0, COLOURS.length).sort();
  return groups.map((group) => ({...group, colour: COLOURS[coloured.indexOf(group.name)] ?? '#9aa9af'}));
}

/**
 * Plots the groups' rows that pass a filter as stacked bars. The time axis covers all rows, so that two plots line up.
 * If older transactions were not read, it begins with the oldest row, whose bar may be too low.
 * @type {(visit: Visit, groups: Group[], only: '' | 'invalid', hasUnread: boolean) => HTMLElement}
 */
function plot(visit, groups, only, hasUnread) {
  const times = groups.flatMap(({rows}) => rows.map(secondsOf)).filter(Number.isFinite);
  const least = (Math.max(...times) - Math.min(...times)) / (MAX_BARS - 1);
  const step = BAR_SECONDS.find((seconds) => seconds >= least) ?? Math.ceil(least / UNIT_SECONDS.day) * UNIT_SECONDS.day;
  const end = Math.floor(Math.max(...times) / step) + 1;
  const barCount = hasUnread && times.length > 0 ? end - Math.floor(Math.min(...times) / step) : MAX_BARS;
  const start = (end - barCount) * step;
  const timeAt = (/** @type {number} */ bar) => timeText((start + bar * step) * 1000);
  const bars = Array.from({length: barCount}, (_, bar) => groups.map(({rows}) => rows.filter((row) => Math.floor((secondsOf(row) - start) / step) === bar && (!only || isInvalid(row)))));
  const top = 2 * Math.ceil(Math.max(1, ...bars.map((parts) => parts.flat().length)) / 2);
  const stacks = bars.map((parts, bar) => {
    if (parts.flat().length === 0) return span('');
    const isPartial = hasUnread && bar === 0;
    const title = [timeAt(bar) + (isPartial ? ', partly read' : ''), ...parts.flatMap(({length}, i) => (length > 0 ? `${groups[i].name}: ${length}` : []))].join('\n');
    return make('a', {title, className: isPartial ? 'partial' : '', href: visit.address('transactions', {only, from: Math.max(...parts.flat().map(({block}) => block))})},
      ...parts.map(({length}, i) => length > 0 && patch('', `background: ${groups[i].colour}; height: ${100 * length / top}%`)));
  });
  const [unit, seconds] = Object.entries(UNIT_SECONDS).find(([, length]) => length <= step) ?? ['second', 1];
  return make('figure', {className: only}, make('figcaption', {}, only ? 'Invalid transactions' : 'Transactions', span('muted', ` per ${step === seconds ? unit : counted(step / seconds, unit)}${hasUnread ? '; the first bar is only partly read' : ''}`)),
    span('scale', ...[top, top / 2, 0].map((number) => span('', count(number)))), span('bars', ...stacks),
    span('times', span('', timeAt(0)), span('wide', barCount % 2 === 0 && timeAt(barCount / 2)), span('', timeAt(barCount))));
}

/** @param {Visit} visit */
export async function showActivity(visit) {
  const {from} = visit.query;
  const by = visit.query.by === 'organisation' ? 'organisation' : 'chaincode';
  visit.fill('tools', null, () => [choice('Plot by', optionsOf(['chaincode', 'organisation']), by, (value) => visit.with({by: value}))]);
  /** @type {(rows: ActivityRow[], kind: string, title: string) => HTMLElement} */
  const totals = (rows, kind, title) => table([{title, className: 'grow', cell: (group) => span('', kind === by && patch('swatch', `background: ${group.colour}`), group.name)},
    {title: 'All', className: 'number', cell: (group) => count(group.rows.length)},
    {title: 'Invalid', className: 'number', cell: (group) => span(group.rows.some(isInvalid) ? 'bad' : 'muted', count(group.rows.filter(isInvalid).length))}],
  groupsOf(rows, kind), ({name}) => (kind === 'chaincode' ? visit.address('transactions', {chaincode: name, from}) : visit.with({by: kind})));
  /** @type {(part: Part<ActivityRow>, isComplete: boolean) => void} */
  const show = (part, isComplete) => {
    // Configurations are left out, because the first block may be much older than the others.
    const rows = part.rows.filter((row) => row.chaincode !== undefined || isInvalid(row));
    const groups = groupsOf(rows, by);
    const hasUnread = part.next !== undefined || (part.first ?? 0) > 0;
    visit.fill('list', [rows, hasUnread], () => (rows.length === 0 ? [note('These blocks have no transaction of a chaincode.')] : [plot(visit, groups, '', hasUnread), plot(visit, groups, 'invalid', hasUnread)]));
    visit.fill('detail', [rows, hasUnread], () => (rows.length === 0 ? [] : [make('h2', {}, hasUnread && from === undefined && 'The newest ', counted(rows.length, 'transaction'), ', ',
      link(visit.address('transactions', {only: 'invalid', from}), `${count(rows.filter(isInvalid).length)} invalid`)),
    make('p', {className: 'muted'}, `in the blocks ${count(rows[rows.length - 1].block)} to ${count(rows[0].block)}`),
    totals(rows, 'chaincode', 'Chaincode'), totals(rows, 'organisation', 'Organisation')]));
    visit.fill('pages', [part.next, isComplete], () => (isComplete ? visit.pageLinks('from', part.next, ['Newest', 'Older']) : [span('muted', 'Reading older blocks\u2026')]));
  };
  await visit.list('activity', {from}, show, placeOf, PLOTTED_TRANSACTIONS);
}
