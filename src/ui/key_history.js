// The History tab of a key: its versions, and the diff of the selected one.
import { explain, toast } from './dialog.js';
import { diffView, entrySide } from './diff_view.js';
import { button, div, emptyState, fill, h } from './dom.js';
import { number, visible } from './format.js';
import { authorOf, causeOf, historyOff, timeOf, VersionList, writeIdOf } from './history.js';
import { rollBack } from './rollback.js';
import { Table } from './table.js';
import { parameter, setParameters } from './url.js';

const PAGE_SIZE = 25;
const SEARCHED_PAGES_MAX = 40;

/** @typedef {Version & {isSelected: boolean}} Row */

/** @param {Version | undefined} version @returns {import('./diff_view.js').Side} */
function sideOf(version) {
  if (!version) {
    return { label: 'No earlier version in the history' };
  }
  const label = version.Index ? `Index ${number(version.Index)}` : 'From a restored backup';
  return version.ValueMissing ? { label: `${label} (value not recorded)`, isUnknown: true }
    : entrySide(label, version.Deleted ? null : version);
}

export class KeyHistory {
  /** @param {string} key @param {() => Entry | null} currentEntry */
  constructor(key, currentEntry) {
    this.key = key;
    this.currentEntry = currentEntry;
    this.list = new VersionList(key, false, PAGE_SIZE);
    this.compared = ''; // identifies the diff on display, so that a refresh does not collapse it
    /** @type {Table<Row>} */
    this.table = new Table('versions', ['Time', 'Change', 'Author', 'Message'], (row) => writeIdOf(row), (row) => this.cellsOf(row));
    this.older = button('Load older versions', () => this.loadOlder(), 'quiet more');
    this.table.element.append(this.older);
    this.modes = [['Changes in this version', ''], ['Compare with current', 'current']].map(([label, compare]) =>
      button(label, () => this.select({ compare })));
    this.action = div('buttons');
    this.diff = div('');
    this.content = div('', this.table.element, div('bar', div('tabs', ...this.modes), this.action), this.diff);
    this.element = div('history', div('foot', 'Loading…'));
  }

  /** @param {Row} row */
  cellsOf(row) {
    return [h('button', { class: 'title', 'aria-current': String(row.isSelected),
      click: () => this.select({ version: writeIdOf(row) }) }, timeOf(row)), causeOf(row), authorOf(row), visible(row.Message)];
  }

  /** @param {Record<string, string>} parameters */
  async select(parameters) {
    setParameters(parameters);
    this.show();
    await this.loadSelected().catch((error) => toast(explain(error), 'bad'));
  }

  loadOlder() {
    return this.list.loadOlder().then(() => this.show(), (error) => toast(explain(error), 'bad'));
  }

  async refresh() {
    await this.list.refresh();
    await this.loadSelected();
  }

  /** The position of the selected version in the list, or -1. */
  selected() {
    const wanted = parameter('version');
    return this.list.versions.findIndex((version) => !wanted || writeIdOf(version) === wanted);
  }

  /** Loads pages until the selected version and its predecessor are present. */
  async loadSelected() {
    const { list } = this;
    for (let page = 0; page < SEARCHED_PAGES_MAX && list.next && [-1, list.versions.length - 1].includes(this.selected()); page++) {
      await list.loadOlder();
    }
    this.show();
  }

  show() {
    const { versions, next, disabled } = this.list;
    if (versions.length === 0) {
      fill(this.element, disabled ? historyOff(disabled) : emptyState('No history', 'No version of this key is recorded.'));
      return;
    }
    if (!this.element.contains(this.content)) {
      this.element.replaceChildren(this.content);
    }
    const selected = this.selected();
    this.table.limit = versions.length;
    this.table.show(versions.map((version, at) => ({ ...version, Value: null, isSelected: at === selected })), '');
    this.older.hidden = !next;
    this.showVersion(selected);
  }

  /** @param {number} at position in the list, or -1 */
  showVersion(at) {
    const { versions } = this.list;
    const [version, previous] = [versions[at], versions[at + 1]];
    const withCurrent = parameter('compare') === 'current';
    const compared = [Math.sign(at), ...[version, previous, withCurrent && versions[0]].map((one) => one && writeIdOf(one))].join();
    if (compared === this.compared) {
      return;
    }
    this.compared = compared;
    this.modes.forEach((mode, position) => mode.setAttribute('aria-current', String(withCurrent === (position === 1))));
    if (!version) {
      this.action.replaceChildren();
      fill(this.diff, emptyState('Version not found', 'This version is not in the history of the key.'));
      return;
    }
    this.diff.replaceChildren(withCurrent ? diffView(sideOf(version), entrySide('Current value', this.currentEntry()))
      : diffView(sideOf(previous), sideOf(version)));
    const [label, target] = at > 0 ? ['Roll back to this version', version] : [version.Deleted ? 'Restore key' : 'Undo this change', previous];
    this.action.replaceChildren(target && target.Index > 0 && !target.ValueMissing ? button(label, () => rollBack(this.key, target.Index)) : '');
    /** @type {Element} */ (this.table.body.querySelector('[aria-current=true]') || this.table.body).scrollIntoView({ block: 'nearest' });
  }
}
