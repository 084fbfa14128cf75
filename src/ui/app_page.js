// The page of one app: its fault, its rollout and the selected tab.
import { conditionsOf, readStatus } from './app_data.js';
import { InstancesTab } from './app_instances.js';
import { rollBackApp } from './app_rollback.js';
import { RolloutPanel } from './app_rollout.js';
import { runsView } from './app_runs.js';
import { EnvironmentsTab, SettingsTab } from './app_settings.js';
import { VersionsTab } from './app_versions.js';
import { button, div, emptyState, fill, h, heading, notice, span, state, withCode } from './dom.js';
import { visible } from './format.js';
import { isSecret, revealButton } from './secrets.js';
import { linkTo, parameter, searchBox } from './url.js';

/** @type {[string, new () => AppTab][]} */
const TABS = [['Settings', SettingsTab], ['Environments', EnvironmentsTab], ['Versions', VersionsTab], ['Instances', InstancesTab]];

export class AppPage {
  /** @param {string} name */
  constructor(name) {
    this.name = name;
    /** @type {AppStatus | null} */
    this.app = null;
    /** @type {AppTab} */
    this.tab = new SettingsTab();
    this.summary = div('counts');
    this.search = searchBox('Filter', () => this.tab.show());
    this.reveal = revealButton();
    this.reveal.hidden = true;
    this.rollBack = button('Roll back', () => this.app && rollBackApp(this.app, this.app.Previous));
    this.fault = div('');
    this.rollout = new RolloutPanel();
    this.links = TABS.map(([label]) => h('a', { href: linkTo('apps', { app: name, tab: label.toLowerCase() }) }, label));
    this.body = div('', this.rollout.element,
      div('heading', h('nav', { class: 'tabs', 'aria-label': 'App' }, ...this.links), div('tools', this.search)), this.tab.element);
    this.rollBack.hidden = this.body.hidden = true;
    this.element = div('', heading(span('', h('a', { href: '#apps' }, 'Apps'), ` / ${visible(name)}`), this.summary, this.reveal, this.rollBack),
      this.fault, this.body);
  }

  navigate() {
    const selected = Math.max(0, TABS.findIndex(([label]) => label.toLowerCase() === parameter('tab')));
    const tab = new TABS[selected][1]();
    this.tab.element.replaceWith(tab.element);
    this.tab = tab;
    this.search.value = parameter('q');
    this.links.forEach((link, at) => link.setAttribute('aria-current', String(at === selected)));
  }

  /** @param {boolean} changed @param {App[]} apps */
  async refresh(changed, apps) {
    const { tab } = this; // `apps` was loaded for this tab, which the user may leave meanwhile
    if (changed || !this.app) {
      this.app = await readStatus(this.name);
    }
    const { app } = this;
    this.body.hidden = !app;
    this.reveal.hidden = !app || !isSecret(''); // another environment may have secrets
    this.rollBack.hidden = !app || !app.Previous;
    if (!app) {
      fill(this.summary);
      fill(this.fault, emptyState('App not found', 'No app has this name.'));
      return;
    }
    fill(this.summary, span('muted', app.Version ? `Version ${app.Version}` : 'No version'), ...conditionsOf(app).map((one) => state(...one)));
    fill(this.fault, app.Fault && notice('bad', h('strong', {}, 'The layers cannot be merged.'),
      app.Version > 0 && ` The app keeps serving version ${app.Version}.`,
      app.Partial && !app.FaultDetail ? ' The cause involves a layer that your token cannot read.' : h('pre', {}, visible(app.FaultDetail))),
    app.Warnings && notice('warn', ...app.Warnings.map((text) => h('p', {}, ...withCode(visible(text))))), ...runsView(app));
    await Promise.all([this.rollout.load(app), tab.load(app, apps)]);
    tab.show();
  }
}
