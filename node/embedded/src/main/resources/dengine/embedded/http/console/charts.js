// Charts of throughput and latency, computed from the counters in consecutive status samples.

import {h} from './dom.js';
import {duration, number} from './format.js';

const MIN_SPAN_MILLIS = 10_000;
const MAX_SPAN_MILLIS = 120_000;

const perSecond = increase => (before, after) =>
  1000 * increase(before, after) / (after.sampledMillis - before.sampledMillis);

/** Skips members that were unreachable or have restarted. */
const requests = (before, after) => after.members
  .map(now => now.requests - before.members.find(member => member.id === now.id)?.requests)
  .filter(increase => increase > 0)
  .reduce((sum, increase) => sum + increase, 0);

const mean = timer => (before, after) =>
  (after[timer]?.millis - before[timer]?.millis) / (after[timer]?.count - before[timer]?.count);

function chart(samples, title, measure, format) {
  const end = samples.at(-1).sampledMillis;
  const points = samples.slice(1)
    .map((after, i) => ({age: end - after.sampledMillis, value: measure(samples[i], after)}))
    .filter(({age}) => age >= 0 && age <= MAX_SPAN_MILLIS);
  const known = point => Number.isFinite(point?.value) && point.value >= 0;
  const peak = Math.max(0, ...points.filter(known).map(point => point.value));
  const span = Math.max(MIN_SPAN_MILLIS, points[0]?.age ?? 0);
  // An interval without a value leaves a gap. `h0` makes an isolated point visible.
  const d = points.map((point, i) => !known(point) ? '' : (known(points[i - 1]) ? 'L' : 'M') +
    `${99 - 98 * point.age / span} ${97 - 92 * point.value / (peak || 1)}h0`).join('');
  return h('figure.card', h('figcaption', new Text(title)),
    h('strong', known(points.at(-1)) ? format(points.at(-1).value) : '–'),
    h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': true},
      h('path', {d})),
    h('small.quiet', d ? `Peak ${format(peak)}` : 'No samples yet'));
}

export function charts(samples) {
  const {node, writeTime, syncTime} = samples.at(-1);
  const rate = value => `${number(value)}/s`;
  return h('div.charts',
    chart(samples, 'Requests, all nodes', perSecond(requests), rate),
    chart(samples, 'Commits', perSecond((a, b) => b.commitIndex - a.commitIndex), rate),
    writeTime && chart(samples, `Write latency, node\xa0${node}`, mean('writeTime'), duration),
    syncTime && chart(samples, `Fsync latency, node\xa0${node}`, mean('syncTime'), duration));
}
