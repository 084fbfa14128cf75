// The application shell: routing between sections, and polling for updates.
//
// A browser allows six connections to a host for all its tabs together, so the page holds no blocking queries.
// It polls the node's status, and reloads data only if the applied index has changed. A hidden tab does not poll.
import { Access } from './access.js';
import { deadline, isDenied, link, request, token } from './api.js';
import { Apps } from './apps.js';
import { revertFailure } from './cause_revert.js';
import { Changes } from './changes.js';
import { Compare } from './compare.js';
import { ask, askToken, askTokenOnce, closeDialogs, explain, signOut } from './dialog.js';
import { button, byId, fill, h, notice, span, state, withCode } from './dom.js';
import { refreshFollower, stopFollowing } from './follow.js';
import { askFreeze, forgetFreezes, refreshFreezes } from './freeze.js';
import { Keys } from './keys.js';
import { Locks } from './locks.js';
import { Nodes } from './nodes.js';
import { Overview } from './overview.js';
import { loadSecrets, secrets } from './secrets.js';
import { Services } from './services.js';
import { onKey } from './shortcuts.js';
import { FolderSizes } from './sizes.js';
import { checkToken } from './token_check.js';
import { displayed, fillSearchBoxes } from './url.js';
import { Watch } from './watch.js';

const PULSE_MS = 1500;
const STATUS_TIMEOUT_MS = 6000;
const SECTIONS_WITH_VALUES = ['apps', 'keys', 'watch', 'changes', 'compare'];

/** @type {Record<string, new (signal: AbortSignal) => View>} */
const VIEWS = {
  overview: Overview, apps: Apps, services: Services, keys: Keys, locks: Locks, watch: Watch, changes: Changes, nodes: Nodes, access: Access,
  compare: Compare, sizes: FolderSizes,
};

let shown = open(sectionName());
let pulseTimer = 0;

function sectionName() {
  const name = location.hash.slice(1).split('?')[0];
  return Object.keys(VIEWS).includes(name) ? name : 'overview';
}

/** @param {string} name */
function open(name) {
  const life = new AbortController();
  const view = new VIEWS[name](life.signal);
  const errors = h('div', { class: 'errors', role: 'alert' });
  byId('main').replaceChildren(errors, view.element);
  for (const tab of byId('sections').querySelectorAll('a')) {
    tab.setAttribute('aria-current', tab.hash === `#${['compare', 'sizes'].includes(name) ? 'keys' : name}` ? 'page' : 'false');
  }
  return { name, life, view, errors, applied: -1, isBusy: false, hasData: false };
}

/** @param {Tone} tone @param {string} word @param {string} [title] @param {string} [advice] */
function showStanding(tone, word, title, advice) {
  fill(byId('standing'), state(tone, word));
  fill(byId('banner'), title && notice(tone, h('strong', {}, title), ' ', advice));
  document.body.classList.toggle('outdated', word === 'Offline');
}

/** @param {NodeStatus} node */
function showNode(node) {
  document.title = `${node.leader ? '' : 'No leader · '}RaftKV · ${node.node}`;
  fill(byId('node'), `${node.node} · ${node.datacenter} · ${node.version}`);
  if (node.leader) {
    showStanding('good', 'Live');
  } else {
    showStanding('bad', 'No leader', 'The cluster has no leader.', 'Nothing can be changed here until ' +
      `${node.node} reaches a majority of the voters. This page shows its local data, which may be out of date.`);
  }
}

/** @param {NodeStatus} node */
async function refresh(node) {
  const section = shown;
  const changed = section.applied !== node.last_applied;
  section.applied = node.last_applied;
  section.isBusy = true;
  try {
    await (changed && SECTIONS_WITH_VALUES.includes(section.name) && loadSecrets());
    await (section === shown && section.view.refresh(node, changed));
    section.hasData = true;
    fill(section.errors);
    if (section.applied < 0) {
      pulse(); // the user navigated or wrote during the refresh
    }
  } catch (error) {
    section.applied = -1;
    if (section === shown && section.hasData && isDenied(error)) {
      clearPage(); // the token has lost a permission
    }
    // Ignore errors of a closed section, whose request may have used the previous token.
    fill(section.errors, section === shown && notice('bad', explain(error)));
  }
  section.isBusy = false;
}

