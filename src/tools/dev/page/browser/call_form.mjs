// The view that lists a chaincode's functions, and calls one. Only a click or Enter sends a call; an address never does.
import {callDetails, readCall} from './calls.mjs';
import {button, choice, facts, indented, link, make, note, optionsOf, shortUser, span, table} from './elements.mjs';
import {calls, updateCalls} from './known_calls.mjs';
import {request} from './visit.mjs';

const MAX_KEPT_FORMS = 20;
const MAX_UNANSWERED_CALLS = 3; // A browser has six connections to a server, and the page needs some to stay live.

let lastUser = ''; // The next form begins with this user.
/** @type {Map<string, ContractFunction[]>} The last metadata by chaincode, which keeps the form while a build runs or has failed. */
const declaredFunctions = new Map();

/**
 * A form outlasts its view, so that what was typed is there again after Back or at another peer.
 * @typedef {object} CallForm
 * @property {Visit} visit is the one that has last shown it
 * @property {HTMLElement[]} elements
 * @property {HTMLSelectElement} user
 * @property {() => void} resetFunction undoes an edit of the function's name
 * @property {{element: HTMLElement, number: number, id: string, result?: string, shown?: CallRow}} [sent] is its last call
 */
/** @type {Map<string, CallForm>} The newest forms, by what they were made from. */
const forms = new Map();
/** @type {CallForm | undefined} */
let shownForm;
let unansweredCalls = 0;

/** Shows a form's last call again if it has changed: its block, output and warnings may arrive after the response. */
export async function updateOutcome(form = shownForm) {
  const sent = form?.sent;
  if (!form || !sent || sent.shown === calls.get(sent.number)) return;
  const shown = calls.get(sent.number);
  sent.shown = shown;
  const known = await readCall(sent.number).catch(() => undefined);
  if (known?.[0].id === sent.id && sent.shown === shown) sent.element.replaceChildren(...callDetails(form.visit, known, known[0].purged ? undefined : sent.result));
}

/** @type {(form: CallForm, call: SentCall) => Promise<HTMLElement>} Returns the outcome. */
async function sendCall(form, call) {
  const {visit} = form;
  await updateCalls();
  if (unansweredCalls === MAX_UNANSWERED_CALLS) throw new Error(`${MAX_UNANSWERED_CALLS} calls of this page still wait for their answers, so this one was not sent.`);
  const earlier = new Set(calls.keys());
  ++unansweredCalls;
  /** @type {Partial<CallResult> & {error?: string}} */
  const {result, id, block, codeName, error} = await request('send', {channel: visit.channel}, call).catch(({message}) => ({error: message}));
  --unansweredCalls;
  await updateCalls().catch(() => {});
  // Only a transaction's answer has an id. If another client has made a like call meanwhile, the bare answer is shown.
  const fitting = [...calls.values()].filter((one) => (id ? one.id === id : !earlier.has(one.number) && one.channel === visit.channel && one.chaincode === call.chaincode
    && toBase64(one.function) === call.arguments[0] && shortUser(one.creator) === `${call.user} (${call.mspId})` && one.state === (error ? 'failed' : 'answered')));
  const element = make('div', {}, facts([
    ['Outcome', error ? make('pre', {className: 'bad'}, error) : id ? link(visit.address('transactions', {id}), codeName ? `${codeName} in block ${block}` : 'submitted') : 'answered'],
    ['Response', result && make('pre', {}, indented(result))]]));
  form.sent = fitting.length === 1 ? {element, result, number: fitting[0].number, id: fitting[0].id} : undefined;
  await updateOutcome(form);
  return element;
}

/** @type {(text: string) => string} */
const toBase64 = (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

/** @type {(base64: string) => string | undefined} Returns nothing for bytes that a text field would change or hide. */
function fromBase64(base64) {
  const text = new TextDecoder().decode(Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)));
  return toBase64(text) === base64 && !/[^\P{C}\n\t]/u.test(text) ? text : undefined;
}

