// Requests to the node that served the page. The token travels in a header, never in a URL.

const TIMEOUT_MS = 15000;
const TOKEN_ITEM = 'raftkv-token';

/** Node status from the latest responses. The page uses stale reads while the node is not ready. */
export const link = { isReady: true, deniesByDefault: false };

export const token = {
  get: () => sessionStorage.getItem(TOKEN_ITEM) || '',
  /** @param {string} secret */
  set: (secret) => sessionStorage.setItem(TOKEN_ITEM, secret),
};

/** @param {Violation} violation */
function describe({ Key, Line, Column, Path, Rule, Message }) {
  const place = [Key, Line && `line ${Line}`, Line && Column && `column ${Column}`].filter(Boolean).join(', ');
  return `${place && `${place}: `}${Message}${Rule && ` (${Path && `at ${Path}, `}rule: ${Rule})`}`;
}

export class ApiError extends Error {
  /** @param {number} status 0: no answer @param {string} message @param {boolean} mayBeDone */
  constructor(status, message, mayBeDone) {
    super(mayBeDone ? `${message} (The change may or may not have been made.)` : message);
    this.status = status;
    this.code = '';
    /** @type {Violation | null} */
    this.violation = null;
  }
}

/** @param {unknown} error @param {number} status */
export const hasStatus = (error, status) => error instanceof ApiError && error.status === status;

/** @param {unknown} error @param {string} code */
export const hasCode = (error, code) => error instanceof ApiError && error.code === code;

/** @param {unknown} error */
export const isDenied = (error) => hasStatus(error, 403);

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/**
 * Encodes a key as one path segment. Browsers resolve `.` and `..`, so these get a leading slash, which the node drops.
 * @param {string} key
 */
export const escapeKey = (key) => encodeURIComponent(/^\.\.?$/.test(key) ? `/${key}` : key);

/**
 * Whether ACLs may have hidden a part of the result. Without a token, the node omits Consul's header.
 * @param {Response} response
 */
export function isPartial({ headers }) {
  const readable = headers.get('X-Raftkv-Readable');
  return readable ? readable !== 'all' : headers.has('X-Consul-Results-Filtered-By-ACLs') || (!token.get() && link.deniesByDefault);
}

/** The paths, without their queries, whose latest result was partial. */
export const partialPaths = new Set();

/**
 * Returns `claim`, which says that nothing exists, only if the token could see everything at `path`.
 * @param {string} claim @param {string} things @param {string} path
 */
export const noneText = (claim, things, path) => (partialPaths.has(path) ? `Your token can see no ${things}.` : claim);

/** @param {number} ms */
export function deadline(ms) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), ms);
  return controller;
}

/**
 * Throws an ApiError unless the response is a success, or a 404 for a read.
 * @param {string} path below /v1/ @param {RequestInit} options
 */
export async function request(path, options = {}) {
  const isWrite = options.method !== undefined && !path.startsWith('apps/preview');
  const headers = new Headers({ ...token.get() && { 'X-Consul-Token': token.get() }, ...options.headers });
  // Identifies the page's own writes where a reverse proxy has replaced the Host header.
  headers.set('X-Raftkv-Page', '1');
  const signal = options.signal || deadline(TIMEOUT_MS).signal;
  const response = await fetch(`../v1/${path}`, { ...options, headers, signal, cache: 'no-store' }).catch(() => {
    throw new ApiError(0, 'The node is not responding.', isWrite);
  });
  link.deniesByDefault = response.headers.get('X-Consul-Default-ACL-Policy') === 'deny';
  if (response.ok || (response.status === 404 && !isWrite)) {
    partialPaths[isPartial(response) ? 'add' : 'delete'](path.split('?')[0]);
    return response;
  }
  const code = response.headers.get('X-Raftkv-Error') || '';
  if (response.status === 422 && (response.headers.get('Content-Type') || '').includes('json')) {
    const violation = await response.json();
    throw Object.assign(new ApiError(422, describe(violation), false), { violation, code });
  }
  const text = (await response.text()).trim() || `Status ${response.status}`;
  const mayBeDone = response.headers.get('X-Raftkv-Outcome') === 'unknown';
  throw Object.assign(new ApiError(response.status, text, mayBeDone), { code });
}

/** @param {string} path @param {RequestInit} [options] */
export const read = (path, options) => request(link.isReady ? path : `${path}${path.includes('?') ? '&' : '?'}stale`, options);

/** @param {string} path */
export const readJson = async (path) => (await read(path)).json();

/**
 * Sends a write, and makes the current section reload. `message` is recorded in the history of the changed keys.
 * @param {string} method @param {string} path @param {string | Blob} [body] @param {string} [message]
 */
export async function send(method, path, body, message) {
  const response = await request(path, { method, body, headers: message ? { 'X-Raftkv-Message': encodeURIComponent(message) } : {} });
  dispatchEvent(new CustomEvent('written', { detail: response.headers.get('X-Raftkv-Warning') }));
  dispatchEvent(new Event('outdated'));
  return response;
}

/**
 * Like send(). Returns false if a check-and-set failed.
 * @param {Parameters<typeof send>} request
 */
export const write = async (...request) => (await (await send(...request)).text()).trim() !== 'false';

/** Changes with any node, instance or check. A node name that is too long to exist is a cheap way to get that index. */
export async function catalogVersion() {
  const response = await request(`health/node/${'-'.repeat(256)}?stale`);
  await response.text();
  return response.headers.get('X-Consul-Index') || '';
}
