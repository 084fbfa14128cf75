// The current or last rollout of an app, and the actions that control it.
import { messageOf, readJson, send } from './api.js';
import { appPath, canRevert, findVersion, isActive, readOptional, ROLLOUT_STATES, stateOf, versionDiff } from './app_data.js';
import { gateView } from './app_gate.js';
import { TrafficPanel } from './app_traffic.js';
import { revertApp } from './cause_revert.js';
import { openDialog } from './dialog.js';
import { button, div, fill, h, notice, span, state, tags, withCode } from './dom.js';
import { count, dateTime, number, shortDurations, visible } from './format.js';
import { copyButton } from './instances.js';
import { settingsView } from './preview.js';

const TAGS_MAX = 20;

/** @param {App} app */
const isFrozen = ({ Freeze }) => Boolean(Freeze && !Freeze.Promoted);

/**
 * Each action names the version on display, so it cannot affect a rollout that has replaced this one.
 * @param {App} app @param {Rollout} rollout
 */
function actionsOf(app, rollout) {
  /** @param {string} verb @param {string} route @param {string} text */
  const action = (verb, route, text, query = '') => button(verb, () => openDialog({
    title: `${verb}: version ${rollout.Version} of ${app.Name}`, verb, isDanger: route === 'abort' || query !== '',
    submit: () => send('PUT', `${appPath(`apps/${route}`, app.Name)}?${query}expect=${rollout.VersionID}`),
  }, h('p', {}, text)), verb === 'Promote' ? 'primary' : '');
  return isActive(rollout) ? [
    !app.Stalled && !isFrozen(app) && rollout.Steps[rollout.Step - 1] === 'pause' && action('Promote', 'promote', 'The rollout continues with its next step.'),
    !app.Stalled && !isFrozen(app) && rollout.Reason === 'inconclusive' && action('Promote', 'promote', `${rollout.Message} The rollout continues anyway.`),
    action('Promote to all', 'promote', 'This version becomes stable now. The remaining steps and their health checks are skipped.', 'all&'),
    action('Abort', 'abort', 'The instances return to the stable version. The keys are not changed.'),
  ] : [canRevert(app) && button('Revert', () => revertApp(app), 'danger'),
    rollout.Held && action('Retry', 'retry', 'The current content of the keys is rolled out as a new version.')];
}

/**
 * Names the fields like the flags of `raftkv app set`.
 * @param {App} app
 */
function policyOf({ Policy, After }) {
  const fields = Object.entries(Policy || {}).map(([name, value]) => `${name.replace(/\B[A-Z]/g, '-$&').toLowerCase()} ${shortDurations(String(value))}`);
  return tags(After ? [`after ${After}`, ...fields] : fields);
}

/** @param {Rollout} rollout @param {App['Policy']} policy */
function stepsOf({ Steps, Step, State, Ready, Chosen, Failures }, policy) {
  return h('ol', { class: 'steps' }, ...Steps.map((step, at) => {
    const [size, bake = step !== 'pause' && policy && policy.Bake] = step.split(':');
    const isCurrent = at + 1 === Step;
    const ready = Chosen > 0 ? `${number(Ready)} of ${number(Chosen)} ready` : 'no instance chosen';
    const progress = State === 'running' ? `${ready}${Failures ? `, ${number(Failures)} failed` : ''}` : State;
    const [tone, text] = isCurrent ? [ROLLOUT_STATES[State][0], step === 'pause' ? '' : progress] : at < Step ? ['good', 'passed'] : ['', ''];
    return h('li', { class: tone, 'aria-current': isCurrent && 'step' },
      h('strong', {}, /^\d+$/.test(size) ? count(Number(size), 'instance') : size), bake && ` for ${shortDurations(bake)}`, ' ', span('muted', text));
  }));
}

/** @param {AppStatus} app */
function stallOf({ Name, Rollout, Holders = [] }) {
  const submit = async () => {
    // Without a stall, the same request would approve a pause step.
    if (!(await readJson(appPath('apps/status', Name))).Stalled) {
      throw new Error('The app is no longer stalled.');
    }
    await send('PUT', `${appPath('apps/promote', Name)}${Rollout ? `?expect=${Rollout.VersionID}` : ''}`);
  };
  return [
    div('bar', h('h2', { title: Rollout ? Rollout.VersionID : '' }, state('bad', 'Stalled')), div('buttons', button('Promote', () => openDialog(
      { title: `Write off the stalled instances of ${Name}?`, verb: 'Promote', isDanger: true, submit },
      h('p', {}, 'More healthy instances will switch, and may fail in the same way.'))))),
    div('', h('p', {}, 'Switched instances have not recovered, so no healthy one may switch. Repair them, or promote to write them off.'),
      div('counts', tags(Holders.map(({ ID, Node, Registered }) => `${ID} on ${Node}${Registered ? '' : ' (not registered)'}`), TAGS_MAX))),
  ];
}

/** @param {AppStatus} app */
async function frozenDiff(app) {
  if (app.Rollout && isActive(app.Rollout)) {
    return versionDiff(app.Name, findVersion(app, app.Version), findVersion(app, app.Rollout.Version));
  }
  const { Settings, Omitted } = await readJson(appPath('apps/promote', app.Name));
  return Settings ? div('', ...settingsView(Settings, Omitted)) : notice('warn', 'Showing the change needs read permission on all layers.');
}

/**
 * Returns the content of a card if the freeze keeps a change of this app waiting.
 * @param {AppStatus} app
 */
