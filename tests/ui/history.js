'use strict';
const assert = require('assert');
const { securedNode, startCluster } = require('./cluster');
const { until } = require('./wait');

exports['the changes page shows the cluster log, filtered by kind and author'] = async ({ page }) => {
  const { node, manager } = await securedNode();
  const alice = await node.authorToken('Alice');
  await node.putAs(alice, 'app/pool', 'private value', '<b>first</b>');
  await page.openWithToken(node, 'changes', manager);
  await page.click('a', 'All events');
  await page.sees('.events tbody tr:first-child', '<b>first</b>');
  await page.sees('.events', 'token-create');
  await page.sees('main', 'Complete since');
  assert.ok(!(await page.texts('main')).join().includes('private value'));
  await page.type('[aria-label=Author]', 'alice');
  await until('one event is left', async () => (await page.texts('.events tbody tr')).length === 1);
  await page.openWithToken(node, 'changes?tab=log&kind=leader', manager);
  await page.sees('.events tbody tr:first-child', 'leader-elected');
};

exports['the history shows who changed what, and rolls a key back'] = async ({ page }) => {
  const { node, manager } = await securedNode();
  const alice = await node.authorToken('Alice');
  await node.putAs(alice, 'app/pool', 'size = 10\nidle = 2', 'first');
  await node.putAs(alice, 'app/pool', 'size = 0\nidle = 2', 'Größe & 100%');
  await page.openWithToken(node, 'keys?key=app/pool', manager);
  await page.sees('.last-change', 'by Alice');
  await page.type('textarea', 'size = 0\nidle = 3');
  await page.save('più & 5%');
  await page.sees('.last-change', 'più & 5%');
  await page.click('button', 'History');
  await page.click('.versions tr:nth-child(2) button');
  await page.reload();
  await page.sees('.versions tr:has([aria-current=true])', 'Größe & 100%');
  assert.deepStrictEqual(await page.texts('.diff :is(del, ins)'), ['size = 10', 'size = 0']);
  await page.click('.versions tr:nth-child(2) button');
  await page.press('ArrowDown', 'Enter');
  await page.click('button', 'Compare with current');
  await page.sees('.diff ins', 'idle = 3');
  await page.click('button', 'Roll back to this version');
  await page.sees('dialog ins', 'size = 10');
  await page.type('dialog input', 'outage');
  await page.press('Enter');
  await node.holds('app/pool', 'size = 10\nidle = 2');
  await page.sees('.versions tbody tr:first-child', 'revert');
  await page.sees('.versions tbody tr:first-child', 'outage');
};

exports['a rollback that would break an app needs a second confirmation'] = async ({ page, node }) => {
  await node.setAll(['layered/one', 'layered/two']);
  await node.put('apps/definition/layered', { Layers: [{ Name: 'layered/' }] });
  await node.get('app/layered');
  await page.open(node, 'changes?prefix=layered');
  await page.click('.log button', 'Roll back');
  await page.click('dialog button', 'Roll back');
  await page.sees('dialog', 'layered would keep its last good version');
  assert.strictEqual((await node.get('kv/layered/?keys')).length, 2);
  await page.click('dialog button', 'Proceed anyway');
  await page.sees('#toast', 'Rolled back 2 keys');
  await node.fetch('/v1/apps/definition/layered', { method: 'DELETE' });
};

exports['a change of the flags is shown in the history and before a rollback'] = async ({ page, node }) => {
  const LARGEST = '18446744073709551615';
  await node.put('kv/flagged', 'same');
  await node.put(`kv/flagged?flags=${LARGEST}`, 'same');
  await page.open(node, 'keys?key=flagged&tab=history');
  await page.sees('.diff p', `The flags change from 0 to ${LARGEST}.`);
  await page.click('button', 'Compare with current');
  await page.misses('.diff p', 'The flags change');
  await page.click('.versions tr:nth-child(2) button');
  await page.sees('.diff p', `The flags change from 0 to ${LARGEST}.`);
  await page.click('button', 'Roll back to this version');
  await page.sees('dialog .diff p', `The flags change from ${LARGEST} to 0.`);
};

exports['a conflict names the other author'] = async ({ page }) => {
  const { node, manager } = await securedNode();
  await node.put('kv/app/shared', 'first');
  await page.openWithToken(node, 'keys?key=app/shared', manager);
  await page.type('textarea', 'mine');
  await node.putAs(await node.authorToken('Bob'), 'app/shared', 'theirs', 'hotfix');
  await page.sees('.conflict .attribution', 'by Bob');
  await page.sees('.conflict q', 'hotfix');
  await page.screenshot('conflict-author');
};

