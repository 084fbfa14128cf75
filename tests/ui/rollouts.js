'use strict';
const assert = require('assert');
const { execFileSync } = require('child_process');
const { openApp, startCompany } = require('./company');

async function act(page, verb) {
  await page.click('.rollout button', verb);
  await page.click('dialog button', verb);
  await page.misses('dialog');
}

exports['a rollout shows its steps, instances and diff live, and is promoted at its pause'] = async ({ page }) => {
  const { app } = await openApp(page, 'checkout/prod', 'instances');
  await page.sees('.app-instances td');
  await app.change(40);
  const { ID } = await app.canary();
  await page.sees('.app-instances tbody tr:first-child', `${ID}Passingv1 → v2Switching`);
  await page.sees('.steps [aria-current]', '1 instance for 1s 0 of 1 ready');
  assert.deepStrictEqual(await page.texts('del, ins'), ['db.pool = 20', 'db.pool = 40']);
  await app.followUntil('paused');
  await page.sees('.steps [aria-current]', 'pause');
  await page.sees('.rollout p', 'raftkv app promote checkout/prod');
  await page.sees('.wait.notice', 'Waiting for a person');
  await page.sees('.rollout', `Chose ${ID} on`);
  await page.portray('rollout');
  await page.click('.heading button', 'Roll back');
  await page.sees('dialog .diff');
  assert.deepStrictEqual(await page.texts('dialog [data-line]'), ['db.pool = 40', 'db.pool = 20']);
  await page.press('Escape');
  await act(page, 'Promote');
  await page.sees('.steps [aria-current]', '50%');
  await page.screenshot('rollout-running');
  assert.strictEqual(await app.pool(), 20);
  await act(page, 'Promote to all');
  await page.sees('.rollout h2', 'Rolled out: version 2');
  assert.strictEqual(await app.pool(), 40);
};

exports['a failed rollout is explained and retried, and an abort affects only the version on display'] = async ({ page }) => {
  const { node, app } = await openApp(page, 'shipping/prod', 'instances');
  await app.change(0);
  const { ID, AppliedID } = await app.canary();
  await app.report(ID, { Applied: AppliedID, Rejected: (await app.status()).Rollout.VersionID, Reason: 'exited', Detail: 'pool must be positive' });
  await page.sees('.rollout h2', 'Rollout failed');
  await page.sees('.rollout p', ID);
  await page.sees('.rollout .copy', app.key);
  assert.deepStrictEqual(await page.texts('.rollout .tag'), ['db.pool']);
  await page.sees('.output', 'Rejected v2 (exited): pool must be positive');
  await page.portray('rollout-failed');
  await app.follow();
  await page.press('1');
  await page.sees('.affected', 'Rollout failed.shipping/prod');
  await page.click('.affected a[href*=shipping]');
  await act(page, 'Retry');
  await page.sees('.rollout h2', 'version 3');
  await page.sees('.steps', '0 of 1 ready');
  await page.click('.rollout button', 'Abort');
  await app.change(30);
  await page.sees('.rollout ins', 'db.pool = 30');
  await page.click('dialog button', 'Abort');
  await page.sees('dialog .notice.bad');
  await page.press('Escape');
  await act(page, 'Abort');
  await page.sees('.rollout h2', 'Rollout aborted: version 4');
  assert.strictEqual(await app.pool(), 20);
  await page.open(node, 'keys?key=secrets/shipping/prod/db/password');
  await page.type('textarea', 'rotated');
  await page.save();
  await page.sees('#warning', 'shipping/prod');
  await page.screenshot('write-warning');
};

exports['the rollback of an app shows what it restores and asks first'] = async ({ page }) => {
  const { app } = await openApp(page, 'orders/staging', 'versions');
  await app.change(3);
  await app.change(4);
  await page.sees('.heading', 'Version 3');
  await page.click('.heading button', 'Roll back');
  await page.sees('dialog .diff');
  assert.deepStrictEqual(await page.texts('dialog :is(del, ins)'), ['db.pool = 4', 'db.pool = 3']);
  await page.screenshot('app-rollback');
  await page.press('Enter'); // the focus is on Cancel
  await page.misses('dialog');
  assert.strictEqual(await app.pool(), 4);
  await page.click('.heading button', 'Roll back');
  await app.change(5);
  await page.click('dialog button', 'Roll back');
  await page.sees('dialog .notice.bad');
  await page.press('Escape');
  await page.sees('.heading', 'Version 4');
  await page.sees('.versions', 'v4');
  await page.click('.versions button', 'v1');
  await page.click('button', 'Roll back to this version');
  await page.sees('dialog ins', 'db.pool = 2');
  await page.click('dialog button', 'Roll back');
  await page.sees('.rollout h2', 'Rolled back');
  await page.screenshot('app-rolled-back');
  assert.strictEqual(await app.pool(), 2);
};

exports['a stall names the instance that has not recovered, and is written off'] = async ({ page }) => {
  const { node, app } = await openApp(page, 'reviews-worker/prod', 'instances');
  const { Layers } = await app.status();
  const define = (ReadyTimeout) => node.put(`apps/definition/${app.name}`, { Layers, Policy: { Steps: ['1', '100%'], ReadyTimeout } });
  await app.change(40);
  const { ID } = await app.canary();
  await app.check(ID, 'critical');
  await node.put(`apps/promote/${app.name}?all`, '');
  await define('1s');
  await page.sees('.stall .tag', ID);
  await page.screenshot('rollout-stalled');
  await page.click('.stall button');
  await page.evaluate("document.querySelector('.stall button').click()"); // a second operator's dialog
  await page.click('dialog ~ dialog button', 'Promote');
  await page.misses('dialog ~ dialog');
  await page.misses('.stall h2');
  await define('10m');
  await page.click('dialog button', 'Promote');
  await page.sees('dialog .notice', 'no longer stalled');
  await app.follow();
};

exports['a canary that restarts is not shown as failing'] = async ({ page }) => {
  const { node, manager, apps: { 'cart/prod': app } } = await startCompany(['cart'], ['prod']);
  await app.change(40);
  await app.check((await app.canary()).ID, 'critical', 'starting');
  assert.match(execFileSync('./raftkv', ['app', 'status', app.name, '--addr', node.url, '--token', manager], { encoding: 'utf8' }), /\srestarting\s/);
  await page.openWithToken(node, 'apps?app=cart/prod&tab=instances', manager);
  await page.sees('.app-instances .state', 'Restarting');
  await page.open(node, 'overview');
  await page.sees('.problems', 'Rolling out');
  await page.misses('.problems', 'failing');
  await node.put('apps/abort/cart/prod');
  await page.sees('#main', '1 instance failing');
  await node.kill();
};
