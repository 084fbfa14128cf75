// Line diff of two texts (Myers, "An O(ND) Difference Algorithm and Its Variations").

// Limits the time and memory of the search. Beyond it, the whole changed range is reported as replaced.
const EDITS_MAX = 1000;

/**
 * The number of equal items at the start of two sequences, and at the end of what remains.
 * @param {ArrayLike<string>} a @param {ArrayLike<string>} b
 */
export function commonEnds(a, b) {
  const size = Math.min(a.length, b.length);
  let [head, tail] = [0, 0];
  while (head < size && a[head] === b[head]) {
    head++;
  }
  while (head + tail < size && a[a.length - 1 - tail] === b[b.length - 1 - tail]) {
    tail++;
  }
  return [head, tail];
}

/** @typedef {{x: number, y: number, size: number, previous?: Run}} Run `size` equal lines at a[x] and b[y] */

/**
 * The runs of equal lines of a shortest edit script, in order. The last run ends at the end of both arrays.
 * @param {string[]} a @param {string[]} b @returns {Run[]}
 */
function equalRuns(a, b) {
  /** @type {Map<number, Run>} the furthest run on each diagonal x - y */
  const furthest = new Map();
  const endOf = (/** @type {Run | undefined} */ run) => (run ? run.x + run.size : -1);
  for (let edits = 0; edits <= EDITS_MAX; edits++) {
    for (let diagonal = -edits; diagonal <= edits; diagonal += 2) {
      const [left, above] = [furthest.get(diagonal - 1), furthest.get(diagonal + 1)];
      const isInsertion = endOf(left) < endOf(above);
      const x = isInsertion ? endOf(above) : endOf(left) + 1;
      const run = { x, y: x - diagonal, size: 0, previous: isInsertion ? above : left };
      while (x + run.size < a.length && a[x + run.size] === b[run.y + run.size]) {
        run.size++;
      }
      furthest.set(diagonal, run);
      if (x + run.size === a.length && run.y + run.size === b.length) {
        const runs = [];
        for (let one = /** @type {Run | undefined} */ (run); one; one = one.previous) {
          runs.unshift(one);
        }
        return runs.filter((one) => one.size > 0 || one === run);
      }
    }
  }
  return [{ x: a.length, y: b.length, size: 0 }];
}

/** @typedef {{left: number, right: number, isSame: boolean}} DiffRow line numbers from 1; 0 leaves that side empty */

/**
 * Aligns two arrays of lines for display side by side.
 * @param {string[]} a @param {string[]} b
 */
export function diffRows(a, b) {
  const [head, tail] = commonEnds(a, b);
  const runs = equalRuns(a.slice(head, a.length - tail), b.slice(head, b.length - tail))
    .map(({ x, y, size }) => ({ x: x + head, y: y + head, size }));
  /** @type {DiffRow[]} */
  const rows = [];
  let [left, right] = [0, 0];
  for (const { x, y, size } of [{ x: 0, y: 0, size: head }, ...runs, { x: a.length - tail, y: b.length - tail, size: tail }]) {
    while (left < x || right < y) {
      rows.push({ left: left < x ? ++left : 0, right: right < y ? ++right : 0, isSame: false });
    }
    while (left < x + size) {
      rows.push({ left: ++left, right: ++right, isSame: true });
    }
  }
  return rows;
}
