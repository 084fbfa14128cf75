// Building elements. Strings only ever become text nodes, so nothing that users stored can become markup.
import { visible } from './format.js';

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Record<string, string | boolean | ((event: any) => unknown)>} attributes functions are listeners
 * @param {...Child} children
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      element.addEventListener(name, value);
    } else if (value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...present(children));
  return element;
}

/** @param {Child[]} children */
const present = (children) => /** @type {(Node | string)[]} */ (children.filter(Boolean));

/**
 * Replaces the children only if they differ. This keeps selection and focus, and alerts are not announced again.
 * @param {Element} element @param {...Child} children
 */
export function fill(element, ...children) {
  const next = /** @type {Element} */ (element.cloneNode());
  next.append(...present(children));
  if (!next.isEqualNode(element)) {
    element.replaceChildren(...next.childNodes);
  }
}

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} label @param {() => unknown} click */
export const button = (label, click, kind = '') => h('button', { type: 'button', class: kind, click }, label);

/** @param {string} kind @param {...Child} children */
export const span = (kind, ...children) => h('span', { class: kind }, ...children);

/** @param {string} kind @param {...Child} children */
export const div = (kind, ...children) => h('div', { class: kind }, ...children);

/** @param {Tone} tone @param {string} word */
export const state = (tone, word) => span(`state ${tone}`, word);

/** @param {Tone} tone @param {...Child} children */
export const notice = (tone, ...children) => div(`notice ${tone}`, ...children);

/** @param {string[]} labels */
export function tags(labels, limit = Infinity) {
  return labels.length > 0 && div('tags', ...labels.slice(0, limit).map((label) => span('tag', visible(label))),
    labels.length > limit && span('muted', `+${labels.length - limit}`));
}

/** @param {string} text a message of the server, which puts commands in backticks */
export const withCode = (text) => text.split('`').map((part, at) => (at % 2 ? h('code', {}, part) : part));

/** @param {string} label @param {HTMLElement} control */
export const labelled = (label, control) => h('label', { class: 'field' }, label, control);

/**
 * Explains why a view has nothing to show.
 * @param {string} title @param {...Child} children
 */
export const emptyState = (title, ...children) => div('empty', h('h2', {}, title), ...children);

/** @param {Child} title @param {Child} summary @param {...Child} tools */
export function heading(title, summary, ...tools) {
  return div('heading', h('h1', {}, title), summary, div('tools', ...tools));
}