exports['a deleted key is found in the recent changes and restored'] = async ({ page, node }) => {
  await node.put('kv/gone/key', 'precious');
  await node.call('DELETE', 'kv/gone/key');
  await page.open(node, 'keys?in=gone/');
  await page.click('a.button', 'Recent changes');
  await page.sees('.heading', '2 changes');
  await page.click('.log a', 'gone/key');
  await page.sees('.diff del', 'precious');
  await page.screenshot('deleted-key');
  await page.click('button', 'Restore key');
  await page.click('dialog button', 'Roll back');
  await node.holds('gone/key', 'precious');
};

exports['a recursive delete is one change, and its rollback fails after another write'] = async ({ page, node }) => {
  await node.setAll(Array.from({ length: 300 }, (_, i) => `tree/${i % 2 ? 'a' : 'b'}/${i}`));
  await node.call('DELETE', 'kv/tree/?recurse');
  await page.open(node, 'changes?prefix=tree');
  await page.sees('.log tbody tr:first-child', 'and 297 more');
  await page.click('.log button', 'Roll back');
  await page.sees('dialog', '300 keys to create');
  await node.put('kv/tree/late', 'x');
  await page.click('dialog button', 'Roll back');
  await page.sees('dialog .notice', 'Nothing was rolled back');
  assert.deepStrictEqual(await node.get('kv/tree/?keys'), ['tree/late']);
  await page.screenshot('rollback-refused');
  await page.press('Escape');
  await page.sees('.log tbody tr:first-child', 'tree/late');
  await page.click('.log tr:nth-child(2) button', 'Roll back');
  await page.sees('dialog', '1 key to delete');
  await page.click('dialog label', 'rollback of 1 other key');
  await page.click('dialog button', 'Roll back');
  await page.sees('#toast', 'Rolled back 301 keys');
  assert.strictEqual((await node.get('kv/tree/?keys')).length, 300);
};

exports['a rollback needs consent for keys outside its row, and skips locks'] = async ({ page, node }) => {
  await node.setAll(['mixed/a/1', 'mixed/b/1', 'mixed/leader']);
  await node.put('kv/mixed/unrelated', 'keep');
  await node.lock('mixed/leader', 'holder');
  await page.open(node, 'changes?prefix=mixed');
  await page.click('.log tr:last-child button', 'Roll back');
  await page.sees('dialog .notice', 'also undoes changes to 1 other key');
  await page.sees('dialog', '1 key to skip');
  assert.deepStrictEqual(await page.texts('[aria-label="Other keys"] .mono'), ['mixed/unrelated']);
  await page.screenshot('rollback-other-keys');
  await page.click('dialog button', 'Roll back');
  await page.sees('dialog [type=checkbox]:focus:invalid');
  assert.strictEqual(await node.value('mixed/unrelated'), 'keep');
  await page.click('dialog label', 'I accept');
  await page.click('dialog button', 'Roll back');
  await page.sees('#toast', 'Rolled back 3 keys');
  assert.deepStrictEqual(await node.get('kv/mixed/?keys'), ['mixed/leader']);
};

exports['a value that was not recorded is not compared or restored'] = async ({ page, node }) => {
  await node.put('kv/partial', 'first');
  await node.put('kv/partial?ttl=1h', 'lost');
  await node.put('kv/partial?ttl=1h', 'unrecorded');
  await node.put('kv/partial', 'last');
  await page.open(node, 'keys?key=partial&tab=history');
  await page.click('.versions tr:nth-last-child(2) button');
  await page.sees('.diff', 'value not recorded');
  await page.screenshot('value-missing');
  assert.deepStrictEqual(await page.texts('.diff :is(del, ins)'), []);
  await page.misses('.history button', 'Roll back');
};

exports['a rollback and a recursive delete that are too large are explained'] = async ({ page }) => {
  const [node] = await startCluster(1);
  await node.setAll(['huge/a1', 'huge/a2']);
  for (let batch = 0; batch < 17; batch++) {
    await node.setAll(Array.from({ length: 1000 }, (_, i) => `huge/b${batch}/${i}`));
  }
  await page.open(node, 'changes?prefix=huge/a');
  await page.click('.log button', 'Roll back');
  await page.sees('#toast', 'too large for one atomic write');
  await page.misses('dialog');
  await node.put('txn', [{ KV: { Verb: 'delete-tree', Key: 'huge/' } }, { KV: { Verb: 'set', Key: 'huge-note', Value: 'eA==' } }]);
  await page.open(node, 'changes');
  await page.sees('.log tbody tr:first-child', 'Deleted all keys under huge/ (too large');
  await page.screenshot('too-large');
  assert.deepStrictEqual(await page.texts('.log tbody tr:first-child :is(a, button)'), ['huge-note']);
  await node.kill();
};

