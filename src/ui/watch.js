// The Watch section: a live list of key changes, newest first.
import { button, div, fill, h, heading, span, state } from './dom.js';
import { count, matches, number, preview, timeNow, visible } from './format.js';
import { isSecret, MASK } from './secrets.js';
import { Stream } from './stream.js';
import { Table } from './table.js';
import { keyLink, searchBox } from './url.js';

const KEPT_MAX = 1000;
const DRAW_MS = 200;

/** @param {StreamEvent} event @param {number} id */
function changeOf({ type, data }, id) {
  return { id, type, time: timeNow(), key: data.Key || data.Prefix || '', cause: data.Cause || type,
    index: data.ModifyIndex || data.Index || 0, value: type === 'put' && isSecret(data.Key || '') ? MASK : preview(data.Value || '') };
}

/** @param {ReturnType<typeof changeOf>} change */
function cellsOf({ type, time, key, cause, index, value }) {
  if (type === 'reset') {
    return ['Changes were missed here', state('warn', 'gap'), 'They are no longer in the history.', number(index), time];
  }
  return [type === 'put' ? h('a', { class: 'mono', href: keyLink(key) }, visible(key)) : span('mono', visible(key)),
    state(type === 'put' ? 'good' : 'bad', cause === type ? type : `${type} · ${cause}`),
    value && span('mono clip', visible(value)), number(index), time];
}

export class Watch {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    /** @type {ReturnType<typeof changeOf>[]} */
    this.changes = [];
    this.seen = 0;
    this.drawTimer = 0;
    this.isPaused = false;
    this.stream = new Stream('', (event) => this.take(event));
    this.summary = span('muted');
    this.prefix = searchBox('Key prefix', () => this.restart(), 'prefix', 'text');
    this.search = searchBox('Filter', () => this.show());
    this.pause = button('Pause', () => this.toggle());
    this.table = new Table('changes', ['Key', 'Change', 'Value', 'Index', 'Received'], ({ id }) => String(id), cellsOf);
    this.element = div('', heading('Watch', this.summary, this.prefix, this.search, this.pause), this.table.element);
    signal.addEventListener('abort', () => this.stream.close());
    document.addEventListener('visibilitychange', () => this.stream.close(), { signal });
  }

  navigate() {
    if (this.prefix.value !== this.stream.prefix) {
      this.restart();
    } else if (this.seen > 0) {
      this.show();
    }
  }

  async refresh() {
    if (!this.isPaused && !document.hidden) {
      await this.stream.open();
    }
  }

  restart() {
    this.stream.close();
    this.stream.prefix = this.prefix.value;
    this.changes = this.changes.filter(({ key }) => key.startsWith(this.prefix.value));
    this.show();
    dispatchEvent(new Event('outdated'));
  }

  toggle() {
    this.isPaused = !this.isPaused;
    fill(this.pause, this.isPaused ? 'Resume' : 'Pause');
    this.stream.close();
    this.show();
    dispatchEvent(new Event('outdated'));
  }

  /** @param {StreamEvent} event */
  take(event) {
    if (['put', 'delete', 'delete-prefix', 'reset'].includes(event.type)) {
      this.changes.push(changeOf(event, ++this.seen));
    }
    if (this.changes.length >= 2 * KEPT_MAX) { // keep the changes that match the filter
      this.changes = this.wanted();
    }
    this.drawTimer = this.drawTimer || setTimeout(() => this.show(), DRAW_MS);
  }

  wanted() {
    const query = this.search.value;
    return this.changes.filter(({ type, key, cause, value }) =>
      type === 'reset' || matches(query, [type, key, cause, value])).slice(-KEPT_MAX);
  }

  show() {
    this.drawTimer = 0;
    fill(this.summary, `${count(this.seen, 'change')} seen`, this.isPaused && ', paused');
    this.table.show(this.wanted().reverse(), 'Waiting for changes.');
  }
}
