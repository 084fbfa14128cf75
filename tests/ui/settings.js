// Changing a setting: the search, the choice of a layer, the preview, and what follows the write.
'use strict';
const assert = require('assert');
const { startSecured } = require('./cluster');
const { startCompany } = require('./company');

const SHARED = 'config/shared.yaml';
const TEAMS = ['billing', 'cart', 'catalog', 'checkout', 'identity', 'mail', 'orders', 'reviews', 'search', 'shipping'];

async function start() {
  const company = await startCompany(TEAMS, ['staging', 'prod']);
  await company.node.put('secret-prefix/secrets/');
  return company;
}

let started;
async function open(page, fragment) {
  const company = await (started = started || start());
  await page.openWithToken(company.node, fragment, company.manager);
  return company;
}

// Opens the review of a new value. `layer` is a part of the layer's label; without it, the default stays.
async function review(page, path, value, layer) {
  await page.click(`[aria-label="Edit ${path}"]`);
  await page.type('dialog .field input', value);
  await (layer && page.click('dialog .targets label', layer));
  await page.click('dialog button', 'Review');
}

async function change(page, ...edit) {
  await review(page, ...edit);
  await page.click('dialog ~ dialog button', 'Save');
  await page.misses('dialog');
}

exports['with the keyboard alone, a setting is found, changed for production, followed to its failure and reverted'] = async ({ page }) => {
  const { node, apps } = await open(page, 'overview');
  const [app, shared] = [apps['checkout/prod'], await node.value(SHARED)];
  const own = await node.value(app.key);
  const look = async (name) => {
    await page.isAccessible();
    await page.screenshot(`setting-${name}`);
  };
  await page.sees('.problems');
  await page.press('a');
  await page.sees('.heading', '20 apps');
  await page.press('/', ...'level');
  await page.sees('.caption', '20 settings in 20 apps');
  await page.misses('.card:not([hidden]) .apps');
  await look('search');
  await page.tabTo('.matches a', app.name, 'ArrowDown');
  await page.press('Enter');
  await page.tabTo('[aria-label="Edit log.level"]');
  await look('app');
  await page.press('Enter');
  await page.sees('dialog .field input:focus');
  await page.press(...'wran');
  assert.deepStrictEqual(await page.texts('.targets label'), [`${SHARED} sourceShared: affects up to 20 apps`,
    'config/checkout/base.json Shared: affects up to 2 apps', `${app.key} Own layer: affects only this app`]);
  await look('edit');
  await page.press('Enter');
  await page.sees('dialog .reach', 'This affects 1 app with 4 instances.');
  assert.deepStrictEqual(await page.texts('.preview :is(.mono, li)'), ['log.level: "info" → "wran"', 'checkout/prod4 instancesRollout policy']);
  await page.press(...'Log less');
  await look('review');
  await page.press('Enter');
  await page.sees('#follow', 'Rolling out: checkout/prod');
  await page.sees('.rollout ins', 'log.level = "wran"');
  assert.deepStrictEqual([await node.value(app.key), await node.value(SHARED)], [`${own}log:\n  level: wran\n`, shared]);
  await look('rollout');
  await app.reject('unknown log level');
  await page.sees('#follow', 'Rollout failed: checkout/prod');
  await page.sees('.rollout .tag', 'log.level');
  await page.tabTo('.rollout button', 'Revert');
  await look('failed');
  await page.press('Enter');
  await page.sees('dialog strong', 'Log less');
  await page.tabTo('dialog button', 'Revert');
  await look('revert');
  await page.press('Enter');
  await node.holds(app.key, own);
  await page.misses('.rollout button', 'Revert');
  await page.misses('#follow section');
  await page.tabTo('.tabs a', 'Versions');
  await page.press('Enter');
  await page.sees('.app-history', 'No rollback: this version failed.');
  await look('versions');
  assert.strictEqual((await apps['checkout/staging'].status()).Version, 1);
  await app.follow();
};

