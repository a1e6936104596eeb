// Links between views, such as `#/keys?prefix=/app/`. Parameters are byte strings.

import {decodeText, fromText, hex, label} from './bytes.js';
import {code, h, searchInput} from './dom.js';

const encode = bytes => bytes.replace(/[^\w./:-]/g, byte => `%${hex(byte)}`);
const decode = text =>
  text.replace(/%([\da-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)));

export function href(view, parameters = {}) {
  const query = Object.entries(parameters).filter(([, value]) => value)
    .map(([name, value]) => `${name}=${encode(value)}`).join('&');
  return `#/${view}${query && '?'}${query}`;
}

export function currentRoute() {
  const hash = location.hash || '#/overview';
  if (!hash.startsWith('#/')) { // A link may hold only a prefix of keys.
    return {view: 'keys', parameters: {prefix: decode(hash.slice(1))}};
  }
  const pairs = [...hash.matchAll(/[?&](\w+)=([^&]*)/g)];
  return {
    view: hash.slice(2).split('?')[0],
    parameters: Object.fromEntries(pairs.map(([, name, value]) => [name, decode(value)])),
  };
}

export const reload = () => dispatchEvent(new Event('popstate'));

export function go(view, parameters) {
  if (location.hash !== href(view, parameters)) {
    history.pushState(null, '', href(view, parameters));
  }
  reload();
}

export const link = (view, parameters, text, style = '') =>
  h(`a${style}`, {href: href(view, parameters)}, text);
export const keyLink = key => link('key', {key}, code(label(key)));
export const serviceLink = (name, text = name) => link('service', {service: fromText(name)}, text);
export const leaseLink = id => id && link('lease', {id}, h('code', id));

/** Splits after each slash. As on the server, a leading slash belongs to the first segment. */
export const segments = key => key.split(/(?<=.\/)/s);

export const parentOf = key => segments(key).slice(0, -1).join('');

/** Links to the folders above a key or folder. */
export function breadcrumbs(key) {
  const parts = segments(key).slice(0, -1);
  return h('nav.crumbs', {'aria-label': 'Parent folders'}, link('keys', {}, 'Keys'),
    parts.map((part, i) => link('keys', {prefix: parts.slice(0, i + 1).join('')}, label(part))));
}

/** A form that opens the first page of a view, with the user's text as the parameter `name`. */
export function searchForm(view, parameters, name, placeholder) {
  const input = searchInput(name, placeholder, decodeText(parameters[name]));
  const onsubmit = event => {
    event.preventDefault();
    go(view, {...parameters, [name]: fromText(input.value), from: ''});
  };
  input.maxLength = 1024; // It has to fit into a request's URL.
  return h('form.bar', {role: 'search', onsubmit}, input, h('button', 'Search'));
}

/** The start of the page before each page visited. The server only pages forward. */
const previous = new Map();

export function pager(summary, view, parameters, next) {
  const page = (from, text) => link(view, {...parameters, from}, text, '.button');
  if (next) {
    previous.set(href(view, {...parameters, from: next}), parameters.from);
  }
  const before = previous.get(href(view, parameters));
  return h('div.bar', h('span.quiet', summary),
    parameters.from && before !== '' && page('', 'First'),
    before !== undefined && page(before, 'Previous'),
    next && page(next, 'Next'));
}
