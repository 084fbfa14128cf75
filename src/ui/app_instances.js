// The Instances tab of an app: the health of each instance, the version that it runs, and its part in the rollout.
import { div, fill, h, span, state } from './dom.js';
import { matches, number, visible } from './format.js';
import { copyButton, hostPort } from './instances.js';
import { Table } from './table.js';
import { linkTo, parameter } from './url.js';

/** @type {Record<string, [Tone, string]>} */
const LABELS = {
  passing: ['good', 'Passing'], warning: ['warn', 'Warning'], critical: ['bad', 'Failing'], maintenance: ['plain', 'Maintenance'],
  switching: ['busy', 'Switching'], ready: ['good', 'Ready'], failed: ['bad', 'Failed'], restarting: ['busy', 'Restarting'],
};

/** @param {Pick<AppInstance, 'Health' | 'Restarting'>} instance */
const healthOf = ({ Health, Restarting }) => LABELS[Restarting ? 'restarting' : Health];

/** @param {AppInstance} instance */
function cellsOf({ ID, Node, Address, Port, Health, Restarting, Output, Reporting, Applied, Target, Progress, Rejected, RejectedID, Reason, Detail }) {
  const output = [RejectedID && `Rejected ${Rejected ? `v${Rejected}` : 'a version'} (${Reason})${Detail && `: ${Detail}`}`,
    Health !== 'passing' && Output.trim()].filter(Boolean).join('\n');
  return [h('strong', {}, visible(ID)), state(...healthOf({ Health, Restarting })),
    Reporting ? `${Applied ? `v${Applied}` : 'Unknown'}${Target && Target !== Applied ? ` → v${Target}` : ''}` : span('muted', 'Not reported'),
    Progress && state(...LABELS[Progress]), copyButton(hostPort(Address, Port)),
    h('a', { href: linkTo('nodes', { node: Node }) }, visible(Node)), output && h('pre', { class: 'output' }, visible(output))];
}

/** @param {AppInstance} instance */
const urgencyOf = ({ Health, RejectedID, Chosen }) => (Health === 'critical' || RejectedID ? 2 : Number(Chosen));

export class InstancesTab {
  constructor() {
    /** @type {AppInstance[]} */
    this.instances = [];
    this.caption = div('caption');
    /** @type {Table<AppInstance>} */
    this.table = new Table('app-instances', ['Instance', 'Health', 'Version', 'Rollout', 'Address', 'Node', 'Output'],
      ({ Node, ID }) => `${Node}\n${ID}`, cellsOf);
    this.element = div('', this.caption, this.table.element);
  }

  /** @param {AppStatus} app */
  async load({ Instances, Counts, Service }) {
    this.instances = Instances.sort((a, b) => urgencyOf(b) - urgencyOf(a));
    fill(this.caption, 'Service ', h('a', { href: linkTo('services', { service: Service }) }, visible(Service)),
      `: ${number(Counts.Healthy)} of ${number(Counts.Instances)} healthy.`,
      Instances.length < Counts.Instances && ' Listing an instance needs service:read and node:read.');
  }

  show() {
    const query = parameter('q');
    this.table.show(this.instances.filter((one) => matches(query, [one.ID, one.Node, healthOf(one)[1], `v${one.Applied}`])),
      'No instances to show.');
  }
}
