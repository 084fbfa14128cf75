// What the page of an app says about the starts and exits of its stable version.
'use strict';
const assert = require('assert');
const { startCluster } = require('./cluster');

exports['a stable version that was only reloaded, or that exits, is reported with its rollback'] = async ({ page }) => {
  const [node] = await startCluster(1);
  let Sequence = 0;
  const beat = async (Applied, process) => {
    const body = JSON.stringify({ Instance: 'shop-1', Node: 'web1', Incarnation: 1, Sequence: ++Sequence, Status: 'passing', TTL: '10m',
      Received: Applied, Applied });
    const response = await node.fetch('/v1/apps/heartbeat/shop?wait=1ms', { method: 'PUT', body, headers: { 'X-Raftkv-Process': process } });
    assert(response.ok, await response.text());
  };
  const change = async (pool) => {
    await node.put('kv/shop.yaml', `pool: ${pool}`);
    return (await node.get('apps/status/shop')).VersionID;
  };
  await node.put('apps/definition/shop', { Layers: [{ Name: 'shop.yaml', Optional: true }] });
  await node.get('app/shop');
  const old = await change(20);
  await beat(old, `started=${old}`);
  const id = await change(30);
  await beat(id, `started=${old}`);
  await page.open(node, 'apps?app=shop');
  await page.sees('.notice', 'No instance has started with version 3.');
  await beat(id, `started=${old},exits=1,exited=${id}`);
  await page.sees('.runs', '1 unexpected exit since version 3 became stable.');
  await page.isAccessible();
  await page.screenshot('app-exits');
  await beat(id, `started=${id},exits=1,exited=${id}`);
  await page.misses('.notice', 'No instance has started');
  await page.click('.runs button', 'Roll back to version 2');
  await page.click('dialog button', 'Roll back');
  await page.misses('.runs');
  assert.deepStrictEqual(await node.get('app/shop'), { pool: 20 });
  await node.kill();
};
