// Compares two folders, and copies the selected keys in one transaction. The comparison is not live, so that a copy writes what was shown.
import { hasCode, hasStatus, isPartial, read, send } from './api.js';
import { confirmBreak, explain, openDialog, toast } from './dialog.js';
import { diffView, entrySide } from './diff_view.js';
import { button, div, fill, h, heading, labelled, notice, span, state } from './dom.js';
import { count, matches, number, visible } from './format.js';
import { messageField } from './history.js';
import { parseEntries, pathOf, versionOf } from './kv.js';
import { tryPreview } from './preview.js';
import { planView, TONES, undoView } from './rollback.js';
import { isHidden, isSecret, loadSecrets, revealButton, secrets } from './secrets.js';
import { Table } from './table.js';
import { parameter, searchBox } from './url.js';

const OPERATIONS_MAX = 2048; // the highest max-txn-ops
const BYTES_MAX = 1 << 20;
const TOO_LARGE = 'The selection is too large for one transaction. Select fewer keys, or use raftkv kv copy --batches.';

/** @type {Record<string, string>} */
const LABELS = { create: 'only in the source', update: 'differs', delete: 'only in the target' };

// Only the router knows the current view, which it replaces when the secret prefixes change.
const compareAgain = () => dispatchEvent(new Event('hashchange'));

/** @param {string} text */
const folderOf = (text) => text.replace(/^\/+/, '').replace(/[^/]$/, '$&/');

/** @param {string} folder */
async function readFolder(folder) {
  const response = await read(`${pathOf(folder)}?recurse`);
  /** @type {Listed[]} */
  const entries = response.ok ? await parseEntries(response) : [];
  // NUL keeps the names apart that are not UTF-8.
  return { entries: new Map(entries.map((entry) => [entry.Key.slice(folder.length) + (entry.KeyBytes ? `\0${entry.KeyBytes}` : ''),
    { ...entry, Value: entry.Value || '' }])), isPartial: isPartial(response) };
}

/** @param {Listed | null} entry @param {string} side */
const obstacleOf = (entry, side) => entry &&
  (entry.KeyBytes ? 'the name is not UTF-8' : entry.Session ? `locked in the ${side}` : entry.TTL && `has a TTL in the ${side}`);

/** @param {string} from @param {string} to */
async function compare(from, to) {
  if (from.startsWith(to) || to.startsWith(from)) {
    throw new Error('The folders must differ, and neither may contain the other.');
  }
  const [sources, targets] = await Promise.all([readFolder(from), readFolder(to), loadSecrets()]);
  const doubt = sources.isPartial ? `Your token cannot read all of ${from}` : [...sources.entries.keys()].some(Boolean) ? '' : `${from} has no keys`;
  const names = [...new Set([...sources.entries.keys(), ...targets.entries.keys()])].sort();
  /** @type {Difference[]} */
  const differences = names.flatMap((name) => {
    const [source, target] = [sources.entries.get(name) || null, targets.entries.get(name) || null];
    return source && target && source.Value === target.Value && source.Flags === target.Flags ? []
      : { name, sourceKey: from + name, Key: to + name, Action: !source ? 'delete' : target ? 'update' : 'create', source, target,
        obstacle: obstacleOf(source, 'source') || obstacleOf(target, 'target') || (!source && doubt ? 'cannot be deleted' : '') };
  });
  return { from, to, differences, sameCount: names.length - differences.length, warnings: [doubt && `${doubt}, so nothing can be deleted.`,
    targets.isPartial && `Your token cannot read all of ${to}, which may have more keys.`] };
}

/** @param {Difference} difference */
const valuesView = ({ sourceKey, Key, source, target }) => (isHidden(sourceKey) || isHidden(Key)
  ? h('p', { class: 'muted' }, 'The value is secret. To compare it, press Reveal.')
  : diffView(entrySide(visible(Key), target), entrySide(visible(sourceKey), source)));

/** @param {Difference[]} chosen @param {string} message */
async function apply(chosen, message) {
  const operations = chosen.map(({ Key, source, target }) =>
    ({ KV: { Verb: source ? 'cas' : 'delete-cas', Key, Index: versionOf(target), ...source && { Value: source.Value, Flags: source.Flags } } }));
  const body = JSON.stringify(operations).replace(/,"Flags":"(\d+)"/g, ',"Flags":$1');
  await confirmBreak((query) => send('PUT', `txn${query && `?${query}`}`, body, message)).catch((error) => {
    throw hasStatus(error, 409) ? new Error('Nothing was copied: a target key has changed since the comparison. Compare again.')
      : hasStatus(error, 413) && !hasCode(error, 'quota-exceeded') ? new Error(`${TOO_LARGE} (${error.message})`) : error;
  });
}

