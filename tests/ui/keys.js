'use strict';
const assert = require('assert');

exports['a key is found and changed with the keyboard alone'] = async ({ page, node }) => {
  await node.put('kv/deep/down/zebra', '');
  await page.open(node, '');
  await page.sees('.members td');
  await page.press('3');
  await page.sees('.keys a');
  await page.press('/', ...'zeb');
  await page.sees('.keys td', 'deep/down/zebra');
  await page.sees('.keys tbody tr:only-child');
  await page.press('ArrowDown', 'Enter');
  await page.sees('textarea:read-write');
  await page.press('Tab', 'Tab', 'Tab', ...'1/2');
  await page.save();
  await node.holds('deep/down/zebra', '1/2');
};

exports['a lost compare-and-set shows the other value and overwrites nothing'] = async ({ page, node }) => {
  await node.put('kv/race', 'first');
  await page.open(node, 'keys?key=race');
  await page.type('textarea', 'mine');
  await node.put('kv/race', 'faster');
  await page.save();
  await page.sees('.conflict ins', 'faster');
  await page.sees('#toast', 'Not saved');
  await page.screenshot('conflict');
  assert.strictEqual(await node.value('race'), 'faster');
  await page.click('button', 'Overwrite with mine');
  await page.sees('dialog del', 'faster');
  await page.press('Enter');
  await node.holds('race', 'mine');
  await page.misses('.conflict ins');
  await node.put('kv/race', 'followed live');
  await page.sees('.code', 'followed live');
};

