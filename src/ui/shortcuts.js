// Keyboard shortcuts: digits and a select a section, / starts a search, and arrow keys move in tables.
import { controlsOf } from './table.js';

/** @param {HTMLElement} from @param {boolean} isDown */
function neighbour(from, isDown) {
  const row = from.closest('tr');
  if (!row) {
    return isDown && from.matches('[type=search]') ? document.querySelector('tbody a, tbody button') : null;
  }
  const next = isDown ? row.nextElementSibling : row.previousElementSibling;
  return next && (controlsOf(next)[controlsOf(row).indexOf(from)] || controlsOf(next)[0]);
}

/** @param {HTMLElement} from @param {string} key */
function targetOf(from, key) {
  if (key === 'ArrowDown' || key === 'ArrowUp') {
    return neighbour(from, key === 'ArrowDown');
  }
  if (from.closest('input, textarea, dialog')) {
    return null;
  }
  return key === '/' ? document.querySelector('[type=search]')
    : document.querySelector(`#sections [title="Shortcut: ${CSS.escape(key)}"]`);
}

/** @param {KeyboardEvent} event */
export function onKey(event) {
  const target = targetOf(/** @type {HTMLElement} */ (event.target), event.key);
  if (target instanceof HTMLElement && !event.ctrlKey && !event.metaKey && !event.altKey) {
    event.preventDefault();
    target.focus();
    if (target.closest('#sections')) {
      target.click();
    }
  }
}
