// The Overview during an incident. These cases have their own 90 apps, because they change the layer that all share.
'use strict';
const assert = require('assert');
const { startCompany } = require('./company');

const SHARED = 'config/shared.yaml';
let started;

async function openOverview(page, Rules) {
  const company = await (started = started || startCompany());
  const { node, manager } = company;
  const policy = Rules && await node.put('acl/policy', { Name: `policy-${Date.now()}`, Rules });
  await page.openWithToken(node, 'overview', policy ? (await node.put('acl/token', { Policies: [{ ID: policy.ID }] })).SecretID : manager);
  return company;
}

// The canary exits with the newest version, or the only instance of an app without a policy.
async function crash(app) {
  const { Policy, Instances, Rollout, VersionID } = await app.status();
  const { ID, AppliedID } = Policy ? await app.canary() : Instances[0];
  await app.report(ID, { Applied: AppliedID, Rejected: Policy ? Rollout.VersionID : VersionID, Reason: 'exited' });
}

const setOperation = (Key, text) => ({ KV: { Verb: 'set', Key, Value: Buffer.from(text).toString('base64') } });

exports['a typo in the layer of 90 apps is one cause, which one button reverts'] = async ({ page }) => {
  const { node, apps } = await openOverview(page);
  const good = await node.value(SHARED);
  await node.putAs(await node.authorToken('Platform team'), SHARED, good.replace('level: info', 'level: wran'), 'Log less');
  await page.sees('.problems', '30 apps: Rolling out');
  await Promise.all(Object.values(apps).map(crash));
  await page.sees('.cause h2', 'One change affects 90 apps');
  await page.sees('.cause .author', 'Platform team');
  await page.sees('.cause ins', 'level: wran');
  await page.misses('.problems .notice');
  page.requests.splice(0);
  await page.reload();
  await page.sees('.cause del', 'level: info');
  assert.strictEqual(page.requests.filter((url) => /v1\/(kv|app|apps\/status)\//.test(url)).length, 2);
  await page.portray('cause');
  await page.click('.cause button', '54 more');
  assert.strictEqual((await page.texts('.affected a')).length, 66);
  await page.click('.cause button', 'Revert');
  await page.sees('dialog ins', 'level: info');
  await page.screenshot('cause-revert');
  await page.click('dialog button', 'Revert');
  await node.holds(SHARED, good);
  await Promise.all(Object.values(apps).map((app) => app.follow()));
  await page.sees('.problems .good');
  await page.misses('.cause');
};

exports['several causes are apart, and a revert undoes neither later nor unrelated writes'] = async ({ page }) => {
  const { node, apps } = await openOverview(page);
  const [cart, mail, secret] = [apps['cart/prod'], apps['mail/prod'], 'secrets/cart/prod/db/password'];
  const good = await node.value(cart.key);
  await node.put('secret-prefix/secrets/');
  await node.put('txn', [...['a/early', 'a/late', 'a/new'].map((key) => setOperation(key, 'sync')),
    setOperation(cart.key, good.replace('20', '0')), setOperation(secret, 'hunter2')]);
  await mail.change(-1, '<b>Shrink</b> the pool');
  await Promise.all([crash(cart), crash(mail), node.put('kv/a/early', 'later'), node.put('kv/a/unrelated', 'later')]);
  await page.sees('.cause:first-child strong', '<b>Shrink</b>');
  await page.sees('.cause + .cause ins', 'pool: 0');
  await page.sees('.cause + .cause', 'The value is secret');
  await page.sees('.cause summary', 'a/early has changed again');
  assert(!page.requests.some((url) => url.includes('password')));
  await page.portray('causes');
  await page.click('.cause + .cause button', 'Revert');
  await page.sees('dialog', '1 key to skip');
  await page.screenshot('cause-revert-keys');
  await node.put('kv/a/late', 'later');
  await page.click('dialog button', 'Revert');
  await page.sees('#toast', 'Reverted 3 of 4 keys');
  assert.deepStrictEqual(await Promise.all([cart.key, secret, 'a/new', 'a/early', 'a/late', 'a/unrelated'].map((key) => node.value(key))),
    [good, 'prod-password', null, 'later', 'later', 'later']);
  await page.misses('.cause + .cause');
  await page.click('.cause button', 'Revert');
  await page.sees('dialog .diff');
  const edited = `${await node.value(mail.key)}# under investigation\n`;
  await node.put(`kv/${mail.key}`, edited);
  await page.click('dialog button', 'Revert');
  await page.sees('dialog .notice.bad', 'Nothing was reverted');
  await page.sees('.cause summary', 'has changed again');
  await page.misses('.cause button', 'Revert');
  assert.strictEqual(await node.value(mail.key), edited);
  await mail.change(20);
};

exports['a write can still be reverted after a sync has adopted its value'] = async ({ page }) => {
  const { node, apps: { 'search/prod': app } } = await openOverview(page);
  const good = await node.value(app.key);
  await app.change(0);
  const { KV } = setOperation(app.key, await node.value(app.key));
  await node.put('txn', [{ KV: { ...KV, Flags: 1 } }, { KV }]); // as `kv sync` writes it
  await crash(app);
  await page.click('.cause button', 'Revert');
  await page.click('dialog button', 'Revert');
  await node.holds(app.key, good);
  await app.follow();
  await page.misses('.cause');
};

exports['a cause hides its author and keys from a token that cannot read them'] = async ({ page }) => {
  const { apps: { 'orders/prod': app } } = await openOverview(page, 'app_prefix "orders/" { policy = "read" }');
  await app.change(0, 'Confidential');
  await crash(app);
  await page.sees('.cause', 'No keys can be shown');
  await page.sees('.affected a', app.name);
  await page.misses('.cause :is(button, strong, .author, details)');
  await app.change(20);
};

exports['apps wait for their pilot, are listed under its failure, and can be promoted past it'] = async ({ page }) => {
  const { node, apps: { 'billing/prod': pilot, ...others } } = await openOverview(page);
  const good = await node.value(SHARED);
  await Promise.all(Object.values(others).map(async (app) => {
    const { Layers, Policy } = await app.status();
    await node.put(`apps/definition/${app.name}`, { Layers, Policy, After: pilot.name });
    await app.pool();
  }));
  await node.put(`kv/${SHARED}`, good.replace('5432', '543'));
  await page.sees('.problems', '89 apps: Waits for billing/prod');
  await crash(pilot);
  await page.sees('.cause h2', '90 apps');
  await page.sees('.affected', 'and 83 more');
  assert.deepStrictEqual(await page.texts('.affected .state'), ['Rollout failed.', 'Held back by billing/prod.']);
  await page.screenshot('cause-pilot');
  await page.click('.affected a', 'billing-web/prod');
  await page.sees('.gate .tag', 'db.port');
  await page.sees('.policy', 'after billing/prod');
  await page.portray('gate');
  await page.click('.gate button');
  await page.click('dialog button', 'Promote');
  await page.sees('.rollout ins', 'db.port = 543');
  await node.put(`kv/${SHARED}`, good);
};

exports['a cause has its author without a history, and a healthy app is not listed'] = async ({ page }) => {
  const { node, manager, apps } = await openOverview(page);
  await node.put('history/config', { Enabled: false });
  await node.putAs(manager, 'config/search/base.json', '{"rate": 0}', 'Stop indexing');
  await Promise.all(['search/prod', 'search/dev'].map((name) => crash(apps[name])));
  await page.sees('.cause h2', '2 apps');
  await page.sees('.cause strong', 'Stop indexing');
  await page.misses('.cause button');
  await page.screenshot('cause-without-history');
  await node.kill();
};
