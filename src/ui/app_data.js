// Reads apps and their settings, and describes their state.
import { isDenied, read } from './api.js';
import { diffView } from './diff_view.js';
import { div, notice } from './dom.js';
import { count } from './format.js';
import { maskSetting, maskStatus } from './secrets.js';
import { linkTo } from './url.js';

const JSON_STRUCTURE = /"[^"\\]*(?:\\.[^"\\]*)*":?|[[\]{},]/g;

/** @type {Record<string, [Tone, string]>} */
export const ROLLOUT_STATES = {
  running: ['busy', 'Rolling out'], waiting: ['warn', 'Rollout waiting'], paused: ['warn', 'Rollout paused'],
  succeeded: ['good', 'Rolled out'], failed: ['bad', 'Rollout failed'], aborted: ['warn', 'Rollout aborted'],
  'rolled-back': ['warn', 'Rolled back'], cancelled: ['plain', 'Rollout cancelled'],
};

/** @param {string} route @param {string} name */
export const appPath = (route, name) => `${route}/${encodeURIComponent(name)}`;

/**
 * Returns null if the item does not exist.
 * @param {string} path
 */
export async function readOptional(path) {
  const response = await read(path);
  return response.ok ? response.json() : null;
}

/** @returns {Promise<App[]>} */
export const readApps = async (query = '') => await readOptional(`apps${query}`) || [];

/**
 * The query that selects the apps which use a key or a folder.
 * @param {Scope} scope
 */
export const usersQuery = ({ key, isPrefix }) => `key=${encodeURIComponent(key)}${isPrefix ? '&recurse' : ''}`;

/**
 * The apps that use a key or a folder. `isFiltered` means that ACLs may hide more of them.
 * @param {Scope} scope @returns {Promise<{apps: App[], index: number, isFiltered: boolean}>}
 */
export async function readUsers(scope) {
  const response = await read(`apps?${usersQuery(scope)}`);
  return { apps: response.ok ? await response.json() : [], index: Number(response.headers.get('X-Raftkv-At')),
    isFiltered: response.headers.has('X-Consul-Results-Filtered-By-ACLs') };
}

/**
 * The versions are read last, so that they include those that the status names.
 * @param {string} name @returns {Promise<AppStatus | null>}
 */
export async function readStatus(name) {
  const status = await readOptional(`${appPath('apps/status', name)}?warnings`);
  const versions = status && await readOptional(appPath('apps/versions', name));
  return versions && maskStatus({ ...status, versions });
}

/**
 * Parses JSON, but leaves each `Value` field as JSON text. JSON.parse() would round long numbers and turn 1.10 into 1.1.
 * @param {string} text
 */
function parseKeepingValues(text) {
  let [result, start, depth] = ['', 0, -1]; // the depth is -1 outside a value
  for (const { 0: token, index = 0 } of text.matchAll(JSON_STRUCTURE)) {
    if (depth < 0 && token === '"Value":') {
      result += text.slice(start, index) + token;
      [start, depth] = [index + token.length, 0];
    } else if (depth === 0 && ',}'.includes(token)) {
      result += JSON.stringify(text.slice(start, index));
      [start, depth] = [index, -1];
    } else if (depth >= 0) {
      depth += Number('[{'.includes(token)) - Number(']}'.includes(token));
    }
  }
  return JSON.parse(result + text.slice(start));
}

/** @param {string} pointer a JSON pointer */
export const namesOf = (pointer) => pointer.split('/').slice(1).map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));

/**
 * Converts a JSON pointer to a dotted path. Unusual names are quoted, so that different settings never share a path.
 * @param {string} pointer
 */
