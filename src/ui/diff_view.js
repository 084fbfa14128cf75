// Two values side by side, with the differences marked.
import { commonEnds, diffRows } from './diff.js';
import { button, div, h } from './dom.js';
import { bytesOf, count, hexDump, textOf, visible } from './format.js';

const CONTEXT_LINES = 3;
const ROWS_STEP = 500;

/** @typedef {import('./diff.js').DiffRow} DiffRow */
/**
 * @typedef {{label: string, bytes?: Uint8Array | null, flags?: string, isUnknown?: boolean}} Side
 *   `bytes` is null for a missing key. If one side is unknown, the lines of the other side are not marked as changed.
 */

/** @param {Side['bytes']} bytes */
function linesOf(bytes) {
  const text = bytes && textOf(bytes);
  if (bytes && text === null) {
    return [`Binary value, ${count(bytes.length, 'byte')}`, ...hexDump(bytes).match(/.{1,48}/g) || []];
  }
  return text ? text.split('\n') : [];
}

/**
 * Marks the words of `line` that differ from `other`, including a carriage return, which is otherwise invisible.
 * @param {string} line @param {string | undefined} other
 */
function markChange(line, other) {
  if (other === undefined) {
    return [visible(line)];
  }
  const [words, otherWords] = [line, other].map((text) => text.match(/\w+|./gsu) || []);
  const [head, tail] = commonEnds(words, otherWords);
  const [before, changed, after] = [[0, head], [head, words.length - tail], [words.length - tail]]
    .map((range) => visible(words.slice(...range).join('')));
  return [before, changed && h('mark', {}, changed.replaceAll('\r', '\\r')), after];
}

/** @param {DiffRow} row @param {string[]} a @param {string[]} b */
function rowElement({ left, right, isSame }, a, b) {
  /** @param {'del' | 'ins'} tag @param {number} line @param {string} text @param {string} other */
  const cell = (tag, line, text, other) => (line === 0 ? div('absent')
    : h(isSame ? 'div' : tag, { 'data-line': String(line) }, ...isSame ? [visible(text)] : markChange(text, other)));
  return div(isSame ? 'pair same' : 'pair', cell('del', left, a[left - 1], b[right - 1]), cell('ins', right, b[right - 1], a[left - 1]));
}

/**
 * A button that replaces itself with more rows.
 * @param {string} label @param {() => HTMLElement[]} render
 */
function expander(label, render) {
  const element = button(label, () => {
    const view = /** @type {HTMLElement} */ (element.parentElement);
    element.replaceWith(...render());
    view.focus({ preventScroll: true });
  }, 'quiet');
  return element;
}

/**
 * Renders at most ROWS_STEP rows. With `isFolded`, unchanged lines that are far from a change are collapsed.
 * @param {DiffRow[]} rows @param {string[]} a @param {string[]} b @param {boolean} isFolded @returns {HTMLElement[]}
 */
function renderRows(rows, a, b, isFolded) {
  const isFar = (/** @type {number} */ at) => isFolded && at < rows.length &&
    rows.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).every((row) => row.isSame);
  const elements = [];
  let at = 0;
  while (at < rows.length && elements.length < ROWS_STEP) {
    const start = at;
    while (isFar(at)) {
      at++;
    }
    if (at - start > 1) {
      const hidden = rows.slice(start, at);
      elements.push(expander(`Show ${count(hidden.length, 'unchanged line')}`, () => renderRows(hidden, a, b, false)));
    } else {
      elements.push(rowElement(rows[start], a, b));
      at = start + 1;
    }
  }
  const rest = rows.slice(at);
  return rest.length === 0 ? elements
    : [...elements, expander(`Show more (${count(rest.length, 'line')})`, () => renderRows(rest, a, b, isFolded))];
}

/** @param {string} label @param {{Value: string | null, Flags: string} | null} entry @returns {Side} */
export const entrySide = (label, entry) => (entry ? { label, bytes: bytesOf(entry.Value), flags: entry.Flags } : { label, bytes: null });

/** @param {Side} side */
const titleOf = ({ label, bytes }) => div('', label, bytes === null ? ' (does not exist)' : bytes && bytes.length === 0 && ' (empty)');

/** @param {Side} before @param {Side} after @param {DiffRow[]} [aligned] replaces the line diff */
export function diffView(before, after, aligned) {
  const [a, b] = [linesOf(before.bytes), linesOf(after.bytes)];
  const rows = (aligned || diffRows(a, b)).map((row) => (before.isUnknown || after.isUnknown ? { ...row, isSame: true } : row));
  const looksSame = rows.every((row) => row.isSame);
  const [x, y] = [before.bytes, after.bytes];
  const note = looksSame && x && y && (x.length === y.length && x.every((byte, at) => byte === y[at])
    ? 'The values are identical.' : 'The values differ after the bytes shown.');
  const flagsNote = x && y && before.flags !== after.flags && `The flags change from ${before.flags} to ${after.flags}.`;
  return h('div', { class: 'diff', role: 'group', 'aria-label': 'Differences', tabindex: '0' },
    div('pair titles', titleOf(before), titleOf(after)), note && h('p', {}, note), flagsNote && h('p', {}, flagsNote),
    ...renderRows(rows, a, b, !looksSame));
}
