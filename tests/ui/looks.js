// Screenshots of a made-up shop with 60 services, 600 instances and 5,000 keys.
'use strict';
const assert = require('assert');
const { startSecured } = require('./cluster');

const CONFIG = { currency: 'EUR', retries: 3, timeout_ms: 2500, providers: ['card', 'invoice'], sandbox: false };
const TEAMS = ['billing', 'cart', 'catalog', 'checkout', 'identity', 'mail', 'orders', 'reviews', 'search', 'shipping'];
const SERVICES = TEAMS.flatMap((team) => ['api', 'cache', 'db', 'queue', 'web', 'worker'].map((part) => `${team}-${part}`));
const FAULTS = {
  181: ['critical', 'GET /health: 503 Service Unavailable: connection pool exhausted'],
  184: ['critical', 'dial tcp: connection refused'], 187: ['warning', 'GET /health: 429 Too Many Requests'],
  503: ['warning', 'replication lag is 42 s'],
};

async function registerShop(node) {
  await Promise.all(Array.from({ length: 40 }, async (_, host) => {
    for (let i = host; i < 600; i += 40) {
      const [Service, Address] = [SERVICES[Math.floor(i / 10)], `192.0.2.${11 + host}`];
      const [ID, [Status, Output]] = [`${Service}-${i % 10}`, FAULTS[i] || ['passing', '']];
      const Tags = [`v2.${Math.floor(i / 10) % 7}`, ...i % 70 === 44 ? ['canary'] : [], ...Service.endsWith('web') ? ['public'] : []];
      await node.put('catalog/register', { Node: `host-${host + 1}`, Address, NodeMeta: { zone: 'abc'[host % 3] },
        Service: { ID, Service, Port: 8000 + Math.floor(i / 10), Tags },
        Check: { CheckID: ID, Name: 'HTTP', ServiceID: ID, Status, Output } });
    }
  }));
}

async function writeShop(node) {
  await node.put('acl/policy', { Name: 'shop-write', Description: 'Changes the settings of the shop',
    Rules: 'key_prefix "shop/" { policy = "write" }' });
  await node.put('acl/role', { Name: 'deployer', Description: 'Release pipelines', Policies: [{ Name: 'shop-write' }] });
  await node.put('acl/token', { Description: 'Release pipeline', Roles: [{ Name: 'deployer' }], ExpirationTTL: '24h' });
  await node.put('acl/token', { Description: 'Checkout service', ServiceIdentities: [{ ServiceName: 'checkout-api' }] });
  for (let batch = 0; batch < 5; batch++) {
    await node.setAll(Array.from({ length: 1000 }, (_, i) => `shop/${TEAMS[i % 10]}/setting-${batch * 1000 + i}`));
  }
  const [platform, pipeline] = [await node.authorToken('Platform team'), await node.authorToken('Config sync')];
  for (const [author, changes, message] of [[pipeline, { timeout_ms: 2000, providers: ['card'] }, 'Import from git'],
    [platform, { timeout_ms: 2000 }, 'Accept invoices'], [pipeline, { retries: 0, sandbox: true }, 'Release 2.4'],
    [platform, {}, 'Leave the sandbox and retry again']]) {
    await node.putAs(author, 'shop/checkout.json', JSON.stringify({ ...CONFIG, ...changes }, null, 2), message);
  }
  await node.setAll(Array.from({ length: 40 }, (_, i) => `shop/coupons/spring-${i}`));
  await node.call('DELETE', 'kv/shop/coupons/?recurse');
  await node.lock('service/postgres/leader', 'patroni-1');
  await node.lock('jobs/invoices', 'nightly-billing');
}

const PAGES = [
  ['overview', 'overview', '2 health checks are failing'],
  ['services', 'services', '600 instances of 60 services, 2 failing'],
  ['instances', 'services?service=checkout-api', '10 instances, 2 failing'],
  ['nodes', 'nodes', '41 nodes'],
  ['node', 'nodes?node=host-22', '15 instances'],
  ['locks', 'locks', '2 locks'],
  ['tokens', 'access', '6 tokens'],
  ['changes', 'changes', 'Accept invoices'],
  ['history', 'keys?in=shop/&key=shop/checkout.json&tab=history', 'Accept invoices'],
  ['keys', 'keys?in=shop/&key=shop/checkout.json', 'Valid JSON'],
];

exports['every section fits three widths'] = async ({ page }) => {
  const { node, manager } = await startSecured();
  await Promise.all([registerShop(node), writeShop(node)]);
  await page.openWithToken(node, 'watch', manager);
  await page.sees('.foot', 'Waiting');
  await node.put('kv/shop/motd', 'Free shipping this week');
  await node.call('DELETE', 'kv/shop/cart/setting-1');
  await page.sees('main', 'setting-1');
  await page.portray('watch');
  for (const [name, fragment, text] of PAGES) {
    await page.open(node, fragment);
    await page.sees('main', text);
    await page.portray(name);
  }
  await page.sees('.editor:has(.history[hidden])');
  await page.type('textarea', JSON.stringify({ ...CONFIG, retries: 5, providers: ['card', 'invoice', 'wallet'] }, null, 2));
  await page.press('Control+Enter');
  await page.sees('dialog .diff');
  await page.portray('save');
  await node.kill();
};

exports['the tests repeat a click whose target has moved, and discard the miss'] = async ({ page, node }) => {
  await page.open(node, 'watch');
  await page.sees('h1', 'Watch');
  await page.evaluate(`{
    window.clicked = [];
    const [other, wanted] = ['other', 'wanted'].map((id) => Object.assign(document.createElement('button'),
      { id, textContent: 'Button', onclick: () => clicked.push(id) }));
    const measure = document.elementFromPoint.bind(document);
    document.body.prepend(wanted);
    document.elementFromPoint = (x, y) => [measure(x, y), other.isConnected || wanted.before(other)][0];
  }`);
  await page.click('#wanted');
  assert.deepStrictEqual(await page.evaluate('clicked'), ['wanted']);
};
