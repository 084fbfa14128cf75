// Finds the problems of apps and services for the Overview.
import { appHref, conditionsOf } from './app_data.js';
import { countStates } from './catalog.js';
import { count, visible } from './format.js';
import { worstFirst } from './health.js';
import { groupBy } from './table.js';
import { linkTo } from './url.js';

const LISTED_MAX = 8;

/** @param {Problem[]} problems @param {string} noun @returns {Problem[]} */
function shorten(problems, noun) {
  const rest = problems.sort(worstFirst).splice(LISTED_MAX);
  const total = rest.reduce((sum, { apps }) => sum + (apps ? apps.length : 1), 0);
  return [...problems, ...rest.slice(0, 1).map(({ tone }) => ({ tone, text: `And ${count(total, `more ${noun}`)}.`, href: `#${noun}s` }))];
}

/**
 * Groups the apps that have the same conditions, worst first.
 * @param {App[]} apps
 */
export function groupByCondition(apps) {
  const sorted = (/** @type {App} */ app) => conditionsOf(app).map(([tone, text]) => ({ tone, text })).sort(worstFirst);
  const groups = groupBy(apps, (app) => sorted(app).map(({ text }) => `${text}.`).join(' '));
  groups.delete('');
  return [...groups].map(([text, alike]) => ({ tone: sorted(alike[0])[0].tone, text, apps: alike })).sort(worstFirst);
}

/** @param {App[]} apps */
const namesOf = (apps) => `${apps.slice(0, 3).map(({ Name }) => Name).join(', ')}${apps.length > 3 ? ', …' : '.'}`;

/** @param {App[]} apps */
export function appProblems(apps) {
  const problems = shorten(groupByCondition(apps).map(({ tone, text, apps: alike }) => (alike.length === 1
    ? { tone, text, subject: alike[0].Name, href: appHref(alike[0]) }
    : { tone, text: `${text} ${namesOf(alike)}`, subject: count(alike.length, 'app'), apps: alike, href: linkTo('apps', { q: text.replace(/\.( |$)/g, '$1') }) })), 'app');
  // Dead instances are deregistered eventually, which must not turn the Overview green.
  const idle = apps.filter(({ Counts }) => !Counts.Instances);
  if (idle.length > 0) {
    problems.push({ tone: 'plain', href: '#apps?q=not+running',
      text: `${count(idle.length, 'app has', 'apps have')} no instances: ${namesOf(idle)}` });
  }
  return problems;
}

/**
 * The services with failing instances, except for those that are listed as apps.
 * @param {Instance[]} instances @param {App[]} apps
 */
export function serviceProblems(instances, apps) {
  const services = groupBy(instances, ({ Service }) => Service.Service);
  apps.forEach((app) => app.Counts.Critical && services.delete(app.Service));
  return shorten([...services].flatMap(([service, all]) => {
    const [failing, , maintenance] = countStates(all);
    const isDown = failing + maintenance === all.length;
    return failing ? [{ tone: isDown ? 'bad' : 'warn', subject: visible(service), href: linkTo('services', { service }),
      text: isDown ? 'No healthy instance.' : `${count(failing, 'instance')} failing.` }] : [];
  }), 'service');
}
