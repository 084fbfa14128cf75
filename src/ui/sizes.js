// The Sizes page of the Keys section: the subfolders of a folder by size, with their quotas.
import { escapeKey, readJson } from './api.js';
import { div, fill, h, heading, span, state } from './dom.js';
import { byteSize, count, number, visible } from './format.js';
import { Table } from './table.js';
import { folderCrumbs, folderLink, linkTo, parameter } from './url.js';

const FILLING_PERCENT = 80;
// A folder with very many entries takes a while to sum, so it is read again less often.
const REREAD_MS_PER_ENTRY = 0.02;

/** @typedef {{Prefix: string, Size: number, Keys: number}} FolderSize */
/** @typedef {FolderSize & {DirectSize: number, DirectKeys: number, FoldersCount: number, Filtered: boolean, Folders: FolderSize[]}} Sizes */
/** @typedef {{Prefix: string, MaxSize: number, MaxKeys: number, Size?: number, Keys?: number}} Quota */
/** @typedef {{name: string, prefix?: string, size: number, keys: number, quota?: Quota}} SizeRow */

/** @param {string} folder */
const sizesLink = (folder) => linkTo('sizes', { in: folder });

/** @param {Quota} quota */
function quotaCell({ MaxSize, MaxKeys, Size, Keys = 0 }) {
  const limits = [MaxSize && byteSize(MaxSize), MaxKeys && count(MaxKeys, 'key')].filter(Boolean).join(' and ');
  if (Size === undefined) {
    return span('', limits);
  }
  const percent = Math.floor(100 * Math.max(MaxSize && Size / MaxSize, MaxKeys && Keys / MaxKeys));
  return state(percent >= 100 ? 'bad' : percent >= FILLING_PERCENT ? 'warn' : 'good', `${percent}% of ${limits}`);
}

/** @param {SizeRow} row */
function cellsOf({ name, prefix, size, keys, quota }) {
  return [prefix ? h('a', { class: 'mono folder', href: sizesLink(prefix) }, visible(name)) : span('muted', name),
    byteSize(size), number(keys), quota && quotaCell(quota)];
}

/** @param {Sizes} sizes @param {Quota[]} quotas @returns {SizeRow[]} */
function rowsOf(sizes, quotas) {
  const quotaOf = (/** @type {string} */ prefix) => quotas.find((quota) => quota.Prefix === prefix);
  /** @type {SizeRow[]} */
  const rows = sizes.Folders.map(({ Prefix, Size, Keys }) =>
    ({ name: Prefix.slice(sizes.Prefix.length), prefix: Prefix, size: Size, keys: Keys, quota: quotaOf(Prefix) }));
  const omitted = sizes.FoldersCount - rows.length;
  if (omitted > 0) {
    rows.push({ name: `(${count(omitted, 'more folder')})`, size: rows.reduce((left, row) => left - row.size, sizes.Size - sizes.DirectSize),
      keys: rows.reduce((left, row) => left - row.keys, sizes.Keys - sizes.DirectKeys) });
  }
  if (sizes.DirectKeys > 0) {
    rows.push({ name: '(not in a subfolder)', size: sizes.DirectSize, keys: sizes.DirectKeys });
  }
  return [...rows, { name: '(total)', size: sizes.Size, keys: sizes.Keys, quota: quotaOf(sizes.Prefix) }];
}

export class FolderSizes {
  constructor() {
    this.folder = '';
    this.isOutdated = true;
    this.rereadAt = 0;
    this.crumbs = h('nav', { class: 'muted', 'aria-label': 'Folder' });
    this.keys = h('a', { class: 'button' }, 'Show keys');
    this.note = div('muted');
    /** @type {Table<SizeRow>} */
    this.table = new Table('sizes', ['Folder', 'Size', 'Keys', 'Quota'], ({ name }) => name, cellsOf);
    this.element = div('', heading('Sizes', this.crumbs, this.keys), this.table.element, this.note);
  }

  navigate() {
    this.folder = parameter('in');
    this.isOutdated = true;
    this.rereadAt = 0;
    this.keys.href = folderLink(this.folder);
    fill(this.crumbs, ...folderCrumbs(this.folder, sizesLink));
  }

  /** @param {NodeStatus} _node @param {boolean} changed */
  async refresh(_node, changed) {
    this.isOutdated = this.isOutdated || changed;
    if (!this.isOutdated || Date.now() < this.rereadAt) {
      return;
    }
    const folder = this.folder;
    /** @type {[Sizes, Quota[]]} */
    const [sizes, quotas] = await Promise.all([readJson(`du/${escapeKey(folder)}`), readJson('quota')]);
    if (folder === this.folder) {
      this.isOutdated = false;
      this.rereadAt = Date.now() + (sizes.FoldersCount + sizes.DirectKeys) * REREAD_MS_PER_ENTRY;
      this.table.show(rowsOf(sizes, quotas), '');
      fill(this.note, sizes.Filtered && 'Only the keys that your token may read are counted.');
    }
  }
}
