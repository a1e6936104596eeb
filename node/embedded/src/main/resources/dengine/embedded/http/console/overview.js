// The overview: charts and the table of members.

import {charts} from './charts.js';
import {cluster, connected, samples} from './cluster.js';
import {badge, card, h, message, table} from './dom.js';
import {duration, size} from './format.js';
import {live} from './live.js';

const role = member => member.silent ? badge(member.silent, 'bad') : [
  badge(member.role, member.id === cluster.leader ? 'accent' : 'quiet'),
  !['voter', 'learner'].includes(member.standing) && badge(member.standing),
  member.draining && badge('drained'),
];

const data = ({dataBytes: value, dataLimitBytes: max}) => max > 0
  ? [h('meter', {max, value, high: 0.8 * max, optimum: 0, 'aria-label': 'Quota used'}),
    `${size(value)} of ${size(max)}`]
  : size(value);

const state = member => !connected ? badge('unknown')
  : badge(member.state, member.alarming ? 'bad' : member.agrees ? 'good' : 'quiet');

/** Only the leader knows, and only once the member has confirmed an entry to it. */
const lag = member => member.id === cluster.leader ? 0 : member.lag ?? 'unknown';

const contact = ({heardMillis: millis}) =>
  millis !== undefined && (millis < 1000 ? 'now' : `${duration(millis)} ago`);

const COLUMNS = [
  ['Node', member => h('strong', member.id)],
  ['Address', member => member.address],
  ['Role', role],
  ['Lag', lag, '.number'],
  ['Last contact', contact, '.number'],
  ['Watches', member => member.watches, '.number'],
  ['Data', member => !member.silent && data(member)],
  ['Release', member => member.release || 'unknown'],
  ['State', state],
];

const STORE_COLUMNS = ['Watches', 'Data'];

const columns = () => COLUMNS.filter(([name]) => cluster.hasStore || !STORE_COLUMNS.includes(name));

const PLACEMENT = [
  ['Zone', member => member.zone],
  ['Priority', member => member.priority, '.number'],
];

const BACKUP_TONES = {scheduled: 'good', unknown: 'quiet'};

const BACKUPS = [
  ['Node', backup => h('strong', backup.id)],
  ['State', ({state}) => connected ? badge(state, BACKUP_TONES[state] ?? 'bad')
    : badge('unknown')],
  ['Details', backup => backup.details, '.text'],
];

export const overview = () => [
  h('div.bar', h('h1', 'Overview'), live(async () => h('span.quiet',
    `Cluster ${cluster.cluster}, seen from node ${cluster.node}; `,
    cluster.leader ? `node ${cluster.leader} is the leader in term ${cluster.term}`
      : cluster.hasLeader ? 'no status from the leader' : 'no leader'))),
  live(async () => charts(samples)),
  card('Members', live(async () => [
    table(columns().concat(cluster.hasPlacements ? PLACEMENT : []), cluster.members, 'No members yet.'),
    h('p.quiet', [cluster.tolerance, ...cluster.versionLines].join(' ')),
    cluster.zoneWarnings.map(warning => h('p.bad', `Warning: ${warning}.`)),
    cluster.members.map(({id, warnings = []}) =>
      warnings.map(warning => h('p.bad', `Node ${id}: `, message(warning)))),
  ])),
  card('Backups', live(async () =>
    table(BACKUPS, cluster.backups, 'No member reports scheduled backups.'))),
];
