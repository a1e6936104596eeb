// Dialogs that create, edit and delete a key. Each write names the version that the user saw.

import {get, post} from './api.js';
import {fromText, fromWire, label, toArray, toText, toWire} from './bytes.js';
import {cluster} from './cluster.js';
import {openDialog} from './dialog.js';
import {button, code, fill, h, toast} from './dom.js';
import {size} from './format.js';
import {go, parentOf, reload} from './routes.js';
import {isJson, valueView} from './value.js';

const VERBATIM = {autocapitalize: 'off', autocomplete: 'off', spellcheck: false};

/** A textarea turns CR and CRLF into LF. Values that it would alter are edited as Base64. */
function valueField(bytes) {
  const text = toText(bytes);
  const newline = text?.includes('\r\n') ? '\r\n' : '\n';
  const plain = text?.replace(/\r\n?/g, '\n');
  const isText = plain?.replaceAll('\n', newline) === text;
  const wasJson = isText && isJson(text);
  const hint = h('small.bad', {role: 'status'});
  const oninput = () => fill(hint, wasJson && !isJson(input.value) && 'This is not valid JSON.');
  const input = h('textarea', {...VERBATIM, rows: 10, oninput}, new Text(isText ? plain : btoa(bytes)));
  const read = () => {
    try {
      return isText ? fromText(input.value.replaceAll('\n', newline)) : atob(input.value);
    } catch {
      throw new Error('The value is not valid Base64.');
    }
  };
  return {element: h('label', isText ? 'Value' : 'Value (Base64)', input, hint), read};
}

/** The key's entry after all acknowledged writes, or null if it does not exist. */
const readLatest = key => get('key', {key: toWire(key), latest: 1})
  .catch(failure => failure.status === 404 ? null : Promise.reject(failure));

/**
 * Stores `bytes`, or deletes the key if they are null. The `condition` is the key's `revision`, or
 * else the revision at which it was `created`. The error for a conflict has the `current` entry.
 */
async function write(key, bytes, condition) {
  const deletes = bytes === null;
  if (!deletes && bytes.length > cluster.maxValueBytes) {
    throw new Error(`The value exceeds the console’s limit of ${size(cluster.maxValueBytes)}.`);
  }
  try {
    const {revision} =
      await post(deletes ? 'delete' : 'put', {key: toWire(key), ...condition}, toArray(bytes ?? ''));
    toast(deletes ? 'Key deleted' : `Saved at revision ${revision}`);
  } catch (failure) {
    if (failure.status !== 409) {
      throw failure;
    }
    // After a lost response, the conflicting write may be the user's own.
    const current = await readLatest(key);
    if (deletes ? current : current?.value !== toWire(bytes)) {
      throw Object.assign(failure, {current});
    }
    toast(deletes ? 'The key is already deleted' : 'The key already has this value');
  }
}

export function createKey(prefix) {
  const shown = label(prefix);
  const name = h('input', {...VERBATIM, required: '', value: shown});
  const value = valueField('');
  const key = () => name.value.startsWith(shown) // The prefix may be binary.
    ? prefix + fromText(name.value.slice(shown.length)) : fromText(name.value);
  openDialog({
    title: 'New key',
    fields: [h('label', 'Key', name), value.element],
    action: h('button.primary', 'Create'),
    submit: () => write(key(), value.read(), {revision: 0}),
    onSuccess: () => go('key', {key: key()}),
  });
  name.setSelectionRange(shown.length, shown.length);
}

/**
 * A dialog that writes what `bytes` returns. After a conflict, its action stays disabled, so no
 * repeated key or click gets past it. `choices` returns what the user can do instead, given the
 * key's current entry, if there is one, and a function that makes a button from a text and from a
 * function that returns the write's condition.
 */
function openChange(key, entry, {bytes, choices, ...options}) {
  const conflict = h('div.conflict', {tabindex: -1});
  // The dialog has grown, so the second click of a double click may land on this button.
  const force = (text, condition) => button(text,
    event => event.detail > 1 || run(async () => attempt(await condition())), '.danger');
  const showConflict = current => {
    fill(conflict, current
      ? [h('h2', `Current value, at revision ${current.modRevision}`), valueView(current)]
      : h('h2', 'The key has been deleted'), choices(current, force)).focus();
    options.action.disabled = true;
  };
  const attempt = condition => write(key, bytes(), condition).catch(failure => {
    if ('current' in failure) {
      showConflict(failure.current);
    }
    throw failure;
  });
  const run = openDialog({
    ...options,
    fields: [options.fields, conflict],
    submit: () => attempt({revision: entry.modRevision}),
  });
}

/** The condition that a key has this entry's value. A lock rewrites that every few seconds. */
async function sameValue(key, entry) {
  const latest = await readLatest(key);
  const isSame = latest?.createRevision === entry.createRevision && 'value' in entry &&
    latest.value === entry.value;
  return {revision: (isSame ? latest : entry).modRevision};
}

/** The condition that a key has not been deleted since this entry. */
const anyValue = entry => ({created: entry.createRevision});

export function editKey(key, entry) {
  const value = valueField(fromWire(entry.value));
  openChange(key, entry, {
    title: `Edit ${label(key)}`,
    fields: value.element,
    action: h('button.primary', 'Save'),
    bytes: value.read,
    choices: (current, force) => current
      ? [h('p', force('Overwrite', () => sameValue(key, current))),
        h('p', force('Overwrite even if it changes again', () => anyValue(current)))]
      : [h('p', 'If you create the key again, it will have no lease or TTL.'),
        h('p', force('Create again', () => ({revision: 0})))],
    onSuccess: reload,
  });
}

export function deleteKey(key, entry) {
  openChange(key, entry, {
    title: 'Delete this key?',
    fields: h('p', 'This deletes ', code(label(key)), ' and cannot be undone.'),
    action: h('button.danger', 'Delete key'),
    bytes: () => null,
    choices: (current, force) => h('p', force('Delete anyway', () => anyValue(current))),
    onSuccess: () => go('keys', {prefix: parentOf(key)}),
  });
}
