// Rollouts that are judged by the request counts in heartbeats.
'use strict';
const assert = require('assert');
const { startCluster } = require('./cluster');

const REQUESTS = 200; // for each heartbeat
const Policy = { Steps: ['1:2m', '50%:30m', '100%'], MinRequests: '200', WarmUp: '100ms', TrafficInterval: '200ms' };

// An instance whose requests fail and slow down when its pool is too small for the load.
async function serve(node, number, load) {
  const Traffic = { Requests: 0, Errors: 0, Seconds: 0 };
  let [Applied, pool] = ['', Infinity];
  for (let Sequence = 1; load.connections > 0; Sequence++) {
    const noise = Sequence * (number + 2) % 7;
    Traffic.Requests += REQUESTS;
    Traffic.Errors += (pool < load.connections ? 60 : 0) + noise;
    Traffic.Seconds += REQUESTS * ((pool < load.connections ? 22 : 18) + noise) / 1000;
    const { Version, Document } = await node.put('apps/heartbeat/shop/prod?wait=100ms', { Instance: `shop-${number}`, Node: `web${number}`,
      Incarnation: 1, Sequence, Status: 'passing', TTL: '10m', Received: Applied, Applied, Traffic });
    [Applied, pool] = Version ? [Version.ID, Document.pool] : [Applied, pool];
  }
}

// The last point of a line in the first chart, from 0 at the top to 100.
const lastY = async (page, side) => Number((await page.evaluate(`document.querySelector('path.${side}').getAttribute('d')`)).split(' ').pop());

exports['a rollout draws the traffic of both versions, and keeps the numbers of its verdict'] = async ({ page }) => {
  const [node] = await startCluster(1);
  const load = { connections: 1 };
  await node.put('kv/shop.yaml', 'pool: 20');
  await node.put('apps/definition/shop/prod', { Layers: [{ Name: 'shop.yaml' }], Policy });
  await node.get('app/shop/prod');
  const instances = Promise.all([1, 2, 3, 4].map((number) => serve(node, number, load)));
  await page.open(node, 'apps?app=shop/prod&tab=instances');
  await page.sees('.app-instances tr:nth-child(4)', 'v1');
  await page.sees('.policy', 'min-requests 200');
  await node.put('kv/shop.yaml', 'pool: 2');
  await page.sees('.steps', '50% for 30m');
  await page.sees('path.candidate[d*=L]');
  await page.screenshot('traffic-running');
  load.connections = 10;
  await page.sees('.rollout h2', 'Rollout failed');
  load.connections = 0;
  await instances;
  const { Message, Traffic } = (await node.get('apps/status/shop/prod')).Rollout;
  await page.sees('.rollout p', Message);
  await page.sees('.candidate dd', `${Number((100 * Traffic.Candidate.ErrorRate).toPrecision(3))}%`);
  assert(await lastY(page, 'candidate') < 50 && await lastY(page, 'stable') > 80);
  await page.portray('traffic');
  const numbers = await page.texts('.measure dl');
  await node.kill();
  node.start();
  await node.holds('shop.yaml', 'pool: 2');
  await page.reload();
  await page.sees('.measure');
  await page.misses('.chart');
  assert.deepStrictEqual(await page.texts('.measure dl'), numbers);
  await node.kill();
};
