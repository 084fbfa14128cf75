// Changes one setting of an app, in a layer that the user chooses.
import { hasStatus, isDenied, read, write } from './api.js';
import { appPath, isActive, namesOf, readOptional, readUsers } from './app_data.js';
import { conflictView } from './conflict.js';
import { explain, openDialog, STAY_OPEN, toast } from './dialog.js';
import { div, h, labelled, notice, span } from './dom.js';
import { base64Of, count, visible } from './format.js';
import { messageField, readHistory } from './history.js';
import { pathOf, readEntry, remove, save } from './kv.js';
import { readPreview } from './preview.js';
import { isSecret } from './secrets.js';
import { keyLink } from './url.js';

const DOCUMENTS_MAX = 64;

/** @typedef {{key: string, format: string, isFile: boolean, isSource: boolean, users: number, isFiltered: boolean, obstacle: string}} Target a key that can hold the setting */
/** @typedef {{change: PreviewChange, write: (message: string) => Promise<boolean>}} Plan */

/**
 * The setting's source, and the later layers, which can override it. A value never moves into or out of a secret key.
 * @param {App} app @param {Setting} setting @param {boolean} isSpring @returns {Promise<Target[]>}
 */
function readTargets({ Layers }, { Layer, Key, Pointer }, isSpring) {
  const names = isSpring ? namesOf(Pointer)[0].split('.') : namesOf(Pointer);
  const layers = Layers.map(({ Name }) => Name);
  const targets = layers.slice(Math.max(0, layers.indexOf(Layer))).filter(Boolean).map((layer) => {
    const [isFile, isSource] = [!layer.endsWith('/'), layer === Layer];
    const key = isSource && Key || (isFile ? layer : layer + names.join('/'));
    const format = Layers[layers.indexOf(layer)].Format || key.replace(/.*\./, '').toLowerCase();
    const obstacle = isFile ? format === 'env' && !isSource && names.length > 1 && 'A .env file cannot hold a nested setting.'
      : (isSource ? !Key : names.some((name) => !name || name.includes('/'))) && 'No single key in this folder can hold the setting.';
    return { key, format, isFile, isSource, obstacle: obstacle || '' };
  });
  return Promise.all(targets.filter(({ key, isSource }) => isSource || isSecret(key) === isSecret(Key || Layer))
    .map(async (target) => {
      const { apps, isFiltered } = await readUsers(target);
      return { ...target, users: apps.length, isFiltered };
    }));
}

/**
 * With Spring's rules, a file may nest a name at any of its dots. Returns the nesting that `object` uses, or else the flat name.
 * @param {any} object @param {string} name @returns {string[]}
 */
function springNames(object, name) {
  const parent = !(name in object) && Object.keys(object).filter((member) => name.startsWith(`${member}.`) && object[member]
    && typeof object[member] === 'object' && !Array.isArray(object[member])).sort((a, b) => b.length - a.length)[0];
  return parent ? [parent, ...springNames(object[parent], name.slice(parent.length + 1))] : [name];
}

/**
 * The documents of a file. The first request beyond them fails.
 * @param {string} key
 */
async function readDocuments(key) {
  const get = async (/** @type {string} */ query) => await (await read(`${pathOf(key)}?pointer=${query}`)).json() || {};
  const orNull = (/** @type {unknown} */ error) => (hasStatus(error, 422) ? null : Promise.reject(error));
  const only = await get('').catch(orNull);
  const documents = [only || await get('&document=1')];
  while (!only && documents.length <= DOCUMENTS_MAX && documents[documents.length - 1]) {
    documents.push(await get(`&document=${documents.length + 1}`).catch(orNull));
  }
  return documents.filter(Boolean);
}

/**
 * The names of a setting as the file spells them. `document` counts from 1, and 0 leaves the choice to the server.
 * @param {Target} target @param {string[]} names @param {boolean} isSpring @param {number} document
 */
async function storedNames({ key, format }, names, isSpring, document) {
  if (!isSpring) {
    return format === 'properties' ? names.map((name) => (name.includes('.') ? `[${name}]` : name)) : names;
  }
  const documents = (await readDocuments(key)).filter((_, at) => !document || at + 1 === document);
  if (format === 'env') {
    const letters = (/** @type {string} */ name) => name.replace(/[\W_]/g, '').toLowerCase();
    return [Object.keys(documents[0] || {}).find((name) => letters(name) === letters(names[0])) || names[0]];
  }
  const owner = documents.find((root) => springNames(root, names[0]).reduce((node, name) => node[name], root) !== undefined);
  return springNames(owner || documents[0] || {}, names[0]);
}

