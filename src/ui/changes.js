// The Changes section. Its first tab has the recorded history of all keys under a prefix, one row per write.
import { noneText } from './api.js';
import { ClusterLog } from './cluster_log.js';
import { explain, toast } from './dialog.js';
import { diffRows } from './diff.js';
import { button, div, fill, h, heading, span } from './dom.js';
import { bytesOf, count, matches, number, preview, textOf, visible } from './format.js';
import { authorOf, causeOf, historyOff, timeOf, VersionList, writeIdOf } from './history.js';
import { commonFolder, rollBack } from './rollback.js';
import { isSecret, MASK } from './secrets.js';
import { groupBy, Table } from './table.js';
import { fillSearchBoxes, keyLink, linkTo, parameter, searchBox } from './url.js';

const PAGE_SIZE = 100;
const LARGE_PAGE_SIZE = 1000;
const LARGE_PAGES_MAX = 20;
const LISTED_KEYS_MAX = 3;
const COMPARED_BASE64_MAX = 16384;

/**
 * @typedef {{version: Version, keys: string[], values: string[][], prefixes: string[]}} Row
 *   `values` has the old and new value of the listed keys. `prefixes` were deleted without a record of their keys.
 */

/**
 * Shortens an old and a new value to their changed lines, or to their beginnings if they cannot be compared.
 * @param {string[]} values in base64
 */
function excerpts(values) {
  const texts = values.map((value) => value.length < COMPARED_BASE64_MAX && textOf(bytesOf(value)));
  if (!texts[0] || !texts[1] || texts[0] === texts[1]) {
    const [before, after] = values.map(preview);
    return [before === after ? '' : before, after];
  }
  const [a, b] = [texts[0].split('\n'), texts[1].split('\n')];
  const rows = diffRows(a, b).filter(({ isSame }) => !isSame);
  return [rows.map(({ left }) => a[left - 1]), rows.map(({ right }) => b[right - 1])].map((lines) => lines.join(' ').trim());
}

/**
 * Maps each version to the previous version of its key, if that is loaded.
 * @param {Version[]} versions newest first
 */
const predecessors = (versions) =>
  new Map([...groupBy(versions, ({ Key }) => Key).values()].flatMap((all) => all.map((version, at) => [version, all[at + 1]])));

/** @param {Version[]} versions those of one write @param {string} query @param {Map<Version, Version>} previous @returns {Row[]} */
function rowOf(versions, query, previous) {
  const found = versions.filter(({ Key, Cause, Author, Message }) => matches(query, [Key, Cause, Message, ...Object.values(Author || {})]));
  const namesOf = (/** @type {boolean} */ isPrefix) => found.filter(({ Prefix = false }) => Prefix === isPrefix).map(({ Key }) => Key);
  const values = found.filter(({ Prefix }) => !Prefix).slice(0, LISTED_KEYS_MAX).map((version) =>
    (version.ValueMissing ? [] : [previous.get(version), version]).map((one) => (one && one.Value || '').slice(0, COMPARED_BASE64_MAX)));
  return found.slice(0, 1).map((first) => ({ version: { ...first, Value: null, Deleted: found.every(({ Deleted }) => Deleted) },
    keys: namesOf(false), values, prefixes: namesOf(true) }));
}

/** @param {Row} row */
function cellsOf({ version, keys, values, prefixes }) {
  const folders = prefixes.map((prefix) =>
    span('', 'Deleted all keys under ', span('mono', visible(prefix) || '/'), span('muted', ' (too large to roll back)')));
  const links = values.map((pair, at) => (isSecret(keys[at]) ? ['', MASK] : excerpts(pair))).map(([before, after], at) =>
    div('counts', h('a', { class: 'mono', href: keyLink(keys[at], { tab: 'history', version: writeIdOf(version) }) }, visible(keys[at])),
      before && h('s', { class: 'mono clip muted' }, visible(before)), after && span('mono clip', visible(after))));
  const undo = () => (keys.length > 1 ? rollBack(commonFolder(keys), version.Index - 1, new Set(keys)) : rollBack(keys[0], version.Index - 1));
  return [div('stack', ...folders, ...links, keys.length > links.length && span('muted', `and ${number(keys.length - links.length)} more`)),
    causeOf(version), authorOf(version), visible(version.Message), timeOf(version),
    version.Index > 0 && version.Time && prefixes.length === 0 && div('actions', button('Roll back', undo, 'quiet'))];
}

