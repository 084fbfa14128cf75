// Finds settings by name in all apps. The node masks secrets, so their values never reach the page.
import { messageOf } from './api.js';
import { readOptional } from './app_data.js';
import { originOf } from './app_settings.js';
import { div, fill, h, span } from './dom.js';
import { count, visible } from './format.js';
import { Table } from './table.js';
import { linkTo } from './url.js';

const TYPING_MS = 200;

/** @param {FoundSetting} setting */
function cellsOf({ App, Path, Value, Layer, Key, Partial }) {
  return [div('mono', visible(Path)), h('a', { class: 'title', href: linkTo('apps', { app: App, q: Path }) }, App),
    div('', span('mono', visible(Value)), Partial && span('muted', ' (a hidden layer may override it)')), div('mono', originOf({ Layer, Key }))];
}

export class SettingSearch {
  /** @param {() => void} onResult */
  constructor(onResult) {
    this.onResult = onResult;
    this.id = ''; // identifies the latest search
    this.timer = 0;
    this.count = 0;
    this.caption = h('div', { class: 'caption', role: 'status' });
    /** @type {Table<FoundSetting>} */
    this.table = new Table('matches', ['Setting', 'App', 'Value', 'Source'], (setting) => JSON.stringify([setting.App, setting.Path, setting.Key]), cellsOf);
    this.table.element.hidden = true;
    this.element = div('', this.caption, this.table.element);
  }

  /**
   * Searches again only if the text or a stable version has changed.
   * @param {string} text @param {App[]} apps
   */
  search(text, apps) {
    const name = text.trim();
    const id = name && [name, ...apps.map(({ VersionID }) => VersionID)].join();
    if (id !== this.id) {
      this.id = id;
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.load(name, id), name ? TYPING_MS : 0);
    }
  }

  /** @param {string} name @param {string} id */
  async load(name, id) {
    /** @type {{Settings?: FoundSetting[], Truncated?: boolean, error?: string}} */
    const { Settings = [], Truncated, error } = name && await readOptional(`apps/settings?name=${encodeURIComponent(name)}`)
      .catch((failure) => ({ error: `Settings could not be searched: ${messageOf(failure)}` })) || {};
    if (id !== this.id) {
      return;
    }
    this.count = Settings.length;
    fill(this.caption, error, this.count > 0 && `${count(this.count, 'setting')} in ${count(new Set(Settings.map(({ App }) => App)).size, 'app')}.`,
      Truncated && ' There are more: type more of the name.');
    this.table.element.hidden = this.count === 0;
    this.table.show(Settings.sort((a, b) => Number(a.Path > b.Path) - Number(a.Path < b.Path)), '');
    this.onResult();
  }
}
