// The editor for one key. It shows live updates until the user edits. After that, a concurrent change appears beside
// the edit, and only the button under that version can overwrite it.
import { ApiError } from './api.js';
import { readUsers } from './app_data.js';
import { AffectedApps } from './causes.js';
import { attribution, conflictView } from './conflict.js';
import { deletionView } from './deletion.js';
import { explain, openDialog, toast } from './dialog.js';
import { diffView } from './diff_view.js';
import { button, div, fill, h, notice, span } from './dom.js';
import { base64Of, bytesOf, count, number, shortDurations, textOf, visible } from './format.js';
import { jsonFault } from './highlight.js';
import { messageField, readHistory } from './history.js';
import { KeyHistory } from './key_history.js';
import { readEntry, remove, save, valueOf, versionOf } from './kv.js';
import { tryPreview } from './preview.js';
import { groupByCondition } from './problems.js';
import { isHidden, isSecret, revealButton } from './secrets.js';
import { linkTo, parameter, setParameters } from './url.js';
import { ValueField } from './value.js';

const LISTED_APPS_MAX = 6;

/** @param {App[]} apps */
function usersOf(apps) {
  return apps.length > 0 && h('details', { open: apps.length <= LISTED_APPS_MAX }, h('summary', {}, `Used by ${count(apps.length, 'app')}`),
    div('tags value', ...apps.map(({ Name }) => h('a', { class: 'tag accent', href: linkTo('apps', { app: Name }) }, Name))));
}

/** @param {Entry | null} entry */
function factsOf(entry) {
  if (!entry) {
    return [span('tag', 'does not exist')];
  }
  return [span('tag', `index ${number(entry.ModifyIndex)}`), entry.Flags !== '0' && span('tag', `flags ${entry.Flags}`),
    entry.TTL && span('tag', `TTL ${shortDurations(entry.TTL)}`),
    entry.Session && h('a', { class: 'tag accent', href: '#locks' }, `locked by ${entry.Session.slice(0, 8)}`)];
}

/**
 * An unsaved edit on its way to the next editor. It stays off the page until that editor has read the key.
 * @typedef {{key: string, base: Entry | null, text: string}} Draft
 * @type {Draft | null}
 */
let keptDraft = null;

export class Editor {
  /** @param {string} key */
  constructor(key) {
    this.key = key;
    /**
     * The version on which the edit is based.
     * @type {Entry | null}
     */
    this.base = null;
    this.draft = keptDraft && keptDraft.key === key ? keptDraft : null;
    keptDraft = null;
    this.isLoaded = false;
    this.isWriting = false;
    this.isPreviewing = false;
    this.reads = 0; // results of superseded reads are ignored
    this.field = new ValueField(() => this.enable());
    this.facts = div('tags');
    this.users = div('users');
    this.userNames = ''; // the list is redrawn only if these change, so that it stays open
    this.conditions = new AffectedApps('conditions'); // below the value, which must not move while the user types
    this.conflict = h('div', { class: 'conflict', role: 'alert' });
    this.saveButton = button('Save', () => this.save(this.base), 'primary');
    this.deleteButton = button('Delete', () => this.remove(this.base));
    /** @type {Entry | null} */
    this.current = null;
    this.hasHistory = false;
    this.message = ''; // kept until the write succeeds
    this.lastChange = div('last-change');
    this.violation = h('div', { class: 'violation', role: 'alert' });
    this.history = new KeyHistory(key, () => this.current);
    this.valueTab = div('', this.conflict, this.violation, this.field.element,
      div('bar', this.field.verdict, div('buttons', this.deleteButton, this.saveButton)), this.conditions.element, this.lastChange);
    this.tabs = [button('Value', () => this.openTab('')), button('History', () => this.openTab('history'))];
    this.cover = div('');
    this.content = div('', this.users, this.valueTab, this.history.element);
    this.element = h('section', { class: 'card editor', tabindex: '-1', keydown: (event) => this.onKey(event) },
      div('bar', h('h2', { class: 'mono' }, visible(key)), this.facts, div('tabs', ...this.tabs)), this.cover, this.content);
    this.showTab();
    this.enable();
  }

  /** @param {string} tab */
  openTab(tab) {
    setParameters({ tab, version: '', compare: '' });
    this.showTab();
    dispatchEvent(new Event('outdated'));
  }

  showTab() {
    this.valueTab.hidden = parameter('tab') === 'history';
    this.history.element.hidden = !this.valueTab.hidden;
    this.tabs.forEach((tab, at) => tab.setAttribute('aria-current', String(this.valueTab.hidden === (at === 1))));
  }

  isEdited() {
    return this.draft !== null || this.field.isEdited();
  }

  keepEdit() {
    keptDraft = this.field.isEdited() ? { key: this.key, base: this.base, text: this.field.area.value } : this.draft;
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    if ((event.ctrlKey || event.metaKey) && (event.key === 'Enter' || event.key === 's') && !this.valueTab.hidden && !this.content.hidden) {
      event.preventDefault();
      this.saveButton.click();
    }
  }

  enable() {
    this.saveButton.disabled = !this.isLoaded || (this.base !== null && !this.isEdited());
    this.deleteButton.disabled = !this.base;
  }

