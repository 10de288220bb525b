// Shows values with the fields in which they differ from earlier ones.
import {code, count, indented, make, span} from './elements.mjs';

const MAX_CHANGED_FIELDS = 20;
const MAX_INLINE_CHARACTERS = 60;

/** @type {(text: string) => Map<string, string> | undefined} Returns the texts in a JSON object or array by their paths. */
function fieldsOf(text) {
  /** @type {Map<string, string>} */
  const fields = new Map();
  /** @type {(path: string, value: string | object) => void} */
  const add = (path, value) => {
    if (typeof value === 'string') return void fields.set(path, value);
    if (path !== '' && Object.keys(value).length === 0) fields.set(path, JSON.stringify(value));
    for (const [name, inner] of Object.entries(value)) {
      add(Array.isArray(value) || !/^"\w+"$/.test(name) ? `${path}[${name}]` : `${path}${path && '.'}${name.slice(1, -1)}`, inner);
    }
  };
  try {
    if (!(JSON.parse(text) instanceof Object)) return undefined;
  } catch {
    return undefined;
  }
  // Each name and scalar is parsed as a string of its own text, so that large numbers keep their digits.
  add('', JSON.parse(text.replace(/"(?:[^"\\]|\\.)*"|[\w.+-]+/g, (token) => JSON.stringify(token))));
  return fields;
}

/** @type {(removed: string[], added: string[]) => HTMLElement[]} */
export const changeLines = (removed, added) => [...removed.map((text) => make('del', {}, code(`\u2212 ${text}`))), ...added.map((text) => make('ins', {}, code(`+ ${text}`)))];

/** @type {(value: string, title: Content, open?: boolean) => HTMLElement} */
const foldedValue = (value, title, open = false) => make('details', {className: 'value', open}, make('summary', {}, title), make('pre', {}, indented(value)));

/** @type {(value: string, open?: boolean) => HTMLElement} Long JSON is indented, and folded to one line unless `open`. Other values are broken at their commas. */
export function valueText(value, open = false) {
  if (value.length > MAX_INLINE_CHARACTERS && fieldsOf(value)) return foldedValue(value, code(value), open);
  return make('code', {}, ...value.split(/(?<=,)/).flatMap((part) => [part, make('wbr', {})]));
}

/** @type {(value: string, before?: string, open?: boolean) => Content[]} Returns the changed fields and then the folded value, or else only the value. */
export function changedValue(value, before = '', open = false) {
  const old = fieldsOf(before);
  const now = old && fieldsOf(value);
  if (!old || !now) return [valueText(value, open)];
  const paths = [...new Set([...old.keys(), ...now.keys()])].filter((path) => old.get(path) !== now.get(path));
  /** @type {(fields: Map<string, string>, path: string) => string[]} */
  const line = (fields, path) => (fields.has(path) ? [`${path}: ${fields.get(path)}`] : []);
  return [...paths.slice(0, MAX_CHANGED_FIELDS).flatMap((path) => changeLines(line(old, path), line(now, path))),
    paths.length === 0 && span('muted', ' No field has changed.'),
    paths.length > MAX_CHANGED_FIELDS && span('muted', `and ${count(paths.length - MAX_CHANGED_FIELDS)} more`),
    foldedValue(value, 'Whole value')];
}
