'use strict';
const fs = require('fs');
const children = require('./children');
const { startCluster } = require('./cluster');

exports['a member without a key and a lost key file are reported'] = async ({ page }) => {
  const file = `${children.work}/encryption.keys`;
  fs.writeFileSync(file, `1 ${Buffer.alloc(32).toString('base64')}`, { mode: 0o600 });
  const [plain, encrypted] = await startCluster(2);
  await encrypted.kill();
  encrypted.start([...encrypted.flags, '--encryption-key-file', file]);
  await page.open(plain, 'overview');
  await page.sees('.problems', `${plain.name} stores in plaintext`);
  fs.unlinkSync(file);
  await page.sees('.problems .bad', `${encrypted.name} cannot restart`);
  await Promise.all([plain.kill(), encrypted.kill()]);
};

exports['a token without operator:read sees that the data has reached its limit'] = async ({ page }) => {
  const [here] = await startCluster(1, ['--acl', 'on', '--max-state-size', '16MiB']);
  here.headers['X-Consul-Token'] = (await here.put('acl/bootstrap?insecure-peers')).SecretID;
  await page.openWithToken(here, 'overview', (await here.put('acl/token', {})).SecretID);
  await page.sees('.problems', 'Nothing that your token can see is failing');
  let key = 0;
  for (const size of [500000, 50000, 5000, 500, 0]) {
    while ((await here.fetch(`/v1/kv/big/${key}`, { method: 'PUT', body: 'x'.repeat(size) })).ok) {
      key += 1;
    }
  }
  await page.sees('.problems .bad', 'The data has reached max-state-size');
  await here.kill();
};

exports['a follower shows the problem of another follower'] = async ({ page, members, node }) => {
  const { leader } = await node.get('status/node');
  const [here, other] = members.filter(({ name }) => name !== leader);
  const { flags } = other;
  const file = `${children.work}/readable.keys`;
  fs.writeFileSync(file, `1 ${Buffer.alloc(32).toString('base64')}`);
  fs.chmodSync(file, 0o644);
  await page.open(here, 'overview');
  await other.kill();
  other.start([...flags, '--encryption-key-file', file, '--encryption-mode', 'decrypt']);
  await page.sees('.problems .bad', `${other.name} has a world-readable encryption key file`);
  await page.sees('.members tr:first-child:has(.bad)', 'Key readable');
  await page.misses('.problems .good');
  fs.chmodSync(file, 0o600);
  await page.misses('.members .bad');
};

exports['the death of the leader, of the majority and of the node are said'] = async ({ page, members, node }) => {
  const { leader: name } = await node.get('status/node');
  const leader = members.find((member) => member.name === name);
  const [here, other] = members.filter((member) => member !== leader);
  await node.put('kv/kept', 'still readable');
  await page.open(here, 'overview');
  await page.sees('.members tr:has(.accent)', name);

  await leader.kill();
  await page.sees('.problems', 'If one more voter fails');
  await page.sees('.problems .bad', name);
  await page.sees('.members tr:first-child:has(.bad)', name);
  await page.screenshot('member-down');

  await other.kill();
  await page.sees('#banner', 'The cluster has no leader');
  await page.sees('.figures', 'None');
  await page.sees('.problems', 'The other members were not checked');
  await page.screenshot('no-leader');
  await page.open(here, 'keys?key=kept');
  await page.sees('.code', 'still readable');

  await here.kill();
  await page.sees('#banner', 'The node is not responding');
  members.forEach((member) => member.start());
  await page.sees('#standing', 'Live');
  await page.misses('#banner .notice');
};
