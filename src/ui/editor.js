// One key. It follows the store until it is edited; from then on another's change is shown beside the edit,
// and can be overwritten only by the button under that very version.
import { ask, explain, openDialog, toast } from './dialog.js';
import { diffView } from './diff_view.js';
import { button, div, fill, h, notice, span } from './dom.js';
import { bytesOf, number, textOf, visible } from './format.js';
import { jsonFault } from './highlight.js';
import { readEntry, remove, save, versionOf } from './kv.js';
import { ValueField } from './value.js';

/** @param {Entry | null} entry */
function factsOf(entry) {
  if (!entry) {
    return [span('tag', 'does not exist')];
  }
  return [span('tag', `index ${number(entry.ModifyIndex)}`), entry.Flags !== '0' && span('tag', `flags ${entry.Flags}`),
    entry.TTL && span('tag', `TTL ${entry.TTL}`),
    entry.Session && h('a', { class: 'tag accent', href: '#locks' }, `locked by ${entry.Session.slice(0, 8)}`)];
}

/** @param {Entry | null} entry */
const valueOf = (entry) => entry && bytesOf(entry.Value);

export class Editor {
  /** @param {string} key */
  constructor(key) {
    this.key = key;
    /**
     * The version that the field began with.
     * @type {Entry | null}
     */
    this.base = null;
    this.isLoaded = false;
    this.isWriting = false;
    this.reads = 0; // only the latest counts
    this.field = new ValueField(() => this.enable());
    this.facts = div('tags');
    this.conflict = h('div', { class: 'conflict', role: 'alert' });
    this.saveButton = button('Save', () => this.save(this.base), 'primary');
    this.deleteButton = button('Delete', () => this.remove(this.base));
    this.element = h('section', { class: 'card editor', tabindex: '-1', keydown: (event) => this.onKey(event) },
      div('bar', h('h2', { class: 'mono' }, visible(key)), this.facts), this.conflict, this.field.element,
      div('bar', this.field.verdict, div('buttons', this.deleteButton, this.saveButton)));
    this.enable();
  }

  isEdited() {
    return this.field.isEdited();
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    if ((event.ctrlKey || event.metaKey) && (event.key === 'Enter' || event.key === 's')) {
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
    const entry = await readEntry(this.key);
    if (read !== this.reads || this.isWriting) {
      return;
    }
    if (this.isLoaded && versionOf(entry) === versionOf(this.base)) {
      this.rebase(entry);
    } else if (entry && this.isLoaded && textOf(bytesOf(entry.Value)) === this.field.loadedText()) {
      this.rebase(entry); // our own write, or a change of its lock: no value would be lost
    } else if (this.isEdited()) {
      this.showConflict(entry);
    } else {
      this.adopt(entry);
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
    this.field.loadBytes(bytesOf(entry && entry.Value));
    this.rebase(entry);
  }

  /** @param {Entry | null} theirs */
  showConflict(theirs) {
    fill(this.conflict, notice('warn', h('strong', {}, `Another client ${theirs ? 'changed' : 'deleted'} this key.`),
      diffView({ label: 'When you began editing', bytes: valueOf(this.base) },
        { label: theirs ? `Now, at index ${number(theirs.ModifyIndex)}` : 'Now', bytes: valueOf(theirs) }),
      div('buttons', button('Discard my changes', () => this.adopt(theirs)),
        button('Overwrite with mine', () => this.save(theirs)))));
  }

  /** @param {Entry | null} base */
  async save(base) {
    const [text, typed] = [this.field.text(), this.field.area.value];
    const fault = jsonFault(text);
    const message = h('input', { 'aria-label': 'Message', placeholder: 'Message (optional)', maxlength: '300', autofocus: true });
    if (await openDialog({ title: `Save ${visible(this.key)}?`, verb: fault ? 'Save anyway' : 'Save', size: 'wide' },
      fault && notice('warn', `This is not valid JSON: ${fault}`),
      diffView({ label: 'Current value', bytes: valueOf(base) }, { label: 'New value', bytes: new TextEncoder().encode(text) }),
      message)) {
      this.change(() => save(this.key, base, text, message.value), 'Saved', typed);
    }
  }

  /** @param {Entry | null} base */
  async remove(base) {
    if (await ask('Delete this key?', `${visible(this.key)} cannot be recovered after it is deleted.`, 'Delete')) {
      this.change(() => remove(this.key, base), 'Deleted', this.field.area.value);
    }
  }

  /** @param {() => Promise<boolean>} write @param {string} done @param {string} typed no longer unsaved once it is done */
  async change(write, done, typed) {
    if (this.isWriting) {
      return;
    }
    this.isWriting = true;
    try {
      const isDone = await write().finally(() => { this.isWriting = false; });
      this.field.loaded = isDone ? typed : this.field.loaded;
      toast(isDone ? done : `Not ${done.toLowerCase()}: the key has changed.`, isDone ? 'good' : 'warn');
      await this.refresh();
    } catch (error) {
      toast(explain(error), 'bad');
    }
  }
}
