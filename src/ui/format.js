// Formats numbers, names and values for display.

const PREVIEW_BASE64_SIZE = 160;

/** @param {number} value */
export const number = (value) => String(value).replace(/\B(?=(\d{3})+$)/g, ',');

/** @param {number} value @param {string} one */
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;

/** @param {number} bytes */
export function byteSize(bytes) {
  const units = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.floor(Math.log2(Math.max(bytes, 1024)) / 10);
  return `${(bytes / 1024 ** power).toFixed(1)} ${units[power - 1]}`;
}

export const timeNow = () => new Date().toTimeString().slice(0, 8);

/**
 * Formats an RFC 3339 time in the browser's time zone.
 * @param {string} time
 */
export function dateTime(time) {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60000).toISOString().slice(0, 19).replace('T', ' ');
}

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.floor(ms / 1000);
  if (seconds < 120) {
    return `${seconds} s`;
  }
  return seconds < 7200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}

/**
 * Shortens the durations in a text: "1h0m0s" becomes "1h", and "15000ms" becomes "15s".
 * @param {string} text
 */
export const shortDurations = (text) => text.replace(/\b(\d{4,})ms/g, (_, ms) => `${ms / 1000}s`)
  .replace(/(\dm)0s/g, '$1').replace(/(\dh)0m\b/g, '$1');

/**
 * Escapes characters that could make one name look like another.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(/[\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g,
    (mark) => `\\u${mark.charCodeAt(0).toString(16)}`);
}

/**
 * Whether each word of the query is in one of the texts.
 * @param {string} query @param {string[]} texts
 */
export function matches(query, texts) {
  const all = texts.join('\n').toLowerCase();
  return query.toLowerCase().split(/\s+/).every((word) => all.includes(word));
}

/** @param {string | null | undefined} base64 */
export const bytesOf = (base64) => Uint8Array.from(atob(base64 || ''), (byte) => byte.charCodeAt(0));

/** @param {string} text */
export const base64Of = (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

/**
 * Returns the text, or null for binary data. `isCut` means that the data may be truncated within a character.
 * @param {Uint8Array} bytes
 */
export function textOf(bytes, isCut = false) {
  if (bytes.some((byte) => byte < 32 && byte !== 9 && byte !== 10 && byte !== 13)) {
    return null;
  }
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
  } catch {
    return null;
  }
}

/**
 * The beginning of a value.
 * @param {string} base64
 */
export function preview(base64) {
  const isCut = base64.length > PREVIEW_BASE64_SIZE;
  const text = textOf(bytesOf(base64.slice(0, PREVIEW_BASE64_SIZE)), isCut);
  return text === null ? '(binary)' : text + (isCut ? '…' : '');
}

/**
 * The first 512 bytes.
 * @param {Uint8Array} bytes
 */
export function hexDump(bytes) {
  const pairs = Array.from(bytes.subarray(0, 512), (byte) => byte.toString(16).padStart(2, '0'));
  return pairs.join(' ') + (bytes.length > pairs.length ? ' …' : '');
}