exports['the save of a shared key previews its apps, and follows each of them'] = async ({ page }) => {
  const { node, apps } = await open(page, 'keys?key=config/cart/base.json');
  const app = apps['cart/prod'];
  await page.type('textarea', '{"rate": 2, "tenant": 9007199254740993, "db": {"pool": 7}, "debug": "false"}');
  await page.press('Control+Enter');
  await page.sees('dialog .reach', 'This affects 2 apps with 5 instances. 1 app has no rollout policy.');
  assert.deepStrictEqual(await page.texts('.preview :is(.mono, li)'),
    ['rate: 1.10 → 2', 'cart/prod4 instancesRollout policy', 'debug: true → "false"', 'rate: 1.10 → 2', 'cart/staging1 instanceNo policy: all at once']);
  await page.sees('dialog .notice.warn', 'debug');
  await page.isAccessible();
  await page.portray('save-preview');
  await page.press('Enter');
  await page.sees('#follow', 'Rolling out: cart/prodIn effect: cart/staging');
  await app.reject();
  await page.sees('#follow', 'Rollout failed: cart/prod');
  await page.sees('.conditions', 'Rollout failed.cart/prod');
  await page.isAccessible();
  await page.portray('save-failed');
  await page.click('#sections a', 'Services');
  await page.sees('.services');
  await page.click('#follow button', 'Revert');
  await page.sees('.preview', 'Changes 1 appdebug: "false" → true');
  await page.click('dialog button', 'Revert');
  await node.holds('config/cart/base.json', '{"rate": 1.10, "tenant": 9007199254740993}');
  await page.sees('#follow', 'In effect: cart/staging');
  await app.follow();
  await app.change(33); // a later rollout hides how the earlier one ended
  await page.open(node, 'apps?app=cart/prod&tab=versions&version=2');
  await page.sees('.versions .tag', 'never stable');
  await page.sees('.app-history', 'No rollback');
  await page.misses('button', 'Roll back to this version');
};

exports['a boolean takes on and off, and no other word'] = async ({ page }) => {
  const { node } = await open(page, 'apps?app=orders/staging');
  const key = 'config/orders/base.json';
  await review(page, 'debug', 'disabled', key);
  await page.sees('dialog .notice.bad', 'The setting is a boolean.');
  await page.type('dialog .field input', 'Off');
  await page.press('Enter');
  await page.click('dialog ~ dialog button', 'Save');
  await page.misses('dialog');
  assert.strictEqual(JSON.parse(await node.value(key)).debug, false);
};

exports['a setting is saved in its source only if that is as it was previewed'] = async ({ page }) => {
  const { node } = await open(page, 'apps?app=mail/staging');
  const key = 'config/mail/base.json';
  await review(page, 'tenant', '[1,', key);
  await page.sees('dialog .notice.bad', 'not valid JSON');
  await page.type('dialog .field input', '9007199254740995');
  await page.press('Enter');
  await page.sees('dialog .reach', 'This affects 2 apps');
  await node.put(`kv/${key}`, '{"rate": 1.20, "tenant": 1}');
  await page.press('Enter');
  await page.sees('dialog .notice.bad', 'the key has changed');
  await page.press('Escape');
  await page.misses('dialog ~ dialog');
  await page.click('dialog button', 'Review');
  await page.click('dialog label', 'Apply my change');
  await page.click('dialog button', 'Review');
  await page.sees('.preview', 'tenant: 1 → 9007199254740995');
  await page.press('Enter');
  await node.holds(key, '{"rate": 1.20, "tenant": 9007199254740995}');
};

