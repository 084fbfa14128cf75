// What can be done to an instance.
import { write } from './api.js';
import { ask, report } from './dialog.js';
import { h } from './dom.js';
import { visible } from './format.js';

/** @param {Instance} instance */
const nameOf = ({ Node, Service }) => visible(`${Service.ID} on ${Node.Node}`);

/** @param {Instance} instance */
const pathOf = ({ Node, Service }) =>
  `agent/service/maintenance/${encodeURIComponent(Service.ID)}?node=${encodeURIComponent(Node.Node)}`;

/** @param {Instance} instance */
export async function startMaintenance(instance) {
  const reason = h('input', { 'aria-label': 'Reason', placeholder: 'Reason (optional)' });
  const text = `${nameOf(instance)} is reported as unhealthy until you end the maintenance.`;
  if (await ask('Start maintenance', text, 'Start', reason)) {
    report(write('PUT', `${pathOf(instance)}&enable=true&reason=${encodeURIComponent(reason.value)}`),
      'Maintenance started');
  }
}

/**
 * Asks first where more than this instance comes back.
 * @param {Instance} instance @param {Check} check
 */
export async function endMaintenance(instance, check) {
  const [node, service] = [instance.Node.Node, instance.Service.Service];
  const wider = new Map([
    ['_node_maintenance', { scope: `on ${node}`, path: `agent/maintenance?node=${encodeURIComponent(node)}&` }],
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
