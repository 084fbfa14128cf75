// The bar that follows the rollouts of the user's latest write, in every section.
import { messageOf, noneText, readJson } from './api.js';
import { canRevert, conditionsOf, gateStateOf, isActive, readUsers, stateOf, usersQuery } from './app_data.js';
import { button, byId, div, fill, h, span, state } from './dom.js';
import { number, visible } from './format.js';
import { worstFirst } from './health.js';
import { groupBy } from './table.js';
import { linkTo, pathLink } from './url.js';

const LINKS_MAX = 3;
const RELOAD_MS_PER_APP = 20; // the node merges each app to compare it with the write

/**
 * What has become of the write in one app. Without a key history, `Unserved` is null.
 * @param {App} app @param {number} since an index before the write @returns {[Tone, string]}
 */
function progressOf({ Fault, Pending, Deferred, Freeze, Gate, Rollout, Unserved }, since) {
  const states = Unserved && Unserved.map(({ State }) => State);
  if (Fault || Pending) {
    return Fault ? ['bad', `Broken (${Fault})`] : ['busy', 'Merging'];
  }
  if (states && states.every((one) => one === 'overwritten')) {
    return states.length === 0 ? ['good', 'In effect'] : ['plain', 'Replaced by a later change'];
  }
  if (Rollout && Rollout.CauseIndex > since && (isActive(Rollout) || !Deferred)) {
    return stateOf(Rollout);
  }
  if (Deferred) {
    return Freeze ? ['warn', 'Waits for the freeze'] : ['busy', 'Waits for the running rollout'];
  }
  if (Gate && Gate.State !== 'open') {
    return gateStateOf(Gate);
  }
  return states || (Rollout && Rollout.Held) ? ['warn', 'Settings held back'] : ['good', 'In effect'];
}

/** @param {App} app @param {number} since */
function summaryOf(app, since) {
  const [tone, text] = progressOf(app, since);
  // Without a policy, nothing but the instances shows that a change did harm.
  const [harm] = tone === 'good' ? conditionsOf({ ...app, Rollout: null, Gate: undefined, Deferred: false }) : [];
  if (harm) {
    return { app, tone: harm[0], text: `${text}. ${harm[1]}` };
  }
  return tone === 'good' && app.Runs && app.Runs.Exits > 0
    ? { app, tone: /** @type {Tone} */ ('warn'), text: `${text}, but instances have exited` } : { app, tone, text };
}

class Follower {
  /** @param {Scope} scope @param {string[] | null} names @param {number} since */
  constructor(scope, names, since) {
    this.scope = scope;
    this.names = names && new Set(names);
    this.since = since;
    this.at = 0; // an index at which the keys are as the write left them
    this.applied = -1;
    this.reloadAt = 0;
    /** @type {App[]} */
    this.failed = [];
    this.states = h('div', { class: 'counts', role: 'status' }, state('busy', 'Merging'));
    this.revert = button('Revert', () => dispatchEvent(new CustomEvent('revert', { detail: { apps: this.failed, since } })), 'danger');
    this.revert.hidden = true;
    this.element = h('section', { 'aria-label': 'Your change' },
      span('', 'Your change to ', h('a', { class: 'mono', href: pathLink(scope.key) }, visible(scope.key) || 'all keys')), this.states,
      div('buttons', this.revert, button('Dismiss', () => {
        show(null);
        byId('main').focus();
      }, 'quiet')));
  }

  /** @returns {Promise<App[]>} */
  async readApps() {
    this.at = this.at || (await readUsers(this.scope)).index;
    return readJson(`apps?${usersQuery(this.scope)}&at=${this.at}`);
  }

  /** @param {number} applied */
  async refresh(applied) {
    if (applied === this.applied || Date.now() < this.reloadAt) {
      return;
    }
    this.reloadAt = Infinity;
    try {
      const apps = await this.readApps();
      this.show(apps.filter(({ Name }) => !this.names || this.names.has(Name)));
      [this.applied, this.reloadAt] = [applied, Date.now() + apps.length * RELOAD_MS_PER_APP];
    } catch (error) {
      fill(this.states, state('plain', `Unknown: ${messageOf(error)}`));
      this.reloadAt = 0;
    }
  }

  /** @param {App[]} apps */
  show(apps) {
    const summaries = apps.map((app) => summaryOf(app, this.since)).sort(worstFirst);
    this.failed = summaries.filter(({ app, tone }) => tone === 'bad' && (app.Fault || canRevert(app))).map(({ app }) => app);
    // Without an index, this change cannot be told from an earlier write that failed.
    this.revert.hidden = this.failed.length === 0 || this.since === 0;
    fill(this.states, apps.length === 0 && noneText('No app uses it.', 'app that uses it', 'apps'), ...[...groupBy(summaries, ({ text }) => text).values()].map((alike) =>
      span('', state(alike[0].tone, `${alike[0].text}:`), ...alike.slice(0, LINKS_MAX).flatMap(({ app }, at) =>
        [at > 0 ? ', ' : ' ', h('a', { href: linkTo('apps', { app: app.Name }) }, app.Name)]),
        alike.length > LINKS_MAX && ` and ${number(alike.length - LINKS_MAX)} more`)));
  }
}

/** @type {Follower | null} */
let current = null;

/** @param {Follower | null} follower */
function show(follower) {
  current = follower;
  byId('follow').replaceChildren(follower ? follower.element : '');
}

/**
 * Call it when the write is done.
 * @param {Scope} scope @param {string[] | null} names of the affected apps, or null if they are unknown @param {number} since an index before the write
 */
export function follow(scope, names, since) {
  show(names && names.length === 0 ? null : new Follower(scope, names, since));
  dispatchEvent(new Event('outdated'));
}

export const stopFollowing = () => show(null);

/** @param {NodeStatus} node */
export const refreshFollower = (node) => current && current.refresh(node.last_applied);