function pathOf(pointer) {
  return namesOf(pointer).map((name) => (/^[^."\s\p{Cc}]+$/u.test(name) ? name : JSON.stringify(name))).join('.');
}

export const partialNotice = (more = '') => notice('warn', `Partial: only the layers that your token can read are shown. ${more}`);

/**
 * Returns null if the request is denied.
 * @param {string} name @param {string} id of the version @returns {Promise<Explanation | null>}
 */
export async function readSettings(name, id) {
  const response = await read(`${appPath('app', name)}?explain&partial&version=${id}`).catch((error) => (isDenied(error) ? null : Promise.reject(error)));
  if (!response) {
    return null;
  }
  if (!response.ok) {
    throw new Error('This version is no longer kept.');
  }
  const { Settings, Partial } = parseKeepingValues(await response.text());
  const settings = Settings.map((/** @type {Setting} */ one) => {
    [one, ...one.Overrides].forEach((source) => maskSetting(one.Pointer, source));
    return { ...one, plainPath: one.Path, Path: pathOf(one.Pointer) };
  });
  return { settings, isPartial: Boolean(Partial) };
}

/** @param {string} name @param {string[]} omitted @param {AppVersion} [version] */
async function sideOf(name, omitted, version) {
  const explanation = version && await readSettings(name, version.ID);
  if (!version || !explanation) {
    return { label: version ? `Your token cannot read version ${version.Number}` : 'No other version is kept', values: new Map(), isUnknown: true };
  }
  const values = new Map(explanation.settings.filter(({ plainPath }) => !omitted.some((path) => `${plainPath}.`.startsWith(`${path}.`)))
    .map(({ Path, Value }) => [Path, Value]));
  return { label: `Version ${version.Number}${version.Stage === 'old' ? '' : ` (${version.Stage})`}`, values, isPartial: explanation.isPartial };
}

/**
 * Shows only the settings that differ. Each has its full path, so context would only put unrelated secrets on the screen.
 * @param {string} name @param {AppVersion} [before] @param {AppVersion} [after] @param {string[]} omitted names of settings
 */
export async function versionDiff(name, before, after, omitted = []) {
  const [a, b] = await Promise.all([sideOf(name, omitted, before), sideOf(name, omitted, after)]);
  const paths = [...new Set([...a.values.keys(), ...b.values.keys()])].filter((path) => a.values.get(path) !== b.values.get(path)).sort();
  const rows = paths.map((path, at) => ({ left: a.values.get(path) ? at + 1 : 0, right: b.values.get(path) ? at + 1 : 0, isSame: false }));
  const [left, right] = [a, b].map((side) => (side.isUnknown ? side
    : { ...side, bytes: new TextEncoder().encode(paths.map((path) => `${path} = ${side.values.get(path)}`).join('\n')) }));
  const isPartial = a.isPartial || b.isPartial;
  return div('unnumbered', isPartial && partialNotice('Other settings may differ too.'),
    rows.length > 0 || a.isUnknown || b.isUnknown ? diffView(left, right, rows) : div('foot', `The ${isPartial ? 'readable ' : ''}settings are identical.`));
}

/** @param {AppStatus} app @param {number} number */
export const findVersion = (app, number) => app.versions.find((version) => version.Number === number);

/** @param {Rollout | null} rollout */
export const isActive = (rollout) => rollout !== null && ['running', 'waiting', 'paused'].includes(rollout.State);

/**
 * Whether the keys still have a change that this app has withdrawn.
 * @param {App} app
 */
export const canRevert = ({ Rollout, OnlyInherited }) => Rollout !== null && Rollout.Held && !OnlyInherited;

/** @param {Rollout} rollout @returns {[Tone, string]} */
export const stateOf = ({ State, Steps }) => (State === 'failed' && Steps.length === 0 ? ['bad', 'Rollback failed'] : ROLLOUT_STATES[State]);

/** @param {Gate} gate which is not open @returns {[Tone, string]} */
export function gateStateOf({ State, App, Reason }) {
  const name = App || 'its predecessor';
  if (State === 'held') {
    return ['warn', `Held back by ${name}`];
  }
  return ['missing', 'broken', 'no-policy', 'unproven'].includes(Reason)
    ? ['bad', `Blocked by ${name} (${Reason})`] : ['busy', `Waits for ${name}`];
}

/**
 * The conditions of an app that need attention.
 * @param {App} app
 */
export function conditionsOf({ Deferred, Fault, Freeze, Gate, OnlyInherited, Rollout, Stalled, Counts: { Critical, Healthy, Rejecting, Restarting = 0 } }) {
  return /** @type {[Tone, string][]} */ ([
    Fault && ['bad', `Broken (${Fault})`],
    Critical && (Healthy ? Critical > Restarting && ['warn', `${count(Critical - Restarting, 'instance')} failing`] : ['bad', 'No healthy instance']),
    Stalled && ['bad', 'Stalled'],
    Rollout && !OnlyInherited && (isActive(Rollout) || Rollout.Held)
      && (['succeeded', 'cancelled'].includes(Rollout.State) ? ['warn', 'Settings held back'] : stateOf(Rollout)),
    Freeze && Deferred && ['warn', 'Change waits for the freeze'],
    Gate && Gate.State !== 'open' && gateStateOf(Gate),
    Rejecting && ['warn', `${count(Rejecting, 'instance')} rejected a version`],
  ].filter(Boolean));
}

/**
 * The link opens the instances if they need attention.
 * @param {App} app
 */
export const appHref = (app) => linkTo('apps', { app: app.Name, tab: !app.Fault && conditionsOf(app).length > 0 ? 'instances' : '' });
