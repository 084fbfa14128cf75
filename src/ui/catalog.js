// Catalog data that several sections share: the instances, their health states, and when to reload.
import { catalogVersion, readJson } from './api.js';
import { div, state } from './dom.js';
import { number } from './format.js';
import { isMaintenance } from './health.js';

// Maintenance of a whole service changes no catalog index. Any write therefore causes a reload eventually,
// and the delay grows with the cost of the reload.
const RELOAD_MS_PER_ITEM = 20;
// A broken app or a failed rollout changes no catalog index either, but must appear sooner.
export const URGENT_MS_PER_ITEM = 2;

/** @param {Check[]} checks @param {string} status */
const hasStatus = (checks, status) => !checks.some(isMaintenance) && checks.some(({ Status }) => Status === status);

/**
 * Health states, worst first. As on the server, maintenance overrides the other checks.
 * @type {{tone: Tone, word: string, applies: (checks: Check[]) => boolean}[]}
 */
export const STATES = [
  { tone: 'bad', word: 'Failing', applies: (all) => hasStatus(all, 'critical') },
  { tone: 'warn', word: 'Warning', applies: (all) => hasStatus(all, 'warning') },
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

// With more changed parts, the URL would grow long and save little.
const PARTS_MAX = 256;

/** The last result. The digests cover what the token sees, so it stays usable after a change of the token. */
let known = /** @type {InstanceParts} */ ({ Instances: [], Digests: [] });

/** @param {string} parts @returns {Promise<InstanceParts>} */
const readParts = (parts) => readJson(`health/instances?parts=${parts}`);

/** @param {InstanceParts} old @returns {Promise<InstanceParts>} */
async function readChanges(old) {
  const { Digests } = await readParts('none');
  const changed = new Set([...Digests.keys()].filter((part) => Digests[part] !== old.Digests[part]));
  if (changed.size === 0) {
    return old;
  }
  if (changed.size > PARTS_MAX) {
    return readParts('all');
  }
  // The parts may have changed again, so their digests must come from the same response as their instances.
  const fresh = await readParts([...changed].join());
  return { Instances: [...old.Instances.filter(({ Part }) => !changed.has(Part)), ...fresh.Instances],
    Digests: old.Digests.map((digest, part) => (changed.has(part) ? fresh.Digests[part] : digest)) };
}

/** @param {string} a @param {string} b */
const compare = (a, b) => (a < b ? -1 : Number(a > b));

/** Returns all instances, failing ones first. */
export async function readInstances() {
  known = await (known.Instances.length > 0 ? readChanges(known) : readParts('all'));
  return [...known.Instances].sort((a, b) => rankOf(a) - rankOf(b) || compare(a.Service.Service, b.Service.Service) ||
    compare(a.Node.Node, b.Node.Node) || compare(a.Service.ID, b.Service.ID));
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
