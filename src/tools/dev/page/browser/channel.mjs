// The views of a channel's chaincodes and members.
import {code, count, counted, facts, make, note, span} from './elements.mjs';

/** @type {(collection: Collection) => HTMLElement} */
function collectionSummary({name, policy, blockToLive, memberOnlyRead, memberOnlyWrite}) {
  const members = new Set([...policy.matchAll(/'([^']*)\.\w+'/g)].map(([, mspId]) => mspId));
  const limited = [memberOnlyRead && 'read', memberOnlyWrite && 'write'].filter(Boolean).join(' and ');
  return span('', span('key', name), ' for ', make('span', {title: policy}, [...members].join(', ') || policy),
    make('div', {className: 'muted'}, `Values stay for ${blockToLive === 0 ? 'ever' : counted(blockToLive, 'block')}.`, limited && ` Only members ${limited}.`));
}

/** @type {(indexes: Indexes | undefined) => Content[]} */
function indexSummaries(indexes) {
  if (indexes === undefined) return [];
  if (!indexes.rows?.length) return [indexes.rows ? 'none' : 'none; they need --couchdb, and the chaincode at this peer'];
  return indexes.rows.map(({name, fields, collection}) => span('', span('key', name), ' on ', code(fields.join(', ')), collection && ` in ${collection}`));
}

/** @param {Visit} visit */
export async function showDefinitions(visit) {
  for (const region of /** @type {const} */ (['tools', 'pages', 'detail'])) visit.fill(region, null, () => []);
  const {chaincodes} = /** @type {{chaincodes: Definition[]}} */ (await visit.ask('definitions', {}));
  /** @type {Indexes[]} A peer does not list its indexes over the network. */
  const indexes = visit.overview.explorer ? [] : await Promise.all(chaincodes.map(({name}) => visit.ask('indexes', {chaincode: name})));
  visit.fill('list', [chaincodes, indexes], () => [chaincodes.length === 0 && note('This channel has no chaincode.'),
    ...chaincodes.map(({name, committed: {version, sequence, policy, collectionDetails = [], approvals}}, i) => make('article', {}, make('h2', {}, name), facts([
      ['Version', `${version}, sequence ${sequence}`], ['Policy', code(policy)],
      ['Collections', ...collectionDetails.map(collectionSummary)], ['Indexes', ...indexSummaries(indexes[i])],
      ['Approved by', Object.keys(approvals).filter((mspId) => approvals[mspId]).join(', ')]])))]);
}

/** @param {Visit} visit */
export async function showMembers(visit) {
  for (const region of /** @type {const} */ (['tools', 'pages', 'detail'])) visit.fill(region, null, () => []);
  const {rows, consensus, discoveryError} = /** @type {Members} */ (await visit.ask('members', {}));
  const absent = discoveryError === undefined ? 'none that this peer knows' : `unknown, because discovery has failed: ${discoveryError}`;
  visit.fill('list', [rows, absent], () => rows.map(({mspId, peers, anchors = ['none'], orderers}) => make('article', {}, make('h2', {}, mspId),
    facts(orderers ? [['Orderers', ...orderers], ['Consensus', consensus]] : [['Anchor peers', ...anchors],
      ['Live peers', ...peers?.map(({endpoint, height}) => `${endpoint || 'no external endpoint'}, height ${count(height)}`) ?? [absent]]]))));
}