function frozenView(app) {
  const { Name, Rollout, Deferred } = app;
  const running = isActive(Rollout) && Rollout;
  const submit = async () => {
    // Without the freeze, the same request would approve a pause step.
    if (!isFrozen(await readJson(appPath('apps/status', Name)))) {
      throw new Error('The app is no longer frozen.');
    }
    await send('PUT', `${appPath('apps/promote', Name)}${running ? `?expect=${running.VersionID}` : ''}`);
  };
  const text = running ? `The rollout of version ${running.Version} continues.` : 'Everything that has been written to its layers is rolled out.';
  return isFrozen(app) && (running || Deferred) ? [div('bar', h('h2', { title: running ? running.VersionID : '' },
    state('warn', `${running ? 'The rollout' : 'A change'} waits for the freeze`)), button('Let it through', async () => openDialog(
    { title: `Let one change of ${Name} through the freeze?`, verb: 'Promote', isDanger: true, size: 'medium', submit }, h('p', {}, text, ' The freeze stays.'),
    await frozenDiff(app).catch((error) => notice('warn', `The change cannot be shown: ${messageOf(error)}`)))))] : [];
}

/**
 * Only the leader has the timeline, and names the instances only to a token that may see them all.
 * @param {App} app @param {Rollout} rollout
 */
async function timelineOf({ Name }, { Version }) {
  const path = appPath('apps/timeline', Name);
  /** @type {Timeline | null} */
  const timeline = await readOptional(`${path}?expanded`).catch(() => null) || await readOptional(path).catch(() => null);
  if (!timeline || timeline.Version !== Version) {
    return [];
  }
  const { Wait, Incomplete, Events } = timeline;
  return [
    Wait && h('p', { class: Wait.NeedsPerson ? 'wait notice warn' : 'wait' },
      h('strong', {}, `Waiting${Wait.NeedsPerson ? ' for a person' : ''} since ${dateTime(Wait.Since)}${Wait.MayBeOlder ? ' or earlier' : ''}: `), Wait.Message, ' ',
      span('muted', 'To do: ', ...withCode(Wait.Advice))),
    Incomplete && div('muted', `Earlier events were ${Incomplete === 'dropped' ? 'dropped' : 'lost in a change of leader or a restore'}.`),
    ...Events.filter((event) => event.Version === Version).map(({ Time, Message }) => div('', span('muted', dateTime(Time)), ' ', visible(Message))),
  ];
}

export class RolloutPanel {
  constructor() {
    this.compared = ''; // identifies the diff on display, so that a refresh does not collapse it
    this.title = div('bar');
    this.progress = div('');
    this.timeline = div('timeline');
    this.diff = div('');
    this.traffic = new TrafficPanel();
    this.policy = div('policy');
    this.gate = h('section', { class: 'card rollout gate' });
    this.frozen = h('section', { class: 'card rollout frozen' });
    this.stall = h('section', { class: 'card rollout stall', hidden: true });
    this.card = h('section', { class: 'card rollout', hidden: true }, this.title, this.progress, this.traffic.element, this.timeline, this.diff);
    this.element = div('', this.policy, this.frozen, this.gate, this.stall, this.card);
  }

  /** @param {AppStatus} app */
  async load(app) {
    const rollout = app.Rollout;
    fill(this.policy, policyOf(app));
    fill(this.frozen, ...frozenView(app));
    fill(this.gate, ...gateView(app));
    this.stall.hidden = !app.Stalled;
    fill(this.stall, ...app.Stalled ? stallOf(app) : []);
    if (!rollout || app.OnlyInherited) {
      this.card.hidden = true;
      return;
    }
    const { State, Version, VersionID, Message, Instance, Node, Held } = rollout;
    const isOpen = isActive(rollout) || (Held && !['succeeded', 'cancelled'].includes(State));
    const version = isOpen && Version !== app.Version && findVersion(app, Version);
    const compared = version ? app.VersionID + version.ID + version.Stage : '';
    if (compared !== this.compared) {
      this.diff.replaceChildren(...version ? [await versionDiff(app.Name, findVersion(app, app.Version), version)] : []);
      this.compared = compared;
    }
    this.card.hidden = false;
    // The ID in the title makes fill() replace the buttons whenever the version changes.
    fill(this.title, h('h2', { title: VersionID }, state(...stateOf(rollout)), `: version ${Version}`), div('buttons', ...actionsOf(app, rollout)));
    fill(this.progress, isOpen && State !== 'rolled-back' && rollout.Steps.length > 0 && stepsOf(rollout, app.Policy),
      State !== 'succeeded' && h('p', {}, Message, Instance && span('', ' Instance: ', h('strong', {}, visible(Instance)), ` on ${visible(Node)}.`)),
      !isOpen && ['failed', 'aborted'].includes(State) && h('p', { class: 'muted' }, `Version ${app.Version} is stable, and no setting is held back.`),
      app.Deferred && !app.Freeze && h('p', {}, 'Newer changes wait for the first step of this rollout.'),
      app.HeldBack.length > 0 && div('counts', app.Partial ? 'Held back (partial):' : 'Held back:', tags(app.HeldBack, TAGS_MAX)),
      app.Revert.length > 0 && div('counts', 'To revert the keys:', div('', ...app.Revert.map(copyButton))));
    await this.traffic.load(app);
    fill(this.timeline, ...isOpen ? await timelineOf(app, rollout) : []);
  }
}
