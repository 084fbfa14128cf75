// The Overview section: problems, key metrics and members. A token that cannot list the members gets its own apps,
// services and keys instead.
import { deadline, isDenied, noneText, partialPaths, readJson, request } from './api.js';
import { readApps } from './app_data.js';
import { appTable, urgentFirst } from './apps.js';
import { CatalogPoller, readInstances, URGENT_MS_PER_ITEM } from './catalog.js';
import { Causes } from './causes.js';
import { div, fill, h, heading, notice, span, state } from './dom.js';
import { count, number, visible } from './format.js';
import { checkProblems, healthOf, lagOf, LEADER_TIMEOUT_MS, nodeProblems, readFindings, worstFirst } from './health.js';
import { listFolder, pathOf } from './kv.js';
import { appProblems, serviceProblems } from './problems.js';
import { Table } from './table.js';
import { linkTo, pathLink } from './url.js';

const LINKS_MAX = 24;

/**
 * Only the leader knows the health of other members. Without a leader, uses this node's own member list.
 * @param {NodeStatus} node @returns {Promise<{members: Member[], leader: string, fault?: string, isTeam?: boolean}>}
 */
async function readMembers(node) {
  const own = async () => (await request('cluster/members')).json();
  try {
    const options = { signal: deadline(LEADER_TIMEOUT_MS).signal };
    const members = node.leader ? (await request('cluster/members?consistent', options)).json() : own();
    return { members: await members, leader: node.leader };
  } catch (error) {
    return isDenied(error) ? { members: [], leader: '', isTeam: true }
      : { members: await own(), leader: '', fault: `The leader ${node.leader} is not responding.` };
  }
}

/** @param {Member} member @param {string} leader @param {NodeStatus} node @param {ReturnType<typeof healthOf>} health */
function rowOf(member, leader, node, { tone, word }) {
  const role = member.role === 'voter' && leader ? 'follower' : member.role;
  return { name: member.name, tone, word, isHere: member.name === node.node,
    role: member.name === leader ? 'leader' : role, lag: member.name === leader ? null : lagOf(member),
    client: member.client_address, peer: member.peer_address };
}

/** @param {ReturnType<typeof rowOf>} row */
function cellsOf(row) {
  return [span('', h('strong', {}, row.name), row.isHere && span('muted', ' this node')), state(row.tone, row.word),
    span(row.role === 'leader' ? 'tag accent' : 'tag', row.role),
    row.lag === null ? '–' : count(row.lag, 'entry', 'entries'), span('mono', row.client), span('mono', row.peer)];
}

/** @param {Problem} problem */
const problemLine = ({ tone, subject, text, href }) => notice(tone, subject && h('strong', {}, `${subject}: `), text, ' ', href && h('a', { href }, 'Show'));

/** @param {string} label @param {string} value */
const figure = (label, value) => div('', h('dt', {}, label), h('dd', {}, value));

/** @param {string} title of a section @param {string[]} names @param {(name: string) => string} hrefOf */
const linkCard = (title, names, hrefOf) => div('card links', h('h2', {}, title),
  ...names.slice(0, LINKS_MAX).map((name) => h('a', { href: hrefOf(name) }, visible(name))),
  names.length > LINKS_MAX && h('a', { href: `#${title.toLowerCase()}` }, 'Show all'), !names.length && span('muted', 'None that your token can read.'));

/**
 * Descends into partly readable folders, so that `prod/` becomes `prod/shop/`.
 * @param {string[]} names @returns {Promise<string[]>}
 */
const readableFolders = async (names) => (await Promise.all(names.map(async (name) => {
  const inside = names.length <= LINKS_MAX && /^[^/].*\/$/.test(name) ? (await listFolder(name, '')).names : [];
  return inside.length > 0 && partialPaths.has(pathOf(name)) && inside.every((one) => one !== name && one.endsWith('/')) ? readableFolders(inside) : name;
}))).flat();

export class Overview {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    /** @type {Problem[]} */
    this.catalogProblems = [];
    /** @type {App[]} */
    this.apps = [];
    this.poller = new CatalogPoller(signal, () => this.readCatalog(), URGENT_MS_PER_ITEM);
    this.problems = div('problems');
    this.causes = new Causes();
    this.figures = h('dl', { class: 'card figures' });
    this.table = new Table('members', ['Member', 'Health', 'Role', 'Lag', 'Clients', 'Peers'], (row) => row.name, cellsOf);
    this.cluster = div('', this.figures, this.table.element,
      div('caption', 'Not checked here: differing versions and settings, backups, denied DNS queries and heavy clients. "raftkv doctor" checks them too, and shows remedies.'));
    this.appTable = appTable();
    this.links = div('');
    this.team = h('div', { hidden: true }, this.appTable.element, this.links,
      div('caption', 'Cluster members and their problems are shown to tokens with operator:read.'));
    this.element = div('', heading('Overview', null), this.problems, this.causes.element, this.cluster, this.team);
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  async refresh(node, changed) {
    const [{ members, leader, fault, isTeam = false }] = await Promise.all([readMembers(node), this.poller.refresh(node, changed)]);
    const report = isTeam ? { findings: [], problems: nodeProblems(node), leader: null } : await readFindings(node);
    const problems = [...report.problems, ...this.catalogProblems];
    fill(this.problems, ...problems.sort(worstFirst).map(problemLine), fault && notice('warn', fault), !problems.length && !fault && !this.causes.cards.size &&
      (isTeam ? notice('plain', 'Nothing that your token can see is failing.')
        : notice('good', noneText('All members are healthy, and no check is failing.', 'failing checks, and all members are healthy', 'health/state/critical'))));
    this.causes.show();
    this.cluster.hidden = isTeam;
    this.team.hidden = !isTeam;
    if (isTeam) {
      return this.showTeam(changed);
    }
    fill(this.figures, figure('Leader', node.leader || 'None'),
      figure('Failure tolerance', report.leader ? number(report.leader.failure_tolerance) : '–'),
      figure('Term', number(node.term)), figure('Commit index', number(node.commit_index)));
    const rows = members.map((member) => rowOf(member, leader, node, healthOf(member, report.findings, Boolean(report.leader))));
    this.table.show(rows.sort((a, b) => worstFirst(a, b) || (a.name < b.name ? -1 : 1)), 'No members to show.');
  }

  /** @param {boolean} changed */
  async showTeam(changed) {
    this.appTable.element.hidden = this.apps.length === 0;
    this.appTable.show(urgentFirst(this.apps), '');
    if (changed) {
      const [services, { names }] = await Promise.all([readJson('catalog/services'), listFolder('', '')]);
      const hasOnlyKeys = names.length > 0 && this.apps.length + Object.keys(services).length === 0;
      fill(this.links, !hasOnlyKeys && linkCard('Services', Object.keys(services), (service) => linkTo('services', { service })),
        linkCard('Keys', hasOnlyKeys ? await readableFolders(names) : names, pathLink));
    }
  }

  async readCatalog() {
    const [critical, apps] = await Promise.all([readJson('health/state/critical'), readApps()]);
    const instances = critical.length > 0 ? await readInstances() : [];
    this.apps = apps;
    this.catalogProblems = [...appProblems(await this.causes.load(apps)), ...serviceProblems(instances, apps), ...checkProblems(critical, instances, apps)];
    return apps.length + instances.length;
  }
}
