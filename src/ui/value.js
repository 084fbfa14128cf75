// The field for a value: a transparent text area over its coloured copy, which has the line numbers.
import { commonEnds } from './diff.js';
import { div, fill, h, span, state } from './dom.js';
import { count, hexDump, textOf } from './format.js';
import { highlight, jsonFault, looksLikeJson, withoutComments } from './highlight.js';

// Typing would lag beyond these limits.
const COLOURED_SIZE_MAX = 32768;
const NUMBERED_LINES_MAX = 9999;

export class ValueField {
  /** @param {() => void} onEdit */
  constructor(onEdit, label = 'Value') {
    /** @type {string[]} */
    this.lines = [];
    this.syntax = '';
    this.loaded = '';
    this.lineEnd = '\n';
    this.area = h('textarea', { 'aria-label': label, spellcheck: 'false', autocapitalize: 'off', readonly: true });
    this.colours = h('pre', { 'aria-hidden': 'true' });
    this.verdict = span('verdict');
    this.element = div('scroll', div('code', this.colours, this.area));
    this.area.addEventListener('input', () => {
      this.markLine(0);
      this.paint();
      onEdit();
    });
  }

  /**
   * A value is read-only if a text area would not preserve it byte for byte.
   * @param {Uint8Array} bytes
   */
  loadBytes(bytes) {
    this.markLine(0);
    const text = textOf(bytes);
    this.lineEnd = text && text.includes('\r\n') ? '\r\n' : '\n';
    this.area.value = text === null ? hexDump(bytes) : text;
    this.loaded = this.area.value;
    this.area.readOnly = this.text() !== text;
    if (this.area.readOnly) {
      const kind = text === null ? 'Binary' : 'Text with mixed line endings';
      this.paintLines('plain');
      fill(this.verdict, state('plain', `${kind}, ${count(bytes.length, 'byte')}, read-only`));
    } else {
      this.paint();
    }
  }

  text() {
    return this.area.value.replaceAll('\n', this.lineEnd);
  }

  loadedText() {
    return this.area.readOnly ? undefined : this.loaded.replaceAll('\n', this.lineEnd);
  }

  isEdited() {
    return this.area.value !== this.loaded;
  }

  paint() {
    const text = this.area.value;
    const fault = jsonFault(text);
    const size = count(new TextEncoder().encode(this.text()).length, 'byte');
    const sound = looksLikeJson(text) ? state('good', `${withoutComments(text) === text ? 'Valid JSON' : 'JSON with comments'}, ${size}`)
      : state('plain', `Text, ${size}`);
    const syntax = looksLikeJson(text) ? 'json' : 'text';
    this.paintLines(text.length > COLOURED_SIZE_MAX ? 'plain' : syntax);
    fill(this.verdict, fault ? state('warn', `Invalid JSON: ${fault}`) : sound);
  }

  /**
   * Replaces only the lines that changed.
   * @param {'json' | 'text' | 'plain'} syntax
   */
  paintLines(syntax) {
    const lines = this.area.value.split('\n');
    if (lines.length > NUMBERED_LINES_MAX) {
      lines.push(`${lines.splice(NUMBERED_LINES_MAX - 1).join('\n')}\n`);
    }
    const [head, tail] = syntax === this.syntax ? commonEnds(this.lines, lines) : [0, 0];
    const old = [...this.colours.children];
    const added = new DocumentFragment();
    for (const line of lines.slice(head, lines.length - tail)) {
      added.append(div('', ...syntax === 'plain' ? [line] : highlight(line, syntax === 'json')));
    }
    old.slice(head, old.length - tail).forEach((element) => element.remove());
    this.colours.insertBefore(added, old[old.length - tail] || null);
    this.lines = lines;
    this.syntax = syntax;
  }

  /**
   * Highlights the position of an error and moves the cursor there. Line 0 removes the highlight.
   * @param {number} line
   */
  markLine(line, column = 1) {
    this.colours.querySelectorAll('.invalid').forEach((element) => element.classList.remove('invalid'));
    this.area.setAttribute('aria-invalid', String(line > 0));
    if (line > 0) {
      const lines = this.area.value.split('\n').slice(0, line);
      const before = [...lines.pop() || ''].slice(0, Math.max(0, column - 1)).join('');
      const offset = [...lines, before].join('\n').length;
      const element = this.colours.children[Math.min(line, this.lines.length) - 1];
      element.classList.add('invalid');
      this.area.focus({ preventScroll: true });
      this.area.setSelectionRange(offset, offset);
      element.scrollIntoView({ block: 'center' });
    }
  }
}
