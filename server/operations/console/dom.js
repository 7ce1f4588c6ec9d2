// Elements and how values are told. What users typed goes in as text only.

const SVG = 'http://www.w3.org/2000/svg';

/**
 * @param {Child} child
 * @returns {(Node|string)[]}
 */
function flatten(child) {
  if (Array.isArray(child)) return child.flatMap(flatten);
  return child === null || child === undefined ? [] : [child];
}

/**
 * @template {Element} Filled
 * @param {Filled} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      element.addEventListener(name.slice(2),
                               /** @type {EventListener} */ (value));
    } else if (value !== false && value !== undefined) {
      element.setAttribute(name, value === true ? '' : String(value));
    }
  }
  element.append(...flatten(children));
  return element;
}
/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export const make = (tag, attributes = {}, ...children) =>
  fill(document.createElement(tag), attributes, children);
/**
 * @param {string} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export const draw = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS(SVG, tag), attributes, children);

// The element of the page that matches, which must be there and of that type.
/**
 * @template {Element} Found
 * @param {string} selector
 * @param {new () => Found} type
 */
export function find(selector, type) {
  const found = document.querySelector(selector);
  if (found instanceof type) return found;
  throw new TypeError(`the page has no ${selector}`);
}

// Has a place show other content, and touches only what differs: the focus, a
// selection and what a screen reader is at stay. Content that is shown anew has
// no listeners.
/**
 * @param {Element} place
 * @param {Node[]} content
 */
export function show(place, ...content) {
  const old = [...place.childNodes];
  content.forEach((fresh, i) => {
    if (i < old.length) become(old[i], fresh);
    else place.append(fresh);
  });
  for (const node of old.slice(content.length)) node.remove();
}
/**
 * @param {ChildNode} old
 * @param {Node} fresh
 */
function become(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  const is_same = old.nodeName === fresh.nodeName && old instanceof Element &&
                  fresh instanceof Element &&
                  old.getAttribute('href') === fresh.getAttribute('href');
  if (!is_same) return old.replaceWith(fresh);
  for (const name of old.getAttributeNames()) {
    if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of fresh.attributes) old.setAttribute(name, value);
  show(old, ...fresh.childNodes);
}

/**
 * @template Row
 * @param {string} caption
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 * @param {string} [nothing] Shown when there are no rows.
 */
export function table(caption, columns, rows, nothing) {
  if (rows.length === 0) return make('p', {class: 'quiet'}, nothing);
  return make('div', {class: 'scroll'}, make('table', {},
    make('caption', {}, caption),
    make('thead', {}, make('tr', {}, columns.map(([title, , number]) =>
      make('th', {scope: 'col', class: number && 'number'}, title)))),
    make('tbody', {}, rows.map((row) => make('tr', {},
      columns.map(([, cell, number]) =>
        make('td', {class: number && 'number'}, cell(row))))))));
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
/** @param {number|string} value */
export function bytes(value) {
  let number = Number(value);
  let unit = 0;
  for (; number >= 1024 && unit < UNITS.length - 1; ++unit) number /= 1024;
  return `${number.toFixed(unit === 0 || number >= 100 ? 0 : 1)} ${UNITS[unit]}`;
}
/** @param {number|string} value */
export const count = (value) => Number(value).toLocaleString('en');
/**
 * @param {number|string} value
 * @param {string} thing
 */
export const counted = (value, thing) =>
  `${count(value)} ${thing}${Number(value) === 1 ? '' : 's'}`;
/** @param {number|string|null|undefined} ms */
export function duration(ms) {
  if (ms === null || ms === undefined) return '–';
  const seconds = Number(ms) / 1000;
  if (seconds < 1) return `${Math.round(Number(ms))} ms`;
  if (seconds < 120) return `${seconds.toFixed(1)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}
/** @param {number|string} text */
export const time = (text) => new Date(text).toLocaleString();