for (const [place, key] of [['the same', 'own.yaml'], ['another', 'base.yaml']]) {
  exports[`the second editor of a setting is shown the first one's change in ${place} layer`] = async ({ page }) => {
    const { node, manager } = await startSecured();
    await Promise.all([node.put('kv/base.yaml', 'pool: 1\n'), node.put('kv/own.yaml', 'color: red\n')]);
    await node.put('apps/definition/shop', { Layers: [{ Name: 'base.yaml' }, { Name: 'own.yaml' }] });
    await page.openWithToken(node, 'apps?app=shop', manager);
    await page.click('[aria-label="Edit pool"]');
    await page.type('dialog .field input', '3');
    await page.click('dialog .targets label', 'own.yaml');
    await node.putAs(await node.authorToken('Dana'), key, 'pool: 2\n', 'More room');
    await page.click('dialog button', 'Review');
    await page.sees('dialog .notice.warn', `Another client changed ${key}`);
    await page.sees('dialog ins', 'pool: 2');
    await page.sees('dialog .attribution', 'Dana');
    await page.isAccessible();
    await page.screenshot('setting-conflict');
    assert(!await page.evaluate('document.querySelector("dialog form").checkValidity()'));
    await page.click('dialog label', 'Apply my change');
    await page.click('dialog button', 'Review');
    await page.sees('.preview', 'pool: 2 → 3');
    await page.click('dialog ~ dialog button', 'Save');
    await page.misses('dialog');
    assert.strictEqual((await node.get('app/shop')).pool, 3);
    await node.kill();
  };
}

exports['folders, missing layers, Spring files and secrets are edited in their own ways'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  const define = (name, Merge, ...layers) => node.put(`apps/definition/${name}`, { Merge, Layers: layers.map((Name) => ({ Name, Optional: true })) });
  await Promise.all([node.put('secret-prefix/vault/'), node.put('kv/all.env', 'MODE=a'), node.put('kv/own/db/url', 'one'), node.put('kv/vault/pin', 'hunter2'),
    node.put('kv/boot.yaml', 'spring.datasource:\n  url: one # primary\n')]);
  await Promise.all([define('a', 'patch', 'all.env', 'new.yaml', 'own/', 'vault/'), define('b', 'patch', 'all.env'), define('boot', 'spring', 'boot.yaml')]);
  await page.openWithToken(node, 'apps?app=a', manager);
  await page.click('[aria-label="Edit MODE"]');
  await page.sees('.targets', 'all.env');
  assert.deepStrictEqual(await page.texts('.targets .mono'), ['all.env', 'new.yaml', 'own/MODE']);
  await page.press('Escape');
  await page.misses('dialog');
  await change(page, 'MODE', 'é "b"');
  assert.deepStrictEqual(JSON.parse(await node.value('new.yaml')), { MODE: 'é "b"' });
  await page.sees('.settings a', 'new.yaml');
  await change(page, 'db.url', '"two"');
  assert.strictEqual(await node.value('own/db/url'), 'two');
  await page.misses('[aria-label="Edit pin"]');
  await page.click('.reveal');
  await review(page, 'pin', 'hunter3');
  await page.sees('.preview', 'pin: (secret) → (secret)');
  await page.press('Enter');
  await node.holds('vault/pin', 'hunter3');
  await page.misses('dialog');
  await page.open(node, 'apps?app=boot');
  await change(page, '\\"spring.datasource.url\\"', 'two');
  assert.strictEqual(await node.value('boot.yaml'), 'spring.datasource:\n  url: two # primary\n');
  await node.kill();
};

exports['flat files and one of several documents are edited in place'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  const files = { 'a.env': 'MODE=1 # c\n', data: '# c\ndb.url = 1\n', 'b.yaml': 'pool: 0\n---\npool: 1\n' };
  await Promise.all(Object.entries(files).map(([key, text]) => node.put(`kv/${key}`, text)));
  await node.put('apps/definition/shop', { Layers: [{ Name: 'a.env' }, { Name: 'data', Format: 'properties' }, { Name: 'b.yaml' }] });
  await page.openWithToken(node, 'apps?app=shop', manager);
  await change(page, 'MODE', '2');
  await change(page, 'db.url', '2');
  await review(page, 'pool', '2');
  await page.sees('dialog .notice.bad', '1 (line 1), 2 (line 3)');
  await page.type('dialog input[type=number]', '2');
  await page.click('dialog button', 'Review');
  await page.click('dialog ~ dialog button', 'Save');
  for (const [key, text] of Object.entries(files)) {
    await node.holds(key, text.replace('1', '2'));
  }
  await node.kill();
};