/** @type {(base64: string) => string} Returns one word of Bash or zsh, without control characters. */
function shellWord(base64) {
  const text = fromBase64(base64);
  if (text !== undefined && !/[\n\t\\]/.test(text)) return /^[\w-][\w.:=-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
  if (atob(base64).includes('\0')) throw new Error('a command line cannot hold an argument with a zero byte');
  return `$'${atob(base64).replace(/[^ -~]|['\\!]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)}'`;
}

/** @type {(channel: string, call: SentCall) => string} */
function commandOf(channel, call) {
  const word = (/** @type {string} */ text) => shellWord(toBase64(text));
  const transient = Object.entries(call.transient).map(([key, value]) => {
    if (key.includes('=')) throw new Error('a command line cannot hold a transient key with "="');
    // The command would take a value that begins with @ for the name of a file.
    return `--transient=${word(key)}=${/^@|\0/.test(atob(value)) ? `@<(echo ${word(value)} | base64 -d)` : shellWord(value)}`;
  });
  return ['grapevine chaincode', call.submit ? 'invoke' : 'query', '-c', word(channel), '--org', word(call.mspId), '--user', word(call.user), ...transient,
    ...call.endorsers.map((mspId) => `--endorser=${word(mspId)}`), call.init && call.submit && '--init', '--', word(call.chaincode), ...call.arguments.map(shellWord)].filter(Boolean).join(' ');
}

/** @type {(answer: {text: string}) => ContractFunction[]} Throws if the text is not the metadata of contracts. */
function functionsOf({text}) {
  /** @type {[string, {transactions?: {name: unknown, tag?: unknown, tags?: unknown, parameters?: {name: unknown, schema?: {type?: unknown}}[]}[]}][]} */
  const contracts = Object.entries(JSON.parse(text).contracts).filter(([name]) => name !== 'org.hyperledger.fabric');
  return contracts.flatMap(([contract, {transactions}]) => (transactions ?? []).map(({name, tag, tags = tag, parameters}) => ({
    name: contracts.length > 1 ? `${contract}:${name}` : `${name}`, evaluates: /evaluate/i.test(`${tags}`),
    parameters: (parameters ?? []).map((one) => `${one.name}: ${one.schema?.type ?? 'JSON'}`)})));
}

/** @type {(title: string, name: string, base64?: string) => HTMLElement} */
function field(title, name, base64 = '') {
  const text = fromBase64(base64);
  return make('label', {}, title, text === undefined && ' (base64)', make('textarea', {name, rows: 1, value: text ?? base64, className: text === undefined ? 'base64' : '', spellcheck: false}));
}

/** @type {(...fields: HTMLElement[]) => HTMLElement} */
function removableRow(...fields) {
  const row = make('div', {className: 'row'}, ...fields, button('Remove', () => { row.remove(); }));
  return row;
}

/** @type {(keys: string[], values: string[]) => Record<string, string>} Both are in base64. */
function transientOf(keys, values) {
  const names = keys.map((key) => fromBase64(key) ?? atob(key));
  const repeated = names.find((name, i) => names.indexOf(name) !== i);
  if (repeated !== undefined) throw new Error(`Two transient entries have the key '${repeated}': remove or rename one.`);
  return Object.fromEntries(names.map((name, i) => [name, values[i]]));
}

/** @type {(select: HTMLSelectElement, users: string[], chosen: string) => void} */
function offerUsers(select, users, chosen) {
  if (users.join() === [...select.options].map(({value}) => value).join()) return;
  select.replaceChildren(...users.map((value) => make('option', {value}, value)));
  select.value = chosen;
}

/** @type {(visit: Visit, first: SentCall, parameters: string[]) => CallForm} */
function callForm(visit, first, parameters) {
  const argumentRow = (value = '', index = -1) => removableRow(field(parameters[index] ?? 'Argument', 'argument', value));
  const transientRow = ([key, value] = ['', '']) => removableRow(field('Transient key', 'key', toBase64(key)), field('Value', 'value', value));
  const argumentRows = make('div', {}, ...first.arguments.slice(1).map(argumentRow));
  const transientRows = make('div', {}, ...Object.entries(first.transient).map(transientRow));
  const user = make('select', {name: 'user'});
  const init = make('input', {type: 'checkbox', checked: first.init});
  const outcome = make('div', {id: 'outcome', role: 'status'});
  /** @type {(name: string) => string[]} */
  const values = (name) => [...form.querySelectorAll('textarea')].filter((one) => one.name === name).map(({className, value}) => (className ? value : toBase64(value)));
  /** @type {(submit: boolean, work: (call: SentCall) => Promise<HTMLElement>) => () => Promise<void>} */
  const action = (submit, work) => async () => {
    const [, name, mspId] = /^(.*) \((.*)\)$/.exec(lastUser = user.value) ?? [];
    if (name === undefined) return outcome.replaceChildren(span('bad', 'Choose a user: the network has no key of the one who made this call.'));
    const read = async () => ({chaincode: first.chaincode, user: name, mspId, submit, init: init.checked, arguments: [...values('function'), ...values('argument')],
      transient: transientOf(values('key'), values('value')), endorsers: atob(values('endorsers')[0]).match(/[^\s,]+/g) ?? []});
    const focused = document.activeElement;
    form.disabled = true;
    outcome.replaceChildren('Waiting for the network\u2026');
    outcome.replaceChildren(await read().then(work).catch((error) => make('pre', {className: 'bad'}, error.message)));
    form.disabled = false;
    // A field loses the focus while it is disabled.
    if (focused instanceof HTMLElement && document.activeElement === document.body) focused.focus({preventScroll: true});
    (outcome.querySelector('dd:nth-of-type(2)') ?? outcome).scrollIntoView({block: 'nearest'});
  };
  const send = (/** @type {SentCall} */ call) => {
    first.submit = call.submit;
    return sendCall(made, call);
  };
  const copy = async (/** @type {SentCall} */ call) => {
    const command = commandOf(visit.channel, call);
    const isCopied = await navigator.clipboard?.writeText(command).then(() => true, () => false);
    return make('div', {}, isCopied ? 'Copied:' : 'Select and copy:', make('pre', {}, command));
  };
  // Enter presses the highlighted button, and Shift+Enter breaks the line.
  const onkeydown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing || !(event.target instanceof HTMLTextAreaElement)) return;
    event.preventDefault();
    if (!event.repeat) /** @type {HTMLElement} */ (form.querySelector('.primary')).click();
  };
  /** @type {HTMLFieldSetElement} */
  const form = make('fieldset', {onkeydown}, make('div', {className: 'row'}, field('Function', 'function', first.arguments[0]), make('label', {}, 'User', user)), argumentRows, transientRows,
    make('div', {className: 'row'}, button('Add argument', () => argumentRows.append(argumentRow())), button('Add transient data', () => transientRows.append(transientRow()))),
    make('div', {className: 'row'}, field('Endorsing MSP ids (optional)', 'endorsers', toBase64(first.endorsers.join(' '))), make('label', {}, init, ' Call Init')),
    make('div', {className: 'row'}, button('Evaluate', action(false, send), first.submit ? '' : 'primary'), button('Submit', action(true, send), first.submit ? 'primary' : ''),
      button('Copy as command', () => action(first.submit, copy)())));
  const called = /** @type {HTMLTextAreaElement} */ (form.querySelector('[name=function]'));
  const {value} = called;
  /** @type {CallForm} */
  const made = {visit, elements: [form, outcome], user, resetFunction: () => { called.value = value; }};
  return made;
}

