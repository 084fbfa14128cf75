// Dialogs that create, edit and delete ACL tokens, policies and roles.
import { read, readJson, send, write } from './api.js';
import { ask, copy, openDialog, report, toast } from './dialog.js';
import { button, div, fill, h, labelled, notice, span } from './dom.js';
import { dateTime, visible } from './format.js';
import { ValueField } from './value.js';

export const KINDS = { tokens: 'token', policies: 'policy', roles: 'role' };
export const MANAGEMENT_ID = '00000000-0000-0000-0000-000000000001';
export const READ_ONLY_ID = '00000000-0000-0000-0000-000000000102';
export const ANONYMOUS_ID = '00000000-0000-0000-0000-000000000002';

/** @typedef {keyof typeof KINDS} Kind */
/** @typedef {{element: HTMLElement, read: () => object}} Field `read` returns the field's part of the request body */

/** @param {AclItem} item */
export const idOf = (item) => item.AccessorID || item.ID || '';

/** @param {AclItem} item */
export const nameOf = (item) => visible(item.Name || item.Description) || 'No description';

/** @param {AclItem} item */
function templatesOf({ TemplatedPolicies = [] }) {
  return TemplatedPolicies.map(({ TemplateName, TemplateVariables }) => (
    TemplateVariables ? `${TemplateName}: ${TemplateVariables.name}` : TemplateName));
}

/** @param {AclItem} item */
export function identitiesOf(item) {
  return [...(item.ServiceIdentities || []).map((one) => `service: ${one.ServiceName}`),
    ...(item.NodeIdentities || []).map((one) => `node: ${one.NodeName}`), ...templatesOf(item)];
}

/** @param {string} text */
const splitList = (text) => text.split(/[\s,]+/).filter(Boolean);

/**
 * An unchanged field is not sent, because a text input would drop line breaks from the stored value.
 * @param {string} label @param {string} value @param {(text: string) => object} parse @returns {Field}
 */
function textField(label, value, parse, placeholder = '') {
  const input = h('input', { name: label, value, placeholder, spellcheck: 'false', autocomplete: 'off', required: label === 'Name' });
  const initial = input.value;
  return { element: labelled(label, input), read: () => (input.value === initial ? {} : parse(input.value)) };
}

/** @param {'Policies' | 'Roles'} name @param {AclItem} item @returns {Promise<Field>} */
async function linksField(name, item) {
  /** @type {AclLink[]} */
  const all = await readJson(`acl/${name.toLowerCase()}`);
  const linked = new Set((item[name] || []).map(({ ID }) => ID));
  all.sort((a, b) => Number(linked.has(b.ID)) - Number(linked.has(a.ID)) || a.Name.localeCompare(b.Name));
  const boxes = all.map(({ ID }) => h('input', { type: 'checkbox', value: ID, checked: linked.has(ID) }));
  return {
    element: h('fieldset', {}, h('legend', {}, name), div('choices', all.length === 0 && span('muted', 'None exist yet.'),
      ...boxes.map((box, at) => h('label', {}, box, all[at].Name)))),
    read: () => ({ [name]: boxes.filter((box) => box.checked).map((box) => ({ ID: box.value })) }),
  };
}

/**
 * Existing identities keep their datacenters.
 * @param {AclItem} item @param {string} Datacenter
 */
function identityFields({ ServiceIdentities: services = [], NodeIdentities: nodes = [] }, Datacenter) {
  /** @template T @param {T[]} old @param {keyof T} name @param {string} text @param {object} defaults */
  const merge = (old, name, text, defaults) => [...new Set(splitList(text))].flatMap((wanted) => {
    const kept = old.filter((one) => String(one[name]) === wanted);
    return kept.length > 0 ? kept : [/** @type {T} */ ({ [name]: wanted, ...defaults })];
  });
  return [
    textField('Service identities', services.map((one) => one.ServiceName).join(', '),
      (text) => ({ ServiceIdentities: merge(services, 'ServiceName', text, {}) }), 'Service names, separated by commas'),
    textField('Node identities', nodes.map((one) => one.NodeName).join(', '),
      (text) => ({ NodeIdentities: merge(nodes, 'NodeName', text, { Datacenter }) }), 'Node names, separated by commas'),
  ];
}

/**
 * App identities are templated policies. The other templates, and the datacenters of existing identities, are kept.
 * @param {AclItem} item
 */
function appsField({ TemplatedPolicies: all = [] }) {
  const TemplateName = 'builtin/app';
  const names = all.map((one) => (one.TemplateName === TemplateName && one.TemplateVariables ? one.TemplateVariables.name : ''));
  return textField('App identities', names.filter(Boolean).join(', '), (text) => {
    const wanted = splitList(text);
    const added = wanted.filter((name) => !names.includes(name)).map((name) => ({ TemplateName, TemplateVariables: { name } }));
    return { TemplatedPolicies: [...all.filter((_, at) => !names[at] || wanted.includes(names[at])), ...added] };
  }, 'App names, separated by commas');
}

