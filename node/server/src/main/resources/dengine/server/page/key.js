// One key: its value, revisions, lease and history.

import {get} from './api.js';
import {label, toWire} from './bytes.js';
import {button, card, error, facts, fill, h} from './dom.js';
import {deleteKey, editKey} from './editor.js';
import {duration} from './format.js';
import {breadcrumbs, leaseLink, reload, segments} from './routes.js';
import {valueView} from './value.js';

/** An earlier version, whose value is loaded when it is opened. */
function version(key, {version, modRevision: revision}) {
  const content = h('div');
  const ontoggle = async event => event.target.open && fill(content,
    await get('key', {key: toWire(key), revision}).then(valueView, cause => error(cause.message)));
  return h('details', {ontoggle},
    h('summary', `Version ${version}`, h('span.quiet', ` at revision ${revision}`)), content);
}

/** The versions that precede `entry`. */
async function history(key, entry) {
  const page = entry.version === 1 ? {versions: []}
    : await get('history', {key: toWire(key), revision: entry.modRevision - 1});
  const oldest = page.versions.at(-1) ?? entry;
  const loadMore = async () => {
    fill(rest, await history(key, oldest).catch(failure => error(failure.message)));
    rest.querySelector('summary')?.focus();
  };
  const rest = h('div',
    page.compacted ? h('p.quiet', 'Earlier versions are not in this node’s history.')
      : oldest.version === 1 ? h('p.quiet', `Created at revision ${oldest.modRevision}.`)
        : button('Older versions', loadMore));
  return [page.versions.map(one => version(key, one)), rest];
}

export async function keyView({key = ''}) {
  const heading = (...actions) => [breadcrumbs(key),
    h('div.bar', h('h1', label(segments(key).at(-1) ?? '')), button('Refresh', reload), actions)];
  let entry;
  try {
    entry = await get('key', {key: toWire(key)});
  } catch (failure) {
    return [heading(), card('', error(failure.message))];
  }
  return [
    heading(!entry.readOnly && [
      button('Delete', () => deleteKey(key, entry), '.danger'),
      'value' in entry && button('Edit', () => editKey(key, entry), '.primary'),
    ]),
    entry.readOnly && h('p.quiet', `Read-only: ${entry.readOnly}.`),
    facts({
      'Version': entry.version,
      'Modified at revision': entry.modRevision,
      'Created at revision': entry.createRevision,
      'Lease': leaseLink(entry.lease) ?? 'None',
      'Expires': entry.ttlMillis ? `In ${duration(entry.ttlMillis)}` : 'Never',
    }),
    card('Value', valueView(entry)),
    card('History', await history(key, entry).catch(failure => error(failure.message))),
  ];
}
