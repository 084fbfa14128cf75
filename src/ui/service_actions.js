// Maintenance mode and deregistration of instances and catalog nodes.
import { write } from './api.js';
import { ask, report } from './dialog.js';
import { h } from './dom.js';
import { visible } from './format.js';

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
 * Asks for confirmation if the maintenance covers a whole node or service.
 * @param {Instance} instance @param {Check} check
 */
export async function endMaintenance(instance, check) {
  const [node, service] = [instance.Node.Node, instance.Service.Service];
  const wider = new Map([
    ['_node_maintenance', { scope: `on ${node}`, path: `${nodePathOf(node)}&` }],
    ['_service_maintenance', { scope: `of ${service}`, path: `catalog/maintenance/${encodeURIComponent(service)}?` }],
  ]).get(check.CheckID);
  if (!wider || await ask('End maintenance?', `Maintenance ends for all instances ${visible(wider.scope)}.`, 'End')) {
    report(write('PUT', `${wider ? wider.path : `${pathOf(instance)}&`}enable=false`), 'Maintenance ended');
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
export const endNodeMaintenance = (node) => report(write('PUT', `${nodePathOf(node)}&enable=false`), 'Maintenance ended');

/** @param {string} node */
export async function removeNode(node) {
  const text = `${visible(node)} is deregistered with all its instances and checks. Running instances may register again.`;
  if (await ask('Remove this node?', text, 'Remove')) {
    report(write('PUT', 'catalog/deregister', JSON.stringify({ Node: node })), 'Node removed');
  }
}
