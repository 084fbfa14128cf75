// Deleting keys and folders, and what the dialogs promise about it.
'use strict';
const assert = require('assert');
const { startCluster } = require('./cluster');

async function askDelete(page, node, key) {
  await page.open(node, `keys?key=${key}`);
  await page.sees('.editor h2', key);
  await page.click('.editor button:enabled', 'Delete');
}

exports['the deletion of a key promises a rollback only if one restores it'] = async ({ page }) => {
  const [node] = await startCluster(1);
  await Promise.all([node.put('kv/plain', 'x'), node.put('kv/brief?ttl=1h', 'x'), node.lock('held', 'x'), node.put('kv/cache/a', 'x')]);
  await node.put(`session/destroy/${await node.lock('released', 'x')}`);
  await node.put('history/config', { Exclude: ['cache/'] });
  for (const [key, text] of [['plain', 'which you can roll back'], ['brief', 'cannot restore a key with a TTL'],
    ['held', 'frees 1 held lock without a lock delay'], ['released', 'has been a lock'], ['cache/a', 'excluded prefix']]) {
    const { last_applied: before } = await node.get('status/node');
    await askDelete(page, node, key);
    await page.sees('dialog', text);
    const isPromised = (await page.texts('dialog'))[0].includes('you can roll back');
    await page.click('dialog button', 'Delete');
    await page.sees('.editor .tag', 'does not exist');
    await node.fetch(`/v1/history/revert/${key}?to=${before}`, { method: 'PUT' });
    assert.strictEqual(await node.value(key), isPromised ? 'x' : null, key);
  }
  await node.kill();
};

exports['a protected lock is not deleted, alone or with its folder'] = async ({ page, node }) => {
  const session = await node.lock('protected/job', 'holder');
  assert(await node.put(`locks/protected/job?acquire=${session}&queue=1s`));
  await askDelete(page, node, 'protected/job');
  await page.sees('#toast', `raftkv session destroy ${session}`);
  await page.click('#toast button');
  await page.open(node, 'keys?in=protected/');
  await page.click('button:not([hidden])', 'Delete folder');
  await page.sees('#toast', 'holds the lock protected/job');
  await page.misses('dialog');
  await node.holds('protected/job', 'holder');
  await node.put(`session/destroy/${session}`);
};

exports['a folder is deleted after a preview, without its neighbours or keys that came later'] = async ({ page, node }) => {
  await node.setAll(['doomed/a', 'doomed/deep/b', 'doomed-not/c']);
  await node.put('apps/definition/doomed', { Layers: [{ Name: 'doomed/', Optional: true }, { Name: 'doomed-not/' }] });
  await node.get('app/doomed');
  await page.open(node, 'keys');
  await page.sees('button[hidden]', 'Delete folder');
  await page.open(node, 'keys?in=doomed/');
  await page.click('button:not([hidden])', 'Delete folder');
  await page.sees('dialog .preview', 'deep.b: "x" → (not set)');
  assert.deepStrictEqual(await page.texts('.plan .mono'), ['doomed/a', 'doomed/deep/b']);
  await page.isAccessible();
  await page.portray('delete-folder');
  await node.put('kv/doomed/late', 'x');
  await page.click('dialog button', 'Delete');
  await page.sees('dialog .notice.bad', 'Nothing was deleted');
  await page.click('dialog button', 'Cancel');
  await page.click('button', 'Delete folder');
  await page.sees('dialog', '3 keys to delete');
  await node.put('kv/doomed/a', 'newer');
  await page.click('dialog button', 'Delete');
  await page.sees('dialog .notice.bad', 'Nothing was deleted');
  await page.click('dialog button', 'Cancel');
  await page.click('button', 'Delete folder');
  await page.sees('dialog', '3 keys to delete');
  await node.put('kv/elsewhere', 'x');
  await page.type('dialog input', 'Tidy up');
  await page.click('dialog button', 'Delete');
  await page.sees('.foot', 'This folder is empty');
  assert.deepStrictEqual(await node.get('kv/doomed?keys'), ['doomed-not/c']);
  assert.strictEqual((await node.get('kv/doomed/a?history'))[0].Message, 'Tidy up');
  await node.call('DELETE', 'apps/definition/doomed');
};
