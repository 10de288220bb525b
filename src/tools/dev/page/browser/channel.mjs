// The views of a channel's chaincodes and members.
import {code, count, facts, make, note} from './elements.mjs';

/** @param {Visit} visit */
export async function showDefinitions(visit) {
  for (const region of /** @type {const} */ (['tools', 'pages', 'detail'])) visit.fill(region, null, () => []);
  const {chaincodes} = /** @type {{chaincodes: Definition[]}} */ (await visit.ask('definitions', {}));
  visit.fill('list', chaincodes, () => [chaincodes.length === 0 && note('This channel has no chaincode.'),
    ...chaincodes.map(({name, committed: {version, sequence, policy, collections, approvals}}) => make('article', {}, make('h2', {}, name), facts([
      ['Version', `${version}, sequence ${sequence}`], ['Policy', code(policy)], ['Collections', ...collections],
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
