// Shows values with the fields in which they differ from earlier ones.
import {code, count, make, span} from './elements.mjs';

const MAX_CHANGED_FIELDS = 20;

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

/** @type {(value: string, before?: string) => Content[]} A long value is broken at its commas. */
export function changedValue(value, before = '') {
  const whole = make('code', {}, ...value.split(/(?<=,)/).flatMap((part) => [part, make('wbr', {})]));
  const old = fieldsOf(before);
  const now = old && fieldsOf(value);
  if (!old || !now) return [whole];
  const paths = [...new Set([...old.keys(), ...now.keys()])].filter((path) => old.get(path) !== now.get(path));
  /** @type {(fields: Map<string, string>, path: string) => string[]} */
  const line = (fields, path) => (fields.has(path) ? [`${path}: ${fields.get(path)}`] : []);
  return [whole, ...paths.slice(0, MAX_CHANGED_FIELDS).flatMap((path) => changeLines(line(old, path), line(now, path))),
    paths.length === 0 && span('muted', ' No field has changed.'),
    paths.length > MAX_CHANGED_FIELDS && span('muted', `and ${count(paths.length - MAX_CHANGED_FIELDS)} more`)];
}