  async refresh() {
    const read = ++this.reads;
    // A hidden value is not loaded, so the field never holds a mask that could be saved.
    this.content.hidden = isHidden(this.key);
    fill(this.cover, isSecret(this.key) && div('bar', span('muted', 'This key is secret.'), revealButton()));
    if (this.content.hidden) {
      return;
    }
    const [entry, { versions: [latest], disabled }, { apps }] =
      await Promise.all([readEntry(this.key), readHistory(this.key, 'limit=1'), readUsers(this)]);
    if (read !== this.reads || this.isWriting) {
      return;
    }
    const userNames = apps.map(({ Name }) => Name).join();
    if (userNames !== this.userNames) {
      this.userNames = userNames;
      fill(this.users, usersOf(apps));
    }
    this.conditions.show(groupByCondition(apps));
    this.current = entry;
    // The history records locks and keys with a TTL only if it is configured to.
    this.hasHistory = !disabled && (!entry || !(entry.Session || entry.TTL) || Boolean(latest && latest.Index === entry.ModifyIndex));
    if (this.draft) {
      this.adopt(this.draft.base);
      this.field.area.value = this.draft.text;
      this.field.paint();
      this.draft = null;
    }
    fill(this.lastChange, attribution(latest, entry));
    if (this.isLoaded && versionOf(entry) === versionOf(this.base)) {
      this.rebase(entry);
    } else if (entry && this.isLoaded && textOf(bytesOf(entry.Value)) === this.field.loadedText()) {
      this.rebase(entry); // our own write, or a change of its lock: no value would be lost
    } else if (this.isEdited()) {
      this.showConflict(entry, latest);
    } else {
      this.adopt(entry);
    }
    if (this.valueTab.hidden) {
      await this.history.refresh();
    }
  }

  /** @param {Entry | null} entry */
  rebase(entry) {
    this.base = entry;
    this.isLoaded = true;
    fill(this.facts, ...factsOf(entry));
    fill(this.conflict);
    this.enable();
  }

  /** @param {Entry | null} entry */
  adopt(entry) {
    fill(this.violation);
    this.field.loadBytes(bytesOf(entry && entry.Value));
    this.rebase(entry);
  }

  /** @param {Entry | null} theirs @param {Version | undefined} latest */
  showConflict(theirs, latest) {
    fill(this.conflict, notice('warn', ...conflictView('this key', this.base, theirs, latest),
      div('buttons', button('Discard my changes', () => this.adopt(theirs)),
        button('Overwrite with mine', () => this.save(theirs)))));
  }

  /**
   * Returns null if a dialog is open or about to open, or if the user has left meanwhile.
   * @param {{Value: string} | {Delete: true}} change
   */
  async preview(change) {
    if (this.isPreviewing || document.querySelector('dialog[open]')) {
      return null;
    }
    this.isPreviewing = true;
    const preview = await tryPreview({ key: this.key }, [{ Key: this.key, ...change }]);
    this.isPreviewing = false;
    return this.element.isConnected ? preview : null;
  }

  /** @param {Entry | null} base */
  async save(base) {
    const [text, typed] = [this.field.text(), this.field.area.value];
    const preview = await this.preview({ Value: base64Of(text) });
    const fault = jsonFault(text);
    const message = messageField(this.message);
    message.autofocus = true;
    if (preview && await openDialog({ title: `Save ${visible(this.key)}?`, verb: fault ? 'Save anyway' : 'Save', size: 'wide' },
      fault && notice('warn', `This is not valid JSON: ${fault}`),
      diffView({ label: 'Current value', bytes: valueOf(base) }, { label: 'New value', bytes: new TextEncoder().encode(text) }),
      ...preview.view, this.hasHistory && message)) {
      this.message = message.value;
      this.change(() => save(this.key, base, text, message.value), 'Saved', typed, preview);
    }
  }

  /** @param {Entry | null} base */
  async remove(base) {
    const account = await deletionView(this.key, base).catch((error) => toast(explain(error), 'bad'));
    const preview = account && await this.preview({ Delete: true });
    const message = messageField();
    if (preview && await openDialog({ title: `Delete ${visible(this.key)}?`, verb: 'Delete', isDanger: true, size: 'medium' },
      ...account, ...preview.view, this.hasHistory && message)) {
      this.change(() => remove(this.key, base, message.value), 'Deleted', this.field.area.value, preview);
    }
  }

  /** @param {() => Promise<boolean>} write @param {string} done @param {string} typed no longer unsaved once it is done @param {Preview} preview */
  async change(write, done, typed, preview) {
    if (this.isWriting) {
      return;
    }
    this.isWriting = true;
    fill(this.violation);
    try {
      const isDone = await write().finally(() => { this.isWriting = false; });
      this.field.loaded = isDone ? typed : this.field.loaded;
      this.message = isDone ? '' : this.message;
      toast(isDone ? done : `Not ${done.toLowerCase()}: the key has changed.`, isDone ? 'good' : 'warn');
      if (isDone) {
        preview.follow();
      }
      await this.refresh();
    } catch (error) {
      if (error instanceof ApiError && error.violation) {
        const { App, Key, Line, Column } = error.violation;
        const cause = App === undefined ? 'violates its schema' : `would break ${App || 'an app'}`;
        fill(this.violation, notice('bad', h('strong', {}, `Not saved: the value ${cause}.`), h('p', {}, visible(error.message))));
        this.field.markLine(Key === this.key ? Line : 0, Column);
      } else {
        toast(explain(error), 'bad');
      }
    }
  }
}
