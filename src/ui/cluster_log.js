// The second tab of the Changes section: the cluster log, as `raftkv log` prints it.
import { read } from './api.js';
import { explain, toast } from './dialog.js';
import { button, div, fill, h, heading, span, state } from './dom.js';
import { count, dateTime, visible } from './format.js';
import { authorOf, timeOf } from './history.js';
import { groupBy, Table } from './table.js';
import { linkTo, parameter, pathLink, searchBox, setParameters } from './url.js';

const PAGE_SIZE = 100;
const PAGES_MAX = 50;
const KINDS = ['key', 'app', 'rollout', 'service', 'machine', 'drain', 'lock', 'acl', 'schema', 'secret', 'quota', 'history', 'restore', 'member', 'leader'];

/** @param {LogEvent} event @returns {Tone} */
function toneOf({ Action, Cause }) {
  if (/-(down|lost|break)$/.test(Action) || Cause === 'failed') {
    return 'bad';
  }
  return Action.endsWith('-up') || Cause === 'succeeded' ? 'good' : 'plain';
}

/** @param {LogEvent} event */
function nameOf({ Kind, Name, Prefix }) {
  const text = visible(Name) + (Prefix && !Name.endsWith('/') ? '*' : '');
  if (Kind === 'key' && Name) {
    return h('a', { class: 'mono', href: pathLink(Name) }, text);
  }
  return ['app', 'rollout'].includes(Kind) && !Prefix ? h('a', { class: 'mono', href: linkTo('apps', { app: Name }) }, text) : span('mono', text);
}

/** @param {LogEvent & {id: string}} event */
const cellsOf = (event) => [div('stack', nameOf(event), span('muted', visible(event.Detail))), state(toneOf(event), event.Action),
  authorOf(event), visible(event.Message), timeOf(event)];

/** @param {Record<string, string | null>} complete for each kind */
function gapsOf(complete) {
  const kinds = Object.keys(complete).filter((kind) => !(complete[kind] || '').startsWith('1970'));
  return [...groupBy(kinds, (kind) => complete[kind] || '')]
    .map(([since, alike]) => `${since ? `Complete since ${dateTime(since)}` : 'Not recorded'}: ${alike.join(', ')}.`).join(' ');
}

export class ClusterLog {
  constructor() {
    this.pagesCount = 1;
    this.summary = span('muted');
    this.gaps = h('p', { class: 'muted' });
    const restart = () => {
      this.pagesCount = 1;
      dispatchEvent(new Event('outdated'));
    };
    this.kind = h('select', { 'aria-label': 'Kind' }, h('option', { value: '' }, 'All kinds'), ...KINDS.map((kind) => h('option', {}, kind)));
    this.kind.addEventListener('change', () => {
      setParameters({ kind: this.kind.value });
      restart();
    });
    /** @type {Table<LogEvent & {id: string}>} */
    this.table = new Table('events', ['Name', 'Action', 'Author', 'Message', 'Time'], ({ id }) => id, cellsOf);
    this.table.limit = PAGE_SIZE * PAGES_MAX;
    this.older = button('Load older events', () => {
      this.pagesCount++;
      this.load().catch((error) => toast(explain(error), 'bad'));
    }, 'quiet more');
    this.older.hidden = true;
    this.table.element.append(this.older);
    this.heading = heading('Recent changes', this.summary, this.kind, searchBox('Name begins with', restart, 'name', 'text'), searchBox('Author', restart, 'author'));
    this.body = div('', this.table.element, this.gaps);
  }

  navigate() {
    this.kind.value = parameter('kind');
  }

  query() {
    return String(new URLSearchParams(['kind', 'name', 'author'].map((name) => [name, parameter(name)]).filter(([, value]) => value)));
  }

  async load() {
    const query = this.query();
    const wanted = this.pagesCount * PAGE_SIZE;
    /** @type {LogEvent[]} */
    const events = [];
    let next = '';
    let complete;
    do {
      const response = await read(`log?limit=${Math.min(wanted - events.length, 10 * PAGE_SIZE)}&start-after=${next}${query && `&${query}`}`);
      const page = await response.json();
      events.push(...page.Events);
      [next, complete] = [response.headers.get('X-Raftkv-Continue-After') || '', page.CompleteSince];
    } while (next && events.length < wanted);
    if (query === this.query()) {
      this.table.show(events.map((event, at) => ({ ...event, id: String(events.length - at) })),
        'No event matches that your token can see.');
      this.older.hidden = !next || this.pagesCount === PAGES_MAX;
      fill(this.summary, `${next && 'the latest '}${count(events.length, 'event')}`);
      fill(this.gaps, gapsOf(complete));
    }
  }

  /** @param {NodeStatus} _node @param {boolean} changed */
  async refresh(_node, changed) {
    await (changed && this.load());
  }
}