/**
 * Groups the loaded versions by write. The oldest write is omitted if it may continue on the next page.
 * @param {VersionList} list
 */
function writesOf({ versions, next }) {
  const writes = [...groupBy(versions, writeIdOf).values()];
  return next && writes.length > 1 ? writes.slice(0, -1) : writes;
}

/**
 * One write, such as a recursive delete, can fill many pages. Loads until more than `shown` writes are complete.
 * @param {VersionList} list @param {number} shown
 */
async function completeWrite(list, shown) {
  const complete = () => new Set(list.versions.map(writeIdOf)).size - 1;
  for (let page = 0; page < LARGE_PAGES_MAX && list.next && complete() <= shown; page++) {
    await list.loadOlder(LARGE_PAGE_SIZE);
  }
}

class KeyChanges {
  constructor() {
    this.list = new VersionList('', true, PAGE_SIZE);
    this.summary = span('muted');
    this.prefix = searchBox('Key prefix', () => {
      this.navigate();
      dispatchEvent(new Event('outdated'));
    }, 'prefix', 'text');
    this.search = searchBox('Filter', () => this.show());
    /** @type {Table<Row>} */
    this.table = new Table('log', ['Key', 'Change', 'Author', 'Message', 'Time', 'Actions'], ({ version }) => writeIdOf(version), cellsOf);
    this.older = button('Load older changes', () => this.loadOlder().catch((error) => toast(explain(error), 'bad')), 'quiet more');
    this.older.hidden = true;
    this.table.element.append(this.older);
    this.off = div('');
    this.heading = heading('Recent changes', this.summary, this.prefix, this.search);
    this.body = div('', this.table.element, this.off);
  }

  navigate() {
    this.list = new VersionList(this.prefix.value.replace(/^\/+/, ''), true, PAGE_SIZE);
  }

  /** @param {NodeStatus} _node @param {boolean} changed */
  async refresh(_node, changed) {
    const { list } = this;
    if (changed || !list.isLoaded) {
      await list.refresh();
      await completeWrite(list, 0);
      this.show();
    }
  }

  async loadOlder() {
    const { list } = this;
    const shown = writesOf(list).length;
    await list.loadOlder();
    await completeWrite(list, shown);
    this.table.limit = Math.max(this.table.limit, writesOf(list).length);
    this.show();
  }

  show() {
    const { list } = this;
    if (!list.isLoaded) {
      return;
    }
    const writes = writesOf(list);
    const previous = predecessors(list.versions);
    const rows = writes.flatMap((versions) => rowOf(versions, this.search.value, previous));
    this.table.element.hidden = this.prefix.hidden = this.search.hidden = Boolean(list.disabled);
    this.older.hidden = !list.next;
    fill(this.off, list.disabled && historyOff(list.disabled));
    fill(this.summary, !list.disabled &&
      `${this.search.value && `${number(rows.length)} of `}${list.next && 'the latest '}${count(writes.length, 'change')}`);
    this.table.show(rows, this.search.value ? 'None of the loaded changes matches.' : noneText('No changes are recorded.', 'changes', list.path));
  }
}

export class Changes {
  constructor() {
    this.tabs = [new KeyChanges(), new ClusterLog()];
    this.selected = this.tabs[0];
    this.links = [h('a', { href: linkTo('changes', {}) }, 'Keys'), h('a', { href: linkTo('changes', { tab: 'log' }) }, 'All events')];
    this.nav = h('nav', { class: 'tabs', 'aria-label': 'Changes' }, ...this.links);
    this.element = div('');
  }

  navigate() {
    this.selected = this.tabs[parameter('tab') === 'log' ? 1 : 0];
    this.links.forEach((link, at) => link.setAttribute('aria-current', String(this.tabs[at] === this.selected)));
    if (!this.element.contains(this.selected.body)) {
      this.element.replaceChildren(this.selected.heading, this.nav, this.selected.body);
      fillSearchBoxes();
    }
    this.selected.navigate();
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  refresh(node, changed) {
    return this.selected.refresh(node, changed);
  }
}
