// A live table. Unchanged rows are not redrawn, and changed rows keep the keyboard focus.
import { button, div, fill, h } from './dom.js';
import { number } from './format.js';

const ROWS_STEP = 200;

/** @param {Element} row @returns {HTMLElement[]} */
export const controlsOf = (row) => /** @type {HTMLElement[]} */ ([...row.querySelectorAll('a, button')]);

/**
 * @template T
 * @param {T[]} items @param {(item: T) => string} nameOf
 */
export function groupBy(items, nameOf) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const group = groups.get(nameOf(item)) || [];
    group.push(item);
    groups.set(nameOf(item), group);
  }
  return groups;
}

/** @template T */
export class Table {
  /**
   * @param {string} name its class and label @param {string[]} columns
   * @param {(item: T) => string} idOf @param {(item: T) => Child[]} cellsOf depends on the item alone
   */
  constructor(name, columns, idOf, cellsOf) {
    this.columns = columns;
    this.idOf = idOf;
    this.cellsOf = cellsOf;
    this.limit = ROWS_STEP;
    /** @type {Map<string, {json: string, row: HTMLElement}>} */
    this.rows = new Map();
    this.body = h('tbody');
    this.foot = div('foot', 'Loading…');
    const head = h('thead', {}, h('tr', {}, ...columns.map((title) => h('th', { scope: 'col', 'data-label': title }, title))));
    this.element = div('card', h('table', { class: name, 'aria-label': name }, head, this.body), this.foot);
    this.showMore = () => {};
  }

  /** @param {T[]} items @param {string} empty what is said if there are none */
  show(items, empty) {
    const restoreFocus = this.rememberFocus();
    this.rows = new Map(items.slice(0, this.limit).map((item) => [this.idOf(item), this.rowOf(item)]));
    this.arrange([...this.rows.values()].map(({ row }) => row));
    restoreFocus();
    this.showMore = () => {
      this.limit += ROWS_STEP;
      this.show(items, empty);
    };
    const left = items.length - this.limit;
    fill(this.foot, !items.length && empty, left > 0 && button(`Show more (${number(left)})`, () => this.showMore()));
  }

  /** @param {T} item */
  rowOf(item) {
    const json = JSON.stringify(item);
    const known = this.rows.get(this.idOf(item));
    if (known && known.json === json) {
      return known;
    }
    const cells = this.cellsOf(item).map((cell, at) => h('td', { 'data-label': this.columns[at] }, cell));
    return { json, row: h('tr', {}, ...cells) };
  }

  /** @param {Element[]} rows */
  arrange(rows) {
    const kept = new Set(rows);
    [...this.body.children].filter((row) => !kept.has(row)).forEach((row) => row.remove());
    rows.forEach((row, at) => {
      if (this.body.children[at] !== row) {
        this.body.insertBefore(row, this.body.children[at] || null);
      }
    });
  }

  rememberFocus() {
    const focused = /** @type {HTMLElement} */ (document.activeElement);
    const before = [...this.rows].find(([, { row }]) => row.contains(focused));
    return () => {
      const after = before && this.rows.get(before[0]);
      const control = after && controlsOf(after.row)[controlsOf(before[1].row).indexOf(focused)];
      if (control) {
        control.focus({ preventScroll: true });
      }
    };
  }
}
