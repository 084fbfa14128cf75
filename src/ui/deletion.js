// Tells what follows the deletion of a key, and deletes a folder after a preview.
import { send } from './api.js';
import { confirmBreak, openDialog, toast } from './dialog.js';
import { h, notice } from './dom.js';
import { count, number, visible } from './format.js';
import { messageField } from './history.js';
import { listTree, pathOf, readBreakableLocks } from './kv.js';
import { tryPreview } from './preview.js';
import { planView, undoView } from './rollback.js';

/** @param {ListedLock[]} locks */
const locksView = (locks) => locks.length > 0 && notice('warn', `This frees ${count(locks.length, 'held lock')} without a lock delay. ` +
  'Another client can take a freed lock at once, even if its holder is still running.');

/**
 * Throws for a protected lock.
 * @param {string} key @param {Entry | null} entry
 */
export async function deletionView(key, entry) {
  if (entry && entry.Session) {
    return [locksView(await readBreakableLocks({ key })), h('p', {}, 'A rollback cannot restore a held lock or its value.')];
  }
  if (entry && entry.TTL) {
    return [h('p', {}, 'A rollback cannot restore a key with a TTL. If a client keeps writing the key, it comes back.')];
  }
  return [entry && entry.LockIndex > 0 ? h('p', {}, 'This key has been a lock, so the history may not keep its value.') : await undoView([key])];
}

/** @param {string} folder ends with a slash */
export async function deleteFolder(folder) {
  const scope = { key: folder, isPrefix: true };
  const { names, next, index } = await listTree(folder);
  const locks = await readBreakableLocks(scope);
  if (names.length === 0 || next) {
    throw new Error(next ? `The folder has more than ${number(names.length)} keys. Use raftkv kv delete --recurse.` : 'The folder has no keys that your token can see.');
  }
  const [undo, preview] = await Promise.all([undoView(names), tryPreview(scope, names.map((Key) => ({ Key, Delete: true })))]);
  const message = messageField();
  // A recursive delete has no check-and-set.
  const submit = () => confirmBreak(async (query) => {
    if ((await listTree(folder)).index !== index) {
      throw new Error('Nothing was deleted: the folder has changed since the preview. Close this dialog and try again.');
    }
    return send('DELETE', `${pathOf(folder)}?recurse${query && `&${query}`}`, undefined, message.value);
  });
  if (await openDialog({ title: `Delete the folder ${visible(folder)}?`, verb: 'Delete', isDanger: true, size: 'medium', submit },
    ...planView(names.map((Key) => ({ Key, Action: 'delete' })), 'Keys'), locksView(locks), undo,
    h('p', {}, 'No rollback restores locks, keys with a TTL, or more than the history has room for.'), ...preview.view, message)) {
    preview.follow();
    toast(`Deleted ${visible(folder)}`);
  }
}
