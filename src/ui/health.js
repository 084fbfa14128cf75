// The health of the cluster, as the nodes report it.
import { deadline, request } from './api.js';
import { count } from './format.js';

export const LEADER_TIMEOUT_MS = 3000;
// The Overview lists these apps itself, with their causes.
const LISTED_KINDS = ['app-broken', 'app-stalled', 'app-failed', 'apps-unnamed'];

/**
 * The number of entries behind the leader, or null if unknown.
 * @param {Member} member
 */
export function lagOf(member) {
  return member.match_index === undefined ? null : Math.max(0, (member.last_index || 0) - member.match_index);
}

/** @param {Finding} finding @returns {Tone} */
const toneOf = ({ severity }) => (severity === 'critical' ? 'bad' : 'warn');

/** @param {string} query @returns {Promise<Findings | null>} */
const readReport = (query) => request(`status/findings${query}`, { signal: deadline(LEADER_TIMEOUT_MS).signal })
  .then((response) => (response.ok ? response.json() : null)).catch(() => null);

/**
 * Merges the findings of this node with those of the leader, which knows the problems of all members.
 * @param {NodeStatus} node
 */
export async function readFindings(node) {
  const [own, relayed] = await Promise.all([readReport(''), node.leader && node.leader !== node.node ? readReport('?consistent') : null]);
  const leader = own && own.is_leader ? own : relayed;
  const all = [...relayed ? relayed.findings : [], ...own ? own.findings : []];
  const findings = [...new Map(all.map((it) => [`${it.kind} ${it.member} ${it.subject}`, it])).values()]
    .filter(({ kind, severity }) => severity !== 'notice' && !LISTED_KINDS.includes(kind));
  /** @type {Problem[]} */
  const problems = findings.map((it) => ({ tone: toneOf(it), text: `${it.problem}: ${it.evidence}.` }));
  if (!own || !leader) {
    problems.push({ tone: 'warn', text: own ? 'The other members were not checked, because no leader reports on them.' : 'This node was not checked.' });
  }
  return { findings, problems, leader };
}

/**
 * @param {Member} member @param {Finding[]} findings @param {boolean} isChecked
 * @returns {{tone: Tone, word: string}}
 */
export function healthOf(member, findings, isChecked) {
  const [worst] = findings.filter((it) => it.member === member.name)
    .map((it) => ({ tone: toneOf(it), word: it.kind[0].toUpperCase() + it.kind.slice(1).replace(/-/g, ' ') })).sort(worstFirst);
  return worst || (isChecked ? { tone: 'good', word: 'Healthy' } : { tone: 'plain', word: 'Unknown' });
}

/** @param {Tone} tone */
export const severityOf = (tone) => ['busy', 'warn', 'bad'].indexOf(tone) + 1;

/** @param {{tone: Tone}} a @param {{tone: Tone}} b */
export const worstFirst = (a, b) => severityOf(b.tone) - severityOf(a.tone);

/** @param {unknown} applies @param {Tone} tone @param {string} text @param {string} [href] @returns {Problem[]} */
const problem = (applies, tone, text, href) => (applies ? [{ tone, text, href }] : []);

/**
 * The problems that a token without operator:read can see, because the status of a node needs no permission.
 * @param {NodeStatus} node
 */
export function nodeProblems(node) {
  return [
    ...problem(!node.alive, 'bad', `${node.node} is stalled: ${node.not_alive_reason}.`),
    ...problem(!node.ready, 'bad', `${node.node} is not ready: ${node.not_ready_reason}.`),
    ...problem(node.disk_nearly_full, 'bad', `${node.node} has a disk that is nearly full.`),
    ...problem(node.max_state_size > 0 && node.state_size >= node.max_state_size, 'bad', 'The data has reached max-state-size.'),
  ];
}

/** @param {Check} check */
export const isMaintenance = (check) => /^_(service|node)_maintenance(:|$)/.test(check.CheckID);

/**
 * Ignores serfHealth, because members are shown separately, and whatever is in maintenance or restarts as a canary.
 * @param {Check[]} critical @param {Instance[]} instances @param {App[]} apps
 */
export function checkProblems(critical, instances, apps) {
  const ownerOf = (/** @type {Check} */ { Node, ServiceID }) => `${Node}\n${ServiceID}`;
  const drained = new Set([...critical.filter(isMaintenance).map(ownerOf),
    ...instances.filter(({ Checks }) => Checks.some(isMaintenance)).map(({ Node, Service }) => `${Node.Node}\n${Service.ID}`)]);
  const restarting = new Set(apps.filter(({ Counts }) => Counts.Restarting === Counts.Critical).map(({ Service }) => Service));
  const failing = critical.filter((check) => check.CheckID !== 'serfHealth' && !drained.has(ownerOf(check)) && !restarting.has(check.ServiceName));
  return problem(failing.length, 'warn',
    `${count(failing.length, 'health check is', 'health checks are')} failing.`, '#services');
}
