'use strict';
const assert = require('assert');
const { company, openApp } = require('./company');

exports['broken and crashing apps come first among 90, and are in the Overview'] = async ({ page }) => {
  const { node, manager, apps } = await company();
  const [dead, flaky, broken] = ['search/prod', 'catalog/prod', 'mail/staging'].map((name) => apps[name]);
  await page.openWithToken(node, 'overview', manager);
  await page.sees('.problems .good');
  await node.put('agent/service/deregister/reviews-dev-1');
  await page.reload();
  await page.sees('.problems', '1 app has no instances: reviews/dev');
  await page.misses('.problems .good');
  await Promise.all(dead.ids.map((id) => dead.check(id, 'critical', 'exited with status 1')));
  await flaky.check(flaky.ids[2], 'critical', 'exited with status 7');
  await node.call('DELETE', `kv/${broken.key}?strict=false`);
  await page.sees('.affected', 'Broken (missing-layer).mail/staging');
  await page.sees('.problems .bad', 'search/prod: No healthy instance');
  await page.sees('.problems .warn', 'catalog/prod: 1 instance failing');
  await page.screenshot('apps-overview');
  await page.click('.problems a[href*=catalog]');
  await page.sees('.app-instances tbody tr:first-child', 'exited with status 7');
  assert.deepStrictEqual((await page.texts('.app-instances td')).slice(0, 3), ['catalog-prod-3', 'Failing', 'v1']);
  await page.press('a');
  await page.sees('.heading', '90 apps');
  assert.deepStrictEqual((await page.texts('.apps a')).slice(0, 4), ['mail/staging', 'search/prod', 'catalog/prod', 'billing-web/dev']);
  await page.portray('apps');
  await page.type('input', 'broken');
  await page.click('.apps tr:only-child a');
  await page.sees('.notice.bad', broken.key);
  await page.sees('.settings', 'db.staging.example');
  await page.screenshot('app-broken');
};

exports['settings keep their digits and link to their keys, which link back'] = async ({ page }) => {
  const { node } = await openApp(page, 'cart/prod');
  await page.sees('.settings td');
  const rows = await page.rows('.settings');
  assert.deepStrictEqual(rows['db.host'], ['"db.prod.example"', 'config/cart/prod.yaml', '"localhost" config/shared.yaml', 'Edit']);
  assert.deepStrictEqual(['rate', 'tenant', 'regions', 'debug'].map((path) => rows[path][0]), ['1.10', '9007199254740993', '["eu","us"]', 'Removed']);
  await page.portray('app-settings');
  await node.put('kv/secrets/cart/prod/log/level', 'info'); // the same value, so there is no new version
  await page.sees('.settings a', 'secrets/cart/prod/log/level');
  await page.click('.settings a', 'secrets/cart/prod/db/password');
  await page.sees('.users', 'Used by 1 app');
  await page.click('.users a', 'cart/prod');
  await page.click('.settings a', 'base.json');
  await page.sees('.users', 'Used by 3 apps');
  assert.deepStrictEqual(await page.texts('.users a'), ['cart/dev', 'cart/prod', 'cart/staging']);
  await page.screenshot('key-users');
  await page.open(node, 'keys?key=config/shared.yaml');
  await page.click('summary', 'Used by 90 apps');
  await page.click('.users a', 'shipping/dev');
  await page.sees('.settings', 'shipping/dev');
  await page.type('input', 'pool');
  await page.sees('.settings tr:only-child', 'db.pool');
};

exports['environments are side by side, with the differences first'] = async ({ page }) => {
  const { apps } = await openApp(page, 'cart/prod', 'environments');
  await page.sees('.caption', 'Differences in 4 of 9 settings');
  assert.deepStrictEqual(await page.texts('.environments th'), ['Setting', 'cart/prod', 'cart/dev', 'cart/staging']);
  await apps['cart/staging'].change(777);
  await page.sees('.environments a[href$="staging.yaml"]', '777');
  assert.deepStrictEqual(Object.entries(await page.rows('.environments')).slice(2, 5),
    [['db.pool', ['20', '2', '777']], ['debug', ['Not set', 'true', 'true']], ['db.port', ['5432', '5432', '5432']]]);
  await page.portray('app-environments');
};

exports['versions have their messages and diffs'] = async ({ page }) => {
  const { app } = await openApp(page, 'orders/dev', 'versions');
  await app.change('9007199254740992', 'Raise the pool');
  await app.change('9007199254740993\n  idle: 1\n  port: null', 'One more connection');
  await page.sees('.versions tbody tr:first-child', 'One more connection');
  assert.deepStrictEqual(await page.texts('.pair:not(.titles) > *'),
    ['', 'db.idle = 1', 'db.pool = 9007199254740992', 'db.pool = 9007199254740993', 'db.port = 5432', '']);
  await page.click('.versions button', 'v2');
  await page.sees('del', 'db.pool = 2');
  await page.portray('app-versions');
  await page.click('button', 'Compare with stable');
  await page.reload();
  await page.sees('del', '9007199254740993');
  await page.sees('ins', '9007199254740992');
};

