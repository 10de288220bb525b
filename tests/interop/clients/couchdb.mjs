// The writes and queries of cases/couchdb.sh. The endpoint is a peer of Org2MSP, and the helper is the control in Org1MSP.
// Each has a collection of its own with the same content, so no other peer can supply what a switch has lost.
import { committed, openFabricNetwork, openGateway } from './clients.mjs';
import { expect, readOptions, runChecks } from './common.mjs';

const checks = {
  write: { what: 'adds the keys of a round, and changes, deletes and purges some of this round and the last', run: write },
  compare: { what: 'asks endpoint and helper the same 100 queries', run: compare },
};
const options = readOptions('couchdb.mjs', checks, {
  round: ['ROUND', '1', 'number of the latest round of writes'],
  index: ['INDEX', 'size', "field of the chaincode's newest index"],
});
const round = Number(options.round);
const KEYS = 10;
const OWNERS = ['ann', 'Bob', 'éva'];
const each = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const key = (of, i) => `r${of}-${i}`;
// The members are sorted, because otherwise the answer of GetState depends on each peer's cache.
const value = (i) => JSON.stringify({ age: (i * 3 + round) % 7, owner: OWNERS[i % 3], price: (i * 7 + round) % 11, round, size: i % 5 });

async function write(scope) {
  const { contract: tested } = await openGateway(scope, options, options.endpoint);
  const { contract: control } = await openGateway(scope, options, options.helper);
  let transactions = 0;
  const submit = async (contract, name, ...args) => {
    const endorsingOrganizations = [contract === tested ? 'Org2MSP' : 'Org1MSP'];
    await committed(await contract.submitAsync(name, { arguments: args, endorsingOrganizations }));
    transactions++;
  };
  const privately = (name, ...args) => [
    submit(control, name, 'own1', ...args),
    ...['own2', 'shared', 'brief'].map((collection) => submit(tested, name, collection, ...args)),
  ];
  const everywhere = (name, ...args) => [submit(tested, name, ...args), ...privately(`${name}pvt`, ...args)];
  await Promise.all([
    ...each(KEYS, (i) => everywhere('put', key(round, i), value(i))),
    everywhere('put', key(round, 'text'), 'not JSON'),
    everywhere('put', key(round, 'unsorted'), '{ "size": 2.50, "owner": "<none>" }'),
  ].flat());
  const change = (of, first) => [
    ...everywhere('put', key(of, first), value(first + 1)),
    ...everywhere('del', key(of, first + 1)),
    ...privately('purgepvt', key(of, first + 2)),
  ];
  await Promise.all([...change(round, 0), ...(round > 1 ? change(round - 1, 3) : [])]);
  return { transactions };
}

function queries(own) {
  const { index } = options;
  // CouchDB refuses to sort without the index, so these queries show that it has the newest one.
  const rich = [
    { selector: { [index]: { $gte: 0 } }, sort: [index] },
    { selector: { [index]: { $lt: 4 } }, sort: [{ [index]: 'desc' }] },
    { selector: { [index]: { $gt: 1 } } },
    { selector: { size: { $gte: 2 } }, sort: ['size'], fields: ['owner', 'size'] },
    { selector: { round } },
    { selector: { owner: { $regex: '^[aB]' } } },
    { selector: { $or: [{ owner: 'éva' }, { round: { $lt: round } }] } },
    { selector: { owner: { $gt: 'ann' } } },
  ].map((query) => JSON.stringify(query));
  const keys = each(7, (i) => key(i < 3 ? round : Math.max(round - 1, 1), i));
  return [
    ...rich.flatMap((query) => [['find', query], ['pages', query, '4']]),
    ...keys.flatMap((name) => [['get', name], ['history', name], ['getpvthash', 'own2', name]]),
    ...each(6, (i) => [['rows', key(1, i), 's', '0'], ['page', key(1, i), 's', '3', '']]).flat(),
    ...[own, 'shared', 'brief'].flatMap((collection) => [
      ...rich.map((query) => ['findpvt', collection, query]),
      ...[...keys, key(round, 'text')].map((name) => ['getpvt', collection, name]),
      ['rowspvt', collection, 'r', 's'],
    ]),
  ];
}

// A gateway could pass a query on to another peer, so the queries go to the endorser itself.
async function answers(scope, endpoint, own) {
  const { contract } = await openFabricNetwork(scope, options, endpoint, { discovery: false });
  const found = [];
  for (const query of queries(own)) {
    found.push(await contract.evaluateTransaction(...query).then(String, (error) => `${endpoint} fails: ${error.message}`));
  }
  return found;
}

async function compare(scope) {
  const [tested, control] = await Promise.all([answers(scope, options.endpoint, 'own2'), answers(scope, options.helper, 'own1')]);
  const differences = queries('own2').flatMap((query, i) => (tested[i] === control[i] ? [] : [`${query.join(' ')}: ${tested[i]}, not ${control[i]}`]));
  expect(differences.length === 0, `${differences.length} of ${tested.length} differ: ${differences.join('; ')}`);
  const empty = control.filter((answer) => /^(0 rows|$)/.test(answer)).length;
  expect(empty < control.length / 2, `${empty} answers are empty`);
  return { equal: tested.length, empty };
}

await runChecks('couchdb', checks, options);
