// The Locks section: locks, and the sessions that hold them or wait for them.
import { noneText, readJson, write } from './api.js';
import { ask, report } from './dialog.js';
import { button, div, fill, h, heading, span, state } from './dom.js';
import { count, dateTime, duration, matches, number, shortDurations, visible } from './format.js';
import { Table } from './table.js';
import { folderLink, keyLink, searchBox } from './url.js';

// Any write may have moved a lock; long lists are read again less often.
const REREAD_MS_PER_ROW = 2;
const SHOWN_MAX = 10; // of the holders, and of the waiters

/** @typedef {Session & {held: number}} SessionRow */
/** @typedef {ListedLock & {holder?: SessionRow}} Slot a key. The token may be unable to see its holder. */
/** @typedef {ListedLock & {slots: Slot[]}} LockRow */

/** @param {SessionRow} session */
const fateOf = ({ Name, ID, held, Behavior }) => `${visible(Name || ID)} holds ${count(held, 'lock')}. ` +
  `${Behavior === 'delete' ? 'Its locked keys are deleted' : 'Its locks are released'}, even if its client is still running.`;

/** @param {SessionRow} session */
async function end(session) {
  if (await ask('End this session?', fateOf(session), 'End session')) {
    report(write('PUT', `session/destroy/${session.ID}`), 'Session ended');
  }
}

/**
 * Unlike a delete of the key, the end of the session starts the lock delay for every kind of lock.
 * @param {string} name @param {Slot} slot
 */
async function free(name, { Session, holder }) {
  const text = `This ends the holder's session. ${holder ? fateOf(holder) : 'It loses all its locks, even if its client is still running.'}`;
  if (await ask(`Free ${visible(name)}?`, text, 'Free')) {
    report(write('PUT', `session/destroy/${Session}`), 'Session ended');
  }
}

/** @param {Partial<Claimant>} claimant */
const nameOf = ({ Session = '', SessionName = '' }) => span('', visible(SessionName), ' ', span('mono muted', Session.slice(0, 8)));

/** @param {ListedLock} lock */
const delayOf = ({ DelayMs }) => (DelayMs ? div('', state('warn', `Lock delay, ${duration(DelayMs + 999)} left`)) : null);

/** @param {unknown[]} all */
const moreOf = ({ length }) => length > SHOWN_MAX && span('muted', `and ${number(length - SHOWN_MAX)} more`);

/** @param {string} name @param {Slot} slot */
function holderView(name, slot) {
  const facts = [slot.holder && `on ${visible(slot.holder.Node)}`, slot.Since && `since ${dateTime(slot.Since)}`];
  return div('holder', div('', nameOf(slot), div('muted', facts.filter(Boolean).join(', '))), button('Free lock', () => free(name, slot)));
}

/**
 * A key and a semaphore can have the same name.
 * @param {LockRow} lock
 */
const idOf = ({ Key, slots }) => `${Key}\n${slots.length > 0 && slots[0].Key}`;

/** @param {LockRow} lock */
function lockCells(lock) {
  const { Key, Limit, Slots, slots, Waiters = [] } = lock;
  const held = slots.filter(({ Session }) => Session);
  const delays = [lock, ...Slots || []].map(delayOf).filter(Boolean);
  return [div('', h('a', { class: 'mono', href: Slots ? folderLink(`${Key}/.slots/`) : keyLink(Key) }, visible(Key)),
    Limit ? div('muted', `${held.length} of ${count(Limit, 'slot')} held`) : null),
  div('', ...held.slice(0, SHOWN_MAX).map((slot) => holderView(Key, slot)), moreOf(held), ...delays.slice(0, SHOWN_MAX),
    held.length + delays.length === 0 && span('muted', 'Nobody')),
  Waiters.length > 0 && div('', h('ol', {}, ...Waiters.slice(0, SHOWN_MAX).map((one) => h('li', {}, nameOf(one)))), moreOf(Waiters))];
}

/** @param {SessionRow} session */
function sessionCells(session) {
  return [h('strong', {}, visible(session.Name) || 'Unnamed'), span('mono', session.ID), visible(session.Node),
    shortDurations(session.TTL) || 'none', number(session.held), div('actions', button('End session', () => end(session), 'quiet'))];
}

export class Locks {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    /** @type {LockRow[]} */
    this.locks = [];
    /** @type {SessionRow[]} */
    this.sessions = [];
    this.refreshedAt = 0;
    this.rereadAt = 0;
    this.isOutdated = true;
    this.summary = span('muted');
    this.search = searchBox('Find by key, session or node', () => this.show());
    /** @type {Table<LockRow>} */
    this.lockTable = new Table('locks', ['Lock', 'Held by', 'Waiting'], idOf, lockCells);
    this.sessionTable = new Table('sessions', ['Session', 'ID', 'Node', 'TTL', 'Locks', 'Actions'],
      (session) => session.ID, sessionCells);
    this.element = div('', heading('Locks and sessions', this.summary, this.search),
      this.lockTable.element, this.sessionTable.element);
    addEventListener('outdated', () => { this.rereadAt = 0; }, { signal });
  }

  navigate() {
    if (this.refreshedAt) {
      this.show();
    }
  }

  /** @param {NodeStatus} _node @param {boolean} changed */
  async refresh(_node, changed) {
    this.isOutdated = this.isOutdated || changed;
    if (Date.now() < this.rereadAt) {
      return;
    }
    if (this.isOutdated) {
      this.take(...await Promise.all([readJson('locks?unheld&format=grouped'), readJson('session/list')]));
      this.isOutdated = this.locks.some((lock) => [lock, ...lock.slots].some(({ DelayMs }) => DelayMs)); // it runs out without a write
      this.rereadAt = Date.now() + (this.locks.length + this.sessions.length) * REREAD_MS_PER_ROW;
      this.show();
    }
    this.refreshedAt = Date.now();
  }

  /** @param {ListedLock[]} locks @param {Session[]} sessions */
  take(locks, sessions) {
    const holders = new Map(sessions.map((session) => [session.ID, { ...session, held: 0 }]));
    this.locks = locks.map((lock) => ({ ...lock, slots: (lock.Slots || [lock]).map((slot) => {
      const holder = holders.get(slot.Session || '');
      if (holder) {
        holder.held++;
      }
      return { ...slot, holder };
    }) }));
    this.sessions = [...holders.values()].sort((a, b) => a.CreateIndex - b.CreateIndex);
  }

  show() {
    const query = this.search.value;
    const claimants = (/** @type {LockRow} */ lock) =>
      [...lock.slots, ...lock.Waiters || []].flatMap(({ Session = '', SessionName = '' }) => [Session, SessionName]);
    const locks = this.locks.filter((lock) => matches(query,
      [lock.Key, ...lock.slots.map(({ holder }) => (holder ? holder.Node : '')), ...claimants(lock)]));
    const related = new Set(locks.flatMap(claimants));
    const sessions = this.sessions.filter(({ ID, Name, Node }) => related.has(ID) || matches(query, [ID, Name, Node]));
    fill(this.summary, `${count(locks.length, 'lock')}, ${count(sessions.length, 'session')}`);
    this.lockTable.show(locks, query ? 'No lock matches.' : noneText('No key is locked.', 'locks', 'locks'));
    this.sessionTable.show(sessions, query ? 'No session matches.' : noneText('There are no sessions.', 'sessions', 'session/list'));
  }
}