exports['saving keeps flags, time to live and line ends; binary is read-only'] = async ({ page, node }) => {
  await node.put('kv/dos?flags=18446744073709551615&ttl=1h', 'a\r\nb');
  await node.put('kv/binary', Buffer.from([0xff, 0x41]));
  await page.open(node, 'keys?key=binary');
  await page.sees('.verdict', 'Binary, 2 bytes');
  await page.sees('textarea:read-only');
  await page.click('.keys a', 'dos');
  await page.type('textarea', 'c\nd');
  await page.save();
  await node.holds('dos', 'c\r\nd');
  assert.match(await (await node.fetch('/v1/kv/dos')).text(), /"Flags":18446744073709551615,.*"TTL":"1h/);
};

exports['invalid JSON, leaving an edit and deleting are asked about'] = async ({ page, node }) => {
  await page.open(node, 'keys');
  await page.click('button', 'New key');
  await page.press(...'..', 'Enter');
  await page.type('textarea', '{"a": 1,}');
  await page.sees('.code .name', '"a"');
  await page.click('#sections a', 'Locks');
  await page.click('dialog button', 'Cancel');
  await page.click('button', 'Save');
  await page.click('dialog button', 'Save anyway');
  await node.holds('..', '{"a": 1,}');
  await page.click('.editor button', 'Delete');
  await page.click('dialog button', 'Delete');
  await node.holds('..', null);
};

exports['New key says if the name exists, or begins or ends with a space'] = async ({ page, node }) => {
  await node.put('kv/named/taken', 'old');
  await page.open(node, 'keys?in=named/');
  await page.click('button', 'New key');
  for (const name of [' named/a', 'named/ a', 'named/a ']) {
    await page.type('dialog input', name);
    await page.press('Enter');
    await page.sees('dialog .notice.bad', 'with a space');
    await page.type('dialog input', '/named/taken');
    await page.press('Enter');
    await page.sees('dialog .notice.warn', 'exists already');
  }
  await page.click('dialog a', 'Open it');
  await page.sees('.code', 'old');
  await page.click('button', 'New key');
  await page.type('dialog input', 'named/take');
  await page.press('Enter');
  await page.sees('.editor .tag', 'does not exist');
};

exports['a large folder comes in pages, and is searched to its end'] = async ({ page, node }) => {
  for (let batch = 10; batch < 21; batch++) {
    await node.setAll(Array.from({ length: 1000 }, (_, i) => `many/&${batch * 1000 + i}`));
  }
  await page.open(node, 'keys?in=many/');
  await page.sees('.keys tr:last-child', '10099');
  await page.click('button', 'Next');
  await page.sees('.keys tr:first-child', '10100');
  await page.type('input', '20999');
  await page.sees('.keys tr:only-child', '20999');
};

exports['a search survives opening a result, reloading and going back'] = async ({ page, node }) => {
  await node.setAll(['url/a&b 1', 'url/a&b 2', 'url/other']);
  await page.open(node, 'keys?in=url/');
  await page.type('input', 'a&b');
  await page.reload();
  await page.sees('.pager', 'Searched');
  await page.click('.keys a', 'a&b 2');
  await page.sees('.editor h2', 'a&b 2');
  await page.reload();
  await page.sees('.editor h2', 'a&b 2');
  await page.sees('.keys tr:nth-child(2):last-child');
  await page.click('.heading a', 'All keys');
  await page.sees('.keys .folder', 'url/');
  await page.evaluate('history.back()');
  await page.sees('.keys tr:nth-child(2):last-child', 'a&b 2');
  assert.strictEqual(await page.evaluate('document.querySelector("input").value'), 'a&b');
};

exports['saving shows only the changed lines first, and Cancel writes nothing'] = async ({ page, node }) => {
  const lines = Array.from({ length: 40 }, (_, i) => `option${i + 1} = ${'long '.repeat(i === 5 ? 60 : 1)}`);
  await node.put('kv/lines', lines.join('\n'));
  await page.open(node, 'keys?key=lines');
  const edited = ['# new', ...lines.slice(0, 38), 'option39 = short ', lines[39]];
  await page.type('textarea', edited.join('\n'));
  assert.deepStrictEqual(await page.texts('.code pre > div'), edited);
  assert(await page.evaluate('{ const area = document.activeElement; area.scrollHeight === area.clientHeight }'));
  await page.press('Control+Enter');
  await page.sees('dialog ins[data-line="40"] mark', 'short');
  assert.deepStrictEqual(await page.texts('dialog :is(del, ins)'), ['# new', lines[38], edited[39]]);
  await page.misses('dialog', 'option20');
  await page.click('dialog button', 'Show 32 unchanged lines');
  await page.sees('dialog', 'option20');
  await page.click('dialog button', 'Cancel');
  await page.misses('dialog');
  assert.strictEqual(await node.value('lines'), lines.join('\n'));
};

function longestCommonSubsequence(a, b) {
  let row = Array(b.length + 1).fill(0);
  for (const line of a) {
    const above = row;
    row = [0];
    b.forEach((other, at) => row.push(line === other ? above[at] + 1 : Math.max(row[at], above[at + 1])));
  }
  return row[b.length];
}

exports['the diff lists every line once and is minimal'] = async ({ page, node }) => {
  let seed = 23;
  const random = (limit) => (seed = seed * 48271 % 2147483647) % limit;
  const text = () => Array.from({ length: random(14) }, () => 'abc'[random(3)]);
  const unrelated = ['a', 'b'].map((side) => Array.from({ length: 1500 }, (_, i) => side + i)); // over the edit limit
  const pairs = [...Array.from({ length: 500 }, () => [text(), text()]), unrelated];
  await page.open(node, 'keys');
  await page.sees('.heading');
  const results = await page.evaluate(`import('./diff.js').then(({ diffRows }) =>
    ${JSON.stringify(pairs)}.map(([a, b]) => diffRows(a, b)))`);
  pairs.forEach(([a, b], at) => {
    const same = results[at].filter((row) => row.isSame);
    assert.deepStrictEqual(results[at].map((row) => row.left).filter(Boolean), a.map((_, i) => i + 1));
    assert.deepStrictEqual(results[at].map((row) => row.right).filter(Boolean), b.map((_, i) => i + 1));
    assert(same.every(({ left, right }) => a[left - 1] === b[right - 1]));
    assert.strictEqual(same.length, longestCommonSubsequence(a, b));
  });
};

exports['a folder and a search list values live, unless they are too large'] = async ({ page, node }) => {
  for (const [name, value] of [['a', '1.10'], ['b', Buffer.from([0xff])], ['c', 'é'.repeat(100)], ['d/e', 'nested']]) {
    await node.put(`kv/listed/${name}`, value);
  }
  await page.open(node, 'keys?in=listed/');
  await page.sees('.keys .clip');
  assert.deepStrictEqual(await page.texts('.keys span'), ['a', '1.10', 'b', '(binary)', 'c', `${'é'.repeat(60)}…`, 'd/']);
  await node.put('kv/listed/b', 'changed');
  await page.sees('.keys tr:nth-child(2) .clip', 'changed');
  await page.type('input', 'd/');
  await page.sees('.keys .clip', 'nested');
  for (let i = 0; i < 8; i++) {
    await node.put(`kv/listed/d/${i}`, Buffer.alloc(500000));
  }
  await page.sees('.split', 'too large to list');
  await page.sees('.keys a', 'd/7');
  await node.call('DELETE', 'kv/listed/?recurse');
};

exports['the sizes of a folder are listed with their quotas, largest first'] = async ({ page, node }) => {
  await Promise.all([node.put('kv/sized/small/a', 'x'), node.put('kv/sized/large/deep/a', 'x'.repeat(9000)), node.put('kv/sized/own', '')]);
  await node.put('quota/sized/large/', { MaxSize: 10240 });
  await page.open(node, 'keys?in=sized/');
  await page.click('a.button', 'Sizes');
  await page.sees('.sizes tbody tr:first-child', '88% of 10.0 KiB');
  assert.deepStrictEqual(await page.evaluate('[...document.querySelectorAll(".sizes tbody tr")].map((row) => [...row.cells].slice(0, 3).map((cell) => cell.textContent))'),
    [['large/', '8.9 KiB', '1'], ['small/', '0.1 KiB', '1'], ['(not in a subfolder)', '0.1 KiB', '1'], ['(total)', '9.1 KiB', '3']]);
  await page.isAccessible();
  await page.portray('sizes');
  await page.click('.sizes a', 'large/');
  await page.sees('.sizes tbody tr:first-child', 'deep/');
  await node.put('kv/sized/large/new/a', '');
  await page.sees('.sizes td', 'new/');
};
