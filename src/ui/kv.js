// Reads and writes keys through the API. Every write is a compare-and-set.
import { ApiError, escapeKey, read, write } from './api.js';
import { confirmBreak } from './dialog.js';
import { bytesOf, preview, visible } from './format.js';
import { isSecret, loadSecrets, MASK, secrets } from './secrets.js';

export const PAGE_SIZE = 100;
const SCAN_SIZE = 10000;

/** @typedef {{names: string[], next: string, index?: string | null}} Page `next` is escaped; empty: it is the last */

/** @param {string} key */
export function pathOf(key, route = 'kv') {
  if (key.startsWith('/')) { // the node would drop the slash, and another key would be changed
    throw new Error('A key that begins with a slash can only be reached by a transaction.');
  }
  return `${route}/${escapeKey(key)}`;
}

/** @param {string} folder @param {string} after @param {string} query @returns {Promise<Page>} */
async function readPage(folder, after, query) {
  const response = await read(`${pathOf(folder)}?keys&${query}${after && `&start-after=${after}`}`);
  return { names: response.ok ? await response.json() : [], next: response.headers.get('X-Raftkv-Continue-After') || '',
    index: response.headers.get('X-Consul-Index') };
}

/** @param {string} folder @param {string} after */
export const listFolder = (folder, after) => readPage(folder, after, `separator=/&limit=${PAGE_SIZE}`);

/**
 * The first keys of a folder and its subfolders.
 * @param {string} folder
 */
export const listTree = (folder, after = '') => readPage(folder, after, `limit=${SCAN_SIZE}`);

/**
 * Scans the key names in a folder until a page is full, and yields the partial result after each request.
 * @param {string} folder @param {string} after @param {string} text
 * @returns {AsyncGenerator<Page & {scanned: number, isDone: boolean}>}
 */
export async function* search(folder, after, text) {
  const wanted = text.toLowerCase();
  const found = [];
  for (let scanned = 0, isDone = false; !isDone;) {
    const page = await listTree(folder, after);
    found.push(...page.names.filter((name) => name.slice(folder.length).toLowerCase().includes(wanted)));
    const next = found.length > PAGE_SIZE ? encodeURIComponent(found[PAGE_SIZE - 1]) : '';
    scanned += page.names.length;
    after = page.next;
    isDone = Boolean(next) || !after;
    yield { names: found.slice(0, PAGE_SIZE), next, index: page.index, scanned, isDone };
  }
}

/**
 * Reads the beginning of each value with one read-only transaction. A recursive listing would also read all subfolders.
 * Secrets are not read, so that browsing a folder does not count as reading them in the audit log.
 * @param {string[]} names @returns {Promise<Map<string, string>>}
 */
export async function readPreviews(names) {
  await (secrets.prefixes || loadSecrets());
  const keys = names.filter((name) => !isSecret(name));
  const body = JSON.stringify(keys.map((Key) => ({ KV: { Verb: 'get-or-empty', Key } })));
  /** @type {{KV: Entry & {Key: string}}[]} */
  const results = keys.length > 0 ? (await (await read('txn', { method: 'PUT', body })).json()).Results : [];
  const previews = new Map(results.map(({ KV }) => [KV.Key, preview(KV.Value || '')]));
  names.filter(isSecret).forEach((name) => previews.set(name, MASK));
  return previews;
}

/**
 * Parses an array of entries or versions. Flags become strings, because a JavaScript number cannot hold 64 bits.
 * @param {Response} response
 */
export const parseEntries = async (response) => JSON.parse((await response.text()).replace(/,"Flags":(\d+)/g, ',"Flags":"$1"'));

/** @param {string} key @returns {Promise<Entry | null>} */
export async function readEntry(key, query = '') {
  const response = await read(pathOf(key) + query);
  return response.ok ? (await parseEntries(response))[0] : null;
}

/** @param {Entry | null} entry */
export const valueOf = (entry) => entry && bytesOf(entry.Value);

/**
 * 0: there is no such key.
 * @param {Entry | null} entry
 */
export const versionOf = (entry) => (entry ? entry.ModifyIndex : 0);

/**
 * Keeps the flags and the TTL, which a plain write would drop. Returns false if `base` is out of date.
 * @param {string} key @param {Entry | null} base @param {string} text @param {string} message
 */
export function save(key, base, text, message) {
  const ttl = base && base.TTL ? `&ttl=${encodeURIComponent(base.TTL)}` : '';
  return write('PUT', `${pathOf(key)}?cas=${versionOf(base)}&flags=${base ? base.Flags : 0}${ttl}`, text, message);
}

/**
 * Returns the held locks of a key or folder that is about to be deleted. Throws if one is protected, because a delete with
 * `cas` or `recurse` would break it.
 * @param {Scope} scope
 */
export async function readBreakableLocks({ key, isPrefix }) {
  /** @type {ListedLock[]} */
  const listed = await (await read(`locks?prefix=${encodeURIComponent(key)}`)).json();
  const locks = listed.filter(({ Key }) => isPrefix || Key === key);
  const lock = locks.find(({ Protected }) => Protected);
  if (lock) {
    throw new ApiError(409, `A session holds the lock ${visible(lock.Key)}. Free it in the Locks section, or run raftkv session destroy ${lock.Session}. Without that right, run raftkv kv delete with --cas and the key's index.`, false);
  }
  return locks;
}

/**
 * Returns false if `base` is out of date.
 * @param {string} key @param {Entry | null} base @param {string} message
 */
export async function remove(key, base, message) {
  await (base && base.Session && readBreakableLocks({ key }));
  return confirmBreak((query) => write('DELETE', `${pathOf(key)}?cas=${versionOf(base)}${query && `&${query}`}`, undefined, message));
}
