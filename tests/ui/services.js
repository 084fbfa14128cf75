'use strict';
const assert = require('assert');
const { startCluster } = require('./cluster');
const { until } = require('./wait');

const copied = (page, text) => until(`${text} is copied`, async () => await page.evaluate('clipboard.readText()') === text);

exports['failing instances come first, are found by meta, copied and removed'] = async ({ page, browser, node }) => {
  const mail = { Service: 'mail', Port: 25, Address: '2001:db8::1', Meta: { rack: 'r7' } };
  await node.register('post', { ...mail, ID: 'alive' });
  await page.open(node, 'services');
  await page.type('input', 'rack=r7');
  await page.click('.services tr:only-child a', 'mail');
  await page.sees('tbody tr:only-child', 'alive');
  await node.register('post', { ...mail, ID: 'ghost' }, 'critical', 'connection refused');
  await page.sees('tbody tr:first-child .output', 'connection refused');
  await page.sees('tbody tr:first-child .output', 'Failing since 20');
  await browser.send('Browser.grantPermissions', { permissions: ['clipboardReadWrite', 'clipboardSanitizedWrite'] });
  await page.evaluate('void (window.clipboard = navigator.clipboard)');
  await page.click('.copy');
  await copied(page, '[2001:db8::1]:25');
  await page.evaluate('clipboard.writeText("-").then(() => delete Navigator.prototype.clipboard)'); // as over plain HTTP
  await page.click('.copy');
  await copied(page, '[2001:db8::1]:25');
  await page.click('button', 'Remove');
  await page.click('dialog button', 'Remove');
  await page.misses('td', 'ghost');
  assert.deepStrictEqual((await node.get('catalog/service/mail')).map((one) => one.ServiceID), ['alive']);
};

exports['maintenance starts and ends, and the keyboard keeps its place'] = async ({ page, node }) => {
  await node.register('far', { Service: 'cache', ID: 'cache 1', Port: 1 });
  await page.open(node, 'services?service=cache');
  await page.click('button', 'Maintenance');
  await page.press(...'a&b', 'Enter');
  await page.sees('.output', 'a&b');
  assert.deepStrictEqual(await node.get('health/service/cache?passing'), []);
  await page.press('Enter');
  await page.sees('td', 'Passing');
  await page.sees('.copy', '192.0.2.1:1');
};

exports['the maintenance of a whole service ends after a question'] = async ({ page, node }) => {
  await node.register('far', { Service: 'queue', ID: 'queue' });
  await node.put('catalog/maintenance/queue?enable=true');
  await page.open(node, 'services?service=queue');
  await page.click('button', 'End maintenance');
  await page.click('dialog button', 'End');
  await page.sees('td', 'Passing');
};

exports['a drained instance counts as in maintenance, whatever its check says'] = async ({ page }) => {
  const [node] = await startCluster(1);
  for (const status of ['warning', 'critical']) {
    await node.register('far', { Service: 'drained', ID: status }, status);
  }
  await page.open(node, 'services?service=drained');
  for (const label of ['Failing', 'Warning']) {
    await page.sees('tbody tr:first-child .state', label);
    await page.click('button', 'Maintenance');
    await page.press('Enter');
    await page.misses('.state', label);
  }
  await page.open(node, 'services?q=maintenance');
  await page.sees('.services .counts', '2 maintenance');
  await page.open(node, 'nodes?q=far');
  await page.sees('.nodes .counts', '2 maintenance');
  await page.open(node, 'overview');
  await page.sees('.members td');
  assert.doesNotMatch((await page.texts('.problems .notice:not(.good)')).join(), /failing|drained/);
  await node.kill();
};

exports['maintenance of both a node and its instance ends, or the page says what remains'] = async ({ page, node }) => {
  const drainNode = () => node.put('agent/maintenance?node=twice&enable=true');
  const drainAgain = async () => {
    await page.misses('.nodes button', 'End maintenance'); // or the next wait could see the earlier maintenance
    await drainNode();
    await page.sees('.nodes button', 'End maintenance');
  };
  await node.register('twice', { Service: 'both', ID: 'both' });
  await node.put('agent/service/maintenance/both?node=twice&enable=true');
  await drainNode();
  await page.open(node, 'nodes?node=twice');
  await page.click('.nodes button', 'End maintenance');
  await page.sees('#toast .warn', '1 instance on it is still in maintenance');
  await drainAgain();
  await page.click('.instances button', 'End maintenance');
  await page.click('dialog label', 'this instance');
  await page.isAccessible();
  await page.screenshot('end-maintenance');
  await page.click('dialog button', 'End');
  await page.sees('#toast .warn', 'remains for this instance.');
  await drainAgain();
  await page.click('.instances button', 'End maintenance');
  await page.click('dialog button', 'End');
  await page.sees('#toast .good', 'Maintenance ended');
  assert.strictEqual((await node.get('health/service/both?passing')).length, 1);
  await node.put('catalog/deregister', { Node: 'twice' });
};

