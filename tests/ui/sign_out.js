// What stays on the page when its token is cleared, replaced, deleted, narrowed or expired.
'use strict';
const assert = require('assert');
const { startSecured } = require('./cluster');
const { until } = require('./wait');

const MARKER = 'hunter2';

async function start() {
  const { node, manager } = await startSecured();
  await node.put('secret-prefix/vault/');
  await node.put('kv/vault/pin', `${MARKER}-old`);
  await node.put('kv/vault/pin', `${MARKER}-new`);
  await node.put('kv/left/a', MARKER);
  await node.put('apps/definition/shop', { Layers: [{ Name: 'left/' }] });
  await node.register('host', { ID: 'web', Service: MARKER });
  await node.lock(`jobs/${MARKER}`, 'holder'); // in a folder, or the list beside the editor would show the marker
  await node.fetch('/v1/apps/freeze/other', { method: 'PUT', headers: { ...node.headers, 'X-Raftkv-Message': 'Holiday' } });
  return { node, manager };
}

let started;

async function enter(page, secret) {
  await page.type('dialog input[type=password]', secret);
  await page.press('Enter');
}

async function signIn(page, fragment, fields = {}) {
  const site = await (started = started || start());
  const token = await site.node.put('acl/token', { Policies: [{ Name: 'global-management' }], ...fields });
  await page.open(site.node, fragment);
  await enter(page, token.SecretID);
  return { ...site, token };
}

const hasMarker = (page) => page.evaluate(
  `(document.body.innerHTML + [...document.querySelectorAll('textarea, input')].map((field) => field.value)).includes('${MARKER}')`);
const forgets = (page) => until('nothing is left on the page', async () => !await hasMarker(page));

async function editSecret(page) {
  const site = await signIn(page, 'keys?key=vault/pin&tab=history');
  await page.click('.reveal', 'Reveal');
  await page.sees('.diff', `${MARKER}-old`);
  await page.click('.tabs button', 'Value');
  await page.type('textarea', `${MARKER}-edited`);
  return site;
}

const SIGN_OUTS = {
  'Sign out': (page) => page.click('#sign-out'),
  'an empty token': (page) => page.click('#token').then(() => page.click('dialog button', 'Use token')),
};

for (const [name, signOut] of Object.entries(SIGN_OUTS)) {
  exports[`${name} discards a revealed secret, its history and its edit, and keeps the token valid`] = async ({ page }) => {
    const { token } = await editSecret(page);
    await page.sees('#freezes .notice');
    await signOut(page);
    await forgets(page);
    await page.sees('#sign-out[hidden]');
    await page.misses('#freezes .notice');
    assert.strictEqual(await page.evaluate('sessionStorage.getItem("raftkv-token")'), '');
    await (name === 'Sign out' || page.click('#token'));
    await enter(page, token.SecretID);
    await page.click('.reveal', 'Reveal');
    await page.sees('.code', `${MARKER}-new`);
  };
}

exports['Sign out works while the node cannot be reached'] = async ({ page }) => {
  await editSecret(page);
  await page.send('Network.setBlockedURLs', { urls: ['*/v1/*'] });
  await page.sees('#standing', 'Offline');
  await page.click('#sign-out');
  await forgets(page);
};

exports['a deleted token closes the dialog and hides the edit, which another token gets back after Reveal'] = async ({ page }) => {
  const { node, manager, token } = await editSecret(page);
  await page.press('Control+Enter');
  await page.sees('dialog .diff');
  await node.call('DELETE', `acl/token/${token.AccessorID}`);
  await forgets(page);
  await page.sees('dialog input[type=password]');
  await page.press('Enter');
  await page.misses('dialog');
  await page.click('#token');
  await enter(page, manager);
  await page.sees('.reveal', 'Reveal');
  assert(!await hasMarker(page));
  await page.click('.reveal');
  await page.sees('.code', `${MARKER}-edited`);
  await page.sees('.editor .primary:enabled');
  await page.click('.reveal', 'Hide');
  await forgets(page);
};

for (const fragment of ['apps?app=shop', 'services', 'locks', 'changes', 'nodes?node=host', 'keys?in=left/']) {
  exports[`a deleted token empties ${fragment}`] = async ({ page }) => {
    const { node, token } = await signIn(page, fragment);
    await page.sees('main', MARKER);
    await node.call('DELETE', `acl/token/${token.AccessorID}`);
    await forgets(page);
    await page.sees('dialog', 'does not know this token');
  };
}

exports['a token that loses its permission loses the open value'] = async ({ page }) => {
  const { node, token } = await editSecret(page);
  await node.put(`acl/token/${token.AccessorID}`, { Description: 'narrowed', Policies: [] });
  await forgets(page);
};

exports['a narrowed token empties a list that is only filtered'] = async ({ page }) => {
  const { node, token } = await signIn(page, 'changes');
  await node.put('acl/policy', { Name: 'other', Rules: 'key_prefix "other/" { policy = "read" }' });
  await node.put('kv/other/a', 'visible');
  await page.sees('main', 'other/a');
  await page.sees('main', MARKER);
  await until('the token is checked', () => page.requests.some((url) => url.includes('token/self')));
  await node.put(`acl/token/${token.AccessorID}`, { Description: 'narrowed', Policies: [{ Name: 'other' }] });
  await forgets(page);
};

const reads = (...prefixes) => prefixes.map((prefix) => `key_prefix "${prefix}" { policy = "read" }`).join('\n');

for (const [name, query] of [['watch', ''], ['changes', ''], ['compare', '?from=narrow/&to=wide/']]) {
  exports[`a narrowed policy empties ${name}, and another ACL change does not`] = async ({ page }) => {
    const { node } = await (started = started || start());
    const policy = await node.put('acl/policy', { Name: name, Rules: reads('narrow/', 'wide/') });
    await node.put(`kv/narrow/${MARKER}`, name);
    await signIn(page, name + query, { Policies: [{ ID: policy.ID }] });
    await until('the value is shown', () => node.put(`kv/narrow/${MARKER}`, String(Date.now())).then(() => hasMarker(page)));
    await node.put('kv/wide/newest', name);
    await page.evaluate('document.querySelector("main > :last-child").id = "first-view"');
    const checks = () => page.requests.filter((url) => url.includes('token/self')).length;
    const before = checks();
    await until('the token is checked', () => node.put('acl/token', {}).then(() => checks() > before + 1));
    await page.sees('#first-view', MARKER);
    await node.put(`acl/policy/${policy.ID}`, { Name: name, Rules: reads('wide/') });
    await forgets(page);
  };
}

// The responses are faked, because the write that removes an expired token would make the page reload its data.
exports['an expired token empties a page that has nothing to reload'] = async ({ page, browser }) => {
  await signIn(page, 'keys?in=left/', { ExpirationTTL: '1h' });
  await page.sees('main', MARKER);
  await until('the token is checked', () => page.requests.some((url) => url.includes('token/self')));
  browser.on(page.session, (method, { requestId }) => method === 'Fetch.requestPaused' && page.send('Fetch.fulfillRequest',
    { requestId, responseCode: 403, responseHeaders: [{ name: 'X-Raftkv-Error', value: 'token-not-found' }], body: btoa('ACL not found') }).catch(() => {}));
  await page.send('Fetch.enable', { patterns: ['acl/token/self', 'kv/', 'secret-prefixes'].map((path) => ({ urlPattern: `*/v1/${path}*` })) });
  await forgets(page);
};
