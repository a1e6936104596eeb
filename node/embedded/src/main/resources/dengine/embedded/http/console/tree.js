// Browses and searches keys, one folder at a time. Never loads a value.

import {get} from './api.js';
import {fromWire, label, toWire} from './bytes.js';
import {cluster} from './cluster.js';
import {badge, button, card, code, h, table} from './dom.js';
import {createKey} from './editor.js';
import {count, number} from './format.js';
import {live} from './live.js';
import {breadcrumbs, keyLink, link, pager, parentOf, searchForm, segments} from './routes.js';

/** A prefix such as `team-a` ends inside a name, and lists only a part of its folder. */
const folderOf = prefix => /.\/$/s.test(prefix) ? prefix : parentOf(prefix);

const title = prefix => !prefix ? 'Keys'
  : label(segments(prefix).at(-1)) + (prefix === folderOf(prefix) ? '' : '*');

function name(row, prefix) {
  const key = fromWire(row.key);
  const text = code(label(key.slice(folderOf(prefix).length) || key));
  return 'count' in row
    ? link('keys', {prefix: key}, text, '.folder')
    : [link('key', {key}, text, '.leaf'), row.lease && [' ', badge('leased')]];
}

async function listing({prefix, search, from}) {
  const page =
    await get('tree', {prefix: toWire(prefix), search: toWire(search), from: toWire(from)});
  const scope = cluster.readable ? ' that you can read' : '';
  const summary = `${search && `${number(page.rows.length)} shown of `}${count(page.total, 'key')}${scope}`;
  const columns = [
    ['Name', row => name(row, prefix), '.text'],
    ['Keys', row => 'count' in row && number(row.count), '.number'],
    ['Revision', row => row.modRevision, '.number'],
  ];
  return [
    pager(summary, 'keys', {prefix, search, from}, page.next && fromWire(page.next)),
    table(columns, page.rows, page.next ? 'No matches so far. Choose Next to search further.'
      : search ? `No keys${scope} match.` : `No keys here${scope}.`),
  ];
}

function readable(ranges) {
  const shortcut = ({name, prefix, key}) =>
    prefix ? link('keys', {prefix: fromWire(prefix)}, `${label(fromWire(prefix))}*`)
      : key ? keyLink(fromWire(key)) : name;
  return h('p.quiet', ranges.length === 0 ? 'Your roles do not allow you to read any keys.'
    : ['You can read ', ranges.map(range => badge(shortcut(range)))]);
}

export function treeView({prefix = '', search = '', from = ''}) {
  const folder = folderOf(prefix);
  return [
    prefix && breadcrumbs(prefix),
    h('div.bar', h('h1', title(prefix)),
      cluster.writes && button('New key', () => createKey(prefix), '.primary')),
    searchForm('keys', {prefix, search}, 'search', 'Search key names (press /)'),
    cluster.readable && readable(cluster.readable),
    card('', live(() => listing({prefix, search, from}))),
    search && h('p.quiet', 'Deleted keys are not listed. Open the history of ',
      keyLink(search.startsWith(folder) ? search : folder + search), '.'),
  ];
}
