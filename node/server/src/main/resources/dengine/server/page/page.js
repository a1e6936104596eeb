'use strict';

// What users stored or peers reported is only ever set as text, never as HTML.

const POLL_MILLIS = 2000;

const element = id => document.getElementById(id);
const pause = millis => new Promise(done => setTimeout(done, millis));

// Without the name and password that the address of the page may have: fetch refuses those.
const here = location.origin + location.pathname;

/** Asks the node. Its refusals are sentences for people. */
async function ask(path, parameters = {}) {
  const response = await fetch(`${here}ui/${path}?${new URLSearchParams(parameters)}`);
  if (!response.ok) {
    throw new Error((await response.text()).trim() || `the node answered ${response.status}`);
  }
  return response.json();
}

function cell(text, ...classes) {
  const made = document.createElement('td');
  made.textContent = text;
  made.classList.add(...classes);
  return made;
}

function row(...cells) {
  const made = document.createElement('tr');
  made.append(...cells);
  return made;
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

function size(bytes) {
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${value >= 100 || power === 0 ? Math.round(value) : value.toFixed(1)} ${UNITS[power]}`;
}

function duration(millis) {
  return millis < 1000 ? 'now' : `${Math.round(millis / 1000)} s ago`;
}

// Members

function memberRow(member, leader) {
  const number = cell(member.id, 'number');
  const address = cell(member.address);
  const release = cell(member.release || '?');
  const state = cell(member.state, member.alarming ? 'alarming' : 'state');
  if (member.silent) {
    const silent = cell(member.silent, 'silent');
    silent.colSpan = 5;
    return row(number, address, silent, release, state);
  }
  const isLeader = member.id === leader;
  const standing = {voter: '', learner: ''}[member.standing] ?? `, ${member.standing}`;
  const role = member.role + standing + (member.draining ? ', drained' : '');
  const data = cell('');
  if (member.dataLimitBytes > 0) {
    const used = document.createElement('meter');
    used.max = member.dataLimitBytes;
    used.value = member.dataBytes;
    used.high = 0.8 * member.dataLimitBytes;
    used.optimum = 0;
    used.textContent = `${Math.floor(100 * member.dataBytes / member.dataLimitBytes)} %`;
    data.append(used, `${size(member.dataBytes)} of ${size(member.dataLimitBytes)}`);
  } else {
    data.textContent = size(member.dataBytes);
  }
  return row(
    number,
    address,
    cell(role, isLeader ? 'leader' : 'role'),
    cell(member.lag ?? (isLeader ? '' : '?'), 'number'),
    cell(member.heardMillis === undefined ? '' : duration(member.heardMillis), 'number'),
    cell(member.watches, 'number'),
    data,
    release,
    state);
}

function showMembers(now) {
  element('summary').textContent =
    `cluster ${now.cluster}, seen from node ${now.node}` +
    (now.leader ? `; node ${now.leader} leads in term ${now.term}` : '; no leader');
  element('user').textContent = now.user ? `signed in as ${now.user}` : '';
  element('members').replaceChildren(...now.members.map(one => memberRow(one, now.leader)));
  element('version').textContent = now.versionLines.join(' ');
  const warnings = now.alarms.concat(now.members.flatMap(
    one => (one.warnings ?? []).map(text => `node ${one.id}: ${text}`)));
  element('warnings').replaceChildren(...warnings.map(text => {
    const item = document.createElement('li');
    item.textContent = text;
    return item;
  }));
}

async function followMembers() {
  for (;;) {
    if (!document.hidden) {
      try {
        showMembers(await ask('members'));
        element('problem').hidden = true;
      } catch (failure) {
        element('problem').textContent = `No news from this node: ${failure.message}`;
        element('problem').hidden = false;
      }
    }
    await pause(POLL_MILLIS);
  }
}

// Keys

/** Sets a key or value, marked where it is no text or not whole. */
function bytesCell(bytes, ...classes) {
  const made = cell('', 'bytes', ...classes);
  const content = document.createElement('div');
  content.textContent = bytes.text ?? `0x${bytes.hex}`;
  made.append(content);
  const shown = bytes.text === undefined
    ? bytes.hex.length / 2
    : new TextEncoder().encode(bytes.text).length;
  if (shown < bytes.bytes) {
    const rest = document.createElement('span');
    rest.className = 'quiet';
    rest.textContent = ` … ${size(bytes.bytes)} in all`;
    content.append(rest);
  }
  return made;
}

const PAGE = 50;
const MOST = 500;

/** What is shown: the first keys that begin so. */
const wanted = {prefix: '', limit: PAGE};

/** The revision of each key in the table. */
let known = new Map();

function keyRow(entry, isFresh) {
  const made = row(
    bytesCell(entry.key, 'key'), bytesCell(entry.value), cell(entry.revision, 'number'));
  made.classList.toggle('fresh', isFresh);
  return made;
}

async function showKeys() {
  const {prefix, limit} = wanted;
  const page = await ask('keys', {prefix, limit});
  if (prefix !== wanted.prefix) {
    return;
  }
  const now = new Map(page.entries.map(entry => [JSON.stringify(entry.key), entry.revision]));
  const isSame = known.size === now.size &&
    [...now].every(([key, revision]) => known.get(key) === revision);
  if (!isSame || now.size === 0) {
    // Rows that were there before flash where they changed. A new table does not flash as a whole.
    const isFresh = entry => known.size > 0 && known.size <= limit &&
      known.get(JSON.stringify(entry.key)) !== entry.revision;
    element('keys').replaceChildren(...page.entries.map(entry => keyRow(entry, isFresh(entry))));
    known = now;
  }
  element('keys-table').hidden = now.size === 0;
  element('more').hidden = !page.more || now.size < limit || limit >= MOST;
  element('keys-note').textContent =
    now.size === 0 ? (prefix ? 'No key begins so.' : 'There are no keys yet.')
      : page.more && element('more').hidden ? `Only the first ${now.size} are shown.` : '';
}

async function refreshKeys() {
  try {
    await showKeys();
  } catch (failure) {
    known = new Map();
    element('keys-table').hidden = true;
    element('more').hidden = true;
    const hint = wanted.prefix || !element('user').textContent ? ''
      : ' Enter how the keys begin that you may read.';
    element('keys-note').textContent = failure.message + hint;
  }
}

async function followKeys() {
  for (;;) {
    if (!document.hidden) {
      await refreshKeys();
    }
    await pause(POLL_MILLIS);
  }
}

element('search').addEventListener('submit', event => {
  event.preventDefault();
  wanted.prefix = element('prefix').value;
  wanted.limit = PAGE;
  known = new Map();
  history.replaceState(null, '', `#${encodeURIComponent(wanted.prefix)}`);
  refreshKeys();
});

element('more').addEventListener('click', () => {
  wanted.limit += PAGE;
  known = new Map();
  refreshKeys();
});

try {
  wanted.prefix = element('prefix').value = decodeURIComponent(location.hash.slice(1));
} catch (malformed) {
  history.replaceState(null, '', '#');
}
followMembers();
followKeys();
