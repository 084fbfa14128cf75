// The Settings and Environments tabs of an app: effective values, linked to the keys that supply them.
import { noneText } from './api.js';
import { partialNotice, readSettings } from './app_data.js';
import { div, fill, h, span } from './dom.js';
import { count, matches, number, visible } from './format.js';
import { isHidden } from './secrets.js';
import { editSetting } from './setting_edit.js';
import { groupBy, Table } from './table.js';
import { linkTo, parameter, pathLink } from './url.js';

const ENVIRONMENTS_MAX = 6;

/** @param {string} key */
const sourceLink = (key, text = key) => h('a', { class: 'mono', title: key, href: pathLink(key) }, visible(text));

/**
 * With Spring's rules, a list from a folder has no single key, and the app's profile has no layer.
 * @param {{Layer: string, Key: string}} source
 */
export const originOf = ({ Layer, Key }, text = Key || Layer) => (Layer ? sourceLink(Key || Layer, text) : span('mono', visible(text)));

/**
 * The settings of the stable version, or null if the token cannot read them.
 * @param {App} app
 */
const readStable = async ({ Name, Version, VersionID }) => (Version ? readSettings(Name, VersionID) : { settings: [], isPartial: false });

/**
 * A masked value can be edited only after Reveal.
 * @param {Setting} setting @param {(setting: Setting) => unknown} edit
 */
function cellsOf(setting, edit) {
  const { Path, Value, Layer, Key, Overrides } = setting;
  return [div('mono', visible(Path)), Value ? div('mono value', visible(Value)) : span('muted', 'Removed'), div('mono', originOf({ Layer, Key })),
    Overrides.length > 0 && div('mono value muted', ...Overrides.map((old) =>
      div('', old.Value && h('s', {}, visible(old.Value)), ' ', originOf(old)))),
    Layer && !setting.isMasked && !isHidden(Key || Layer)
      && div('actions', h('button', { type: 'button', class: 'quiet', 'aria-label': `Edit ${Path}`, click: () => edit(setting) }, 'Edit'))];
}

export class SettingsTab {
  constructor() {
    /** @type {App | null} */
    this.app = null;
    /** @type {Setting[] | null} */
    this.settings = [];
    this.layers = div('caption');
    this.partial = div('');
    /** @type {Table<Setting>} */
    this.table = new Table('settings', ['Setting', 'Value', 'Source', 'Overrides', 'Actions'], ({ Path }) => Path,
      (setting) => cellsOf(setting, (one) => this.app && editSetting(this.app, one)));
    this.element = div('', this.layers, this.partial, this.table.element);
  }

  /** @param {AppStatus} app */
  async load(app) {
    fill(this.layers, 'Layers: ', ...app.Layers.flatMap(({ Name, Optional }, at) =>
      [at > 0 && ' → ', Name ? sourceLink(Name) : 'hidden', Optional && ' (optional)']));
    // Comparing versions would not do, because a setting can move to another layer without a new version.
    if (this.app !== app) {
      const stable = await readStable(app);
      fill(this.partial, stable && stable.isPartial && partialNotice('A hidden layer may override them.'));
      this.settings = stable && stable.settings;
      this.app = app;
    }
  }

  show() {
    const query = parameter('q');
    this.table.show((this.settings || []).filter(({ Path, Value = '', Key }) => matches(query, [Path, Value, Key])),
      this.settings ? 'No settings to show.' : 'Your token cannot read all layers of this version.');
  }
}

/** @typedef {{path: string, cells: (Setting | undefined)[], differs: boolean}} Row */

/** @param {string[]} names @param {string[]} partial @returns {Table<Row>} */
const environmentTable = (names, partial) => new Table('environments', ['Setting', ...names], ({ path }) => path, ({ path, cells, differs }) =>
  [span(differs ? 'mono differs' : 'mono', visible(path)),
    ...cells.map((cell, at) => (cell ? div('value', originOf(cell, cell.Value)) : span('muted', partial.includes(names[at]) ? 'Unknown' : 'Not set')))]);

/** @param {Setting[][]} columns @returns {Row[]} */
function compare(columns) {
  const all = columns.flatMap((settings, column) => settings.filter(({ Value }) => Value).map((setting) => ({ ...setting, column })));
  return [...groupBy(all, ({ Path }) => Path)].map(([path, found]) => {
    const cells = columns.map((_, at) => found.find(({ column }) => column === at));
    return { path, cells, differs: cells.some((cell) => !cell || cell.Value !== found[0].Value) };
  }).sort((a, b) => Number(b.differs) - Number(a.differs) || (a.path < b.path ? -1 : 1));
}

/**
 * Apps whose names differ only after the last slash are environments of each other.
 * @param {App} app
 */
const familyOf = ({ Name }) => Name.replace(/\/[^/]*$/, '');

export class EnvironmentsTab {
  constructor() {
    this.id = '';
    /** @type {Row[]} */
    this.rows = [];
    this.table = environmentTable([], []);
    this.element = div('', this.table.element);
  }

  /** @param {App} app @param {App[]} apps */
  async load(app, apps) {
    const family = [app, ...apps.filter((other) => other.Name !== app.Name && familyOf(other) === familyOf(app))];
    const id = family.map(({ Name, VersionID }) => Name + VersionID).join();
    if (id === this.id) {
      return;
    }
    const columns = await Promise.all(family.slice(0, ENVIRONMENTS_MAX).map(readStable));
    const [names, omitted] = [true, false].map((isShown) => family.filter((_, at) => Boolean(columns[at]) === isShown).map(({ Name }) => Name));
    const partial = columns.flatMap((column, at) => (column && column.isPartial ? [family[at].Name] : []));
    this.id = id;
    this.rows = compare(columns.flatMap((column) => (column ? [column.settings] : [])));
    this.table = environmentTable(names, partial);
    this.element.replaceChildren(div('caption', family.length === 1 ? noneText(`No other app is named ${familyOf(app)}/….`, `other app in ${familyOf(app)}/`, 'apps')
      : `Differences in ${number(this.rows.filter(({ differs }) => differs).length)} of ${count(this.rows.length, 'setting')}.`,
    omitted.length > 0 && ' Not shown:', ...omitted.flatMap((name) => [' ', h('a', { href: linkTo('apps', { app: name }) }, name)])),
    partial.length > 0 ? partialNotice(`This affects ${partial.join(', ')}.`) : '', this.table.element);
  }

  show() {
    const query = parameter('q');
    this.table.show(this.rows.filter(({ path, cells }) => matches(query, [path, ...cells.map((cell) => cell && cell.Value || '')])),
      'No settings to show.');
  }
}
