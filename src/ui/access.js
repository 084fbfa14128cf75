// The Access section: lists of ACL tokens, policies and roles.
import { ANONYMOUS_ID, edit, identitiesOf, idOf, KINDS, MANAGEMENT_ID, nameOf, READ_ONLY_ID, remove } from './access_forms.js';
import { hasStatus, isDenied, messageOf, read, readJson } from './api.js';
import { askToken, explain, toast } from './dialog.js';
import { button, div, emptyState, fill, h, heading, span } from './dom.js';
import { count, dateTime, matches, visible } from './format.js';
import { Table } from './table.js';
import { linkTo, parameter, searchBox } from './url.js';

/** @typedef {import('./access_forms.js').Kind} Kind */
/** @typedef {AclItem & {isOwn: boolean}} Row */

const COLUMNS = {
  tokens: ['Token', 'Accessor ID', 'Permissions', 'Expires', 'Actions'],
  policies: ['Policy', 'Description', 'Datacenters', 'Actions'],
  roles: ['Role', 'Description', 'Permissions', 'Actions'],
};

/** @param {AclItem} item */
function permissionsOf(item) {
  /** @param {Kind} tab @param {AclLink[]} links */
  const linked = (tab, links = []) => links.map(({ ID, Name }) =>
    h('a', { class: 'tag accent', href: linkTo('access', { tab, q: ID }) }, `${tab === 'roles' ? 'role: ' : ''}${Name}`));
  const all = [...linked('policies', item.Policies), ...linked('roles', item.Roles),
    ...identitiesOf(item).map((label) => span('tag', label))];
  return all.length > 0 ? div('tags', ...all) : span('muted', 'None');
}

/** @param {Kind} kind @param {Row} item @param {() => unknown} open */
function cellsOf(kind, item, open) {
  const name = div('tags', h('button', { class: 'title', click: open }, nameOf(item)), item.isOwn && span('tag', 'your token'));
  const isBuiltIn = [ANONYMOUS_ID, MANAGEMENT_ID, READ_ONLY_ID].includes(idOf(item));
  const actions = div('actions', button('Edit', open, 'quiet'), !isBuiltIn && button('Delete', () => remove(kind, item), 'quiet'));
  if (kind === 'tokens') {
    return [name, span('mono', idOf(item)), permissionsOf(item),
      item.ExpirationTime ? dateTime(item.ExpirationTime) : span('muted', 'Never'), actions];
  }
  return [name, visible(item.Description),
    kind === 'roles' ? permissionsOf(item) : visible((item.Datacenters || []).join(', ')) || span('muted', 'All'), actions];
}

/** @param {AclItem} item */
function textsOf(item) {
  const links = [...item.Policies || [], ...item.Roles || []];
  return [idOf(item), item.Name || '', item.Description, ...links.map(({ Name }) => Name), ...identitiesOf(item)];
}

/** @param {unknown} error */
function unavailable(error) {
  if (hasStatus(error, 401)) {
    return emptyState('ACLs are off', 'Every client can read and change everything. To enable ACLs, set ',
      h('code', {}, 'acl = on'), ' on every node and run ', h('code', {}, 'raftkv acl bootstrap'), '.');
  }
  if (!isDenied(error)) {
    throw error;
  }
  return emptyState('Permission denied', 'This section needs a token with ', h('code', {}, 'acl = "read"'), '.',
    h('p', {}, messageOf(error)), button('Enter a token', () => askToken()));
}

export class Access {
  constructor() {
    /** @type {Kind} */
    this.kind = 'tokens';
    /** @type {Row[] | null} */
    this.items = null;
    this.datacenter = '';
    this.summary = span('muted');
    this.search = searchBox('Find by name, ID or policy', () => this.show());
    this.create = button('', () => this.open(''));
    this.tabs = h('nav', { class: 'tabs', 'aria-label': 'ACL objects' });
    this.table = this.newTable();
    this.body = div('');
    this.element = div('', heading('Access', this.summary, this.search, this.create), this.tabs, this.body);
  }

  /** @returns {Table<Row>} */
  newTable() {
    const { kind } = this;
    const cells = (/** @type {Row} */ item) => cellsOf(kind, item, () => this.open(idOf(item)));
    return new Table(kind, COLUMNS[kind], (/** @type {Row} */ item) => idOf(item), cells);
  }

  navigate() {
    const kinds = /** @type {Kind[]} */ (Object.keys(KINDS));
    this.kind = kinds.find((kind) => kind === parameter('tab')) || 'tokens';
    this.items = null;
    this.table = this.newTable();
    this.body.replaceChildren(this.table.element);
    fill(this.summary);
    fill(this.create, `New ${KINDS[this.kind]}`);
    if (!this.tabs.firstChild) {
      this.tabs.append(...kinds.map((tab) => h('a', { href: linkTo('access', { tab }) }, tab[0].toUpperCase() + tab.slice(1))));
    }
    kinds.forEach((kind, at) => this.tabs.children[at].setAttribute('aria-current', String(kind === this.kind)));
  }

  /** @param {string} id empty for a new object */
  open(id) {
    edit(this.kind, id, this.datacenter).catch((error) => toast(explain(error), 'bad'));
  }

  /** @param {NodeStatus} node @param {boolean} changed */
  async refresh(node, changed) {
    this.datacenter = node.datacenter;
    if (!changed) {
      return;
    }
    try {
      await this.load();
    } catch (error) {
      this.items = null;
      fill(this.body, unavailable(error));
      fill(this.summary);
    }
    this.search.hidden = this.create.hidden = this.tabs.hidden = !this.body.contains(this.table.element);
  }

  async load() {
    const { kind } = this;
    /** @type {[AclItem[], Partial<AclItem>]} */
    const [items, own] = await Promise.all([readJson(`acl/${kind}`),
      kind === 'tokens' ? read('acl/token/self').then((response) => response.json()).catch(() => ({})) : {}]);
    if (kind === this.kind) {
      this.items = items.map((item) => ({ ...item, isOwn: idOf(item) === own.AccessorID }))
        .sort((a, b) => nameOf(a).localeCompare(nameOf(b)));
      if (!this.body.contains(this.table.element)) {
        this.body.replaceChildren(this.table.element);
      }
      this.show();
    }
  }

  show() {
    if (this.items) {
      const found = this.items.filter((item) => matches(this.search.value, textsOf(item)));
      fill(this.summary, count(found.length, KINDS[this.kind], this.kind));
      this.table.show(found, this.search.value ? `No ${KINDS[this.kind]} matches.` : `There are no ${this.kind}.`);
    }
  }
}