exports['older changes are loaded on request, and a link finds an older version'] = async ({ page, node }) => {
  await node.put('kv/busy', 'oldest');
  const [{ ModifyIndex }] = await node.get('kv/busy');
  await Promise.all(Array.from({ length: 109 }, (_, i) => node.put('kv/busy', `value ${i}`)));
  await page.open(node, 'changes?prefix=busy');
  await page.click('button', 'Load older changes');
  await page.sees('.heading', '110 changes');
  await node.put('kv/busy', 'newest');
  await page.sees('.heading', '111 changes');
  await page.open(node, `keys?key=busy&tab=history&version=${ModifyIndex}`);
  await page.sees('.diff ins', 'oldest');
};

exports['an expired version and a disabled history are explained'] = async ({ page }) => {
  const { node, manager } = await securedNode();
  await node.put('history/config', { MaxVersions: 2 });
  await node.setAll(['short/a', 'short/b', 'short/c']);
  for (const value of ['1', '2', '3', '4', '5']) {
    await node.put('kv/short/a', value);
  }
  await page.openWithToken(node, 'changes?prefix=short', manager);
  await page.click('.log tr:last-child button', 'Roll back');
  await page.sees('dialog h2', 'no longer in the history');
  await page.screenshot('history-gone');
  await page.press('Enter');
  await page.click('.log a', 'short/a');
  await page.click('.versions tr:nth-child(2):last-child button');
  await page.click('button', 'Roll back to this version');
  await page.click('dialog button', 'Roll back');
  await node.holds('short/a', '4');
  await node.put('history/config', { Enabled: false });
  await page.open(node, 'changes');
  await page.sees('.empty', 'History is off');
  await page.screenshot('history-off');
  await page.open(node, 'keys?key=short/a&tab=history');
  await page.sees('.history .empty', 'History is off');
  await page.click('button', 'Value');
  await page.type('textarea', '6');
  await page.save();
  await node.holds('short/a', '6');
  await node.put('history/config', { Enabled: true, MaxVersions: 1000 });
};

exports['a schema violation is shown at its line, and the edit is kept'] = async ({ page, node }) => {
  await node.put('kv/typed/db', '{"port": "old"}');
  await node.put('schema/typed/?format=json', { properties: { port: { type: 'integer' } } });
  await page.open(node, 'keys?key=typed/db');
  await page.type('textarea', '{\n  "host": "db",\n  "port": "5432"\n}');
  await page.save('move the database');
  await page.sees('.violation', 'line 3');
  assert.deepStrictEqual(await page.texts('.invalid'), ['  "port": "5432"']);
  assert.strictEqual(await page.evaluate('{ const area = document.activeElement; area.value.slice(area.selectionStart) }'), '"5432"\n}');
  await page.screenshot('violation');
  await page.type('textarea', '{"port": 5432}');
  await page.misses('.invalid');
  await page.save();
  await page.sees('.last-change', 'move the database');
  await page.misses('.violation .notice');
  await page.click('button', 'History');
  await page.click('button', 'Undo this change');
  await page.click('dialog button', 'Roll back');
  await page.sees('dialog .notice', 'typed/db, line 1');
};

exports['versions from a restored backup are listed separately'] = async ({ page }) => {
  const [source, target] = (await Promise.all([startCluster(1), startCluster(1)])).flat();
  for (const value of ['one', 'two', 'three']) {
    const before = Date.now();
    await until('the clock advances', () => Date.now() > before + 1); // restored versions are identified by their time
    await source.put('kv/saved', value);
  }
  await target.put('snapshot', Buffer.from(await (await source.fetch('/v1/snapshot')).arrayBuffer()));
  await page.open(target, 'keys?key=saved&tab=history');
  await page.click('.versions tr:nth-last-child(2) button');
  await page.sees('.diff ins', 'two');
  await page.sees('.diff del', 'one');
  await page.misses('.history button', 'Roll back');
  await Promise.all([source.kill(), target.kill()]);
};

exports['the recent changes list values, and only the changed lines of a file'] = async ({ page, node }) => {
  for (const [name, value] of [['file', 'a: 1\nb: 2\nc: 3'], ['rate', '1.10'], ['file', 'a: 1\nb: 5\nc: 3'], ['rate', '1.20']]) {
    await node.put(`kv/valued/${name}`, value);
  }
  await node.call('DELETE', 'kv/valued/rate');
  await page.open(node, 'changes?prefix=valued/');
  await page.sees('.heading', '5 changes');
  assert.deepStrictEqual(await page.texts('.log s'), ['1.20', '1.10', 'b: 2']);
  assert.deepStrictEqual(await page.texts('.log span.clip'), ['1.20', 'b: 5', '1.10', 'a: 1\nb: 2\nc: 3']);
};
