// The table of service instances, used for one service and for one node.
import { healthLabel, rankOf, STATES } from './catalog.js';
import { copy } from './dialog.js';
import { button, div, h, span, tags } from './dom.js';
import { dateTime, matches, visible } from './format.js';
import { isMaintenance } from './health.js';
import { endMaintenance, remove, startMaintenance } from './service_actions.js';
import { Table } from './table.js';
import { linkTo } from './url.js';

const COLUMNS = ['Instance', 'Health', 'Address', 'Node', 'Tags', 'Actions', 'Output'];

/** @param {string} host @param {number} port */
export const hostPort = (host, port) => (port ? `${host.includes(':') ? `[${host}]` : host}:${port}` : host);

/** @param {Instance} instance */
const addressOf = ({ Node, Service }) => hostPort(Service.Address || Node.Address, Service.Port);

/** @param {Record<string, string> | null} meta */
export const metaLabels = (meta) => Object.entries(meta || {}).map((pair) => pair.join('='));

/** @param {Instance} instance */
const labelsOf = ({ Service }) => [...Service.Tags || [], ...metaLabels(Service.Meta)];

/** @param {Instance[]} instances @param {string} query */
export function findInstances(instances, query) {
  return instances.filter((one) => matches(query,
    [one.Service.Service, one.Service.ID, one.Node.Node, addressOf(one), STATES[rankOf(one)].word, ...labelsOf(one)]));
}

/** @param {string} text */
export function copyButton(text) {
  return h('button', { class: 'copy mono', title: 'Copy', 'aria-label': `Copy ${text}`, click: () => copy(text) }, visible(text));
}

/** @param {Check[]} checks @param {string} [since] */
export function checkOutput(checks, since) {
  const lines = checks.filter((check) => check.Status !== 'passing')
    .map((check) => `${check.Name}: ${(check.Output || check.Notes || check.Status).trim()}`);
  return lines.length > 0 && h('pre', { class: 'output' }, [...since ? [`Failing since ${dateTime(since)}`] : [], ...lines].join('\n'));
}

/** @param {Instance} instance */
function actionsOf(instance) {
  return div('actions', instance.Checks.some(isMaintenance) ? button('End maintenance', () => endMaintenance(instance), 'quiet')
    : button('Maintenance', () => startMaintenance(instance), 'quiet'),
  button('Remove', () => remove(instance), 'quiet'));
}

/** @param {Instance} instance @param {boolean} hasService */
function cellsOf(instance, hasService) {
  const [{ Service: service, ID: id }, node] = [instance.Service, instance.Node.Node];
  const name = hasService ? span('', h('a', { class: 'title', href: linkTo('services', { service }) }, visible(service)),
    id !== service && span('muted', ` ${visible(id)}`)) : h('strong', {}, visible(id));
  return [name, healthLabel(instance), copyButton(addressOf(instance)), h('a', { href: linkTo('nodes', { node }) }, visible(node)),
    tags(labelsOf(instance)), actionsOf(instance), checkOutput(instance.Checks, instance.FailingSince)];
}

/** @param {{hasService: boolean}} options whether each row names its service @returns {Table<Instance>} */
export function instanceTable({ hasService }) {
  return new Table('instances', COLUMNS, ({ Node, Service }) => `${Node.Node}\n${Service.ID}`, (one) => cellsOf(one, hasService));
}
