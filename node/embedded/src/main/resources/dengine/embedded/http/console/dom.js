// Builds elements. Strings always become text nodes, so stored data is never parsed as HTML. Their
// hidden characters are escaped; pass a `Text` node to keep them.

import {reveal} from './bytes.js';

const present = children => children.flat(Infinity).filter(child => child || child === 0)
  .map(child => typeof child === 'string' ? reveal(child) : child);

/** `h('a.button', {href}, 'Next')`. Attributes are optional; `on…` attributes are listeners. */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = ['svg', 'path'].includes(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);
  element.classList.add(...classes);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else {
      element.setAttribute(name, value);
    }
  }
  return fill(element, children);
}

export function fill(element, ...children) {
  element.replaceChildren(...present(children));
  return element;
}

const COPY_MILLIS = 5000;
let selectedAt = 0;
document.addEventListener('selectionchange', () => selectedAt = performance.now());

/**
 * Like `fill`, for live content. Keeps the focus, briefly waits for text to be copied, and waits
 * for as long as something is unfolded. Returns false if it has kept outdated content.
 */
export function update(element, ...children) {
  const next = fill(element.cloneNode(), children);
  const selection = getSelection();
  const copying = !selection.isCollapsed && element.contains(selection.anchorNode) &&
    performance.now() - selectedAt < COPY_MILLIS;
  if (next.isEqualNode(element)) {
    return true;
  }
  if (copying || element.querySelector('details[open]')) {
    return false;
  }
  const focused = element.contains(document.activeElement) && document.activeElement;
  fill(element, [...next.childNodes]);
  if (focused) {
    const links = [...element.querySelectorAll('a, summary, button')];
    const same = links.find(link => link.href && link.href === focused.href) ??
      links.find(link => link.textContent === focused.textContent);
    same?.focus({preventScroll: true});
  }
  return true;
}

/**
 * Each column is `[heading, row => content, '.class']`. Wide tables stack on narrow screens.
 * A column with users' text needs a class: a `.name` is one element, which stays on one line unless
 * it is long, and a `.text` takes the remaining width.
 */
export function table(columns, rows, whenEmpty) {
  if (rows.length === 0) {
    return h('p.empty', whenEmpty);
  }
  return h('div.wide', h(columns.length > 3 ? 'table.stacked' : 'table',
    h('thead', h('tr', columns.map(([name, , style = '']) => h(`th${style}`, name)))),
    h('tbody', rows.map(row => h('tr', columns.map(([name, content, style = '']) =>
      h(`td${style}`, {'data-label': name}, content(row))))))));
}

export const card = (title, ...children) => h('section.card', title && h('h2', title), children);
export const badge = (text, tone = 'quiet') => h(`span.badge.${tone}`, text);

/** A key, a name or JSON. If it must wrap, it prefers to do so after a separator. */
export const code = text =>
  h('code', text.split(/(?<=[/,@]|":|\.(?=\p{L}))/u).map((part, i) => [i > 0 && h('wbr'), part]));

/** A message of the node, whose `dengine …` commands are set as code. */
export const message = text =>
  text.split(/`(dengine [^`]*)`/).map((part, i) => i % 2 ? code(part) : part);

export const error = text => h('p.error', {role: 'alert'}, message(text));
export const button = (text, onclick, style = '') =>
  h(`button${style}`, {type: 'button', onclick}, text);
export const searchInput = (name, label, value) => h('input', {
  name, value, 'type': 'search', 'aria-label': label, 'placeholder': label,
  'autocapitalize': 'off', 'spellcheck': false,
});
export const facts = all => h('dl.card', Object.entries(all).map(
  ([name, value]) => h('div', h('dt', name), h('dd', value))));

export function toast(text) {
  const note = h('span', text);
  fill(document.getElementById('toast'), note);
  setTimeout(() => note.remove(), 4000);
}
