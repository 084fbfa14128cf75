// What an app waits for in its predecessors, and the action that overrides that.
import { readJson, send } from './api.js';
import { appPath, gateStateOf } from './app_data.js';
import { openDialog } from './dialog.js';
import { button, div, h, state, tags } from './dom.js';
import { linkTo } from './url.js';

const TAGS_MAX = 20;

/** @param {string} name @param {Gate} gate */
function confirmPromotion(name, gate) {
  const submit = async () => {
    // With an open gate, the same request would approve a pause step.
    if (JSON.stringify((await readJson(appPath('apps/status', name))).Gate) !== JSON.stringify(gate)) {
      throw new Error('The app no longer waits for the same settings.');
    }
    await send('PUT', appPath('apps/promote', name));
  };
  return openDialog({ title: `Release the change to ${name}?`, verb: 'Promote', isDanger: true, submit },
    h('p', {}, 'These settings proceed although they have not passed in the predecessor.'), tags(gate.Settings || [], TAGS_MAX));
}

/**
 * Returns the content of a card, which is empty if there is nothing to report.
 * @param {App} app
 */
export function gateView({ Name, Gate: gate }) {
  if (!gate) {
    return [];
  }
  const { State, App, Message, Settings = [], Untested = [], Partial } = gate;
  const list = (/** @type {string} */ label, /** @type {string[]} */ names) =>
    names.length > 0 && div('counts', `${label}${Partial ? ' (partial)' : ''}:`, tags(names, TAGS_MAX));
  const untested = list('Not tested by the predecessor', Untested);
  if (State === 'open') {
    return untested ? [div('bar', untested)] : [];
  }
  return [div('bar', h('h2', {}, state(...gateStateOf(gate))), button('Promote', () => confirmPromotion(Name, gate))),
    div('', h('p', {}, `${Message.replace(/^./, (first) => first.toUpperCase())}. `, App && h('a', { href: linkTo('apps', { app: App }) }, `Open ${App}`)),
      list('Settings', Settings), untested)];
}
