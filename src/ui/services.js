// The Services section: one row per service, or the instances of the selected service.
import { noneText } from './api.js';
import { CatalogPoller, countStates, healthCounts, readInstances } from './catalog.js';
import { div, fill, h, heading, span, tags } from './dom.js';
import { count, number, visible } from './format.js';
import { findInstances, instanceTable } from './instances.js';
import { groupBy, Table } from './table.js';
import { linkTo, parameter, searchBox } from './url.js';

const TAGS_MAX = 6;

/** @param {string} name @param {Instance[]} instances @param {string} query */
function rowOf(name, instances, query) {
  return { name, query, counts: countStates(instances), size: instances.length,
    nodes: new Set(instances.map(({ Node }) => Node.Node)).size,
    labels: [...new Set(instances.flatMap(({ Service }) => Service.Tags || []))].sort() };
}

/** @typedef {ReturnType<typeof rowOf>} ServiceRow */

/** @param {ServiceRow} row */
function cellsOf({ name, query, counts, size, nodes, labels }) {
  return [h('a', { class: 'title', href: linkTo('services', { service: name, q: query }) }, visible(name)),
    span('', number(size), span('muted', ` on ${count(nodes, 'node')}`)), healthCounts(counts), tags(labels, TAGS_MAX)];
}

/**
 * Services with failing instances come first, then those with warnings.
 * @param {ServiceRow} row
 */
const urgencyOf = ({ counts: [failing, warning] }) => (failing ? 2 : Math.sign(warning));

export class Services {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    /** @type {Instance[] | null} */
    this.instances = null;
    this.poller = new CatalogPoller(signal, async () => {
      this.instances = await readInstances();
      this.show();
      return this.instances.length;
    });
    this.title = span('');
    this.summary = span('muted');
    this.search = searchBox('Find by name, tag or meta', () => this.show());
    /** @type {Table<ServiceRow>} */
    this.serviceTable = new Table('services', ['Service', 'Instances', 'Health', 'Tags'], ({ name }) => name, cellsOf);
    this.instanceTable = instanceTable({ hasService: false });
    this.body = div('');
    this.element = div('', heading(this.title, this.summary, this.search), this.body);
  }

  navigate() {
    const service = parameter('service');
    fill(this.title, ...service ? [h('a', { href: '#services' }, 'Services'), ` / ${visible(service)}`] : ['Services']);
    this.body.replaceChildren((service ? this.instanceTable : this.serviceTable).element);
    this.show();
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  refresh(node, changed) {
    return this.poller.refresh(node, changed);
  }

  show() {
    if (!this.instances) {
      return;
    }
    const [service, query] = [parameter('service'), this.search.value];
    const groups = groupBy(findInstances(this.instances, query), ({ Service }) => Service.Service);
    const found = service ? groups.get(service) || [] : [...groups.values()].flat();
    const [failing] = countStates(found);
    fill(this.summary, count(found.length, 'instance'), !service && ` of ${count(groups.size, 'service')}`,
      failing > 0 && `, ${number(failing)} failing`);
    if (service) {
      this.instanceTable.show(found, query ? 'No instance matches.' : noneText('This service has no instances.', 'instances of this service', 'health/instances'));
    } else {
      const rows = [...groups].map(([name, instances]) => rowOf(name, instances, query));
      rows.sort((a, b) => urgencyOf(b) - urgencyOf(a) || a.name.localeCompare(b.name));
      this.serviceTable.show(rows, query ? 'No service matches.' : noneText('No service is registered.', 'services', 'health/instances'));
    }
  }
}
