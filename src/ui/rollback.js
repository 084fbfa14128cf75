// Rolls a key or prefix back, after showing what would change.
import { hasStatus, messageOf, readJson, send } from './api.js';
import { confirmBreak, explain, openDialog, toast } from './dialog.js';
import { commonEnds } from './diff.js';
import { diffView, entrySide } from './diff_view.js';
import { div, h, notice, span, state } from './dom.js';
import { count, number, visible } from './format.js';
import { messageField } from './history.js';
import { pathOf, readEntry } from './kv.js';
import { tryPreview } from './preview.js';
import { isHidden } from './secrets.js';

const LISTED_KEYS_MAX = 200;
const PROBED_KEYS_MAX = 100;
const SKIPPED = 'Locks, keys with a TTL and keys whose history was erased are skipped.';

/** @type {Record<string, Tone>} */
export const TONES = { create: 'good', update: 'warn', delete: 'bad', skip: 'plain' };

/**
 * The deepest folder that contains all the keys.
 * @param {string[]} keys
 */
export function commonFolder(keys) {
  const prefix = keys.reduce((common, key) => common.slice(0, commonEnds(common, key)[0]));
  return prefix.slice(0, prefix.lastIndexOf('/') + 1);
}

/**
 * Plans empty rollbacks to learn whether a write to `keys` can be undone, because few tokens may read the history's settings.
 * @param {string[]} keys
 */
export async function undoView(keys) {
  try {
    const index = (await readJson('status/node')).last_applied;
    const probe = (/** @type {string} */ key, query = '') => readJson(`${pathOf(key, 'history/revert')}?to=${index}${query}`);
    await Promise.all([keys.length > 1 && probe(commonFolder(keys), '&recurse'), ...keys.slice(0, PROBED_KEYS_MAX).map((key) => probe(key))]);
    return h('p', {}, 'This is one change, which you can roll back in the Changes section.',
      keys.length > PROBED_KEYS_MAX && ' Keys that are excluded from the history are not restored.');
  } catch (error) {
    return notice('warn', `You may be unable to roll this back. ${visible(messageOf(error))}`);
  }
}

/** @param {RevertPlan['Changes']} changes @param {string} label */
export function planView(changes, label) {
  const totals = Object.keys(TONES).map((action) => {
    const total = changes.filter(({ Action }) => Action === action).length;
    return total > 0 && state(TONES[action], `${count(total, 'key')} to ${action}`);
  });
  return [div('counts', ...totals), h('div', { class: 'plan', tabindex: '0', role: 'group', 'aria-label': label },
    ...changes.slice(0, LISTED_KEYS_MAX).map(({ Key, Action, Erased }) => div('', state(TONES[Action], Action),
      div('', span('mono', visible(Key)), Boolean(Erased) && span('muted', ' (history erased)')))),
    changes.length > LISTED_KEYS_MAX && h('p', { class: 'muted' }, `and ${number(changes.length - LISTED_KEYS_MAX)} more`))];
}

/**
 * The server reverts whole prefixes. Keys that the user did not select are listed separately, and need explicit consent.
 * @param {RevertPlan} plan @param {Set<string>} selected
 */
function prefixView({ Changes }, selected) {
  const isExpected = (/** @type {RevertPlan['Changes'][0]} */ { Key, Action }) => selected.has(Key) || Action === 'skip';
  const [expected, others] = [Changes.filter(isExpected), Changes.filter((change) => !isExpected(change))];
  const consent = h('input', { type: 'checkbox', required: true });
  return [...expected.length > 0 ? planView(expected, 'Selected keys') : [], ...others.length > 0 ? [
    notice('warn', h('strong', {}, `This also undoes changes to ${count(others.length, 'other key')}.`),
      ' To avoid that, cancel and roll back each key from its History tab.'), ...planView(others, 'Other keys'),
    div('choices', h('label', {}, consent, `I accept the rollback of ${count(others.length, 'other key')}`))] : []];
}

/** @param {string} key @param {number} index */
export async function valueView(key, index) {
  if (isHidden(key)) {
    return [notice('plain', 'The value is secret. To compare it, open the key and press Reveal.')];
  }
  const [current, target] = await Promise.all([readEntry(key), readEntry(key, `?at=${index}`)]);
  return [diffView(entrySide('Current value', current), entrySide('After the rollback', target))];
}

/** @param {string} key @param {number} index @param {Set<string>} [selected] */
async function confirmAndApply(key, index, selected) {
  const path = `${pathOf(key, 'history/revert')}?to=${index}${selected ? '&recurse' : ''}`;
  const name = visible(key) || 'all keys';
  /** @type {RevertPlan} */
  const plan = await readJson(path);
  const changes = plan.Changes.filter(({ Action }) => Action !== 'skip').map(({ Key }) => ({ Key, At: index }));
  const changed = changes.length;
  if (plan.ContinueAfter) {
    throw new Error(`Rolling back ${name} to index ${index} is too large for one atomic write. Use raftkv kv revert --batches.`);
  }
  if (changed === 0) {
    toast(`Nothing to roll back: ${name} would not change.${plan.Changes.length > 0 ? ` ${SKIPPED}` : ''}`, 'warn');
    return;
  }
  const content = selected ? prefixView(plan, selected) : await valueView(key, index);
  const preview = await tryPreview({ key, isPrefix: Boolean(selected) }, changes);
  const message = messageField();
  let applied = 0;
  const write = (/** @type {string} */ query) => send('PUT', `${path}&cas=${plan.Index}${query && `&${query}`}`, undefined, message.value);
  const submit = () => confirmBreak(write).then(async (response) => {
    applied = (await response.json()).Changed;
  }, (error) => {
    throw hasStatus(error, 409) ? new Error(`${messageOf(error)}. Nothing was rolled back. Close this dialog and try again.`) : error;
  });
  const text = `${selected ? 'Every key under this prefix' : 'The key'} returns to its state at index ${number(index)}, ` +
    'which undoes all later changes. The rollback is recorded as a new change.';
  if (await openDialog({ title: `Roll back ${name}?`, verb: 'Roll back', isDanger: true, size: selected ? 'medium' : 'wide', submit },
    h('p', {}, text), ...content, changed < plan.Changes.length && h('p', { class: 'muted' }, SKIPPED), ...preview.view, message)) {
    preview.follow();
    if (applied < changed) {
      toast(`Rolled back ${number(applied)} of ${count(changed, 'key')}. The others were locked or erased in the meantime.`, 'warn');
    } else {
      toast(`Rolled back ${count(applied, 'key')}`);
    }
  }
}

/**
 * @param {string} key @param {number} index the state after this index is restored
 * @param {Set<string>} [selected] if present, `key` is a prefix, and these are the keys under it that the user chose
 */
export async function rollBack(key, index, selected) {
  try {
    await confirmAndApply(key, index, selected);
  } catch (error) {
    if (hasStatus(error, 410)) {
      openDialog({ title: 'This point is no longer in the history', verb: 'Close', canCancel: false },
        h('p', {}, 'The rollback needs versions that the cluster has not kept. Nothing was changed.'), notice('warn', messageOf(error)));
    } else {
      toast(explain(error), 'bad');
    }
  }
}
