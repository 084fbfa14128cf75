// The errors, declined requests and latency of a rollout's candidate beside those of the stable version.
import { appPath, isActive, readOptional } from './app_data.js';
import { div, fill, h, span } from './dom.js';
import { count, dateTime } from './format.js';

/** @typedef {{title: string, field: 'ErrorRate' | 'DeclineRate' | 'Latency', least: number, format: (value: number) => string}} Measure */

/** @param {number} value */
const rounded = (value) => Number(value.toPrecision(3));
/** @param {number} rate */
const percent = (rate) => `${rounded(100 * rate)}%`;
/**
 * A client need not count declined requests.
 * @param {Partial<Record<Measure['field'], number>>} counts @param {Measure['field']} field
 */
const valueOf = (counts, field) => counts[field] || 0;

/**
 * The axis reaches at least `least`, so that noise does not look like a fault.
 * @type {Measure[]}
 */
const MEASURES = [
  { title: 'Failed requests', field: 'ErrorRate', least: 0.05, format: percent },
  { title: 'Redirects and client errors', field: 'DeclineRate', least: 0.1, format: percent },
  { title: 'Mean latency', field: 'Latency', least: 0.001, format: (s) => (s < 1 ? `${rounded(1000 * s)} ms` : `${rounded(s)} s`) },
];
const SIDES = /** @type {const} */ (['Candidate', 'Stable']);

/** @param {string} tag @param {Record<string, string>} attributes @param {...Element} children */
function svg(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, value));
  element.append(...children);
  return element;
}

/**
 * An interval without requests leaves a gap in the line.
 * @param {Measure} measure @param {TrafficInterval[]} intervals
 */
function chartOf({ title, field, least, format }, intervals) {
  const highest = Math.max(least, ...intervals.flatMap((interval) => SIDES.map((side) => valueOf(interval[side], field))));
  const unit = 10 ** Math.floor(Math.log10(highest));
  const top = Math.ceil(highest / unit) * unit;
  const ends = [intervals[0].Time, intervals[intervals.length - 1].Time];
  const [first, last] = ends.map(Date.parse);
  const lines = SIDES.map((side) => svg('path', { class: side.toLowerCase(), d: intervals.map(({ Time, [side]: counts }, at) => {
    const point = `${rounded(100 * (Date.parse(Time) - first) / (last - first || 1))} ${rounded(100 - 100 * valueOf(counts, field) / top)}`;
    return counts.Requests ? `${at > 0 && intervals[at - 1][side].Requests ? '' : `M${point}`}L${point}` : '';
  }).join('') }));
  return div('chart', div('scale', span('', format(top)), span('', '0')),
    svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} over time` }, ...lines),
    div('times', ...ends.map((time) => span('', dateTime(time).slice(-8)))));
}

/** @param {Measure} measure @param {Traffic} traffic @param {number} version of the candidate @param {TrafficInterval[]} intervals */
function measureView(measure, traffic, version, intervals) {
  const figures = SIDES.map((side, at) => div(side.toLowerCase(), h('dt', {}, `${side} v${[version, traffic.StableVersion][at]}`),
    h('dd', {}, traffic[side].Requests ? measure.format(valueOf(traffic[side], measure.field)) : '–'),
    h('dd', { class: 'muted' }, count(traffic[side].Requests, 'request'))));
  return div('measure', h('strong', {}, measure.title), h('dl', {}, ...figures), intervals.length > 0 && chartOf(measure, intervals));
}

/** @param {TrafficCounts[]} all @returns {TrafficCounts} */
function total(all) {
  const Requests = all.reduce((sum, one) => sum + one.Requests, 0);
  const [ErrorRate, DeclineRate, Latency] = MEASURES.map(({ field }) =>
    all.reduce((sum, one) => sum + valueOf(one, field) * one.Requests, 0) / Requests);
  const counts = { Requests, ErrorRate, DeclineRate, Latency };
  return counts;
}

export class TrafficPanel {
  constructor() {
    this.ended = ''; // the version whose final series is on display
    this.element = div('');
  }

  /**
   * Only the leader that measured the series has it. The numbers of a verdict are replicated, and are shown without it too.
   * @param {App} app
   */
  async load({ Name, Rollout: rollout }) {
    if (!rollout || !rollout.Traffic) {
      this.ended = '';
      fill(this.element);
      return;
    }
    if (this.ended === rollout.VersionID) {
      return;
    }
    const series = await readOptional(appPath('apps/traffic', Name)).catch(() => null);
    /** @type {TrafficInterval[]} */
    const intervals = series && series.Version === rollout.Version ? series.Intervals : [];
    const traffic = { ...rollout.Traffic };
    const compared = intervals.filter(({ Candidate }) => Candidate.Requests > 0);
    if (isActive(rollout) && compared.length > 0) {
      SIDES.forEach((side) => { traffic[side] = total(compared.map((interval) => interval[side])); });
    }
    this.ended = series && !isActive(rollout) ? rollout.VersionID : '';
    const measures = MEASURES.filter(({ field }) => field !== 'DeclineRate' || SIDES.some((side) => valueOf(traffic[side], field) > 0));
    fill(this.element, isActive(rollout) && traffic.Message !== rollout.Message && h('p', {}, traffic.Message),
      div('traffic', ...measures.map((measure) => measureView(measure, traffic, rollout.Version, intervals))));
  }
}
