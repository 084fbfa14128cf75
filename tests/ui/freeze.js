'use strict';
const assert = require('assert');
const { startSecured } = require('./cluster');
const { startCompany } = require('./company');

const freezeAll = (node, reason) => node.fetch('/v1/apps/freeze/', { method: 'PUT', headers: { ...node.headers, 'X-Raftkv-Message': reason } });

exports['a freeze is set and lifted on any page, and a change waits for it'] = async ({ page }) => {
  const { node, manager, apps } = await startCompany(['cart', 'mail'], ['prod']);
  await page.openWithToken(node, 'nodes', manager);
  await page.sees('#standing', 'Live'); // the button exists before its script has loaded
  await page.click('#freeze');
  await page.sees('dialog input:focus');
  await page.press(...'<b>Outage</b>', 'Tab', ...'cart/', 'Tab', ...'soon', 'Enter');
  await page.sees('dialog .notice.bad');
  await page.type('dialog label:last-of-type input', '2h');
  await page.isAccessible();
  await page.screenshot('freeze-dialog');
  await page.press('Enter');
  await page.sees('#freezes', 'Rollouts of apps that begin with cart/ are frozen: <b>Outage</b>');
  await page.sees('#freezes', 'until');
  await page.open(node, 'keys?key=config/shared.yaml');
  await page.type('textarea', (await node.value('config/shared.yaml')).replace('info', 'warn'));
  await page.press('Control+Enter');
  await page.sees('.preview');
  assert.deepStrictEqual(await page.texts('.preview li .state'), ['Rollout policy, after the freeze', 'Rollout policy']);
  await page.press('Enter');
  await page.sees('#follow', 'Waits for the freeze: cart/prodRolling out: mail/prod');
  await page.click('#follow a', 'cart/prod');
  await page.sees('.frozen', 'A change waits for the freeze');
  await page.isAccessible();
  await page.portray('freeze');
  await page.click('.frozen button');
  await page.sees('dialog', 'log.level: "info" → "warn"');
  await page.click('dialog button', 'Promote');
  await apps['cart/prod'].canary();
  await page.sees('#follow', 'Rolling out: cart/prod, mail/prod');
  await freezeAll(node, 'Holiday');
  await page.sees('#freezes', 'Rollouts of all apps are frozen: Holiday');
  await page.click('.frozen button');
  await page.sees('dialog ins', 'log.level = "warn"');
  await page.click('dialog button', 'Cancel');
  await page.click('#freezes .notice:last-child button', 'Lift');
  await page.click('dialog button', 'Lift');
  await page.misses('#freezes', 'Outage');
  assert.deepStrictEqual((await node.get('apps/freezes')).map(({ Prefix }) => Prefix), ['']);
  await node.kill();
};

exports['a shorter freeze replaces a longer one only after a question'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  const reasons = async () => (await node.get('apps/freezes')).map(({ Message }) => Message);
  await freezeAll(node, 'Incident');
  await page.openWithToken(node, 'apps', manager);
  await page.sees('#standing', 'Live');
  await page.click('#freeze');
  await page.sees('dialog input:focus');
  await page.press(...'Deploy', 'Tab', 'Tab', ...'1h', 'Enter');
  await page.sees('dialog', 'already frozen until further notice: Incident');
  assert.deepStrictEqual(await reasons(), ['Incident']);
  await page.click('dialog button', 'Replace');
  await page.misses('dialog');
  assert.deepStrictEqual(await reasons(), ['Deploy']);
  await node.kill();
};

exports['a team that may not freeze all apps is told to enter its prefix'] = async ({ page }) => {
  const { node } = await startSecured();
  await node.put('acl/policy', { Name: 'cart', Rules: 'app_prefix "cart/" { policy = "write" }' });
  await page.openWithToken(node, 'apps', (await node.put('acl/token', { Policies: [{ Name: 'cart' }] })).SecretID);
  await page.sees('#standing', 'Live');
  await page.click('#freeze');
  await page.sees('dialog input:focus');
  await page.press(...'Outage', 'Enter');
  await page.sees('dialog .notice.bad', 'enter the beginning of their names');
  await page.type('dialog input.mono', 'cart/');
  await page.press('Enter');
  await page.misses('dialog');
  assert.deepStrictEqual((await node.get('apps/freezes')).map(({ Prefix }) => Prefix), ['cart/']);
  await node.kill();
};

exports['a frozen rollout steps back when other instances go down, and says so'] = async ({ page }) => {
  const { node, manager, apps: { 'cart/prod': app } } = await startCompany(['cart'], ['prod']);
  await app.change(40);
  const { ID } = await app.canary();
  await freezeAll(node, 'Holiday');
  await app.follow();
  await page.openWithToken(node, 'apps?app=cart/prod', manager);
  await page.sees('.frozen', 'The rollout waits for the freeze');
  await page.sees('.wait', 'frozen');
  await Promise.all(app.ids.filter((id) => id !== ID).slice(1).map((id) => app.check(id, 'critical', 'too many connections')));
  await page.sees('.wait', 'The chosen instances return to the stable version');
  await page.sees('.wait', 'To do: Nothing.');
  await page.screenshot('rollout-step-back');
  await node.kill();
};
