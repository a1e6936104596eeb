// The application's services: their commands, queries, tables, indexes, consumers and events.

import {get} from './api.js';
import {decodeText, fromText} from './bytes.js';
import {cluster, connected, samples} from './cluster.js';
import {badge, card, code, facts, h, message, table} from './dom.js';
import {duration, number, size} from './format.js';
import {live, refreshButton} from './live.js';
import {link, serviceLink} from './routes.js';

/** Rates are averages over this many polls. */
const WINDOW = 6;
const MAX_CHARS = 400;

export const json = text => text.length <= MAX_CHARS ? code(text)
  : h('details', h('summary', code(`${text.slice(0, MAX_CHARS / 4)}…`)), h('pre', text));

/** For a search that has found only the `items` after the one that the user wants. */
export const notFound = (noun, property, wanted, items) => h('p.bad', {role: 'status'},
  `No ${noun} has the ${property} `, wanted, '.', items.length > 0 && ` These are the ${noun}s after it.`);

export async function findService(name) {
  const found = (await get('services')).services.find(service => service.name === name);
  if (!found) {
    throw new Error('This node has no such service, or you may not use it.');
  }
  return found;
}

/** The banner says what the trouble is. */
const inTrouble = ({name}) => cluster.members.some(member => member.unhealthyServices?.includes(name));

const explained = (label, why) => [label, h('span.quiet', ' ', message(why))];

/** False if the leader and these members have reported. Silence is no sign of health. */
function unknown(members = []) {
  const silent = members.filter(member => member.silent).map(({id}) => `node ${id}`).join(', ');
  const missing = !connected ? 'the cluster' : !cluster.leader ? 'a leader' : silent;
  return missing !== '' && explained(badge('unknown'), `no status from ${missing}`);
}

const storedSize = ({bytes, estimated}) =>
  bytes === undefined ? '–' : `${estimated ? 'about ' : ''}${size(bytes)}`;

/** False for a service or a table that is in use. */
const disuse = ({dropping, unused}) =>
  dropping ? badge('being dropped') : unused && badge('used by no member');

function state(service) {
  const notes = [
    disuse(service),
    service.paused && badge('paused', 'bad'),
    inTrouble(service) && badge('needs attention', 'bad'),
  ].filter(Boolean);
  return notes.length > 0 ? h('span', ...notes) : unknown(cluster.members) || badge('healthy', 'good');
}

export const servicesView = () => [
  h('div.bar', h('h1', 'Services')),
  card('', live(async () => table([
    ['Service', service => serviceLink(service.name), '.name'],
    ['Newest event', service => number(service.lastEvent), '.number'],
    ['Timers', service => number(service.timers), '.number'],
    ['Size', storedSize, '.number'],
    ['State', state],
  ], (await get('services')).services, 'No services that you can use.'))),
];

/**
 * By how much the counters of a request have risen on all members, and in how many seconds.
 * The `kind` is 'commands' or 'queries'.
 */
function recent(service, kind, name) {
  const [first, last] = [samples.at(-Math.min(WINDOW, samples.length)), samples.at(-1)];
  const counters = (sample, id) => sample.members.find(member => member.id === id)?.[kind]
    ?.find(one => one.service === service && one.command === name);
  const sums = {calls: 0, micros: 0, rejected: 0, failed: 0, seconds: 0};
  for (const {id} of connected ? last.members : []) {
    const [before, now] = [counters(first, id), counters(last, id)];
    if (now) {
      sums.total = (sums.total ?? 0) + now.calls;
    }
    if (before && now && now.calls >= before.calls) { // Otherwise the member has restarted.
      ['calls', 'micros', 'rejected', 'failed'].forEach(key => sums[key] += now[key] - before[key]);
      sums.seconds = (last.receivedAt - first.receivedAt) / 1000;
    }
  }
  return sums;
}

const rate = key => row => row.seconds > 0 ? number(row[key] / row.seconds) : '–';

const requests = (service, kind, title, whenEmpty) => table([
  [title, row => code(row.signature), '.text'],
  ['Calls/s', rate('calls'), '.number'],
  ['Latency', row => row.calls > 0 ? duration(row.micros / row.calls / 1000) : '–', '.number'],
  ['Rejected/s', rate('rejected'), '.number'],
  ['Failed/s', rate('failed'), '.number'],
  ['Since start', row => row.total === undefined ? '–' : number(row.total), '.number'],
], service[kind].map(one => ({...one, ...recent(service.name, kind, one.name)})), whenEmpty);

