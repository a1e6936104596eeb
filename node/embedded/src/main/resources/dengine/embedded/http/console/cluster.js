// Polls the cluster's status, and shows problems in a banner above every view.

import {authenticate, get} from './api.js';
import {button, h, message, update} from './dom.js';
import {markCurrent, nextPoll} from './live.js';
import {link, serviceLink} from './routes.js';

const TIMEOUT_MILLIS = 10_000;
const MAX_SAMPLES = 61;

/** The latest status. */
export let cluster;

/** False while the latest status may be out of date. */
export let connected = false;

/** Recent statuses for the charts, oldest first. */
export const samples = [];

const toOverview = card => link('overview', {card}, `Show the ${card.toLowerCase()}`);
const toService = name => name && cluster.showsServices && serviceLink(name, 'Show the service');

/** Each problem has a title, a description, and a link to its details. */
function problems({hasLeader, unreachable, tolerance, alarms, members, backupWarnings, pausedServices}) {
  const full = members.filter(member => member.nearlyFull).map(member =>
    `node ${member.id} is at ${Math.floor(100 * member.dataBytes / member.dataLimitBytes)}%`);
  const ofMembers = [
    !hasLeader && ['No leader', 'writes fail, and the data shown may be stale. ' +
      `This node can reach ${members.length - unreachable.length} of ${members.length} members.`],
    unreachable.length > 0 && ['Node unreachable',
      `${unreachable.length === 1 ? `node ${unreachable} is` : `nodes ${unreachable.join(', ')} are`} ` +
      `down or not responding to this node. ${tolerance ?? ''}`.trim()],
    ...alarms.map(alarm => ['A replica differs', `${alarm}.`]),
    full.length > 0 && ['Quota nearly full',
      `${full.join(', ')}. Delete keys, or raise limits.max_data_size on all nodes. ` +
      'The in-memory store may also need a larger heap.'],
  ];
  return [
    ...ofMembers.filter(Boolean).map(problem => [...problem, toOverview('Members')]),
    ...backupWarnings.map(warning => ['Backup problem', `${warning}.`, toOverview('Backups')]),
    ...pausedServices.map(name => ['Service paused',
      `the timers and consumers of ${name} wait for \`dengine service resume ${name}\`.`, toService(name)]),
    ...members.flatMap(({id, serviceProblems = []}) => serviceProblems.map(problem =>
      ['Service problem', `on node ${id}, ${problem}.`, toService(/^service (\S+): /.exec(problem)?.[1])])),
  ];
}

const banner = document.getElementById('banner');

function showBanner(all) {
  update(banner, all.map(([title, detail, action]) =>
    h('p', h('strong', `${title}: `), message(detail), ' ', action)));
  document.title = all.length > 0 ? `⚠ ${all[0][0]} · d-engine` : 'd-engine';
}

/** Polls until the page is closed, and calls `onStatus` after each response. */
export async function followCluster(onStatus) {
  for (;; await nextPoll()) {
    try {
      const start = Date.now();
      cluster = await get('members', {}, {timeout: TIMEOUT_MILLIS});
      connected = true;
      samples.push(Object.assign(cluster, {receivedAt: performance.now()}));
      samples.splice(0, samples.length - MAX_SAMPLES);
      update(document.getElementById('user'),
        [cluster.user, !cluster.writes && 'read-only'].filter(Boolean).join(' · '));
      showBanner(problems(cluster));
      markCurrent(banner, start);
      onStatus();
    } catch (failure) {
      connected = false;
      showBanner([failure.status === 401
        ? ['Not authenticated', failure.message, button('Authenticate', authenticate)]
        : ['Disconnected', failure.message]]);
    }
  }
}
