'use strict';
const assert = require('assert');
const { startSecured } = require('./cluster');

const RULES = `key_prefix "open/" { policy = "read" } service "open" { policy = "read" }
  node_prefix "" { policy = "read" } session_prefix "" { policy = "read" }`;

// A node that denies by default, and a token that may read half of what it has.
async function startClosed() {
  const { node, manager } = await startSecured();
  await node.put('acl/policy', { Name: 'half', Rules: RULES });
  for (const name of ['closed', 'open']) {
    await node.lock(`${name}/lock`, 'holder');
    await node.register('host', { ID: name, Service: name });
  }
  return { node, manager, reader: (await node.put('acl/token', { Policies: [{ Name: 'half' }] })).SecretID };
}

let started;
const closed = () => (started = started || startClosed());

async function enter(page, secret) {
  await page.type('dialog input', secret);
  await page.press('Enter');
}

exports['a token is asked for once, kept for the tab, and is in no URL'] = async ({ page, browser }) => {
  const { node, manager } = await closed();
  await page.open(node, 'overview');
  await enter(page, 'wrong');
  await page.sees('dialog', 'does not know this token');
  await page.screenshot('token');
  await enter(page, manager);
  await page.sees('.members td', 'Healthy');
  await page.send('Page.navigate', { url: `${node.url}/ui/?again#watch` });
  await page.sees('.foot', 'Waiting');
  await node.put('kv/closed/news', '');
  await page.sees('td', 'closed/news');
  await page.misses('dialog');
  assert(!page.requests.join().includes(manager));
  const other = await browser.newPage();
  await other.open(node, 'overview');
  await other.sees('dialog', 'needs a token');
  await other.close();
};

exports['a narrow token shows its part, and a refused edit is kept'] = async ({ page }) => {
  const { node, manager, reader } = await closed();
  await page.open(node, 'overview');
  await enter(page, reader);
  await page.sees('.links a');
  assert.deepStrictEqual(await page.texts('.links a'), ['open', 'open/']);
  await page.misses('main', 'Permission denied');
  for (const section of ['services', 'locks', 'keys']) {
    await page.open(node, section);
    await page.sees(`.${section} tbody tr:only-child`, 'open');
  }
  await page.open(node, 'keys?key=open/lock');
  await page.type('textarea', 'edited');
  await page.save();
  await page.sees('#toast', 'Permission denied');
  await page.click('#token');
  await enter(page, manager);
  await page.misses('dialog');
  await page.click('button', 'Save');
  await page.click('dialog button', 'Save');
  await page.sees('.primary:disabled');
  assert.strictEqual(await node.value('open/lock'), 'edited');
};

exports['without a token no lock and no instance is listed'] = async () => {
  const { node } = await closed();
  for (const path of ['/v1/locks', '/v1/health/instances']) {
    assert.deepStrictEqual(await (await node.fetch(path, { headers: {} })).json(), []);
  }
};
