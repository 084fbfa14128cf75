// The Keys section: one page of a folder or search, beside the open key. Only that page is kept in memory.
import { hasStatus, noneText } from './api.js';
import { deleteFolder } from './deletion.js';
import { explain, openDialog, STAY_OPEN, toast } from './dialog.js';
import { button, div, fill, h, heading, notice, span } from './dom.js';
import { Editor } from './editor.js';
import { count, visible } from './format.js';
import { listFolder, pathOf, readPreviews, search } from './kv.js';
import { Table } from './table.js';
import { folderCrumbs, folderLink, keyLink, linkTo, parameter, searchBox } from './url.js';

/** @param {{name: string, folder: string, query: string, isOpen: boolean, value?: string}} row */
function cellsOf({ name, folder, query, isOpen, value }) {
  const isFolder = name.endsWith('/') && name !== folder;
  return [h('a', { class: isFolder ? 'mono folder' : 'mono', 'aria-current': String(isOpen),
    href: isFolder ? folderLink(name) : keyLink(name, { in: folder, q: query }) },
  span('', visible(name.slice(folder.length)) || '(this folder)'), value && span('clip muted', visible(value)))];
}

export class Keys {
  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.folder = '';
    this.query = '';
    this.starts = ['']; // start positions of the pages up to the current one
    /** @type {import('./kv.js').Page} */
    this.page = { names: [], next: '' };
    /** @type {Map<string, string>} */
    this.values = new Map();
    this.valuesOf = ''; // identifies the page and index that the values belong to
    this.valuesNote = div('muted');
    this.load = 0; // results of superseded loads are ignored
    this.isLive = true; // a search of several requests is not repeated at each change
    /** @type {Editor | null} */
    this.editor = null;
    this.crumbs = h('nav', { class: 'muted', 'aria-label': 'Folder' });
    this.search = searchBox('Search in this folder', () => this.turn(['']));
    this.table = new Table('keys', ['Name'], ({ name }) => name, cellsOf);
    this.note = span('muted');
    this.previous = button('Previous', () => this.turn(this.starts.slice(0, -1)));
    this.next = button('Next', () => this.turn([...this.starts, this.page.next]));
    this.detail = div('detail');
    this.changes = h('a', { class: 'button' }, 'Recent changes');
    this.compare = h('a', { class: 'button' }, 'Compare');
    this.sizes = h('a', { class: 'button' }, 'Sizes');
    this.isDeleting = false;
    this.deleteButton = button('Delete folder', () => this.removeFolder());
    this.element = div('', heading('Keys', this.crumbs, this.search, this.changes, this.compare, this.sizes,
      this.deleteButton, button('New key', () => this.create())),
      div('split', div('', this.table.element, div('buttons pager', this.note, this.previous, this.next), this.valuesNote), this.detail));
    signal.addEventListener('abort', () => this.load++);
  }

  navigate() {
    const [folder, key] = [parameter('in'), parameter('key')];
    this.editor = key ? new Editor(key) : null;
    this.detail.replaceChildren(this.editor ? this.editor.element : div('blank', 'Choose a key to see and edit its value.'));
    this.changes.href = linkTo('changes', { prefix: folder });
    this.compare.href = linkTo('compare', { from: folder });
    this.sizes.href = linkTo('sizes', { in: folder });
    this.deleteButton.hidden = !folder.endsWith('/');
    fill(this.crumbs, ...folderCrumbs(folder, folderLink));
    if (folder !== this.folder || this.search.value !== this.query) {
      this.folder = folder;
      this.turn(['']);
    } else if (this.page.names.length > 0) {
      this.show(this.page, '');
    }
    if (this.editor) {
      this.editor.element.focus();
    }
  }

  hasUnsaved() {
    return this.editor !== null && this.editor.isEdited();
  }

  keepEdit() {
    if (this.editor) {
      this.editor.keepEdit();
    }
  }

  /** @param {NodeStatus} _node @param {boolean} changed */
  async refresh(_node, changed) {
    if (changed) {
      await Promise.all([this.isLive && this.list(), this.editor && this.editor.refresh()]);
    }
  }

  /** @param {string[]} starts */
  turn(starts) {
    this.query = this.search.value;
    this.starts = starts.length > 0 ? starts : [''];
    this.table.element.scrollTop = 0;
    this.list().catch((error) => this.show({ names: [], next: '' }, explain(error)));
  }

  async list() {
    const load = ++this.load;
    const after = this.starts[this.starts.length - 1];
    this.isLive = !this.search.value;
    if (this.search.value) {
      return this.scan(load, after);
    }
    const page = await listFolder(this.folder, after);
    await this.loadValues(load, page);
    if (load === this.load) {
      fill(this.note, after || page.next ? `Page ${this.starts.length}` : count(page.names.length, 'item'));
      this.show(page, noneText('This folder is empty.', 'keys in this folder', pathOf(this.folder)));
    }
  }

  /** @param {number} load @param {string} after */
  async scan(load, after) {
    let requests = 0;
    for await (const page of search(this.folder, after, this.search.value)) {
      await (page.isDone && this.loadValues(load, page));
      if (load !== this.load) {
        return;
      }
      fill(this.note, `${page.isDone ? 'Searched' : 'Searching…'} ${count(page.scanned, 'key')}`);
      this.show(page, page.isDone ? 'No key matches.' : 'Searching…');
      this.isLive = ++requests === 1 && page.isDone;
    }
  }

  /**
   * The names stay usable if the values cannot be read.
   * @param {number} load @param {import('./kv.js').Page} page
   */
  async loadValues(load, page) {
    const id = JSON.stringify(page);
    if (id === this.valuesOf || load !== this.load) {
      return;
    }
    const values = await readPreviews(page.names.filter((name) => !/^\/|\/$/.test(name))).catch((error) => error);
    if (load === this.load) {
      const [isRead, isTooLarge] = [values instanceof Map, hasStatus(values, 409) || hasStatus(values, 413)];
      this.values = isRead ? values : new Map();
      this.valuesOf = isRead || isTooLarge ? id : '';
      fill(this.valuesNote, !isRead && `The values ${isTooLarge ? 'are too large to list' : 'could not be read'}.`);
    }
  }

  /** @param {import('./kv.js').Page} page @param {string} empty */
  show(page, empty) {
    const open = this.editor && this.editor.key;
    this.page = page;
    this.table.show(page.names.map((name) =>
      ({ name, value: this.values.get(name), folder: this.folder, query: this.query, isOpen: name === open })), empty);
    this.previous.disabled = this.starts.length === 1;
    this.next.disabled = !page.next;
    this.previous.hidden = this.next.hidden = this.previous.disabled && this.next.disabled;
  }

  async removeFolder() {
    if (!this.isDeleting) { // the dialog opens only after several requests
      this.isDeleting = true;
      await deleteFolder(this.folder).catch((error) => toast(explain(error), 'bad'));
      this.isDeleting = false;
    }
  }

  async create() {
    const name = h('input', { 'aria-label': 'Name', class: 'mono', required: true, spellcheck: 'false' });
    const existing = h('div', { class: 'failure', role: 'alert' });
    name.value = this.folder;
    const submit = async () => {
      const key = name.value.replace(/^\/+/, '');
      fill(existing);
      if (!key) {
        throw new Error('The name must have more than slashes.');
      }
      if (/(^|\/)\s|\s(\/|$)/.test(key)) {
        throw new Error('The name, or a folder in it, begins or ends with a space. Remove that space.');
      }
      // A listing reads no secret. If it fails, the editor still shows an existing value.
      if (await listFolder(key, '').then(({ names }) => names.includes(key), () => false)) {
        fill(existing, notice('warn', 'This key exists already. ',
          h('a', { href: keyLink(key), click: ({ target }) => target.closest('dialog').close() }, 'Open it')));
        return STAY_OPEN;
      }
      location.hash = keyLink(key);
    };
    await openDialog({ title: 'New key', verb: 'Continue', submit }, h('p', {}, 'Enter the full key name. Slashes separate folders.'), name, existing);
  }
}
