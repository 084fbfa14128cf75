// The Locks section: locks, and the sessions that hold them or wait for them.
import { noneText, readJson, write } from './api.js';
import { ask, report } from './dialog.js';
import { button, div, fill, h, heading, span, state } from './dom.js';
import { count, dateTime, duration, matches, number, visible } from './format.js';
import { Table } from './table.js';
import { keyLink, searchBox } from './url.js';

// Any write may have moved a lock; long lists are read again less often.
const REREAD_MS_PER_ROW = 2;
const WAITERS_SHOWN_MAX = 10;

/** @typedef {ListedLock & {node: string}} LockRow */
/** @typedef {Session & {held: number}} SessionRow */

/** @param {SessionRow} session */
async function end(session) {
  const fate = session.Behavior === 'delete' ? 'Its locked keys are deleted' : 'Its locks are released';
  const text = `${visible(session.Name || session.ID)} holds ${count(session.held, 'lock')}. ` +
    `${fate}, even if its client is still running.`;
  if (await ask('End this session?', text, 'End session')) {
    report(write('PUT', `session/destroy/${session.ID}`), 'Session ended');
  }
}

/** @param {Partial<Claimant>} claimant */
const nameOf = ({ Session = '', SessionName = '' }) => span('', visible(SessionName), ' ', span('mono muted', Session.slice(0, 8)));

/** @param {LockRow} lock */
function lockCells(lock) {
  const { Key, Session, Since, DelayMs, Waiters = [] } = lock;
  const more = Waiters.length - WAITERS_SHOWN_MAX;
  return [h('a', { class: 'mono', href: keyLink(Key) }, visible(Key)),
    div('', Session && div('', nameOf(lock)),
      DelayMs ? state('warn', `Lock delay, ${duration(DelayMs + 999)} left`) : !Session && span('muted', 'Nobody')),
    visible(lock.node), Since && dateTime(Since),
    Waiters.length > 0 && div('', h('ol', {}, ...Waiters.slice(0, WAITERS_SHOWN_MAX).map((one) => h('li', {}, nameOf(one)))),
      more > 0 && span('muted', `and ${number(more)} more`))];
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
    this.lockTable = new Table('locks', ['Key', 'Held by', 'Node', 'Since', 'Waiting'], ({ Key }) => Key, lockCells);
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
      this.take(...await Promise.all([readJson('locks?unheld'), readJson('session/list')]));
      this.isOutdated = this.locks.some((lock) => lock.DelayMs); // it runs out without a write
      this.rereadAt = Date.now() + (this.locks.length + this.sessions.length) * REREAD_MS_PER_ROW;
      this.show();
    }
    this.refreshedAt = Date.now();
  }

  /** @param {ListedLock[]} locks @param {Session[]} sessions */
  take(locks, sessions) {
    const holders = new Map(sessions.map((session) => [session.ID, { ...session, held: 0 }]));
    this.locks = locks.map((lock) => {
      const holder = holders.get(lock.Session || '') || { Node: '', held: 0 };
      holder.held++;
      return { ...lock, node: holder.Node };
    });
    this.sessions = [...holders.values()].sort((a, b) => a.CreateIndex - b.CreateIndex);
  }

  show() {
    const query = this.search.value;
    const claimants = (/** @type {LockRow} */ lock) =>
      [lock, ...lock.Waiters || []].flatMap(({ Session = '', SessionName = '' }) => [Session, SessionName]);
    const locks = this.locks.filter((lock) => matches(query, [lock.Key, lock.node, ...claimants(lock)]));
    const related = new Set(locks.flatMap(claimants));
    const sessions = this.sessions.filter(({ ID, Name, Node }) => related.has(ID) || matches(query, [ID, Name, Node]));
    fill(this.summary, `${count(locks.length, 'lock')}, ${count(sessions.length, 'session')}`);
    this.lockTable.show(locks, query ? 'No lock matches.' : noneText('No key is locked.', 'locks', 'locks'));
    this.sessionTable.show(sessions, query ? 'No session matches.' : noneText('There are no sessions.', 'sessions', 'session/list'));
  }
}
