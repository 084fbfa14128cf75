// The writes that made apps fail, with one card for each in the Overview.
import { messageOf } from './api.js';
import { appHref, conditionsOf, readOptional } from './app_data.js';
import { isRevertible, revertCause } from './cause_revert.js';
import { diffView, entrySide } from './diff_view.js';
import { button, div, fill, h, notice, span, state } from './dom.js';
import { count, number, visible } from './format.js';
import { authorOf, timeOf } from './history.js';
import { readEntry } from './kv.js';
import { groupByCondition } from './problems.js';
import { isHidden, loadSecrets } from './secrets.js';
import { keyLink } from './url.js';

const LINKS_MAX = 6;
// A diff takes two requests, so only the first few are loaded without a click.
const OPEN_CARDS_MAX = 3;
const OPEN_KEYS_MAX = 2;

/** @param {string} key @param {number} index */
async function readDiff(key, index) {
  if (isHidden(key)) {
    return h('p', { class: 'muted' }, 'The value is secret. To compare it, open the key and press Reveal.');
  }
  const [before, after] = await Promise.all([index - 1, index].map((at) => readEntry(key, `?at=${at}`)));
  return diffView(entrySide('Before', before), entrySide('After', after));
}

/** @param {CauseKey} key @param {number} index @param {boolean} isOpen */
function keyView({ Key, ChangedSince, SameAt }, index, isOpen) {
  const diff = div('');
  const toggle = async () => {
    if (element.open && !diff.querySelector('.diff')) {
      diff.replaceChildren(await readDiff(Key, index).catch((error) => notice('warn', messageOf(error))));
    }
  };
  const element = h('details', { open: isOpen, toggle }, h('summary', {},
    h('a', { class: 'mono', href: keyLink(Key, { tab: 'history', version: String(index) }) }, visible(Key)),
    ChangedSince && !SameAt && ' has changed again since. Correct it in the editor.'), diff);
  return element;
}

/**
 * A sync may have changed many keys. Those that the failing apps use come first.
 * @param {Cause} cause @param {App[]} apps @param {boolean} isOpen
 */
function keysView({ Keys, Index }, apps, isOpen) {
  const layers = [...new Set(apps.flatMap(({ Layers }) => Layers.map(({ Name }) => Name)))];
  const used = Keys.filter(({ Key }) => layers.some((layer) => (layer.endsWith('/') ? Key.startsWith(layer) : Key === layer)));
  const views = [...new Set([...used, ...Keys])].map((key, at) => keyView(key, Index, isOpen && at < Math.min(used.length, OPEN_KEYS_MAX)));
  const rest = views.splice(OPEN_KEYS_MAX);
  return div('', ...views, rest.length > 0 && h('details', {}, h('summary', {}, count(rest.length, 'more key')), ...rest));
}

/** @param {Cause} cause */
function remarksOf({ Keys, Truncated, Certain }) {
  return [!Certain && 'This was the last change before the failure, which may have another cause.',
    Truncated && 'It changed too many keys to revert here. Use raftkv kv revert.',
    !Truncated && Keys.length === 0 && 'No keys can be shown: it changed a definition, your token cannot read them, or the history lacks them. ' +
      'Open an app to compare its versions.'].filter(Boolean).join(' ');
}

/** @param {App[]} apps */
function appLinks(apps) {
  const linkOf = (/** @type {App} */ app) => h('a', { href: appHref(app) }, app.Name);
  const rest = apps.slice(LINKS_MAX);
  /** @type {HTMLElement} */
  const more = button(`and ${number(rest.length)} more`, () => more.replaceWith(...rest.map(linkOf)), 'title');
  return div('counts', ...apps.slice(0, LINKS_MAX).map(linkOf), rest.length > 0 && more);
}

export class AffectedApps {
  constructor(kind = '') {
    this.shown = '';
    this.element = div(kind);
  }

  /**
   * Redraws only after a change, so that an expanded list stays expanded.
   * @param {ReturnType<typeof groupByCondition>} groups
   */
  show(groups) {
    const shown = JSON.stringify(groups.map((group) => [group.text, group.apps.map(({ Name }) => Name)]));
    if (shown !== this.shown) {
      this.shown = shown;
      this.element.replaceChildren(...groups.map((group) => div('affected', state(group.tone, group.text), appLinks(group.apps))));
    }
  }
}

class Card {
  /** @param {Cause} cause @param {App[]} apps @param {boolean} isOpen */
  constructor(cause, apps, isOpen) {
    const remarks = remarksOf(cause);
    this.affected = apps;
    this.title = h('h2');
    this.apps = new AffectedApps();
    this.element = h('section', { class: 'card rollout cause' },
      div('bar', this.title, !cause.Truncated && cause.Keys.some(isRevertible) && button('Revert', () => revertCause(cause, this.affected), 'danger')),
      div('', div('counts', cause.Message && h('strong', {}, visible(cause.Message)), cause.Author && authorOf(cause),
        span('muted', timeOf(cause), ` · index ${number(cause.Index)}`)), remarks && h('p', { class: 'muted' }, remarks)),
      this.apps.element, keysView(cause, apps, isOpen));
  }

  /** @param {App[]} apps */
  show(apps) {
    this.affected = apps;
    const groups = groupByCondition(apps);
    const subject = apps.length === 1 ? apps[0].Name : count(apps.length, 'app');
    fill(this.title, state(groups[0].tone === 'bad' ? 'bad' : 'warn', `One change affects ${subject}`));
    this.apps.show(groups);
  }
}

export class Causes {
  constructor() {
    /** @type {Map<string, Card>} */
    this.cards = new Map();
    this.element = div('causes');
  }

  /**
   * Returns the apps that no card explains. If the causes cannot be read, that is all of them.
   * @param {App[]} apps
   */
  async load(apps) {
    const troubled = new Map(apps.filter((app) => conditionsOf(app).length > 0).map((app) => [app.Name, app]));
    /** @type {Cause[]} */
    const causes = troubled.size > 0 && await readOptional('apps/causes').catch(() => null) || [];
    await (causes.length > 0 && loadSecrets());
    const cards = new Map();
    for (const cause of causes) {
      const affected = cause.Apps.flatMap((name) => troubled.get(name) || []);
      const id = JSON.stringify({ ...cause, Apps: null });
      if (affected.length > 0) {
        const card = this.cards.get(id) || new Card(cause, affected, cards.size < OPEN_CARDS_MAX);
        card.show(affected);
        cards.set(id, card);
      }
    }
    this.cards = cards;
    const explained = new Set(causes.flatMap(({ Apps }) => Apps));
    return apps.filter(({ Name }) => !explained.has(Name));
  }

  /** Draws the loaded cards. This is separate, so that they appear together with what is above them, and do not move. */
  show() {
    const elements = [...this.cards.values()].map(({ element }) => element);
    if (elements.length !== this.element.children.length || elements.some((element, at) => element !== this.element.children[at])) {
      this.element.replaceChildren(...elements);
    }
  }
}
