// Catalog data that several sections share: health states, and when to reload.
import { catalogVersion } from './api.js';
import { div, state } from './dom.js';
import { number } from './format.js';
import { isMaintenance } from './health.js';

// Maintenance of a whole service changes no catalog index. Any write therefore causes a reload eventually,
// and the delay grows with the cost of the reload.
const RELOAD_MS_PER_ITEM = 20;
// A broken app or a failed rollout changes no catalog index either, but must appear sooner.
export const URGENT_MS_PER_ITEM = 2;

/**
 * Health states, worst first.
 * @type {{tone: Tone, word: string, applies: (checks: Check[]) => boolean}[]}
 */
export const STATES = [
  { tone: 'bad', word: 'Failing', applies: (all) => all.some((one) => one.Status === 'critical' && !isMaintenance(one)) },
  { tone: 'warn', word: 'Warning', applies: (all) => all.some((one) => one.Status === 'warning') },
  { tone: 'plain', word: 'Maintenance', applies: (all) => all.some(isMaintenance) },
  { tone: 'good', word: 'Passing', applies: (all) => all.length > 0 },
  { tone: 'plain', word: 'No checks', applies: () => true },
];

/**
 * The position of the item's state in STATES.
 * @param {{Checks: Check[]}} item
 */
export const rankOf = ({ Checks }) => STATES.findIndex(({ applies }) => applies(Checks));

/** @param {{Checks: Check[]}} item */
export const healthLabel = (item) => state(STATES[rankOf(item)].tone, STATES[rankOf(item)].word);

/**
 * The number of instances in each of STATES.
 * @param {Instance[]} instances
 */
export function countStates(instances) {
  const ranks = instances.map(rankOf);
  return STATES.map((_, rank) => ranks.filter((one) => one === rank).length);
}

/** @param {number[]} counts */
export function healthCounts(counts) {
  return div('counts', ...STATES.map(({ tone, word }, rank) =>
    counts[rank] > 0 && state(tone, `${number(counts[rank])} ${word === 'No checks' ? 'unchecked' : word.toLowerCase()}`)));
}

export class CatalogPoller {
  /** @param {AbortSignal} signal @param {() => Promise<number>} load returns the number of items that it read */
  constructor(signal, load, msPerItem = RELOAD_MS_PER_ITEM) {
    this.msPerItem = msPerItem;
    this.load = load;
    this.version = '';
    this.applied = 0;
    this.reloadAt = 0;
    addEventListener('outdated', () => { this.reloadAt = 0; }, { signal });
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  async refresh(node, changed) {
    const version = changed ? await catalogVersion() : this.version;
    if (version !== this.version || (node.last_applied !== this.applied && Date.now() >= this.reloadAt)) {
      const size = await this.load();
      this.version = version;
      this.applied = node.last_applied;
      this.reloadAt = Date.now() + size * this.msPerItem;
    }
  }
}