/** @type {(visit: Visit, origin: unknown, first: SentCall, parameters: string[], users: string[]) => void} Shows the form that was made from `origin`, or else a new one. */
function showForm(visit, origin, first, parameters, users) {
  if (visit.isOver) return;
  const name = JSON.stringify(origin);
  const form = forms.get(name) ?? callForm(visit, first, parameters);
  forms.delete(name);
  forms.set(name, form);
  if (forms.size > MAX_KEPT_FORMS) forms.delete([...forms.keys()][0]);
  form.visit = visit;
  shownForm = form;
  offerUsers(form.user, users, form.user.value || first.user);
  visit.fill('detail', name, () => form.elements);
}

/** @param {Visit} visit */
export async function showCallForm(visit) {
  const {chaincodes, chaincode} = /** @type {Chaincodes} */ (await visit.ask('chaincodes', {chaincode: visit.query.chaincode}));
  visit.fill('tools', chaincodes, () => [choice('Chaincode', optionsOf(chaincodes), chaincode, (value) => visit.address('call', {chaincode: value}))]);
  if (chaincode === '') throw new Error('This channel has no chaincode.');
  const {users, peers} = /** @type {Users} */ (await visit.ask('users', {}));
  // The metadata would wait for a build. A peer that is slow or unavailable is asked again at the next poll.
  const state = visit.builds[chaincode]?.state ?? 'current';
  const kept = declaredFunctions.get(chaincode);
  if (state === 'building' && !kept) throw new Error(`Waiting for the build of ${chaincode}\u2026`);
  const declared = state !== 'current' && kept ? kept : await visit.ask('metadata', {chaincode}).then(functionsOf).catch((error) => {
    visit.hasError = error.cause === 503 && state === 'current';
    return visit.hasError && !kept ? Promise.reject(error) : kept;
  });
  if (declared) declaredFunctions.set(chaincode, declared);
  const called = [...calls.values()].filter((call) => call.chaincode === chaincode && call.state !== 'failed');
  const functions = declared ?? [...new Map(called.map((call) => [call.function, {name: call.function, parameters: call.arguments.map((_, i) => `argument ${i + 1}`), evaluates: call.kind === 'query'}])).values()];
  const past = calls.get(Number(visit.query.repeat));
  const chosen = functions.find(({name}) => name === (past?.function ?? visit.query.function ?? name));
  visit.fill('list', functions, () => [functions.length === 0 ? note('Type the name of a function into the form.')
    : make('div', {onclick: () => forms.forEach((form) => form.resetFunction())}, // A click on a function leads to a form that calls it.
      table([{title: 'Function', className: 'grow', cell: (one) => span('wraps', one.name, span('muted', `(${one.parameters.join(', ')})`))}],
        functions, (one) => visit.address('call', {chaincode, function: one.name}), chosen))]);
  visit.fill('pages', !declared, () => [!declared && span('muted', 'The chaincode has given no metadata, so only functions that were called are listed.')]);
  /** @type {CallInput} */
  const input = visit.query.repeat ? await request('input', {number: visit.query.repeat})
    : {arguments: [toBase64(chosen?.name ?? ''), ...(chosen?.parameters ?? []).map(() => '')], transient: {}, init: false};
  const names = users.map(({name, mspId}) => `${name} (${mspId})`);
  const user = past ? names.find((name, i) => name === past.creator.replace(`@${users[i].domain} (`, ' (')) ?? '' : names.find((name) => name === lastUser) ?? names[0];
  // Transient data goes to the same organisations as before.
  const endorsers = past && Object.keys(input.transient).length > 0 ? [...new Set(past.peers.map((peer) => peers[peer]))] : [];
  const submit = past ? past.kind !== 'query' && past.state !== 'answered' : !chosen?.evaluates;
  // Each call of a chaincode without metadata may change the first function, which must not take the form away.
  const origin = [visit.channel, chaincode, visit.query.repeat, declared || past ? input : visit.query.function, declared && chosen?.parameters];
  showForm(visit, origin, {...input, chaincode, user, mspId: '', endorsers, submit}, chosen?.parameters ?? [], names);
}
