// Maintenance mode and deregistration of instances and catalog nodes.
import { write } from './api.js';
import { readInstances } from './catalog.js';
import { ask, explain, openDialog, report, toast } from './dialog.js';
import { h } from './dom.js';
import { count, visible } from './format.js';
import { isMaintenance } from './health.js';

/** @param {Instance} instance */
const nameOf = ({ Node, Service }) => visible(`${Service.ID} on ${Node.Node}`);

/** @param {Instance} instance */
const pathOf = ({ Node, Service }) =>
  `agent/service/maintenance/${encodeURIComponent(Service.ID)}?node=${encodeURIComponent(Node.Node)}`;

/** @param {string} node */
const nodePathOf = (node) => `agent/maintenance?node=${encodeURIComponent(node)}`;

/** @param {Instance} instance */
export async function startMaintenance(instance) {
  const reason = h('input', { 'aria-label': 'Reason', placeholder: 'Reason (optional)' });
  const text = `${nameOf(instance)} is reported as unhealthy until you end the maintenance.`;
  if (await ask('Start maintenance', text, 'Start', reason)) {
    report(write('PUT', `${pathOf(instance)}&enable=true&keep&reason=${encodeURIComponent(reason.value)}`),
      'Maintenance started');
  }
}

/**
 * The kinds of maintenance that apply to an instance. Each ends with its own request.
 * @param {Instance} instance
 */
function drainsOf(instance) {
  const [node, service] = [instance.Node.Node, instance.Service.Service];
  const wider = new Map([
    ['_node_maintenance', { scope: `all instances on ${visible(node)}`, path: `${nodePathOf(node)}&`, isWide: true }],
    ['_service_maintenance', { scope: `all instances of ${visible(service)}`, path: `catalog/maintenance/${encodeURIComponent(service)}?`, isWide: true }],
  ]);
  return instance.Checks.filter(isMaintenance).map(({ CheckID }) =>
    wider.get(CheckID) || { scope: 'this instance', path: `${pathOf(instance)}&`, isWide: false });
}

/**
 * Ends maintenance, and reports what is left of it. The row may be out of date, so the instances are read again.
 * @param {string[]} paths @param {(drained: Instance[]) => string} restOf
 */
async function endDrains(paths, restOf) {
  try {
    for (const path of paths) {
      await write('PUT', `${path}enable=false`);
    }
    const rest = restOf((await readInstances()).filter(({ Checks }) => Checks.some(isMaintenance)));
    toast(rest || 'Maintenance ended', rest ? 'warn' : 'good');
  } catch (error) {
    toast(explain(error), 'bad');
  }
}

/**
 * Asks for confirmation if a maintenance covers a whole node or service.
 * @param {Instance} instance
 */
export async function endMaintenance(instance) {
  const drains = drainsOf(instance);
  const boxes = drains.map(() => h('input', { type: 'checkbox', checked: true }));
  if (!drains.some(({ isWide }) => isWide) || await openDialog({ title: 'End maintenance?', verb: 'End', isDanger: true },
    h('p', {}, `${nameOf(instance)} stays in maintenance while any of these remains.`),
    ...drains.map(({ scope }, at) => h('label', {}, boxes[at], ` End it for ${scope}`)))) {
    endDrains(drains.filter((_, at) => boxes[at].checked).map(({ path }) => path), (drained) => {
      const now = drained.find((one) => pathOf(one) === pathOf(instance));
      return now ? `${nameOf(now)} is still in maintenance, which remains for ${drainsOf(now).map(({ scope }) => scope).join(' and for ')}.` : '';
    });
  }
}

/** @param {Instance} instance */
export async function remove(instance) {
  const text = `${nameOf(instance)} is deregistered with its checks. If it is still running, it may register again.`;
  if (await ask('Remove this instance?', text, 'Remove')) {
    const body = JSON.stringify({ Node: instance.Node.Node, ServiceID: instance.Service.ID });
    report(write('PUT', 'catalog/deregister', body), 'Instance removed');
  }
}

/** @param {string} node */
export async function startNodeMaintenance(node) {
  const reason = h('input', { 'aria-label': 'Reason', placeholder: 'Reason (optional)' });
  const text = `All instances on ${visible(node)} are reported as unhealthy until you end the maintenance.`;
  if (await ask('Start maintenance', text, 'Start', reason)) {
    report(write('PUT', `${nodePathOf(node)}&enable=true&reason=${encodeURIComponent(reason.value)}`), 'Maintenance started');
  }
}

/** @param {string} node */
export const endNodeMaintenance = (node) => endDrains([`${nodePathOf(node)}&`], (drained) => {
  const { length } = drained.filter(({ Node }) => Node.Node === node);
  return length > 0 ? `The maintenance of ${visible(node)} has ended, but ${count(length, 'instance on it is', 'instances on it are')} still in maintenance.` : '';
});

/** @param {string} node */
export async function removeNode(node) {
  const text = `${visible(node)} is deregistered with all its instances and checks. Running instances may register again.`;
  if (await ask('Remove this node?', text, 'Remove')) {
    report(write('PUT', 'catalog/deregister', JSON.stringify({ Node: node })), 'Node removed');
  }
}