/** @param {AclItem} item @param {ValueField} rules @returns {Field[]} */
function policyFields(item, rules) {
  rules.loadBytes(new TextEncoder().encode(item.Rules || ''));
  rules.area.placeholder = 'key_prefix "app/" { policy = "read" }';
  rules.area.readOnly = rules.area.readOnly || item.ID === MANAGEMENT_ID || item.ID === READ_ONLY_ID;
  return [{ element: div('field', 'Rules', rules.element), read: () => (rules.isEdited() ? { Rules: rules.text() } : {}) },
    textField('Datacenters', (item.Datacenters || []).join(', '), (text) => ({ Datacenters: splitList(text) }), 'All')];
}

/** @param {Kind} kind @param {AclItem} item @param {string} datacenter @param {ValueField} rules */
async function fieldsOf(kind, item, datacenter, rules) {
  const name = textField('Name', item.Name || '', (Name) => ({ Name }));
  const description = textField('Description', item.Description, (Description) => ({ Description }));
  if (kind === 'policies') {
    return [name, description, ...policyFields(item, rules)];
  }
  const policies = await linksField('Policies', item);
  const identities = [...identityFields(item, datacenter), appsField(item)];
  if (kind === 'roles') {
    return [name, description, policies, ...identities];
  }
  const expiry = textField('Expires after', '', (ExpirationTTL) => ({ ExpirationTTL }), 'Never, or a duration such as 24h');
  return [description, policies, await linksField('Roles', item), ...identities, ...idOf(item) ? [] : [expiry]];
}

/** @param {AclItem} item */
function factsOf(item) {
  const facts = [idOf(item), item.CreateTime && `created ${dateTime(item.CreateTime)}`,
    item.ExpirationTime && `expires ${dateTime(item.ExpirationTime)}`, item.AuthMethod && `login with ${item.AuthMethod}`,
    ...templatesOf(item)];
  return div('tags', ...facts.map((fact) => fact && span('tag', fact)));
}

/**
 * The secret enters the document only when the user asks to see it.
 * @param {string} secret
 */
function showSecret(secret) {
  const mask = '•'.repeat(secret.length);
  const text = h('pre', { class: 'output secret' }, mask);
  const toggle = button('Show', () => {
    const isMasked = text.textContent === mask;
    fill(text, isMasked ? secret : mask);
    fill(toggle, isMasked ? 'Hide' : 'Show');
  });
  return openDialog({ title: 'Token created', verb: 'Done', canCancel: false },
    notice('warn', 'Copy the secret now. The cluster stores only its hash and cannot show it again.'),
    div('secret-row', text, button('Copy', () => copy(secret, 'the secret')), toggle));
}

/** @param {string} path @returns {Promise<AclItem>} */
async function readItem(path) {
  const response = await read(path);
  if (!response.ok) {
    throw new Error('Another client has deleted this object.');
  }
  return response.json();
}

/** @param {Kind} kind @param {string} id empty for a new object @param {string} datacenter */
export async function edit(kind, id, datacenter) {
  const path = `acl/${KINDS[kind]}${id && `/${id}`}`;
  const item = id ? await readItem(path) : { Description: '' };
  const rules = new ValueField(() => {}, 'Rules');
  const fields = await fieldsOf(kind, item, datacenter, rules);
  let secret = '';
  const submit = async () => {
    // The ACL API has no check-and-set. This check detects changes made while the dialog was open.
    if (id && (await readItem(path)).ModifyIndex !== item.ModifyIndex) {
      throw new Error(`Another client has changed this ${KINDS[kind]}. Close the dialog and open it again.`);
    }
    const body = JSON.stringify(Object.assign({}, item, ...fields.map((field) => field.read())));
    const response = await send('PUT', path, body).catch((error) => {
      rules.markLine(Number((/ACL rules: line (\d+)/.exec(error.message) || [])[1]));
      throw error;
    });
    secret = id ? '' : (await response.json()).SecretID;
  };
  const options = { title: `${id ? 'Edit' : 'New'} ${KINDS[kind]}`, verb: id ? 'Save' : 'Create', size: 'medium', submit };
  if (await openDialog(options, id && factsOf(item), ...fields.map((field) => field.element))) {
    return secret ? showSecret(secret) : toast(id ? 'Saved' : 'Created');
  }
}

/** @param {Kind} kind @param {AclItem & {isOwn: boolean}} item */
export async function remove(kind, item) {
  const effect = kind === 'tokens' ? `Clients that use "${nameOf(item)}" (${idOf(item)}) lose access immediately.`
    : `Tokens that use "${nameOf(item)}" lose its permissions immediately.`;
  if (await ask(`Delete this ${KINDS[kind]}?`, `${effect}${item.isOwn ? ' This page is using this token.' : ''}`, 'Delete')) {
    report(write('DELETE', `acl/${KINDS[kind]}/${idOf(item)}`), 'Deleted');
  }
}