/** @param {string} from @param {string} to @param {Difference[]} chosen */
async function confirmAndCopy(from, to, chosen) {
  if (chosen.length > OPERATIONS_MAX || chosen.reduce((sum, { source }) => sum + (source ? source.Value.length * 3 / 4 : 0), 0) > BYTES_MAX) {
    throw new Error(TOO_LARGE);
  }
  const preview = await tryPreview({ key: to, isPrefix: true }, chosen.map(({ Key, source }) => (source ? { Key, Value: source.Value } : { Key, Delete: true })));
  const [undo] = await Promise.all([undoView(chosen.map(({ Key }) => Key)), loadSecrets()]);
  const exposed = chosen.filter(({ sourceKey, Key, source }) => source && (!secrets.prefixes || (isSecret(sourceKey) && !isSecret(Key))));
  const lost = chosen.filter(({ Key, source, target }) => secrets.prefixes && target && isSecret(Key) && (!source || source.Value !== target.Value));
  const consent = (/** @type {string} */ text) => notice('warn', h('label', {}, h('input', { type: 'checkbox', required: true }), ` ${text}`));
  const message = messageField(`Copy ${from} to ${to}`);
  const isCopied = await openDialog({ title: `Copy to ${visible(to)}?`, verb: 'Copy', size: 'medium', submit: () => apply(chosen, message.value),
    isDanger: exposed.length > 0 || lost.length > 0 || chosen.some(({ source }) => !source) },
  undo, ...planView(chosen, 'Keys'),
  // The preview masks only the values of secret target keys.
  ...exposed.length > 0 && !secrets.areRevealed ? [h('p', {}, 'To see the effect on apps, cancel and press Reveal.')] : preview.view,
  lost.length > 0 && consent(`Overwrite or delete ${count(lost.length, 'secret')} of the target`),
  exposed.length > 0 && consent(secrets.prefixes ? `Copy ${count(exposed.length, 'secret')} out of the secret prefixes`
    : 'The secret prefixes are unknown. Copy even if this exposes secrets'), message);
  if (isCopied) {
    preview.follow();
    toast(`Changed ${count(chosen.length, 'key')} in ${visible(to)}`);
    compareAgain();
  }
}

/**
 * Returns a function that draws the rows. A diff is made when its row is opened.
 * @param {Awaited<ReturnType<typeof compare>>} result @param {Compare} view
 */
function showResult({ from, to, differences, sameCount, warnings }, view) {
  /** @type {Set<string>} */
  const selected = new Set();
  const found = () => differences.filter(({ name }) => matches(view.filter.value, [name]));
  let isBusy = false;
  const copy = button('Copy', async () => {
    if (!isBusy) {
      isBusy = true;
      await confirmAndCopy(from, to, differences.filter(({ name }) => selected.has(name))).catch((error) => toast(explain(error), 'bad'));
      isBusy = false;
    }
  }, 'primary');
  /** @type {Table<Difference>} */
  const table = new Table('compared', ['Key'], ({ name }) => name, (difference) => {
    const { name, Action, obstacle } = difference;
    const label = visible(name.split('\0')[0]) || '(this folder)';
    const details = h('details', { toggle: ({ target }) => target.children.length > 1 || target.append(valuesView(difference)) },
      h('summary', {}, span('mono', label), ' ', state(TONES[Action], LABELS[Action]), obstacle && ` · ${obstacle}`));
    return [div('', h('input', { type: 'checkbox', value: name, checked: selected.has(name), disabled: Boolean(obstacle),
      'aria-label': `${Action === 'delete' ? 'Delete' : 'Copy'} ${label}`, change: ({ target }) => select([difference], target.checked) }), details)];
  });
  /** @param {Difference[]} some @param {boolean} isSelected */
  function select(some, isSelected) {
    some.forEach(({ name }) => (isSelected ? selected.add(name) : selected.delete(name)));
    table.body.querySelectorAll('input').forEach((box) => { box.checked = selected.has(box.value); });
    const deleted = differences.filter(({ name, source }) => !source && selected.has(name)).length;
    fill(copy, `Copy ${count(selected.size - deleted, 'key')}`, deleted > 0 && `, delete ${number(deleted)}`);
    copy.disabled = selected.size === 0;
  }
  select([], false);
  const all = button('Select new and changed', () => select(found().filter(({ source, obstacle }) => source && !obstacle), true));
  fill(view.result, ...warnings.map((text) => text && notice('warn', visible(text))),
    div('buttons pager caption', span('', `${count(differences.length, 'difference')}, ${count(sameCount, 'identical key')}`),
      isSecret('') && revealButton(), all, button('Clear', () => select(differences, false)), copy), table.element);
  return () => table.show(found(), 'No differences to show.');
}

export class Compare {
  constructor() {
    this.loads = 0; // results of superseded loads are ignored
    this.show = () => {};
    this.filter = searchBox('Filter by name', () => this.show());
    this.result = div('');
    const submit = (/** @type {Event} */ event) => {
      event.preventDefault();
      compareAgain();
    };
    this.element = div('', heading('Compare folders', null, this.filter), h('form', { class: 'folders', submit },
      ...[['Source', 'from'], ['Target', 'to']].map(([label, name]) => labelled(label, searchBox(`${label} folder`, () => {}, name, 'text'))),
      h('button', {}, 'Compare')), this.result);
  }

  async navigate() {
    const load = ++this.loads;
    const [from, to] = [parameter('from'), parameter('to')];
    fill(this.result, div('blank', from && to ? 'Comparing…' : 'Enter two folders.'));
    try {
      const result = from && to && await compare(folderOf(from), folderOf(to));
      if (result && load === this.loads) {
        this.show = showResult(result, this);
        this.show();
      }
    } catch (error) {
      if (load === this.loads) {
        fill(this.result, notice('bad', explain(error)));
      }
    }
  }

  async refresh() {}
}
