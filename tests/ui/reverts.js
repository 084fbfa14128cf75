// The Revert buttons after more than one failed change.
'use strict';
const assert = require('assert');
const { startCompany } = require('./company');
const { until } = require('./wait');

let started;

async function failedApp(service) {
  const company = await (started = started || startCompany(['cart', 'mail', 'search', 'orders', 'billing', 'reviews'], ['prod']));
  const app = company.apps[`${service}/prod`];
  const good = await company.node.value(app.key);
  await app.change(0);
  await fail(app);
  return { ...company, app, good };
}

// Fails rollouts until the settings are held back. Several changes can take several rollouts.
async function fail(app, heldCount = 1) {
  await app.pool();
  await until('the candidate is withdrawn', async () => {
    const { Rollout, Instances, Version, VersionID, HeldBack } = await app.status();
    const canary = Instances.find(({ Chosen }) => Chosen);
    if (canary && Rollout.State === 'running') {
      await app.report(canary.ID, { Applied: VersionID, Rejected: Rollout.VersionID, Reason: 'exited' });
    }
    return Rollout.State === 'failed' && HeldBack.length === heldCount && Instances.every(({ Target }) => Target === Version);
  });
  await app.follow();
}

async function confirm(page) {
  await page.sees('dialog .preview');
  await page.misses('dialog', 'another rollout');
  await page.click('dialog button', 'Revert');
}

for (const [place, service, fragment, selector] of [["the app's page", 'cart', 'apps?app=cart/prod', '.rollout'], ['the Overview', 'mail', 'overview', '.cause']]) {
  exports[`after two failed changes, Revert in ${place} restores the stable value`] = async ({ page }) => {
    const { node, manager, app, good } = await failedApp(service);
    await app.change(-1);
    await fail(app);
    const { Revert, RevertSteps } = await app.status();
    assert.deepStrictEqual(Revert, RevertSteps.map(({ Key, To }) => `raftkv kv revert ${Key} --to ${To}`));
    await page.openWithToken(node, fragment, manager);
    await page.click(`${selector} button.danger`, 'Revert');
    await page.sees('dialog ins', 'pool: 20');
    await confirm(page);
    await node.holds(app.key, good);
  };
}

exports['after two failed changes, Revert in the bar of the second restores the stable value'] = async ({ page }) => {
  const { node, manager, app, good } = await failedApp('search');
  await page.openWithToken(node, `keys?key=${app.key}`, manager);
  await page.type('textarea', good.replace('20', '-1'));
  await page.save();
  await page.sees('#follow', 'Rolling out');
  await fail(app);
  await page.click('#follow button:not([hidden])', 'Revert');
  await confirm(page);
  await node.holds(app.key, good);
};

for (const [service, isNarrow] of [['orders', false], ['billing', true]]) {
  exports[`an app's Revert covers every layer that its commands name${isNarrow ? ', without access to their common folder' : ', in one write'}`] = async ({ page }) => {
    const { node, manager, app, good } = await failedApp(service);
    const added = `secrets/${app.name}/db/user`;
    await node.put(`kv/${added}`, 'nobody');
    await fail(app, 2);
    await node.put('acl/policy', { Name: service, Rules: `key_prefix "config/" { policy = "write" } key_prefix "secrets/" { policy = "write" }` });
    await page.openWithToken(node, `apps?app=${app.name}`, isNarrow ? (await node.put('acl/token', { Policies: [{ Name: service }] })).SecretID : manager);
    await page.click('.rollout button.danger', 'Revert');
    await confirm(page);
    await page.sees('#toast', 'Reverted 2 keys');
    assert.deepStrictEqual([await node.value(app.key), await node.value(added)], [good, null]);
    const [first, second] = await node.get('kv/?history&recurse&limit=2');
    assert.strictEqual(first.Index === second.Index, !isNarrow);
  };
}

exports['a revert that no command backs warns if it starts another rollout'] = async ({ page }) => {
  const { node, manager, app } = await failedApp('reviews');
  await node.put('kv/config/reviews/base.json', '{"rate": 2}');
  await app.pool();
  await node.put(`apps/promote/${app.name}?all`);
  await until('all instances have switched', async () => {
    await app.follow();
    const { Instances, Version } = await app.status();
    return Instances.every(({ Applied }) => Applied === Version);
  });
  await app.change(-1);
  await fail(app);
  assert.deepStrictEqual((await app.status()).Revert, []);
  await page.openWithToken(node, `apps?app=${app.name}`, manager);
  await page.click('.rollout button.danger', 'Revert');
  await page.sees('dialog .notice.warn', 'may have failed before');
  await node.kill();
};
