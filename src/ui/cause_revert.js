// Undoes one write. Unlike a rollback, this never undoes a later change, because each key is guarded by the last write of its value.
import { hasStatus, readJson, send } from './api.js';
import { readOptional } from './app_data.js';
import { explain, openDialog, toast } from './dialog.js';
import { div, h, notice, span } from './dom.js';
import { count, number, visible } from './format.js';
import { authorOf, messageField, timeOf } from './history.js';
import { pathOf } from './kv.js';
import { tryPreview } from './preview.js';
import { commonFolder, planView, valueView } from './rollback.js';
import { isSecret, loadSecrets } from './secrets.js';

/**
 * With KeyBytes, `Key` is not the exact name, and would address another key.
 * @param {CauseKey} key
 */
export const isRevertible = ({ ChangedSince, SameAt, KeyBytes }) => (!ChangedSince || Boolean(SameAt)) && !KeyBytes;

/** @param {string} key @param {number} index @param {number} guard */
const revertPath = (key, index, guard) => `${pathOf(key, 'history/revert')}?to=${index - 1}&cas=${guard}`;

/**
 * Plans each key separately. The plan of their folder would need the history of all its other keys.
 * @param {Cause} cause @returns {Promise<RevertPlan['Changes']>}
 */
async function readPlan({ Keys, Index }) {
  return (await Promise.all(Keys.map(async (key) => {
    const plan = isRevertible(key) && await readJson(`${revertPath(key.Key, Index, key.SameAt || Index)}${Keys.length > 1 ? '&restores' : ''}`);
    return plan && !plan.Conflict ? plan.Changes : [{ Key: key.Key, Action: 'skip' }];
  }))).flat();
}

/**
 * A transaction could restore the values too, but `kv sync --keep-rollbacks` recognizes only reverts.
 * @param {RevertPlan['Changes']} changes @param {Cause} cause @param {string} message @returns {Promise<number>} the number of reverted keys
 */
async function apply(changes, { Index, Keys }, message) {
  const guard = Math.max(...Keys.map(({ SameAt }) => SameAt || Index)); // the plan has skipped the keys that changed before it
  const keys = changes.map(({ Key }) => Key);
  const [path, body] = keys.length === 1 ? [revertPath(keys[0], Index, guard)]
    : [`${pathOf(commonFolder(keys), 'history/revert')}?recurse&cas=${guard}`, changes.map(({ Restore }) => Restore).join('\n')];
  const response = await send('PUT', path, body, message).catch((error) => {
    throw hasStatus(error, 409) ? new Error(`${error.message}. Nothing was reverted.`) : error;
  });
  return (await response.json()).Changed;
}

/** @param {Cause} cause */
async function confirmAndApply(cause) {
  const { Index } = cause;
  const [plan] = await Promise.all([readPlan(cause), loadSecrets()]);
  const changes = plan.filter(({ Action }) => Action !== 'skip');
  if (changes.length === 0) {
    throw new Error('Nothing can be reverted: the keys have changed again, or are locked. Edit the settings instead.');
  }
  const message = messageField(`Revert the change at index ${Index}`);
  const keys = changes.map(({ Key }) => Key);
  const preview = await tryPreview(keys.length === 1 ? { key: keys[0] } : { key: commonFolder(keys), isPrefix: true }, keys.map((Key) => ({ Key, At: Index - 1 })));
  const submit = async () => {
    const done = await apply(changes, cause, message.value);
    preview.follow();
    if (done < changes.length) {
      toast(`Reverted ${number(done)} of ${count(changes.length, 'key')}. The others changed in the meantime.`, 'warn');
    } else {
      toast(`Reverted ${count(done, 'key')}`);
    }
  };
  await openDialog({ title: 'Revert this change?', verb: 'Revert', isDanger: true, size: changes.length === 1 ? 'wide' : 'medium', submit },
    div('counts', cause.Message && h('strong', {}, visible(cause.Message)), cause.Author && authorOf(cause), span('muted', timeOf(cause))),
    h('p', {}, 'These keys return to their previous values, for all apps that use them. If they are synced from a repository, correct it too.'),
    keys.every(isSecret) && notice('warn', 'This does nothing but restore old secrets, which may have been revoked.'),
    ...planView(plan, 'Keys'), ...changes.length === 1 ? await valueView(changes[0].Key, Index - 1) : [],
    changes.length < plan.length && notice('warn', 'Only a part of the change is reverted. Keys that have changed again or are locked are skipped.'),
    ...preview.view, message);
}

/** @param {Cause} cause */
export const revertCause = (cause) => confirmAndApply(cause).catch((error) => toast(explain(error), 'bad'));

/**
 * Finds the write that made a rollout fail. A secret that was rotated meanwhile is held back too, but is rarely the cause.
 * @param {App[]} apps @param {number} since @returns {Promise<Cause>}
 */
async function findCause(apps, since) {
  /** @type {Cause[]} */
  const all = await readOptional('apps/causes') || [];
  const blamed = all.filter(({ Apps, Certain }) => Certain && apps.some(({ Name }) => Apps.includes(Name)));
  const causes = blamed.filter(({ Index }) => since === 0 || Index > since);
  if (causes.length === 0 && blamed.length > 0) {
    throw new Error('The cause is an earlier write, not your change. The Overview shows it.');
  }
  await loadSecrets();
  const cause = causes.find(({ Keys }) => !Keys.every(({ Key }) => isSecret(Key))) || causes[0];
  if (!cause || cause.Keys.length === 0) {
    throw new Error('No write to revert was found: the change was to a definition, your token cannot read its keys, or the history lacks it.');
  }
  if (cause.Truncated) {
    throw new Error('The write changed too many keys to revert here. Use raftkv kv revert.');
  }
  return cause;
}

/** @param {App[]} apps @param {number} since only a write after this index is offered */
export const revertFailure = (apps, since = 0) => findCause(apps, since).then(revertCause, (error) => toast(explain(error), 'bad'));
