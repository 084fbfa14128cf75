// View state in the URL fragment (`#section?name=value`), so that reloading, the Back button and shared links work.
import { h } from './dom.js';
import { visible } from './format.js';

/** The fragment that the page displays. It differs from `location.hash` while the user confirms a navigation. */
export const displayed = { fragment: location.hash };

/** @param {string} name */
export const parameter = (name) => new URLSearchParams(displayed.fragment.replace(/^[^?]*/, '')).get(name) || '';

/**
 * Empty parameters are omitted.
 * @param {string} section @param {Record<string, string>} parameters
 */
export function linkTo(section, parameters) {
  const query = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)));
  return `#${section}${query && `?${query}`}`;
}

/**
 * Changes the URL without navigating and without adding a browser history entry.
 * @param {Record<string, string>} changes
 */
export function setParameters(changes) {
  const [section, ...query] = displayed.fragment.slice(1).split('?');
  displayed.fragment = linkTo(section, { ...Object.fromEntries(new URLSearchParams(query.join('?'))), ...changes });
  history.replaceState(null, '', displayed.fragment);
}

/**
 * A text field that mirrors a URL parameter. The router refills it after each navigation.
 * @param {string} label @param {() => unknown} onInput
 */
export function searchBox(label, onInput, name = 'q', type = 'search') {
  const field = h('input', { type, placeholder: label, 'aria-label': label, spellcheck: 'false', 'data-parameter': name });
  field.addEventListener('input', () => {
    setParameters({ [name]: field.value });
    onInput();
  });
  return field;
}

export function fillSearchBoxes() {
  for (const field of document.querySelectorAll('input')) {
    if (field.dataset.parameter) {
      field.value = parameter(field.dataset.parameter);
    }
  }
}

/** @param {string} folder */
export const folderLink = (folder) => linkTo('keys', { in: folder });

/** @param {string} key @param {Record<string, string>} [more] */
export const keyLink = (key, more) => linkTo('keys', { in: key.slice(0, key.lastIndexOf('/') + 1), key, ...more });

/** @param {string} name of a key or a folder */
export const pathLink = (name) => (name.endsWith('/') ? folderLink(name) : keyLink(name));

/**
 * A link for the folder and for each one above it.
 * @param {string} folder @param {(folder: string) => string} linkOf
 */
export function folderCrumbs(folder, linkOf) {
  const parts = folder.split('/').slice(0, -1);
  return [h('a', { href: linkOf('') }, 'All keys'), ...parts.flatMap((part, at) =>
    [' / ', h('a', { href: linkOf(`${parts.slice(0, at + 1).join('/')}/`) }, visible(part))])];
}
