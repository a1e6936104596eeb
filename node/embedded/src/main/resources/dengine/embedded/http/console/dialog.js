// Modal dialogs that send a change. None of them drops the user's text without asking, and none
// closes while its request is in flight, because that would not stop the change.

import {button, error, fill, h, message} from './dom.js';
import {reload} from './routes.js';

const isSending = () => document.querySelector('dialog [aria-busy]') !== null;
const hasDraft = () => [...document.querySelectorAll('dialog textarea')]
  .some(field => field.value !== field.defaultValue);
const mayClose = () => !isSending() && (!hasDraft() || confirm('Discard your changes?'));
addEventListener('beforeunload', event => (isSending() || hasDraft()) && event.preventDefault());
// Browsers close a dialog at the second Escape, even if its `cancel` event is prevented.
addEventListener('keydown', event => event.key === 'Escape' && isSending() && event.preventDefault());

/** For leaving a view. Returns false if a dialog has to stay. */
export function removeDialogs() {
  const agreed = mayClose();
  if (agreed) {
    document.querySelectorAll('dialog').forEach(dialog => dialog.remove());
  }
  return agreed;
}

/**
 * Opens a dialog that stays, with the user's input, until a change has succeeded.
 *
 * The button `action` and Ctrl+Enter call `submit`. The returned function does the same for
 * another change. After a success, `onSuccess` is called, unless the user has left the view.
 */
export function openDialog({title, fields, action, submit, onSuccess}) {
  const view = location.hash;
  const problem = error('');
  const cancel = button('Cancel', () => mayClose() && dialog.close());
  let hasFailed = false;
  const run = async change => {
    if (form.ariaBusy) {
      return;
    }
    if (document.activeElement === cancel) {
      form.focus();
    }
    form.ariaBusy = 'true';
    cancel.disabled = true;
    fill(problem);
    try {
      await change();
      dialog.remove();
      if (location.hash === view) {
        onSuccess();
      }
    } catch (failure) {
      hasFailed = true;
      fill(problem, message(failure.message));
      form.lastChild.scrollIntoView({block: 'nearest'});
    }
    form.ariaBusy = null;
    cancel.disabled = false;
  };
  const onsubmit = event => {
    event.preventDefault();
    run(submit);
  };
  const onkeydown = event => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault(); // It must not also press the button that has the focus.
      action.click();
    }
  };
  const onclose = () => {
    dialog.remove();
    if (hasFailed) { // After a conflict or a lost response, the view behind it is out of date.
      reload();
    }
  };
  const form = h('form', {onsubmit, onkeydown}, h('h2', title), fields, problem,
    h('div.bar', cancel, action));
  const dialog = h('dialog',
    {'aria-label': title, oncancel: event => mayClose() || event.preventDefault(), onclose}, form);
  document.body.append(dialog);
  dialog.showModal();
  form.tabIndex = -1; // Only now, so that the dialog opens with the focus on its first control.
  return run;
}