/**
 * The text of a new file with one setting. JSON is also YAML.
 * @param {string} format @param {string[]} names @param {string} json @param {string} patch
 */
function fileOf(format, names, json, patch) {
  if (format !== 'env' && format !== 'properties') {
    return `${patch}\n`;
  }
  if (/^[[{n]/.test(json)) {
    throw new Error('The first setting of this file must be a string, a number or a boolean.');
  }
  if (format === 'env') {
    // Only the server knows the rules for escapes and references, and it patches only a key that exists.
    const text = json.startsWith('"') ? JSON.parse(json) : json;
    if (/['\\\p{Cc}]|\$\{/u.test(text)) {
      throw new Error('Readers of .env files disagree about this value. Create the key first, and then change the setting.');
    }
    return `${names.join('.')}=${/^[\w.,:/@%+=-]*$/.test(text) ? text : `'${text}'`}\n`;
  }
  return `${names.join('.').replace(/[\\ =:#!]/g, '\\$&')}=${json.replace(/^"|"$/g, '').replace(/^ /, '\\ ')}\n`;
}

/** @param {Setting} setting */
const isBoolean = ({ Value }) => Value === 'true' || Value === 'false';

/**
 * Reads a value like `raftkv kv patch`, but rejects broken JSON. The result is text, so that numbers keep their digits.
 * @param {string} text @param {Setting} setting
 */
function jsonOf(text, setting) {
  if (isBoolean(setting) && !/^\s*(["[{]|null\s*$)/.test(text)) {
    if (!/^\s*(true|on|yes|false|off|no)\s*$/i.test(text)) {
      throw new Error('The setting is a boolean. Write true, false, on, off, yes or no, or put a string in double quotes.');
    }
    return String(/true|on|yes/i.test(text));
  }
  try {
    JSON.parse(text);
    return text.trim();
  } catch {
    if (/^\s*["[{]/.test(text)) {
      throw new Error('The value begins like JSON, but is not valid JSON.');
    }
    return JSON.stringify(text);
  }
}

/**
 * The write is a check-and-set, so that it does what the preview shows.
 * @param {Target} target @param {Entry | null} entry @param {string} pointer @param {string} json @param {boolean} isSpring @param {number} document
 * @returns {Promise<Plan>}
 */
async function planOf(target, entry, pointer, json, isSpring, document) {
  const { key, format, isFile } = target;
  const put = (/** @type {string} */ text) => ({ change: { Key: key, Value: base64Of(text) },
    write: (/** @type {string} */ message) => save(key, entry, text, message) });
  if (!isFile) {
    return json === 'null' ? { change: { Key: key, Delete: true }, write: (message) => remove(key, entry, message) }
      : put(json.startsWith('"') ? JSON.parse(json) : json);
  }
  const names = isSpring && !entry ? namesOf(pointer) : await storedNames(target, namesOf(pointer), isSpring, document);
  const patch = names.reduceRight((value, name) => `{${JSON.stringify(name)}: ${value}}`, json);
  if (!entry) {
    return put(fileOf(format, names, json, patch)); // an optional layer
  }
  const query = `cas=${entry.ModifyIndex}${document ? `&document=${document}` : ''}`;
  return { change: { Key: key, Patch: base64Of(patch), Document: document || undefined },
    write: (message) => write('PATCH', `${pathOf(key)}?${query}`, new Blob([patch], { type: 'application/merge-patch+json' }), message) };
}

/**
 * Returns whether the change was saved.
 * @param {App} app @param {Setting} setting @param {Plan} plan @param {HTMLInputElement} message
 */
async function review({ Name }, { Path }, plan, message) {
  const key = plan.change.Key;
  const preview = await readPreview({ key }, [plan.change]);
  const submit = async () => {
    if (!await plan.write(message.value)) {
      throw new Error('Not saved: the key has changed since this preview. Press Cancel and review the change again.');
    }
    preview.follow();
  };
  return openDialog({ title: `Save ${visible(Path)} in ${visible(key)}?`, verb: 'Save', size: 'medium', submit },
    !preview.affected.includes(Name) && notice('warn', `The settings of ${Name} stay the same.`), ...preview.view, message);
}

/** @param {Target} target @param {HTMLInputElement} radio @param {Setting} setting */
function targetView({ key, isFile, isSource, users, isFiltered, obstacle }, radio, setting) {
  const { Value } = setting;
  const losesType = !isFile && !isSource && !obstacle && Value !== undefined && !Value.startsWith('"') && !isBoolean(setting);
  const reach = users > 1 ? `Shared: affects up to ${count(users, 'app')}` : `${isFiltered ? 'Affects' : 'Own layer: affects only'} this app`;
  return div('', h('label', {}, radio, span('', span('mono', visible(key)), ' ', isSource && span('tag', 'source'),
    span(users > 1 ? 'reach shared' : 'reach', reach, isFiltered && ', and perhaps apps that your token cannot see'))),
  obstacle && h('p', { class: 'muted' }, obstacle, ' ', h('a', { href: keyLink(key), target: '_blank' }, 'Open the key in a new tab')),
  losesType && h('p', { class: 'muted' }, "In a folder, the value becomes a string, unless the app's schema converts it."));
}

/**
 * A key that the token cannot read counts as missing, and its write is refused.
 * @param {Target[]} targets
 */
const readEntries = (targets) => Promise.all(targets.map(({ key }) => readEntry(key).catch((error) => (isDenied(error) ? null : Promise.reject(error)))));

/**
 * Shows the values that have changed. Every target counts, because the other person may have chosen another layer.
 * @param {Target[]} targets @param {(Entry | null)[]} before @param {(Entry | null)[]} now
 */
async function conflictsOf(targets, before, now) {
  const contentOf = (/** @type {Entry | null} */ entry) => entry && (entry.Value || '');
  return (await Promise.all(targets.map(async ({ key }, at) => (contentOf(before[at]) === contentOf(now[at]) ? []
    : conflictView(visible(key), before[at], now[at], (await readHistory(key, 'limit=1')).versions[0]))))).flat();
}

/** @param {App} app @param {Setting} setting */
async function edit(app, setting) {
  const isSpring = (await readOptional(appPath('apps/definition', app.Name)) || {}).Merge === 'spring';
  const targets = await readTargets(app, setting, isSpring);
  const usable = targets.filter(({ obstacle }) => !obstacle);
  let entries = await readEntries(usable);
  // The default reaches the fewest apps. A file keeps the value's type, which a key in a folder does not.
  const [first] = [...usable].sort((a, b) => a.users - b.users || Number(b.isSource) - Number(a.isSource) || Number(b.isFile) - Number(a.isFile));
  const radios = targets.map((target) => h('input', { type: 'radio', name: 'layer', checked: target === first, disabled: !usable.includes(target) }));
  const value = h('input', { class: 'mono', value: setting.Value || '', spellcheck: 'false', autocomplete: 'off', autofocus: true });
  const number = h('input', { type: 'number', min: '1' });
  const choice = div('');
  const conflict = h('div', { class: 'failure', role: 'alert' });
  const message = messageField();
  message.autofocus = true;
  const submit = async () => {
    const target = targets[radios.findIndex(({ checked }) => checked)];
    if (!target) {
      throw new Error('This setting can be changed only by editing its key.');
    }
    const now = await readEntries(usable);
    const conflicts = await conflictsOf(usable, entries, now);
    entries = now;
    if (conflicts.length > 0) {
      const consent = h('input', { type: 'checkbox', required: true });
      conflict.replaceChildren(notice('warn', ...conflicts, h('label', {}, consent, ' Apply my change on top of this one')));
      consent.focus();
      return STAY_OPEN;
    }
    const plan = await planOf(target, now[usable.indexOf(target)], setting.Pointer, jsonOf(value.value, setting), isSpring, Number(number.value));
    return await review(app, setting, plan, message).catch((error) => {
      if (error.violation && error.violation.Rule === 'document') {
        choice.replaceChildren(div('field', labelled('Document', number)));
      }
      throw error;
    }) || STAY_OPEN;
  };
  const isSaved = openDialog({ title: `Change ${visible(setting.Path)} of ${app.Name}`, verb: 'Review', size: 'medium', submit },
    div('field', labelled('Value', value), h('p', { class: 'muted' },
      isBoolean(setting) ? 'Write true or false. ' : 'Text that is not JSON is a string. ', 'null removes the setting from the layer.')),
    h('fieldset', { class: 'targets' }, h('legend', {}, 'Save it in'), ...targets.map((target, at) => targetView(target, radios[at], setting))),
    choice, conflict,
    (app.Deferred || isActive(app.Rollout)) && h('p', { class: 'muted' }, 'This is the stable value. The layers may already have a newer one, which Review shows.'),
    first && first.users > 1 && notice('warn', `${app.Name} has no layer of its own that can override this setting here.`));
  value.select();
  if (await isSaved) {
    toast('Saved');
  }
}

let isEditing = false;

/** @param {App} app @param {Setting} setting */
export async function editSetting(app, setting) {
  if (!isEditing) { // the dialog opens only after several requests
    isEditing = true;
    await edit(app, setting).catch((error) => toast(explain(error), 'bad'));
    isEditing = false;
  }
}
