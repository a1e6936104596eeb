// The console's entry point: shows the view that the URL names, and handles keyboard shortcuts.

import {accessView} from './access.js';
import {failedEventsView, timersView} from './backlog.js';
import {cluster, followCluster} from './cluster.js';
import {removeDialogs} from './dialog.js';
import {button, card, error, fill, h} from './dom.js';
import {keyView} from './key.js';
import {leasesView, leaseView} from './leases.js';
import {loaded, recovering} from './live.js';
import {locksView} from './locks.js';
import {overview} from './overview.js';
import {currentRoute, href, reload} from './routes.js';
import {rowsView} from './rows.js';
import {indexProblemsView, servicesView, serviceView} from './services.js';
import {treeView} from './tree.js';

/** Each view, with the section of the navigation that it belongs to. */
const VIEWS = new Map([
  ['overview', [overview, 'overview']],
  ['keys', [treeView, 'keys']],
  ['key', [keyView, 'keys']],
  ['leases', [leasesView, 'leases']],
  ['lease', [leaseView, 'leases']],
  ['locks', [locksView, 'locks']],
  ['access', [accessView, 'access']],
  ['services', [servicesView, 'services']],
  ['service', [serviceView, 'services']],
  ['rows', [rowsView, 'services']],
  ['timers', [timersView, 'services']],
  ['failed', [failedEventsView, 'services']],
  ['problems', [indexProblemsView, 'services']],
]);

/** A replica has no keys, and the node's settings may hide keys and services. */
const isShown = section =>
  section === 'overview' || (section === 'services' ? cluster.showsServices : cluster.showsKeys);

const main = document.querySelector('main');

const errorPage = failure => card(failure.status === 403 ? 'Access denied' : 'Cannot show this page',
  error(failure.message), button('Retry', reload));

/** Returns the view's element, once it has all its content. */
async function showView() {
  const {view, parameters} = currentRoute();
  const [render, section] = VIEWS.get(VIEWS.has(view) && isShown(VIEWS.get(view)[1]) ? view : 'overview');
  for (const tab of document.querySelectorAll('header a')) {
    tab.ariaCurrent = tab.hash === href(section) ? 'page' : null;
  }
  // Each view gets its own element, so a late response cannot replace a newer view.
  const content = h('div', h('p.empty', 'Loading…'));
  fill(main, content);
  fill(content, await recovering(async () => render(parameters), errorPage));
  await loaded(content);
  return content;
}

// The browser would restore the position before the view has loaded, when it is still too short.
history.scrollRestoration = 'manual';
const scrollPositions = new Map();
let shown = {};

async function navigate() {
  if (!removeDialogs()) {
    history.pushState('visited', '', shown.hash || '#');
    return;
  }
  if (shown.isComplete) {
    scrollPositions.set(shown.hash, scrollY);
  }
  if (shown.hash !== undefined) { // After the first load, the Tab key starts at the navigation.
    main.focus({preventScroll: true});
  }
  const next = shown = {hash: location.hash};
  const top = history.state === 'visited' && scrollPositions.get(next.hash);
  history.replaceState('visited', '');
  scrollTo(0, 0);
  const content = await showView();
  next.isComplete = true;
  if (top && content.isConnected && scrollY === 0) {
    scrollTo(0, top);
  }
  if (!top) { // A link may name one card of a view.
    [...content.querySelectorAll('.card > h2')]
      .find(title => title.textContent === currentRoute().parameters.card)
      ?.parentNode.scrollIntoView({block: 'end'});
  }
}

addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest('input, select, dialog')) {
    return;
  }
  const rows = [...main.querySelectorAll('td:first-child a')];
  const at = rows.indexOf(event.target);
  const target = {
    '/': main.querySelector('input[type=search]'),
    ArrowDown: rows[at + 1],
    ArrowUp: rows[at - 1],
  }[event.key];
  if (target) {
    event.preventDefault();
    target.focus();
  }
});

await new Promise(followCluster);
[...document.querySelectorAll('header a')].filter(tab => !isShown(tab.hash.slice(2)))
  .forEach(tab => tab.remove());
// Firefox omits some `hashchange` events if the page's URL has credentials.
addEventListener('popstate', navigate);
navigate();