exports['the first setting of a new flat file is escaped'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  for (const [format, name, text] of [['env', 'PRICE', "PRICE='$A'\n"], ['properties', 'a:b', 'a\\:b=$A\n']]) {
    await node.put(`kv/${format}.json`, JSON.stringify({ [name]: 'old' }));
    await node.put(`apps/definition/${format}`, { Layers: [{ Name: `${format}.json` }, { Name: `new.${format}`, Optional: true }] });
    await (format === 'env' ? page.openWithToken(node, 'apps?app=env', manager) : page.open(node, `apps?app=${format}`));
    await change(page, name, '$A', `new.${format}`);
    await node.holds(`new.${format}`, text);
    await page.sees('.settings', '"$A"');
  }
  await node.kill();
};

exports['the choice of a folder says when a value would lose its type'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  await Promise.all([node.put('kv/base.yaml', '{pool: 20, hosts: [a], title: Shop}'), node.put('kv/own/color', 'blue')]);
  await node.put('apps/definition/shop', { Layers: [{ Name: 'base.yaml' }, { Name: 'own/' }] });
  await page.openWithToken(node, 'apps?app=shop', manager);
  for (const [path, keys] of [['pool', ['own/pool']], ['hosts', ['own/hosts']], ['title', []], ['color', []]]) {
    await page.click(`[aria-label="Edit ${path}"]`);
    await page.sees('.targets');
    assert.deepStrictEqual(await page.texts('.targets div:has(p) .mono'), keys);
    await (path === 'pool' && page.sees('.targets p', 'becomes a string').then(() => page.screenshot('setting-folder')));
    await page.press('Escape');
    await page.misses('dialog');
  }
  await node.kill();
};

exports['a token that cannot see all apps is not told that a layer is its own'] = async ({ page }) => {
  const { node } = await (started = started || start());
  await node.put('acl/policy', { Name: 'orders', Rules: 'key_prefix "config/" { policy = "read" }\napp "orders/prod" { policy = "read" }' });
  await page.openWithToken(node, 'apps?app=orders/prod', (await node.put('acl/token', { Policies: [{ Name: 'orders' }] })).SecretID);
  await review(page, 'rate', '3');
  await page.sees('.preview', 'Partial');
  await page.sees('dialog', 'Apps that your token cannot see may be affected too.');
  assert.deepStrictEqual(await page.texts('.targets .reach'), Array(2).fill('Affects this app, and perhaps apps that your token cannot see'));
  await page.press('Enter');
  await page.sees('dialog .notice.bad', 'Permission denied');
};

exports['the revert of nothing but a secret warns, and shows no value'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  await Promise.all([node.put('secret-prefix/vault/'), node.put('kv/vault/pin', 'revoked-one')]);
  await node.put('apps/definition/a', { Layers: [{ Name: 'vault/' }], Policy: { Steps: ['1'] } });
  await page.openWithToken(node, 'apps?app=a', manager);
  await page.sees('.settings', 'pin');
  await node.put('kv/vault/pin', 'hunter2');
  await page.sees('.rollout button', 'Abort');
  await node.put('apps/abort/a');
  await page.click('.rollout button', 'Revert');
  await page.sees('dialog .notice.warn', 'restore old secrets');
  assert(!/revoked-one|hunter2/.test((await page.texts('body')).join()));
  await node.kill();
};

exports['the search masks secrets without reading them'] = async ({ page }) => {
  await open(page, 'apps?q=password');
  await page.sees('.caption', '20 settings in 20 apps');
  assert.deepStrictEqual([...new Set(await page.texts('.matches td:nth-child(3)'))], ['(secret)']);
  assert(!page.requests.some((url) => /v1\/(app|kv)\//.test(url)));
  await page.portray('setting-search-secret');
};
