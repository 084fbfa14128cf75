// The Overview section: problems, key metrics and members.
import { catalogVersion, deadline, isDenied, messageOf, readJson, request } from './api.js';
import { div, fill, h, heading, notice, span, state } from './dom.js';
import { count, number } from './format.js';
import { checkProblems, healthOf, lagOf, memberProblems, nodeProblems, spareVoters } from './health.js';
import { Table } from './table.js';

const LEADER_TIMEOUT_MS = 3000;

/**
 * Only the leader knows the health of other members. Without a leader, uses this node's own member list.
 * @param {NodeStatus} node @returns {Promise<{members: Member[], leader: string, fault?: string}>}
 */
async function readMembers(node) {
  const own = async () => (await request('cluster/members')).json();
  try {
    const options = { signal: deadline(LEADER_TIMEOUT_MS).signal };
    const members = node.leader ? (await request('cluster/members?consistent', options)).json() : own();
    return { members: await members, leader: node.leader };
  } catch (error) {
    return isDenied(error) ? { members: [], leader: '', fault: `The members are not shown. ${messageOf(error)}` }
      : { members: await own(), leader: '', fault: `The leader ${node.leader} is not responding.` };
  }
}

/** @param {Member} member @param {string} leader @param {NodeStatus} node */
function rowOf(member, leader, node) {
  const { tone, word } = healthOf(member, leader);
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
const problemLine = ({ tone, text, href }) => notice(tone, text, ' ', href && h('a', { href }, 'Show'));

/** @param {string} label @param {string} value */
const figure = (label, value) => div('', h('dt', {}, label), h('dd', {}, value));

/** @param {{tone: Tone}} a @param {{tone: Tone}} b */
const worstFirst = (a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad');

export class Overview {
  constructor() {
    this.version = '';
    /** @type {Check[]} */
    this.critical = [];
    this.problems = div('problems');
    this.figures = h('dl', { class: 'card figures' });
    this.table = new Table('members', ['Member', 'Health', 'Role', 'Lag', 'Clients', 'Peers'], (row) => row.name, cellsOf);
    this.element = div('', heading('Overview', null), this.problems, this.figures, this.table.element);
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  async refresh(node, changed) {
    const [{ members, leader, fault }] = await Promise.all([readMembers(node), changed && this.readChecks()]);
    const problems = [...nodeProblems(node), ...memberProblems(members, leader), ...checkProblems(this.critical)];
    fill(this.problems, ...problems.sort(worstFirst).map(problemLine), fault && notice('warn', fault),
      !problems.length && !fault && notice('good', 'All members are healthy, and no check is failing.'));
    fill(this.figures, figure('Leader', node.leader || 'None'),
      figure('Failure tolerance', leader ? number(spareVoters(members, leader)) : '–'),
      figure('Term', number(node.term)), figure('Commit index', number(node.commit_index)));
    const rows = members.map((member) => rowOf(member, leader, node));
    this.table.show(rows.sort((a, b) => worstFirst(a, b) || (a.name < b.name ? -1 : 1)), 'No members to show.');
  }

  async readChecks() {
    const version = await catalogVersion();
    if (version !== this.version) {
      this.critical = await readJson('health/state/critical');
      this.version = version;
    }
  }
}
