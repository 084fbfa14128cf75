// Reads the history of a key or prefix, and formats its versions.
import { escapeKey, hasStatus, messageOf, read } from './api.js';
import { emptyState, h, span, state, withCode } from './dom.js';
import { dateTime, visible } from './format.js';
import { parseEntries, pathOf } from './kv.js';

const VERSIONS_MAX = 50000;

/** @typedef {{versions: Version[], next: string, disabled: string}} HistoryPage `disabled` is the reason if history is off */

/** @param {string} key @param {string} query @returns {Promise<HistoryPage>} */
export async function readHistory(key, query) {
  try {
    const response = await read(`${pathOf(key)}?history&${query}`);
    return { versions: response.ok ? await parseEntries(response) : [], next: response.headers.get('X-Raftkv-Continue-After') || '', disabled: '' };
  } catch (error) {
    if (!hasStatus(error, 409)) {
      throw error;
    }
    return { versions: [], next: '', disabled: messageOf(error) };
  }
}

/**
 * Identifies the write that made a version. Versions from a restored backup have no index.
 * @param {Version} version
 */
export const writeIdOf = ({ Index, Time }) => String(Index || Time || 0);

/** @param {Version | undefined} version */
const idOf = (version) => (version ? `${writeIdOf(version)} ${version.Key}` : '');

/** The versions that have been loaded so far, newest first. */
export class VersionList {
  /** @param {string} key @param {boolean} isPrefix @param {number} pageSize */
  constructor(key, isPrefix, pageSize) {
    this.read = (/** @type {string} */ query) => readHistory(key, `${isPrefix ? 'recurse&' : ''}${query}`);
    this.path = `kv/${escapeKey(key)}`;
    this.pageSize = pageSize;
    /** @type {Version[]} */
    this.versions = [];
    this.next = '';
    this.disabled = '';
    this.isLoaded = false;
  }

  /** Pages contain whole values, so the first page is reloaded only if the newest version has changed. */
  async refresh() {
    const probe = this.isLoaded && await this.read('limit=1');
    if (probe && probe.disabled === this.disabled && idOf(probe.versions[0]) === idOf(this.versions[0])) {
      return;
    }
    const page = await this.read(`limit=${this.pageSize}`);
    const last = idOf(page.versions[page.versions.length - 1]);
    const overlap = page.next ? this.versions.findIndex((version) => idOf(version) === last) : -1;
    // Older pages are kept up to a limit, because a tab can stay open on a busy cluster for days.
    const keepsOlder = overlap >= 0 && this.versions.length > this.pageSize && this.versions.length < VERSIONS_MAX;
    this.versions = keepsOlder ? [...page.versions, ...this.versions.slice(overlap + 1)] : page.versions;
    this.next = keepsOlder ? this.next : page.next;
    this.disabled = page.disabled;
    this.isLoaded = true;
  }

  async loadOlder(limit = this.pageSize) {
    const after = this.next;
    const page = await this.read(`limit=${limit}&start-after=${after}`);
    if (after && after === this.next) {
      this.versions = [...this.versions, ...page.versions];
      this.next = page.next;
    }
  }
}

/** @param {string} reason the server's message, which names the command that enables history */
export function historyOff(reason) {
  return emptyState('History is off', 'The cluster does not record old values or their authors.',
    h('p', {}, ...withCode(reason)));
}

/** @param {Attribution} version */
export const timeOf = ({ Time }) => (Time ? h('time', { datetime: Time, title: Time }, dateTime(Time)) : span('muted', 'Not recorded'));

/** @param {Version} version */
export const causeOf = ({ Cause, Deleted }) => state(Deleted ? 'bad' : 'good', Deleted && !['delete', 'expiry'].includes(Cause) ? `${Cause} (deleted)` : Cause);

/**
 * Anyone who creates a token chooses its description, so the accessor ID is shown as well.
 * @param {Attribution} version
 */
export function authorOf({ Author }) {
  if (!Author) {
    return span('muted', '–');
  }
  const { AccessorID, Description, Address } = Author;
  const details = [AccessorID && AccessorID.slice(0, 8), Address].filter(Boolean).join(' · ');
  return h('span', { class: 'author', title: AccessorID ? `Token ${AccessorID}` : 'No token' },
    Description && `${visible(Description)} `, span(Description ? 'muted' : '', visible(details)));
}

/** A field for the message of a write. 300 UTF-16 code units always fit the server's limit of 1 KiB. */
export function messageField(value = '') {
  return h('input', { 'aria-label': 'Message', placeholder: 'Message for the history (optional)', maxlength: '300', value });
}
