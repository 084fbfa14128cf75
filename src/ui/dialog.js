// Modal dialogs and toast notifications.
import { hasCode, isDenied, messageOf, token } from './api.js';
import { button, byId, div, fill, h, notice } from './dom.js';
import { beginLogin, endLogin, listMethods } from './sso.js';

/** If `submit` returns this, its dialog stays open without an error. */
export const STAY_OPEN = Symbol('stay open');

const TOKEN_TITLE = 'ACL token';

let toastTimer = 0;
let wasTokenAsked = false;

/**
 * An error toast stays until it is dismissed.
 * @param {string} text @param {Tone} tone
 */
export function toast(text, tone = 'good') {
  const clear = () => fill(byId('toast'));
  fill(byId('toast'), notice(tone, text, tone !== 'good' && button('Dismiss', clear, 'quiet')));
  clearTimeout(toastTimer);
  toastTimer = tone !== 'good' ? 0 : setTimeout(clear, 3000);
}

/**
 * Opens a modal form, and returns whether the user confirmed it. If `submit` throws, the dialog stays open and shows
 * the error, so that the user's input is not lost.
 * @param {{title: string, verb: string, isDanger?: boolean, canCancel?: boolean, size?: string,
 *   submit?: () => Promise<unknown>}} options
 * @param {...Child} children @returns {Promise<boolean>}
 */
export function openDialog({ title, verb, isDanger = false, canCancel = true, size = '', submit }, ...children) {
  const confirm = h('button', { class: isDanger ? 'danger' : 'primary' }, verb);
  const errors = h('div', { class: 'failure', role: 'alert' });
  const dialog = h('dialog', { 'aria-label': title, class: size });
  let isBusy = false;
  const onSubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (isBusy) {
      return;
    }
    isBusy = true;
    try {
      fill(errors);
      if (await (submit && submit()) !== STAY_OPEN) {
        dialog.close('yes');
      }
    } catch (error) {
      fill(errors, notice('bad', messageOf(error)));
      errors.scrollIntoView({ block: 'nearest' });
    }
    isBusy = false;
  };
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === 'Enter' && event.repeat && !(event.target instanceof HTMLTextAreaElement)) {
      event.preventDefault(); // the key that opened the dialog is still down
    } else if ((event.ctrlKey || event.metaKey) && event.key === 'Enter' && !isDanger) {
      event.preventDefault();
      confirm.click();
    }
  };
  // A request that was sent cannot be cancelled, and its result (such as a new secret) must not be lost.
  dialog.addEventListener('cancel', (event) => isBusy && event.preventDefault());
  const cancel = canCancel && h('button', { type: 'button', autofocus: isDanger, click: () => isBusy || dialog.close() }, 'Cancel');
  dialog.append(h('form', { submit: onSubmit, keydown: onKey }, h('h2', {}, title), ...children, errors, div('buttons', cancel, confirm)));
  document.body.append(dialog);
  dialog.showModal();
  if (document.activeElement && document.activeElement.matches('.diff, .preview')) {
    confirm.focus(); // there is no field, and Enter should confirm
  }
  return new Promise((resolve) => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue === 'yes');
  }));
}

/**
 * A dialog without a field confirms a destructive action, so the focus starts on Cancel.
 * @param {string} title @param {string} text @param {string} verb @param {HTMLInputElement} [field]
 */
export const ask = (title, text, verb, field) => openDialog({ title, verb, isDanger: !field }, h('p', {}, text), field);

/**
 * Runs a write that deletes keys. If the node refuses it because an app would break, asks whether to insist.
 * @template T
 * @param {(query: string) => Promise<T>} attempt adds `query`, which may be empty, to its request @returns {Promise<T>}
 */
export const confirmBreak = (attempt) => attempt('').catch(async (error) => {
  const app = error.violation && error.violation.App || 'An app';
  const text = `${app} would keep its last good version, and serve no later change until it is repaired.`;
  if (hasCode(error, 'breaks-app') && await ask('Break an app?', text, 'Proceed anyway')) {
    return attempt('strict=false');
  }
  throw error;
});

/** Cancels all dialogs but the prompt for a token, and removes the toast. */
export function closeDialogs() {
  document.querySelectorAll('dialog').forEach((dialog) => dialog.getAttribute('aria-label') === TOKEN_TITLE || dialog.close());
  fill(byId('toast'));
}

/** @param {string} secret */
function useToken(secret) {
  token.set(secret);
  dispatchEvent(new Event('tokenchange'));
}

/** The page forgets the token first, so that this works during an outage too. */
export function signOut() {
  const secret = token.get();
  wasTokenAsked = false;
  useToken('');
  endLogin(secret).catch((error) => toast(`You are signed out of this tab, but a single sign-on may still be valid. ${messageOf(error)}`, 'warn'));
}

/**
 * Adds the buttons for single sign-on. The dialog does not wait for them, so that a token works during any outage.
 * @param {HTMLElement} field
 */
async function offerSignOn(field) {
  const errors = h('div', { class: 'failure', role: 'alert' });
  const show = (/** @type {unknown} */ error) => fill(errors, notice('bad', messageOf(error)));
  const methods = await listMethods().catch(() => []);
  if (methods.length > 0) {
    field.after(...methods.map(({ Name, DisplayName }) =>
      button(`Sign in with ${DisplayName || Name}`, () => beginLogin(Name).catch(show))), errors);
  }
}

export async function askToken(reason = '') {
  const field = h('input', { type: 'password', 'aria-label': 'Secret ID', placeholder: 'Secret ID',
    autocomplete: 'off', pattern: '[ -~]*' });
  const text = `${reason} The token is stored for this tab only. Leave the field empty to send no token.`;
  wasTokenAsked = true;
  offerSignOn(field);
  if (await ask(TOKEN_TITLE, text, 'Use token', field)) {
    const secret = field.value.trim();
    if (secret || !token.get()) {
      useToken(secret);
    } else if (!reason) { // a prompt that opened by itself may get an Enter that was meant for the editor
      signOut();
    }
    wasTokenAsked = !secret;
  }
}

/**
 * Prompts for a token, unless the user has already declined.
 * @param {string} reason
 */
export function askTokenOnce(reason) {
  if (!wasTokenAsked) {
    askToken(reason);
  }
}

/**
 * Returns the error's message, and prompts for a token if one would help.
 * @param {unknown} error
 */
export function explain(error) {
  if (isDenied(error) && !token.get()) {
    askTokenOnce('This action needs a token.');
  } else if (hasCode(error, 'token-not-found')) {
    askTokenOnce('The cluster does not know this token: enter another.');
  }
  return messageOf(error);
}

/**
 * Shows the success or failure of `work` in a toast.
 * @param {Promise<unknown>} work @param {string} done
 */
export function report(work, done) {
  return work.then(() => toast(done), (error) => toast(explain(error), 'bad'));
}

/**
 * Over plain HTTP there is no navigator.clipboard.
 * @param {string} text
 */
export function copy(text, name = text) {
  const supply = (/** @type {ClipboardEvent} */ event) => {
    /** @type {DataTransfer} */ (event.clipboardData).setData('text/plain', text);
    event.preventDefault();
  };
  if (navigator.clipboard) {
    report(navigator.clipboard.writeText(text), `Copied ${name}`);
    return;
  }
  document.addEventListener('copy', supply);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', supply);
  toast(isCopied ? `Copied ${name}` : 'The browser refused to copy.', isCopied ? 'good' : 'bad');
}
