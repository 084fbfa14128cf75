// The Apps section: one row per app, or the page of the selected app.
import { noneText } from './api.js';
import { appHref, conditionsOf, isActive, readApps } from './app_data.js';
import { AppPage } from './app_page.js';
import { CatalogPoller, URGENT_MS_PER_ITEM } from './catalog.js';
import { div, fill, h, heading, span, state } from './dom.js';
import { count, matches, number, shortDurations } from './format.js';
import { severityOf } from './health.js';
import { SettingSearch } from './setting_search.js';
import { Table } from './table.js';
import { parameter, searchBox } from './url.js';

/** @param {App} app @returns {[Tone, string][]} */
function statusOf(app) {
  const [conditions, { Instances, Healthy, Outdated }] = [conditionsOf(app), app.Counts];
  if (conditions.length > 0) {
    return conditions;
  }
  if (!Healthy) {
    return [['plain', Instances ? 'Maintenance' : 'Not running']];
  }
  return [Outdated ? ['busy', `${number(Outdated)} outdated`] : ['good', 'Healthy']];
}

/** @param {App} app */
function cellsOf(app) {
  const { Version, Rollout, Counts: { Instances, Healthy } } = app;
  return [h('a', { class: 'title', href: appHref(app) }, app.Name),
    `${Version ? `v${Version}` : '–'}${Rollout && isActive(Rollout) ? ` → v${Rollout.Version}` : ''}`,
    div('counts', ...statusOf(app).map((status) => state(...status))), Instances ? `${number(Healthy)} of ${number(Instances)} healthy` : '–',
    span('muted', app.Policy ? shortDurations(app.Policy.Steps.join(' → ')) : 'All at once', app.After && `, after ${app.After}`)];
}

/** @returns {Table<App>} */
export const appTable = () => new Table('apps', ['App', 'Version', 'Status', 'Instances', 'Rollout'], ({ Name }) => Name, cellsOf);

/** @param {App} app */
const urgencyOf = (app) => Math.max(0, ...conditionsOf(app).map(([tone]) => severityOf(tone)));

/** @param {App[]} apps */
export const urgentFirst = (apps) => [...apps].sort((a, b) => urgencyOf(b) - urgencyOf(a));

export class Apps {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    /** @type {App[] | null} */
    this.apps = null;
    /** @type {AppPage | null} */
    this.page = null;
    this.poller = new CatalogPoller(signal, async () => {
      this.apps = await readApps();
      this.show();
      return this.apps.length;
    }, URGENT_MS_PER_ITEM);
    this.summary = span('muted');
    this.search = searchBox('Find an app or a setting', () => this.show());
    this.table = appTable();
    this.settings = new SettingSearch(() => this.show());
    this.list = div('', heading('Apps', this.summary, this.search), this.table.element, this.settings.element);
    this.element = div('');
  }

  navigate() {
    const name = parameter('app');
    if (!this.page || this.page.name !== name) {
      this.page = name ? new AppPage(name) : null;
      this.element.replaceChildren(this.page ? this.page.element : this.list);
    }
    this.search.value = parameter('q');
    return this.page ? this.page.navigate() : this.show();
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  async refresh(node, changed) {
    if (!this.page || parameter('tab') === 'environments') {
      await this.poller.refresh(node, changed);
    }
    await (this.page && this.page.refresh(changed, this.apps || []));
  }

  show() {
    if (this.apps) {
      const found = this.apps.filter((app) => matches(this.search.value,
        [app.Name, app.Service, ...app.Layers.map(({ Name }) => Name), ...statusOf(app).map(([, text]) => text)]));
      this.settings.search(this.page ? '' : this.search.value, this.apps);
      this.table.element.hidden = found.length === 0 && this.settings.count > 0;
      fill(this.summary, !this.table.element.hidden && count(found.length, 'app'));
      this.table.show(urgentFirst(found), this.search.value ? 'No app or setting matches.'
        : noneText('No apps to show. Define one with "raftkv app set".', 'apps', 'apps'));
    }
  }
}
