// The Nodes section: one row per catalog node, or the selected node with its instances.
import { noneText, partialPaths, readJson } from './api.js';
import { CatalogPoller, countStates, healthCounts, healthLabel, rankOf, readInstances, STATES } from './catalog.js';
import { button, div, fill, h, heading, span, tags } from './dom.js';
import { count, matches, number, visible } from './format.js';
import { isMaintenance } from './health.js';
import { copyButton, checkOutput, findInstances, instanceTable, metaLabels } from './instances.js';
import { endNodeMaintenance, removeNode, startNodeMaintenance } from './service_actions.js';
import { groupBy, Table } from './table.js';
import { linkTo, parameter, searchBox } from './url.js';

const COLUMNS = ['Node', 'Node health', 'Address', 'Instances', 'Meta', 'Actions', 'Output'];
const NODE_CHECKS = `health/state/any?filter=${encodeURIComponent('ServiceID == ""')}`;

/** @typedef {{name: string, isMember: boolean, address: string, labels: string[], Checks: Check[], counts: number[]}} NodeRow */

/** @param {NodeRow} row */
function cellsOf(row) {
  const { name, isMember, address, labels, Checks, counts } = row;
  return [span('', h('a', { class: 'title', href: linkTo('nodes', { node: name }) }, visible(name)),
    isMember && span('muted', ' member')), healthLabel(row), copyButton(address),
  counts.some(Boolean) ? healthCounts(counts) : span('muted', partialPaths.has('health/instances') ? 'None visible' : 'None'), tags(labels),
  div('actions', Checks.some(isMaintenance) ? button('End maintenance', () => endNodeMaintenance(name), 'quiet')
    : button('Maintenance', () => startNodeMaintenance(name), 'quiet'),
  !isMember && button('Remove', () => removeNode(name), 'quiet')), checkOutput(Checks)];
}

/**
 * Unhealthy nodes come first, then nodes with failing instances, then nodes whose instances have warnings.
 * @param {NodeRow} a @param {NodeRow} b
 */
function worstFirst(a, b) {
  const healthy = STATES.findIndex(({ tone }) => tone === 'good');
  const byInstances = (/** @type {string} */ word) => {
    const rank = STATES.findIndex((one) => one.word === word);
    return Math.sign(b.counts[rank]) - Math.sign(a.counts[rank]);
  };
  return Math.min(rankOf(a), healthy) - Math.min(rankOf(b), healthy) || byInstances('Failing') || byInstances('Warning') ||
    a.name.localeCompare(b.name, 'en', { numeric: true });
}

export class Nodes {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    /** @type {NodeRow[] | null} */
    this.rows = null;
    /** @type {Map<string, Instance[]>} */
    this.instances = new Map();
    this.poller = new CatalogPoller(signal, () => this.load());
    this.title = span('');
    this.summary = span('muted');
    this.search = searchBox('Find by name, IP or meta', () => this.show());
    /** @type {Table<NodeRow>} */
    this.nodeTable = new Table('nodes', COLUMNS, ({ name }) => name, cellsOf);
    this.instanceTable = instanceTable({ hasService: true });
    this.element = div('', heading(this.title, this.summary, this.search), this.nodeTable.element, this.instanceTable.element);
  }

  navigate() {
    const node = parameter('node');
    fill(this.title, ...node ? [h('a', { href: '#nodes' }, 'Nodes'), ` / ${visible(node)}`] : ['Nodes']);
    this.instanceTable.element.hidden = !node;
    this.show();
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  refresh(node, changed) {
    return this.poller.refresh(node, changed);
  }

  async load() {
    /** @type {[CatalogNode[], Check[], Instance[]]} */
    const [nodes, checks, instances] = await Promise.all([readJson('catalog/nodes'), readJson(NODE_CHECKS), readInstances()]);
    const checksByNode = groupBy(checks, (check) => check.Node);
    this.instances = groupBy(instances, ({ Node }) => Node.Node);
    // Only a member has a decimal ID. Other nodes have a UUID or none.
    this.rows = nodes.map(({ ID, Node: name, Address, Meta }) => ({ name, isMember: /^\d+$/.test(ID), address: Address,
      labels: metaLabels(Meta), Checks: checksByNode.get(name) || [], counts: countStates(this.instances.get(name) || []) })).sort(worstFirst);
    this.show();
    return nodes.length + instances.length;
  }

  show() {
    if (!this.rows) {
      return;
    }
    const [node, query] = [parameter('node'), this.search.value];
    if (node) {
      const found = findInstances(this.instances.get(node) || [], query);
      fill(this.summary, count(found.length, 'instance'));
      this.nodeTable.show(this.rows.filter(({ name }) => name === node), noneText('This node is not registered.', 'node with this name', 'catalog/nodes'));
      this.instanceTable.show(found, query ? 'No instance matches.' : noneText('This node has no instances.', 'instances on this node', 'health/instances'));
    } else {
      const found = this.rows.filter((row) => matches(query, [row.name, row.address, STATES[rankOf(row)].word, ...row.labels]));
      const failing = found.filter((row) => rankOf(row) === 0).length;
      fill(this.summary, count(found.length, 'node'), failing > 0 && `, ${number(failing)} failing`);
      this.nodeTable.show(found, query ? 'No node matches.' : noneText('No node is registered.', 'nodes', 'catalog/nodes'));
    }
  }
}
