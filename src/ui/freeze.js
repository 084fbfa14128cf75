// The freezes of rollouts: their banners, and the dialogs that set and lift them.
import { hasStatus, isDenied, send } from './api.js';
import { readOptional } from './app_data.js';
import { ask, openDialog, STAY_OPEN, toast } from './dialog.js';
import { button, byId, fill, h, labelled, notice, span } from './dom.js';
import { dateTime, visible } from './format.js';
import { authorOf, timeOf } from './history.js';

/** @param {string} prefix */
const coverOf = (prefix) => (prefix ? `apps that begin with ${prefix}` : 'all apps');

/** @param {string} prefix */
const freezePath = (prefix) => `apps/freeze/${encodeURIComponent(prefix)}`;

export async function askFreeze() {
  const reason = h('input', { required: true, maxlength: '300', autofocus: true });
  // A browser would resolve "." and ".." in the path, and so freeze all apps.
  const prefix = h('input', { class: 'mono', placeholder: 'Empty for all apps', spellcheck: 'false', pattern: '(?!\\.\\.?$)[\\w.\\/\\-]*' });
  const time = h('input', { placeholder: 'Such as 2h. Empty until it is lifted', spellcheck: 'false' });
  const put = (query = '') => send('PUT', freezePath(prefix.value) + (time.value.trim() && `?ttl=${encodeURIComponent(time.value.trim())}${query}`),
    undefined, reason.value);
  // The server lets a caller shorten its own freeze, so the question must come before the request.
  const submit = async () => {
    /** @type {Freeze[]} */
    const freezes = time.value.trim() && await readOptional('apps/freezes') || [];
    const old = freezes.find(({ Prefix }) => Prefix === prefix.value);
    if (old && !await ask('Replace the freeze?',
      `These apps are already frozen until ${old.Until ? dateTime(old.Until) : 'further notice'}: ${visible(old.Message)}`, 'Replace')) {
      return STAY_OPEN;
    }
    return put().catch((error) => {
      if (old && hasStatus(error, 409)) {
        return put(`&cas=${old.Index}`);
      }
      if (isDenied(error) && !prefix.value) {
        error.message += '. To freeze only your own apps, enter the beginning of their names.';
      }
      throw error;
    });
  };
  if (await openDialog({ title: 'Freeze rollouts', verb: 'Freeze', submit },
    h('p', {}, 'The apps get no new version, and their rollouts take no further step. A failing canary is still withdrawn, and you can still abort and roll back.'),
    labelled('Reason', reason), labelled('Apps whose names begin with', prefix), labelled('Duration', time))) {
    toast(`Froze ${coverOf(prefix.value)}`);
  }
}

/** @param {Freeze} freeze */
async function askLift({ Prefix, Message }) {
  if (await openDialog({ title: `Lift the freeze of ${coverOf(Prefix)}?`, verb: 'Lift', isDanger: true, submit: () => send('DELETE', freezePath(Prefix)) },
    h('p', {}, 'The reason was: ', h('q', {}, visible(Message))),
    h('p', {}, 'Rollouts continue, and the changes that were written during the freeze start. Apps without a rollout policy get them at once.'))) {
    toast('Lifted the freeze');
    byId('main').focus();
  }
}

/** @param {Freeze} freeze */
function bannerOf(freeze) {
  const { Prefix, Message, Author, Until } = freeze;
  return notice('busy', span('', h('strong', {}, `Rollouts of ${coverOf(Prefix)} are frozen: `), visible(Message), ' ',
    span('muted', '· since ', timeOf(freeze), Until && `, until ${dateTime(Until)}`, Author && span('', ', by ', authorOf(freeze)))),
  button('Lift', () => askLift(freeze)));
}

let [applied, isLoading] = [-1, false];

/** The token decides which freezes are visible. */
export function forgetFreezes() {
  applied = -1;
  fill(byId('freezes'));
}

/**
 * After an error, the banners stay until the next attempt.
 * @param {NodeStatus} node
 */
export async function refreshFreezes(node) {
  const banners = byId('freezes');
  // A freeze can expire without a write.
  if (isLoading || (node.last_applied === applied && !banners.hasChildNodes())) {
    return;
  }
  [applied, isLoading] = [node.last_applied, true];
  try {
    /** @type {Freeze[]} */
    const freezes = await readOptional('apps/freezes').catch((error) => (isDenied(error) ? null : Promise.reject(error))) || [];
    fill(banners, ...freezes.map(bannerOf));
  } catch {
    applied = -1;
  }
  isLoading = false;
}
