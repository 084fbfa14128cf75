// Shows what a write would do to the apps that use its keys.
import { messageOf, read } from './api.js';
import { readUsers } from './app_data.js';
import { div, h, notice, span, state, tags, withCode } from './dom.js';
import { follow } from './follow.js';
import { count, number, visible } from './format.js';
import { groupBy } from './table.js';

const APPS_PER_REQUEST = 1000;
const LISTED_MAX = 100;

/** @type {Record<string, [Tone, string]>} */
const OUTCOMES = {
  rejected: ['bad', 'The write is rejected, because it would break'], broken: ['bad', 'Breaks'], 'still-broken': ['warn', 'Does not repair'],
  repaired: ['good', 'Repairs'], changed: ['busy', 'Changes'], unchanged: ['plain', 'No change in'],
};

/** @param {string[]} names @param {PreviewChange[]} Changes */
async function readPreviews(names, Changes) {
  /** @type {AppPreview[]} */
  const previews = [];
  for (let done = 0; done < names.length;) {
    const body = JSON.stringify({ Apps: names.slice(done, done + APPS_PER_REQUEST), Changes });
    const page = await (await read('apps/preview', { method: 'POST', body })).json();
    previews.push(...page.Apps);
    done += page.Examined;
  }
  return previews;
}

/** @param {AppPreview} preview */
function appRow({ Name, Instances, HasPolicy, Outcome, Freeze, Deferred, Waits }) {
  const wait = Freeze ? ', after the freeze' : Deferred ? ', after the running rollout' : Waits && ', after its predecessor';
  return h('li', {}, span('', Name), span('muted', count(Instances, 'instance')), ['changed', 'repaired'].includes(Outcome)
    && state(HasPolicy ? 'good' : 'warn', `${HasPolicy ? 'Rollout policy' : 'No policy: all at once'}${wait || ''}`));
}

/** @param {AppPreview['Settings']} settings @param {number} omitted */
export function settingsView(settings, omitted) {
  const more = omitted + Math.max(0, settings.length - LISTED_MAX);
  return [
    ...settings.slice(0, LISTED_MAX).map(({ Path, Before = '(not set)', After = '(not set)' }) =>
      div('mono', visible(Path), ': ', span('muted', visible(Before)), ' → ', h('strong', {}, visible(After)))),
    more > 0 && div('muted', `and ${count(more, 'more setting')}`),
  ];
}

/** @param {AppPreview[]} alike apps with the same change */
function groupView(alike) {
  const { Outcome, FaultDetail, Settings, HeldBack, Omitted, Partial, Untested = [] } = alike[0];
  const [tone, verb] = OUTCOMES[Outcome];
  const list = (/** @type {string} */ label, /** @type {string[]} */ names) => names.length > 0 && div('counts', label, tags(names, LISTED_MAX));
  const unprotectedFirst = [...alike].sort((a, b) => Number(a.HasPolicy) - Number(b.HasPolicy));
  return div('', h('strong', {}, state(tone, `${verb} ${count(alike.length, 'app')}`)),
    FaultDetail && h('pre', {}, visible(FaultDetail)),
    ...settingsView(Settings, Omitted),
    list('Held back:', HeldBack), list('Not tested by the predecessor:', Untested),
    Partial && div('muted', 'Partial: a layer that your token cannot read may change the result.'),
    h('ul', {}, ...unprotectedFirst.slice(0, LISTED_MAX).map(appRow),
      alike.length > LISTED_MAX && h('li', { class: 'muted' }, `and ${number(alike.length - LISTED_MAX)} more`)));
}

/** @param {AppPreview[]} previews */
function previewView(previews) {
  const rankOf = (/** @type {AppPreview[]} */ [{ Outcome }]) => Object.keys(OUTCOMES).indexOf(Outcome);
  const groups = groupBy(previews, ({ Outcome, FaultDetail, Settings, HeldBack, Omitted, Partial, Untested }) =>
    JSON.stringify([Outcome, FaultDetail, Settings, HeldBack, Omitted, Partial, Untested]));
  const warnings = [...new Set(previews.flatMap(({ Warnings }) => Warnings))];
  const changed = previews.filter(({ Outcome }) => Outcome !== 'unchanged');
  const unprotected = changed.filter(({ HasPolicy, Outcome }) => !HasPolicy && ['changed', 'repaired'].includes(Outcome));
  const instances = changed.reduce((sum, { Instances }) => sum + Instances, 0);
  return [h('p', { class: 'reach' }, changed.length === 0 ? 'The settings that the apps receive stay the same.'
    : `This affects ${count(changed.length, 'app')} with ${count(instances, 'instance')}.`,
  unprotected.length > 0 && h('strong', {}, ` ${count(unprotected.length, 'app has', 'apps have')} no rollout policy.`)),
  warnings.length > 0 && notice('warn', ...warnings.slice(0, LISTED_MAX).map((text) => h('p', {}, ...withCode(visible(text))))),
  h('div', { class: 'preview', tabindex: '0', role: 'group', 'aria-label': 'Affected apps' },
    ...[...groups.values()].sort((a, b) => rankOf(a) - rankOf(b)).map(groupView))];
}

/**
 * Returns the content for a dialog, and a function to call once the write is done. Throws if there is no preview.
 * @param {Scope} scope contains the keys of all changes @param {PreviewChange[]} changes @returns {Promise<Preview>}
 */
export async function readPreview(scope, changes) {
  const { apps, index, isFiltered } = await readUsers(scope);
  const previews = await readPreviews(apps.map(({ Name }) => Name), changes);
  const affected = previews.filter(({ Outcome, Partial }) => Outcome !== 'unchanged' || Partial).map(({ Name }) => Name);
  const changed = previews.filter(({ Outcome }) => Outcome === 'changed').map(({ Name }) => Name);
  const hidden = isFiltered && h('p', { class: 'muted' }, 'Apps that your token cannot see may be affected too.');
  return { view: [...previews.length > 0 ? previewView(previews) : [], hidden], affected, changed, follow: () => follow(scope, affected, index) };
}

/**
 * Like readPreview(), but a failure becomes a warning, because it must not prevent an urgent write.
 * @param {Scope} scope @param {PreviewChange[]} changes @returns {Promise<Preview>}
 */
export const tryPreview = (scope, changes) => readPreview(scope, changes).catch((error) =>
  ({ view: [notice('warn', `The effect on apps is unknown: ${messageOf(error)}`)], affected: [], changed: [], follow: () => follow(scope, null, 0) }));
