// An app's Revert button runs the commands that its page prints. The others take only the keys of one write to the same index.
// They never undo a later change, because each key is guarded by the last write of its value.
import { hasStatus, isDenied, readJson, send } from './api.js';
import { appPath, canRevert, readOptional } from './app_data.js';
import { confirmBreak, explain, openDialog, toast } from './dialog.js';
import { div, h, notice, span } from './dom.js';
import { count, number, visible } from './format.js';
import { authorOf, messageField, timeOf } from './history.js';
import { pathOf } from './kv.js';
import { tryPreview } from './preview.js';
import { commonFolder, planView, valueView } from './rollback.js';
import { isSecret, loadSecrets } from './secrets.js';

const APPS_MAX = 100;

/**
 * With KeyBytes, `Key` is not the exact name, and would address another key.
 * @param {CauseKey} key
 */
export const isRevertible = ({ ChangedSince, SameAt, KeyBytes }) => (!ChangedSince || Boolean(SameAt)) && !KeyBytes;

/** @param {string} key @param {number} to */
const revertPath = (key, to) => `${pathOf(key, 'history/revert')}?to=${to}`;

/** @param {App[]} apps @returns {Promise<RevertStep[]>} */
async function readSteps(apps) {
  const statuses = await Promise.all(apps.filter(canRevert).slice(0, APPS_MAX).map(({ Name }) => readOptional(appPath('apps/status', Name))));
  return statuses.flatMap((status) => (status && status.RevertSteps) || []);
}

/**
 * Plans each key of a write separately. The plan of their folder would need the history of all its other keys.
 * @param {Cause} cause @param {RevertStep[]} steps @returns {Promise<KeyRevert[]>}
 */
async function planCause({ Keys, Index }, steps) {
  return (await Promise.all(Keys.map(async (key) => {
    // The value before the write may have failed too.
    const to = Math.min(Index - 1, ...steps.filter(({ Key, Recurse }) => (Recurse ? key.Key.startsWith(Key) : key.Key === Key)).map(({ To }) => To));
    const guard = key.SameAt || Index;
    const plan = isRevertible(key) && await readJson(`${revertPath(key.Key, to)}&cas=${guard}${Keys.length > 1 ? '&restores' : ''}`);
    /** @type {RevertPlan['Changes']} */
    const changes = plan && !plan.Conflict ? plan.Changes : [{ Key: key.Key, Action: 'skip' }];
    return changes.map((change) => ({ ...change, to, guard }));
  }))).flat();
}

/**
 * Layers can overlap, and a batch needs each key once and in order.
 * @param {RevertStep[]} steps @returns {Promise<KeyRevert[]>}
 */
async function planSteps(steps) {
  const changes = (await Promise.all(steps.map(async ({ Key, KeyBytes, Recurse, To }) => {
    /** @type {RevertPlan} */
    const plan = await readJson(`${revertPath(Key, To)}&restores${Recurse ? '&recurse' : ''}`);
    if (KeyBytes || plan.ContinueAfter || plan.Changes.some((change) => 'KeyBytes' in change)) {
      throw new Error('These keys cannot be reverted here. Use the commands on this page.');
    }
    return plan.Changes.map((change) => ({ ...change, to: To, guard: plan.Index }));
  }))).flat();
  const guard = Math.min(...changes.map((change) => change.guard));
  return [...new Map(changes.map((change) => [change.Key, { ...change, guard, isStep: true }])).values()].sort((a, b) => (a.Key < b.Key ? -1 : 1));
}

/**
 * A transaction could restore the values too, but `kv sync` keeps only the rollbacks that a revert has made.
 * @param {KeyRevert[]} changes @param {string} message @returns {Promise<number>} the number of reverted keys
 */
async function apply(changes, message) {
  const guard = Math.max(...changes.map((change) => change.guard)); // the plan has skipped the keys that changed before it
  const keys = changes.map(({ Key }) => Key);
  const [path, body] = keys.length === 1 ? [`${revertPath(keys[0], changes[0].to)}&cas=${guard}`]
    : [`${pathOf(commonFolder(keys), 'history/revert')}?recurse&cas=${guard}`, changes.map(({ Restore }) => Restore).join('\n')];
  return confirmBreak((query) => send('PUT', query ? `${path}&${query}` : path, body, message)).then(async (response) => (await response.json()).Changed, async (error) => {
    // A batch needs write permission on the common folder, which the commands do not.
    if (isDenied(error) && keys.length > 1 && changes[0].isStep) {
      const counts = await Promise.all(changes.map((change) => apply([change], message).catch(() => 0)));
      return counts.filter(Boolean).length || Promise.reject(error);
    }
    throw hasStatus(error, 409) ? new Error(`${error.message}. Nothing was reverted.`) : error;
  });
}

/** @param {App[]} apps @param {KeyRevert[]} plan @param {Cause | null} cause */
async function confirmAndApply(apps, plan, cause) {
  await loadSecrets();
  const changes = plan.filter(({ Action }) => Action !== 'skip');
  if (changes.length === 0) {
    throw new Error('Nothing can be reverted: the keys have changed again, or are locked. Edit the settings instead.');
  }
  const message = messageField(cause ? `Revert the change at index ${cause.Index}` : `Revert to index ${changes[0].to}`);
  const keys = changes.map(({ Key }) => Key);
  const preview = await tryPreview(keys.length === 1 ? { key: keys[0] } : { key: commonFolder(keys), isPrefix: true }, changes.map(({ Key, to }) => ({ Key, At: to })));
  const unsettled = apps.filter((app) => canRevert(app) && !app.Fault && preview.changed.includes(app.Name));
  const submit = async () => {
    const done = await apply(changes, message.value);
    preview.follow();
    if (done < changes.length) {
      toast(`Reverted ${number(done)} of ${count(changes.length, 'key')}. The others changed in the meantime, or could not be written.`, 'warn');
    } else {
      toast(`Reverted ${count(done, 'key')}`);
    }
  };
  await openDialog({ title: 'Revert this change?', verb: 'Revert', isDanger: true, size: changes.length === 1 ? 'wide' : 'medium', submit },
    cause && div('counts', cause.Message && h('strong', {}, visible(cause.Message)), cause.Author && authorOf(cause), span('muted', timeOf(cause))),
    h('p', {}, 'These keys return to their values before the failure, for all apps that use them. If they are synced from a repository, correct it too.'),
    unsettled.length > 0 && notice('warn', `This starts another rollout of ${unsettled[0].Name}, with values that may have failed before.`),
    keys.every(isSecret) && notice('warn', 'This does nothing but restore old secrets, which may have been revoked.'),
    ...planView(plan, 'Keys'), ...changes.length === 1 ? await valueView(changes[0].Key, changes[0].to) : [],
    changes.length < plan.length && notice('warn', 'Only a part of the change is reverted. Keys that have changed again or are locked are skipped.'),
    ...preview.view, message);
}

/** @param {unknown} error */
const showError = (error) => toast(explain(error), 'bad');

/** @param {Cause} cause @param {App[]} apps */
export const revertCause = (cause, apps) => readSteps(apps).then(async (steps) => confirmAndApply(apps, await planCause(cause, steps), cause)).catch(showError);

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
export const revertFailure = (apps, since = 0) => findCause(apps, since).then((cause) => revertCause(cause, apps), showError);

/** @param {App} app */
export const revertApp = (app) => readSteps([app]).then(async (steps) => (steps.length === 0 ? revertFailure([app])
  : confirmAndApply([app], await planSteps(steps), await findCause([app], 0).catch(() => null)))).catch(showError);