exports['the editor names the app that a write would break, and warns before a deletion'] = async ({ page }) => {
  const { node, manager } = await company();
  await page.openWithToken(node, 'keys?key=config/identity/dev.yaml', manager);
  await page.type('textarea', 'a: 1\nmode: 0644\n');
  await page.save();
  await page.sees('.violation', 'would break identity/dev');
  await page.sees('.invalid', '0644');
  await page.click('.editor button', 'Delete');
  await page.sees('dialog .preview', 'Breaks 1 app');
};

exports['a deletion that would break an app needs a second confirmation'] = async ({ page, node }) => {
  await node.put('kv/needed/base.yaml', 'a: 1');
  await node.put('apps/definition/needy', { Layers: [{ Name: 'needed/base.yaml' }] });
  await node.get('app/needy');
  await page.open(node, 'keys?key=needed/base.yaml');
  for (const [verb, result, status] of [['Cancel', 'would break the app "needy"', 200], ['Proceed anyway', 'Deleted', 404]]) {
    await page.click('.editor button:enabled', 'Delete');
    await page.click('dialog button', 'Delete');
    await page.sees('dialog', 'needy would keep its last good version');
    await page.click('dialog button', verb);
    await page.sees('body', result);
    assert.strictEqual((await node.fetch('/v1/kv/needed/base.yaml')).status, status);
  }
  await node.fetch('/v1/apps/definition/needy', { method: 'DELETE' });
};

exports['the bar that follows a change does not revert an earlier write'] = async ({ page, node }) => {
  await node.put('kv/earlier/base.yaml', 'a: 1');
  await node.put('kv/earlier/own.yaml', 'b: 1');
  await node.put('apps/definition/earlier', { Layers: [{ Name: 'earlier/base.yaml' }, { Name: 'earlier/own.yaml' }] });
  await node.get('app/earlier');
  await node.fetch('/v1/kv/earlier/base.yaml?strict=false', { method: 'DELETE' });
  await node.get('app/earlier');
  await page.open(node, 'keys?key=earlier/own.yaml');
  await page.type('textarea', 'b: 2');
  await page.save();
  await page.sees('#follow', 'Broken');
  await page.click('#follow button', 'Revert');
  await page.sees('#toast', 'The cause is an earlier write');

  // Without a preview, the bar does not know which writes are earlier.
  await page.evaluate(`{
    const original = fetch;
    window.fetch = (url, options) => String(url).includes('apps/preview') ? Promise.reject(new Error('cut')) : original(url, options);
  }`);
  await page.type('textarea', 'b: 3');
  await page.save();
  await page.misses('#follow button:not([hidden])', 'Revert');
  await page.sees('#follow', 'Broken');
  await page.misses('#follow button:not([hidden])', 'Revert');
  await page.reload();
  await node.fetch('/v1/apps/definition/earlier', { method: 'DELETE' });
};

exports["a team's first page has its apps, services and keys"] = async ({ page }) => {
  const { node } = await company();
  const Rules = ['key "config/shared.yaml"', 'key_prefix "config/billing/"', 'key_prefix "secrets/billing/dev/"', 'key_prefix "secrets/billing/staging/"',
    'app_prefix "billing/"', 'service "billing-dev"', 'node_prefix ""'].map((rule) => `${rule} { policy = "read" }`).join('\n');
  await node.put('acl/policy', { Name: 'billing', Rules });
  await page.openWithToken(node, '', (await node.put('acl/token', { Policies: [{ Name: 'billing' }] })).SecretID);
  await page.sees('.links a');
  assert.deepStrictEqual(await page.texts('.apps a, .links a'), ['billing/dev', 'billing/prod', 'billing/staging', 'billing-dev', 'config/', 'secrets/']);
  assert.deepStrictEqual(await page.texts('.notice:is(.bad, .warn)'), []);
  await page.screenshot('team');
  await page.click('.apps a', 'billing/prod');
  await page.sees('.notice', 'Partial');
  await page.sees('.settings', 'db.prod.example');
  assert(!('db.password' in await page.rows('.settings')));
  await page.screenshot('app-partial');
  await page.click('.tabs a', 'Environments');
  await page.sees('.notice', 'This affects billing/prod.');
  assert.deepStrictEqual((await page.rows('.environments'))['db.password'], ['Unknown', '"dev-password"', '"staging-password"']);
  await page.click('.tabs a', 'Versions');
  await page.sees('.app-history .notice', 'Partial');
};

exports['settings that look like JSON structure or markup are shown exactly'] = async ({ page, node }) => {
  const [list, text] = ['[{"Value":1.50},[],"],}"]', JSON.stringify('"Value":<img src=x>\\')];
  await node.put('kv/tricky.json', `{"Value":${list},"a":{"b":{}},"a.b":${text},"<b>/~":0}`);
  await node.put('apps/definition/tricky', { Layers: [{ Name: 'tricky.json' }] });
  await page.open(node, 'apps?app=tricky');
  await page.sees('.settings td');
  assert.deepStrictEqual(await page.texts('.settings td:nth-child(-n+2)'), ['<b>/~', '0', 'Value', list, 'a.b', '{}', '"a.b"', text]);
  await page.open(node, 'apps?app=missing');
  await page.sees('.empty', 'App not found');
};
