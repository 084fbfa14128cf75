// Shows who has changed a key, and what another client has written during an edit.
import { diffView } from './diff_view.js';
import { h, span } from './dom.js';
import { number, visible } from './format.js';
import { authorOf, timeOf } from './history.js';
import { valueOf } from './kv.js';

/**
 * The author, time and message of the write that produced `entry`, if the history has recorded that write.
 * @param {Version | undefined} latest @param {Entry | null} entry
 */
export function attribution(latest, entry) {
  return latest && latest.Time && (entry ? latest.Index === entry.ModifyIndex : latest.Deleted) &&
    h('p', { class: 'attribution' }, latest.Deleted ? 'Deleted ' : 'Changed ', timeOf(latest), latest.Author && span('', ' by ', authorOf(latest)),
      latest.Message && span('', ': ', h('q', {}, visible(latest.Message))));
}

/** @param {string} name of the key @param {Entry | null} base @param {Entry | null} theirs @param {Version | undefined} latest */
export const conflictView = (name, base, theirs, latest) => [
  h('strong', {}, `Another client ${theirs ? 'changed' : 'deleted'} ${name}.`), attribution(latest, theirs),
  diffView({ label: 'When you began editing', bytes: valueOf(base) },
    { label: theirs ? `Now, at index ${number(theirs.ModifyIndex)}` : 'Now', bytes: valueOf(theirs) })];
