// The Versions tab of an app: the kept versions, and the diff of the selected one.
import { findVersion, versionDiff } from './app_data.js';
import { rollBackApp } from './app_rollback.js';
import { button, div, emptyState, h, span } from './dom.js';
import { matches, number, visible } from './format.js';
import { authorOf, timeOf } from './history.js';
import { Table } from './table.js';
import { parameter, setParameters } from './url.js';

/** @typedef {AppVersion & {isSelected: boolean, mark: string}} Row */

/** @param {Record<string, string>} parameters */
function select(parameters) {
  setParameters(parameters);
  dispatchEvent(new Event('outdated'));
}

/**
 * Why an old version is not in use, if it was not simply replaced. Only the result of the latest rollout is known.
 * @param {AppStatus} app @param {AppVersion} version
 */
function markOf({ Rollout }, { ID, Stage, NeverStable }) {
  const isLatest = Rollout !== null && Rollout.VersionID === ID && ['failed', 'aborted', 'rolled-back'].includes(Rollout.State);
  return Stage !== 'old' ? '' : isLatest ? Rollout.State.replace('-', ' ') : NeverStable ? 'never stable' : '';
}

/** @param {AppStatus} app @param {AppVersion} version */
function actionOf(app, version) {
  if (version.Stage !== 'old') {
    return '';
  }
  const hasFailed = markOf(app, version) === 'failed';
  return hasFailed || version.NeverStable ? span('muted', `No rollback: this version ${hasFailed ? 'failed' : 'was never stable'}.`)
    : button('Roll back to this version', () => rollBackApp(app, version.Number));
}

/** @param {Row} row */
function cellsOf(row) {
  return [h('button', { class: 'title', 'aria-current': String(row.isSelected), click: () => select({ version: String(row.Number) }) },
    `v${row.Number} `, row.Stage !== 'old' && span('tag accent', row.Stage), row.mark && span(`tag ${row.mark === 'failed' ? 'bad' : 'warn'}`, row.mark)),
  timeOf(row), row.Running > 0 && number(row.Running), authorOf(row), visible(row.Message || '')];
}

export class VersionsTab {
  constructor() {
    this.compared = ''; // identifies the diff on display, so that a refresh does not collapse it
    /** @type {Row[]} */
    this.rows = [];
    /** @type {Table<Row>} */
    this.table = new Table('versions', ['Version', 'Time', 'Instances', 'Author', 'Message'], ({ ID }) => ID, cellsOf);
    this.modes = [['Changes in this version', ''], ['Compare with stable', 'stable']].map(([label, compare]) => button(label, () => select({ compare })));
    this.action = div('');
    this.diff = div('');
    this.element = div('card history app-history', this.table.element, div('bar', div('tabs', ...this.modes), this.action), this.diff);
  }

  /** @param {AppStatus} app */
  async load(app) {
    const { versions } = app;
    const version = parameter('version') ? findVersion(app, Number(parameter('version'))) : versions[0];
    const withStable = parameter('compare') === 'stable';
    const base = withStable ? findVersion(app, app.Version) : version && versions[versions.indexOf(version) + 1];
    const compared = [app.VersionID, ...[base, version].map((one) => one && one.ID + one.Stage + markOf(app, one))].join();
    if (compared !== this.compared) {
      this.diff.replaceChildren(version ? await versionDiff(app.Name, base, version) : emptyState('Version not found'));
      this.action.replaceChildren(version ? actionOf(app, version) : '');
      this.compared = compared;
    }
    this.rows = versions.map((one) => ({ ...one, isSelected: one === version, mark: markOf(app, one) }));
    this.modes.forEach((mode, at) => mode.setAttribute('aria-current', String(withStable === (at === 1))));
  }

  show() {
    this.table.show(this.rows.filter((row) => matches(parameter('q'), [`v${row.Number}`, row.Message, ...Object.values(row.Author || {})])),
      'No versions to show.');
  }
}
