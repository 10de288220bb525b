// Makes the page's elements. Texts only ever become text nodes, so nothing that users wrote is taken for HTML.

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {...Content} contents
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function make(tag, properties, ...contents) {
  const element = Object.assign(document.createElement(tag), properties);
  for (const content of contents) if (content) element.append(content);
  return element;
}

/** @type {(id: string) => HTMLElement} */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @type {(className: string, ...contents: Content[]) => HTMLElement} */
export const span = (className, ...contents) => make('span', {className}, ...contents);

/** @type {(text: string) => HTMLElement} */
export const code = (text) => make('code', {}, text);

/** @type {(href: string, ...contents: Content[]) => HTMLAnchorElement} */
export const link = (href, ...contents) => make('a', {href}, ...contents);

/** @type {(...contents: Content[]) => HTMLElement} */
export const note = (...contents) => make('p', {className: 'note'}, ...contents);

/** @type {(text: string, onclick: () => unknown, className?: string) => HTMLButtonElement} */
export const button = (text, onclick, className = '') => make('button', {type: 'button', onclick, className}, text);

/** @type {(number: number) => string} */
export const count = (number) => number.toLocaleString('en');

/** @type {(number: number, noun: string) => string} */
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

/** @type {(time: string | number) => string} Returns the local time, with the date unless it is today's. */
export function timeText(time) {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return '';
  const isToday = date.toDateString() === new Date().toDateString();
  return `${isToday ? '' : `${date.toLocaleDateString('sv')} `}${date.toLocaleTimeString('en-GB')}`;
}

/** @type {(creator: string) => string} */
export const shortUser = (creator) => creator.replace(/@\S* /, ' ');

/** @type {(key: string) => HTMLElement} Shows a key with pale separators, so that the parts of a composite key stand out. */
export function keyText(key) {
  return make('code', {className: 'key'}, ...key.split(/(\\[\\0])/).map((part) => (part === '\\0' ? span('muted', part) : part)));
}

/** @type {(value: string) => string} Indents a value that is JSON. It works on the text, because parsing would round large numbers and reorder members. */
export function indented(value) {
  try {
    if (typeof JSON.parse(value) !== 'object') return value;
  } catch {
    return value;
  }
  const deepestIndentation = 20;
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, deepestIndentation))}`;
  return value.replace(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    if (token === '{' || token === '[' || token === ',') return token + line();
    if (token === '}' || token === ']') return line() + token;
    return token === ':' ? ': ' : token.trim();
  });
}

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => Content} cell
 * @property {string} [className]
 */

/**
 * Makes a table whose rows lead to addresses. The first column that grows has the link, for the keyboard. Tab stops at one
 * row, and the arrow keys lead to the others.
 * @template Row
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 * @param {(row: Row) => string | undefined} addressOf
 * @param {Row} [chosen]
 */
export function table(columns, rows, addressOf, chosen) {
  const linked = Math.max(0, columns.findIndex(({className}) => className === 'grow' || className === 'half'));
  const stop = [...rows.filter((row) => row === chosen), ...rows].find((row) => addressOf(row) !== undefined);
  const body = rows.map((row) => {
    const address = addressOf(row);
    const cells = columns.map(({cell, className = ''}, index) => {
      if (index !== linked || address === undefined) return make('td', {className}, cell(row));
      return make('td', {className}, make('a', {href: address, className: 'choice', tabIndex: row === stop ? 0 : -1, ariaCurrent: row === chosen ? 'true' : null}, cell(row)));
    });
    const open = (/** @type {MouseEvent} */ event) => {
      if (address !== undefined && !(event.target instanceof Element && event.target.closest('a'))) location.hash = address;
    };
    return make('tr', {onclick: open}, ...cells);
  });
  const titles = columns.map(({title, className = ''}) => make('th', {className}, title));
  return make('table', {}, make('thead', {}, make('tr', {}, ...titles)), make('tbody', {}, ...body));
}

/** @type {(entries: Fact[]) => HTMLElement} Makes a list of named facts. A name without contents is left out. */
export function facts(entries) {
  return make('dl', {}, ...entries.flatMap(([name, ...contents]) => {
    const given = contents.filter(Boolean);
    return given.length === 0 ? [] : [make('dt', {}, name), ...given.map((content) => make('dd', {}, content))];
  }));
}

// Makes a choice that leads to an address.
/** @type {(name: string, options: [value: string, text: string][], chosen: string, addressOf: (value: string) => string) => HTMLElement} */
export function choice(name, options, chosen, addressOf) {
  const all = options.some(([value]) => value === chosen) ? options : [...options, [chosen, chosen]];
  const select = make('select', {name, ariaLabel: name}, ...all.map(([value, text]) => make('option', {value, selected: value === chosen}, text)));
  select.onchange = () => { location.hash = addressOf(select.value); };
  return make('label', {}, span('', `${name} `), select);
}

/** @type {(names: string[]) => [string, string][]} */
export const optionsOf = (names) => names.map((name) => [name, name]);
