// What a service has yet to do: its timers, and the events that its consumers have failed on.

import {get} from './api.js';
import {decodeText, fromText, label} from './bytes.js';
import {badge, card, code, h, message, table} from './dom.js';
import {count, duration, number} from './format.js';
import {pager, searchForm} from './routes.js';
import {json, notFound, serviceHeading} from './services.js';

const dueIn = millis => millis > 0 ? duration(millis) : 'now';

/** The node ends a long search early. */
const whenEmpty = (page, noun, start) => page.next ? 'None so far. Choose Next to search further.'
  : `No ${start && 'further '}${noun}s.`;

const advice = text => h('p.quiet', message(text));

const TIMERS = [
  ['Id', timer => code(label(fromText(timer.id))), '.name'],
  ['Due in', timer => dueIn(timer.dueInMs), '.number'],
  ['Failures', timer => timer.failures > 0 ? badge(number(timer.failures), 'bad') : '0', '.number'],
  ['Timer', timer => json(timer.value), '.text'],
];

export async function timersView({service, failed = '', id = '', from = ''}) {
  const name = decodeText(service);
  const page = await get('timers', {service: name, failed, id: decodeText(id), from});
  const route = {service, failed, id, from};
  const noun = failed ? 'failed timer' : 'timer';
  return [
    serviceHeading(name, failed ? 'Failed timers' : 'Timers'),
    page.timers.some(timer => timer.failures > 0) && advice(
      'The log of the node that was the leader says why a timer has failed. After fixing the cause, ' +
      `run it at once with \`dengine service retry-timer ${name} ID\`. ` +
      `If it should never run, use \`dengine service cancel-timer ${name} ID\`.`),
    card('', searchForm('timers', route, 'id', 'Timer id, or its beginning'),
      id && !from && !page.timers[0]?.id.startsWith(decodeText(id)) &&
        notFound(noun, 'id', code(label(id)), page.timers),
      pager(count(page.timers.length, noun), 'timers', route, page.next),
      table(TIMERS, page.timers, whenEmpty(page, noun, from || id))),
  ];
}

const FAILED_EVENTS = [
  ['Id', event => code(event.id), '.name'],
  ['Retry in', event => event.dead ? badge('dead letter', 'bad') : dueIn(event.retryAtMs - Date.now())],
  ['Attempts', event => number(event.attempts), '.number'],
  ['Last failure', event => [h('div', `${duration(Math.max(0, Date.now() - event.failedAtMs))} ago`),
    code(event.error)], '.text'],
  ['Event', event => json(event.value), '.text'],
];

export async function failedEventsView({service, consumer, dead = '', from = ''}) {
  const names = {service: decodeText(service), consumer: decodeText(consumer)};
  const page = await get('failed-events', {...names, dead, from});
  const noun = dead ? 'dead letter' : 'waiting event';
  const command = verb => `\`dengine service ${verb}-event ${names.service} ${names.consumer} ID\``;
  return [
    serviceHeading(names.service, `${dead ? 'Dead letters' : 'Retries'} of ${names.consumer}`),
    page.events.length > 0 &&
      advice(`Retry one at once with ${command('retry')}, or discard it with ${command('discard')}.`),
    card('', pager(count(page.events.length, noun), 'failed', {service, consumer, dead, from}, page.next),
      table(FAILED_EVENTS, page.events, whenEmpty(page, noun, from))),
  ];
}