/** Only the leader knows a consumer's trouble, and its status brings that to every node's page. */
function consumerState(service, {name}) {
  const start = `service ${service.name}: the consumer ${name} `;
  const problems = new Set(cluster.members.flatMap(member => member.serviceProblems ?? [])
    .filter(sentence => sentence.startsWith(start))
    .map(sentence => sentence.slice(start.length).split(';')[0]));
  if (problems.size > 0) {
    const text = [...problems].join('; ');
    const label = /has (failed events|dead letters)/.test(text) ? 'failing' : 'stuck';
    return explained(badge(service.paused ? 'paused' : label, 'bad'), text);
  }
  return service.paused ? badge('paused') : disuse(service) || unknown() || badge('ok', 'good');
}

const failedLink = (service, {name}, total, dead) => total === 0 ? '0'
  : link('failed', {service: fromText(service.name), consumer: fromText(name), dead}, number(total), '.bad');

/** Only an unordered consumer has failed events. */
const failedColumns = service => service.consumers.some(one => one.retries + one.deadLetters > 0) ? [
  ['Retries', consumer => failedLink(service, consumer, consumer.retries, ''), '.number'],
  ['Dead letters', consumer => failedLink(service, consumer, consumer.deadLetters, '1'), '.number'],
] : [];

const consumers = service => table([
  ['Consumer', consumer => h('span', consumer.name), '.name'],
  ['State', consumer => consumerState(service, consumer), '.text'],
  ['Position', consumer => number(consumer.position), '.number'],
  ['Lag', consumer => number(consumer.lag), '.number'],
  ...failedColumns(service),
], service.consumers, 'No consumers.');

const tables = service => table([
  ['Table', ({name}) =>
    link('rows', {service: fromText(service.name), table: fromText(name)}, name), '.name'],
  ['Rows', ({rows}) => number(rows), '.number'],
  ['Size', storedSize, '.number'],
  ['State', one => disuse(one) || 'active'],
], service.tables, 'No tables that you can read.');

const INDEX_TONES = {READY: 'good', FAILED: 'bad', OUT_OF_SPACE: 'bad'};

const indexState = ({state, percentBuilt}) => badge(
  state === 'BUILDING' ? `building ${percentBuilt}%` : state.toLowerCase().replaceAll('_', ' '),
  INDEX_TONES[state]);

const problemLink = (service, index) => link('problems', {
  service: fromText(service.name), table: fromText(index.table), index: fromText(index.name),
  id: String(index.id),
}, number(index.problems), '.bad');

const indexes = service => table([
  ['Index', index => code(index.name), '.name'],
  ['State', indexState],
  ['On this node', index => !index.declared ? 'not declared' : index.obstacle ? 'not usable' : 'in use'],
  ['Entries', index => number(index.entries), '.number'],
  ['Size', index => size(index.bytes), '.number'],
  ['Problems', index => index.problems > 0 ? problemLink(service, index) : '0', '.number'],
], service.indexes);

const timerLink = (service, total, failed) =>
  link('timers', {service: fromText(service.name), failed}, number(total), failed && '.bad');

function summary(service) {
  return [
    facts({
      'State': state(service),
      'Pending timers': timerLink(service, service.timers, ''),
      'Failed timers': service.failedTimers > 0 ? timerLink(service, service.failedTimers, '1') : '0',
      'Newest event': number(service.lastEvent),
      'Size': storedSize(service),
    }),
    card('Commands', requests(service, 'commands', 'Command', 'No commands that you can submit.')),
    card('Queries', requests(service, 'queries', 'Query', 'No queries that you can run.')),
    card('Tables', tables(service)),
    service.indexes.length > 0 && card('Indexes', indexes(service)),
    (service.hasEvents || service.consumers.length > 0) &&
      card('Consumers', consumers(service)),
  ];
}

async function events({name, firstEvent, lastEvent}) {
  const page = await get('events', {service: name, first: firstEvent, last: lastEvent});
  return table([
    ['Number', event => number(event.number), '.number'],
    ['Event', event => json(event.value), '.text'],
  ], page.events.reverse(), 'No events.');
}

export async function serviceView(parameters) {
  const name = decodeText(parameters.service);
  const {hasEvents} = await findService(name);
  return [
    h('nav.crumbs', link('services', {}, 'Services')),
    h('div.bar', h('h1', name)),
    live(async () => summary(await findService(name))),
    hasEvents && card('Recent events', live(async () => events(await findService(name)))),
  ];
}

export const serviceHeading = (service, title) => [
  h('nav.crumbs', link('services', {}, 'Services'), serviceLink(service)),
  h('div.bar', h('h1', title), refreshButton()),
];

export async function indexProblemsView({service, table: name, index, id}) {
  const {examples} = await get('index-problems',
    {service: decodeText(service), table: decodeText(name), id});
  return [
    serviceHeading(decodeText(service), decodeText(index)),
    card('', table([['First problems', example => example, '.text']], examples, 'No problems.')),
  ];
}
