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
  return [...problems, ...rest.slice(0, 1).map(({ tone }) => ({ tone, text: `And ${count(rest.length, `more ${noun}`)}.`, href: `#${noun}s` }))];
}

/** @param {App[]} apps */
export function appProblems(apps) {
  const problems = shorten(apps.flatMap((app) => {
    const conditions = conditionsOf(app).map(([tone, text]) => ({ tone, text })).sort(worstFirst);
    return conditions.slice(0, 1).map(({ tone }) =>
      ({ tone, subject: app.Name, text: conditions.map(({ text }) => `${text}.`).join(' '), href: appHref(app) }));
  }), 'app');
  // Dead instances are deregistered eventually, which must not turn the Overview green.
  const idle = apps.filter(({ Counts }) => !Counts.Instances).map(({ Name }) => Name);
  if (idle.length > 0) {
    problems.push({ tone: 'plain', href: '#apps?q=not+running',
      text: `${count(idle.length, 'app has', 'apps have')} no instances: ${idle.slice(0, 3).join(', ')}${idle.length > 3 ? ', …' : '.'}` });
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