/** @param {NodeStatus} node */
function onStatus(node) {
  link.isReady = node.ready;
  showNode(node);
  if (link.deniesByDefault && !token.get()) {
    askTokenOnce('This cluster needs a token.');
  }
  checkToken(node, (error) => {
    clearPage();
    explain(error);
  }, clearPage);
  if (!shown.isBusy) {
    refresh(node);
  }
  refreshFreezes(node);
  refreshFollower(node);
}

async function pulse() {
  clearTimeout(pulseTimer);
  if (document.hidden) {
    return;
  }
  try {
    onStatus(await (await request('status/node', { signal: deadline(STATUS_TIMEOUT_MS).signal })).json());
  } catch (error) {
    showStanding('bad', 'Offline', explain(error), 'Retrying. You can also open this page on any other member.');
  }
  clearTimeout(pulseTimer);
  pulseTimer = setTimeout(pulse, PULSE_MS);
}

function reload() {
  shown.applied = -1;
  pulse();
}

function route(isAfresh = false) {
  const focused = document.activeElement;
  if (isAfresh || sectionName() !== shown.name) {
    shown.life.abort();
    shown = open(sectionName());
  }
  displayed.fragment = location.hash;
  fillSearchBoxes();
  if (shown.view.navigate) {
    shown.view.navigate();
  }
  if (focused && !focused.isConnected && document.activeElement === document.body) {
    byId('main').focus({ preventScroll: true });
  }
  reload();
}

/**
 * A write can succeed with a warning, for example that it broke an app.
 * @param {string | null} text
 */
function showWarning(text) {
  fill(byId('warning'), text && notice('warn', h('strong', {}, 'Warning: '), span('', ...withCode(text)), button('Dismiss', () => showWarning(null), 'quiet')));
}

const hasUnsaved = () => Boolean(shown.view.hasUnsaved && shown.view.hasUnsaved());
const offerSignOut = () => { byId('sign-out').hidden = !token.get(); };

function redraw(keepsEdit = true) {
  if (keepsEdit && shown.view.keepEdit) {
    shown.view.keepEdit();
  }
  route(true);
}

/** Removes all that was read with the earlier permissions, without waiting for a request that may fail. */
function clearPage(keepsEdit = true) {
  Object.assign(secrets, { prefixes: null, areRevealed: false });
  closeDialogs();
  showWarning(null);
  forgetFreezes();
  stopFollowing();
  redraw(keepsEdit);
}

addEventListener('hashchange', async () => {
  if (!hasUnsaved() || await ask('Discard your changes?', 'The value that you edited is not saved.', 'Discard')) {
    const wasRevealed = secrets.areRevealed;
    secrets.areRevealed = false;
    route(wasRevealed);
  } else {
    history.replaceState(null, '', displayed.fragment);
  }
});
addEventListener('tokenchange', () => {
  offerSignOut();
  clearPage(Boolean(token.get()));
});
addEventListener('secretschange', () => redraw());
addEventListener('beforeunload', (event) => hasUnsaved() && event.preventDefault());
addEventListener('outdated', reload);
addEventListener('written', (event) => showWarning(/** @type {CustomEvent} */ (event).detail));
addEventListener('revert', (event) => {
  const { apps, since } = /** @type {CustomEvent} */ (event).detail;
  revertFailure(apps, since);
});
addEventListener('keydown', onKey);
document.addEventListener('visibilitychange', pulse);
byId('freeze').addEventListener('click', askFreeze);
byId('token').addEventListener('click', () => askToken());
byId('sign-out').addEventListener('click', signOut);
offerSignOut();
route();