exports['a service row counts its instances, and Back returns to the search'] = async ({ page, node }) => {
  for (const [i, status] of ['passing', 'critical', 'passing', 'warning'].entries()) {
    await node.register(`rack-${i % 2}`, { Service: 'ledger', ID: `ledger-${i}` }, status);
  }
  await node.register('rack-0', { Service: 'a-ledger', ID: 'a-ledger' });
  await page.open(node, 'services');
  await page.type('input', 'ledger');
  await page.sees('.heading', '5 instances of 2 services');
  assert.deepStrictEqual(await page.texts('.counts > *'), ['1 failing', '1 warning', '2 passing', '1 passing']);
  await page.press('ArrowDown', 'Enter');
  await page.sees('.instances tr:nth-child(4):last-child');
  await page.click('.instances a', 'rack-1');
  await page.sees('h1', 'Nodes / rack-1');
  await page.sees('.instances tr:nth-child(2):last-child', 'ledger-3');
  await page.evaluate('history.go(-2)');
  await page.sees('.heading', '5 instances of 2 services');
};

exports['a change of one check transfers only its part of the catalog'] = async ({ page, node }) => {
  const instance = (i) => [`barn-${i % 10}`, { Service: 'herd', ID: `herd-${i}` }];
  await Promise.all(Array.from({ length: 300 }, (_, i) => node.register(...instance(i))));
  await page.open(node, 'services?service=herd');
  await page.sees('.heading', '300 instances');
  await page.evaluate('performance.clearResourceTimings()');
  await node.register(...instance(7), 'critical', 'strayed');
  await page.sees('.heading', '300 instances, 1 failing');
  await page.sees('tbody tr:first-child .output', 'strayed');
  await node.put('catalog/deregister', { Node: 'barn-7', ServiceID: 'herd-7' });
  await page.sees('.heading', '299 instances');
  const sizes = await page.evaluate(`performance.getEntriesByType('resource')
    .filter(({ name }) => name.includes('health/instances')).map((one) => one.decodedBodySize)`);
  assert(sizes.length > 0 && Math.max(...sizes) < 30000, String(sizes));
  assert.deepStrictEqual((await page.texts('.instances strong')).slice(0, 3), ['herd-0', 'herd-10', 'herd-100']);
  await Promise.all(Array.from({ length: 10 }, (_, i) => node.put('catalog/deregister', { Node: `barn-${i}` })));
};

exports['nodes with failing instances come first, then those with warnings'] = async ({ page, node }) => {
  for (const [name, status] of [['tower-a', 'passing'], ['tower-b', 'warning'], ['tower-c', 'critical']]) {
    await node.register(name, { Service: 'fan', ID: 'fan' }, status);
  }
  await page.open(node, 'nodes?q=tower-');
  await page.sees('.heading', '3 nodes');
  assert.deepStrictEqual(await page.texts('.nodes a.title'), ['tower-c', 'tower-b', 'tower-a']);
  await Promise.all(['tower-a', 'tower-b', 'tower-c'].map((Node) => node.put('catalog/deregister', { Node })));
};

exports['a node shows its own checks, enters maintenance and is removed'] = async ({ page, node }) => {
  await node.register('shed', { Service: 'pump', ID: 'pump' }, 'critical', 'pump is dry');
  await node.put('catalog/register', { Node: 'shed', Address: '192.0.2.1', NodeMeta: { room: 'b2' },
    Check: { CheckID: 'disk', Name: 'Disk', Status: 'warning', Output: '91% full' } });
  await page.open(node, 'nodes?q=room%3Db2');
  await page.sees('.nodes tr:only-child .output', '91% full');
  await page.misses('.output', 'pump is dry');
  await page.click('button', 'Maintenance');
  await page.press(...'move', 'Enter');
  await page.sees('.output', 'move');
  await page.click('button', 'End maintenance');
  await page.misses('.output', 'move');
  await page.click('button', 'Remove');
  await page.click('dialog button', 'Remove');
  await page.sees('.foot', 'No node matches');
  assert.deepStrictEqual(await node.get('catalog/service/pump'), []);
};

exports['a machine that runs a service is no member, and can be removed'] = async ({ page, node }) => {
  const Node = 'barn';
  await node.put('catalog/register', { Node, Address: '192.0.2.1', Service: { Service: 'hay' },
    Check: { CheckID: 'serfHealth', Name: 'Serf', Status: 'passing' } });
  await page.open(node, `nodes?q=${node.name}`);
  await page.sees('.nodes tr:only-child', 'member');
  await page.misses('button', 'Remove');
  await page.open(node, `nodes?q=${Node}`);
  await page.sees('.nodes tr:only-child', Node);
  await page.misses('.nodes td', 'member');
  await page.click('button', 'Remove');
  await page.click('dialog button', 'Remove');
  await page.sees('.foot', 'No node matches');
};

exports['the Overview names a dead service, also if only its node has failed'] = async ({ page, node }) => {
  await node.register('first', { ID: 'dying-1', Service: 'dying' });
  await node.register('second', { ID: 'dying-2', Service: 'dying' });
  const fail = (Node) => node.put('catalog/register', { Node, Address: '192.0.2.1', Check: { CheckID: 'host', Name: 'Host', Status: 'critical' } });
  await fail('second');
  await page.open(node, 'overview');
  await page.sees('.problems .warn', 'dying: 1 instance failing');
  await fail('first');
  await page.sees('.problems .bad', 'dying: No healthy instance');
  await page.click('.problems a[href$=dying]');
  await page.sees('.heading', '2 instances, 2 failing');
};
