// The Locks section: locks and the sessions that hold them.
import { noneText, readJson, write } from './api.js';
import { ask, report } from './dialog.js';
import { button, div, fill, h, heading, span } from './dom.js';
import { count, matches, number, timeNow, visible } from './format.js';
import { Table } from './table.js';
import { keyLink, searchBox } from './url.js';

// Any write may have moved a lock; long lists are read again less often.
const REREAD_MS_PER_ROW = 2;

/** @typedef {HeldLock & {holder: string, node: string, since: string}} LockRow */
/** @typedef {Session & {held: number}} SessionRow */

/** @param {HeldLock} lock */
const idOf = (lock) => `${lock.AcquireIndex} ${lock.Key}`;

/** @param {SessionRow} session */
async function end(session) {
  const fate = session.Behavior === 'delete' ? 'Its locked keys are deleted' : 'Its locks are released';
  const text = `${visible(session.Name || session.ID)} holds ${count(session.held, 'lock')}. ` +
    `${fate}, even if its client is still running.`;
  if (await ask('End this session?', text, 'End session')) {
    report(write('PUT', `session/destroy/${session.ID}`), 'Session ended');
  }
}

/** @param {LockRow} lock */
function lockCells(lock) {
  return [h('a', { class: 'mono', href: keyLink(lock.Key) }, visible(lock.Key)),
    span('', visible(lock.holder), ' ', span('mono muted', lock.Session.slice(0, 8))), visible(lock.node),
    span('', `index ${number(lock.AcquireIndex)}`, span('muted', ` ${lock.since}`))];
}

/** @param {SessionRow} session */
function sessionCells(session) {
  return [h('strong', {}, visible(session.Name) || 'Unnamed'), span('mono', session.ID), visible(session.Node),
    session.TTL || 'none', number(session.held), div('actions', button('End session', () => end(session), 'quiet'))];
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
    this.lockTable = new Table('locks', ['Key', 'Held by', 'Node', 'Since'], idOf, lockCells);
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
      this.take(...await Promise.all([readJson('locks'), readJson('session/list')]));
      this.isOutdated = false;
      this.rereadAt = Date.now() + (this.locks.length + this.sessions.length) * REREAD_MS_PER_ROW;
      this.show();
    }
    this.refreshedAt = Date.now();
  }

  /**
   * A lock has an index but no timestamp, so the time is known only if it was acquired while the page was open.
   * @param {HeldLock[]} locks @param {Session[]} sessions
   */
  take(locks, sessions) {
    const now = `${Date.now() - this.refreshedAt < 5000 ? 'about' : 'before'} ${timeNow()}`;
    const known = new Map(this.locks.map((lock) => [idOf(lock), lock.since]));
    const holders = new Map(sessions.map((session) => [session.ID, { ...session, held: 0 }]));
    this.locks = locks.map((lock) => {
      const holder = holders.get(lock.Session) || { Name: '', Node: '', held: 0 };
      holder.held++;
      return { ...lock, holder: holder.Name, node: holder.Node, since: known.get(idOf(lock)) || now };
    });
    this.sessions = [...holders.values()].sort((a, b) => a.CreateIndex - b.CreateIndex);
  }

  show() {
    const query = this.search.value;
    const locks = this.locks.filter((lock) => matches(query, [lock.Key, lock.Session, lock.holder, lock.node]));
    const holders = new Set(locks.map((lock) => lock.Session));
    const sessions = this.sessions.filter(({ ID, Name, Node }) => holders.has(ID) || matches(query, [ID, Name, Node]));
    fill(this.summary, `${count(locks.length, 'lock')}, ${count(sessions.length, 'session')}`);
    this.lockTable.show(locks, query ? 'No lock matches.' : noneText('No key is locked.', 'locks', 'locks'));
    this.sessionTable.show(sessions, query ? 'No session matches.' : noneText('There are no sessions.', 'sessions', 'session/list'));
  }
}
