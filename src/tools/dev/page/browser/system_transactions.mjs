// The details of Fabric's own transactions: chaincode definitions and configuration updates.
import {code, counted, make, span} from './elements.mjs';

/** @type {(collection: CollectionDefinition) => HTMLElement} The names are those of a collections file. */
const collectionText = ({name, ...settings}) => span('', span('key', name), ...Object.entries(settings).map(([setting, value]) =>
  make('div', {}, span('muted', `${setting} `), code(typeof value === 'object' ? Object.values(value).join() : String(value)))));

/** @type {(transaction: Transaction) => [string, ...import('./elements.mjs').Content[]][]} */
export function systemFacts({definition, update}) {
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
export const configurationChanges = ({update}) => (!update?.changes.length ? [] : [
  make('h3', {}, counted(update.changes.length, 'change'), Boolean(update.leftOut) && `, and ${update.leftOut} that are left out`),
  ...update.changes.map(({path, removed, added}) => make('div', {className: 'change'}, path,
    ...removed.map((text) => make('del', {}, code(`\u2212 ${text}`))), ...added.map((text) => make('ins', {}, code(`+ ${text}`)))))]);
