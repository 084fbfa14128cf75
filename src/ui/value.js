// The field for a value: a transparent text area over its coloured copy.
import { div, fill, h, span, state } from './dom.js';
import { bytesOf, count, hexDump, textOf } from './format.js';
import { highlight, jsonFault, looksLikeJson } from './highlight.js';

export class ValueField {
  /** @param {() => void} onEdit */
  constructor(onEdit) {
    this.loaded = '';
    this.lineEnd = '\n';
    this.area = h('textarea', { 'aria-label': 'Value', spellcheck: 'false', autocapitalize: 'off', readonly: true });
    this.colours = h('pre', { 'aria-hidden': 'true' });
    this.verdict = span('verdict');
    this.element = div('scroll', div('code', this.colours, this.area));
    this.area.addEventListener('input', () => {
      this.paint();
      onEdit();
    });
  }

  /**
   * What a text area would not give back byte for byte is read-only.
   * @param {string | null} base64
   */
  load(base64) {
    const bytes = bytesOf(base64);
    const text = textOf(bytes);
    this.lineEnd = text && text.includes('\r\n') ? '\r\n' : '\n';
    this.area.value = text === null ? hexDump(bytes) : text;
    this.loaded = this.area.value;
    this.area.readOnly = this.text() !== text;
    if (this.area.readOnly) {
      const kind = text === null ? 'Binary' : 'Text with mixed line endings';
      fill(this.colours, this.loaded, '\n');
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
    const sound = looksLikeJson(text) ? state('good', `Valid JSON, ${size}`) : state('plain', `Text, ${size}`);
    fill(this.colours, ...highlight(text), '\n');
    fill(this.verdict, fault ? state('warn', `Invalid JSON: ${fault}`) : sound);
  }
}
