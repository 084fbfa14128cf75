// Comparing folders and copying keys between them, and tokens that can read only such folders.
'use strict';
const assert = require('assert');
const { startSecured } = require('./cluster');

let started;
const secured = () => (started = started || startSecured());

async function open(page, from, to, values, rules) {
  const { node, manager } = await secured();
  await Promise.all(Object.entries(values).map(([key, value]) => node.put(`kv/${key}`, value)));
  const Policies = rules && await Promise.all(rules.map(async (Rules, at) => ({ ID: (await node.put('acl/policy', { Name: `p${Date.now()}-${at}`, Rules })).ID })));
  await page.openWithToken(node, from ? `compare?from=${from}&to=${to}` : '', rules ? (await node.put('acl/token', { Policies })).SecretID : manager);
  return node;
}

async function review(page) {
  await page.click('button', 'Select new and changed');
  await page.click('main .primary');
  await page.sees('dialog .plan');
}

const rule = (prefix, policy) => `key_prefix "${prefix}" { policy = "${policy}" }`;
const disabled = (page) => page.evaluate('[...document.querySelectorAll(".compared input:disabled")].map((box) => box.value)');

exports['a copy writes the selected values and flags as one change'] = async ({ page }) => {
  const { node } = await secured();
  const binary = Buffer.from([0, 255, 13, 10, 128]);
  await Promise.all([node.lock('a/shop/leader', 'one'), node.lock('b/shop/held', 'two'), node.put('kv/b/shop/app.yaml', 'pool: 2\n')]);
  await node.put('apps/definition/shop', { Layers: [{ Name: 'b/shop/app.yaml' }] });
  await node.get('app/shop');
  await node.putAs(node.headers['X-Consul-Token'], 'b/shop/flagged', 'x', '');
  await open(page, 'a/shop', 'b/shop', { 'a/shop/app.yaml': 'pool: 5\n', 'a/shop/<b>logo': binary, 'a/shop/empty': '', 'a/shop/held': 'x',
    'a/shop/flagged?flags=18446744073709551615': 'x', 'a/shop/lease?ttl=1h': 'x', 'a/shop/same': 'x', 'b/shop/same': 'x', 'a/shop/unwanted': 'x',
    'b/shop/extra': 'x', 'b/shop/old': 'x', 'a/shop-admin/key': 'x', 'b/shop-admin/other': 'x' });
  await page.sees('.pager', '10 differences, 1 identical key');
  assert.deepStrictEqual(await disabled(page), ['held', 'leader', 'lease']);
  await page.click('summary', 'app.yaml');
  await page.sees('.compared ins', 'pool: 5');
  await page.click('button', 'Select new and changed');
  await page.click('input[value=unwanted]');
  await page.click('input[value=old]');
  await page.isAccessible();
  await page.portray('compare');
  await page.emulate(375, 900, 'light');
  await page.screenshot('compare-phone');
  await node.put('kv/a/shop/app.yaml', 'pool: 6\n'); // was not shown
  await page.click('main .primary', 'Copy 4 keys, delete 1');
  await page.sees('dialog .preview', 'pool: 2 → 5');
  await page.screenshot('compare-phone-dialog');
  await page.type('dialog input', 'Promote');
  await page.click('dialog button', 'Copy');
  await page.sees('#follow', 'In effect: shop');
  await page.sees('.pager', '6 differences, 4 identical keys');
  const versions = await node.get('kv/b/?history&recurse');
  const { Index } = versions[0];
  assert.deepStrictEqual(versions.filter((one) => one.Index === Index).map(({ Key, Message, Value, Deleted }) => [Key, Message, Deleted ? null : Value || '']).sort(),
    [['<b>logo', binary], ['app.yaml', 'pool: 5\n'], ['empty', ''], ['flagged', 'x'], ['old', null]]
      .map(([name, value]) => [`b/shop/${name}`, 'Promote', value && Buffer.from(value).toString('base64')]));
  assert.match(await (await node.fetch('/v1/kv/b/shop/flagged')).text(), /"Flags":18446744073709551615,/);
  await node.put(`history/revert/b/shop/?recurse&to=${Index - 1}`);
  await page.click('.folders button');
  await page.sees('.pager', '10 differences, 1 identical key');
};

exports['a copy changes nothing if a target was changed or created after the comparison'] = async ({ page }) => {
  const node = await open(page, 'c/', 'd/', { 'c/changed': '1', 'd/changed': '0', 'c/created': '1', 'c/other': '1' });
  for (const key of ['d/changed', 'd/created']) {
    await review(page);
    await node.put(`kv/${key}`, 'theirs');
    await page.click('dialog button', 'Copy');
    await page.sees('dialog .notice.bad', 'has changed since');
    assert.deepStrictEqual([await node.value(key), await node.value('d/other')], ['theirs', null]);
    await page.press('Escape');
    await page.click('.folders button');
    await page.sees('main .primary:disabled');
  }
};

exports['an empty or partly hidden source deletes nothing, and nested folders are refused'] = async ({ page }) => {
  const node = await open(page, 'e/', 'f/', { 'e/open': '1', 'e/private/x': '1', 'f/private/x': '1' }, [rule('', 'write'), rule('e/private/', 'deny')]);
  await page.sees('.notice', 'cannot read all of e/');
  assert.deepStrictEqual(await disabled(page), ['private/x']);
  await page.open(node, 'compare?from=missing&to=f');
  await page.sees('.notice', 'missing/ has no keys');
  assert.deepStrictEqual(await disabled(page), ['private/x']);
  for (const query of ['from=f&to=/f/', 'from=f&to=f/private', 'from=f/private&to=f', 'from=/&to=f']) {
    await page.open(node, 'compare');
    await page.sees('.blank', 'Enter two folders');
    await page.open(node, `compare?${query}`);
    await page.sees('.notice.bad', 'neither may contain');
  }
};

exports['a comparison masks secrets, and copying one to an ordinary key needs consent'] = async ({ page }) => {
  const { node } = await secured();
  await Promise.all([node.put('secret-prefix/g/out/'), node.put('secret-prefix/h/in/'), node.put('kv/h/in/pin', 'hunter0')]);
  await node.put('apps/definition/vault', { Layers: [{ Name: 'h/' }] });
  await node.get('app/vault');
  await open(page, 'g/', 'h/', { 'g/out/pin': 'hunter1', 'g/in/pin': 'hunter2' });
  const isMasked = async () => assert.doesNotMatch((await page.texts('body')).join(), /hunter/);
  await page.click('summary', 'in/pin');
  await page.click('summary', 'out/pin');
  await page.sees('tr + tr', 'The value is secret');
  await page.click('input[value="in/pin"]');
  await page.click('main .primary');
  await page.sees('dialog .preview');
  await isMasked();
  await page.press('Escape');
  await review(page);
  await isMasked();
  await page.click('dialog button', 'Copy');
  await page.sees('dialog input:invalid:focus');
  assert.strictEqual(await node.value('h/out/pin'), null);
  await page.press('Escape');
  await page.click('button', 'Reveal');
  await page.sees('button', 'Hide');
  await page.click('summary', 'out/pin');
  await page.sees('ins', 'hunter1');
  await review(page);
  await page.click('dialog label', '1 secret out of');
  await page.click('dialog label', 'Overwrite or delete 1 secret');
  await page.click('dialog button', 'Copy');
  await node.holds('h/out/pin', 'hunter1');
};

exports['a copy needs consent to overwrite a secret, and to break an app'] = async ({ page }) => {
  const { node } = await secured();
  await Promise.all([node.put('secret-prefix/live/pin'), node.put('kv/live/app.yaml', 'a: 1')]);
  await node.put('apps/definition/live', { Layers: [{ Name: 'live/app.yaml' }] });
  await open(page, 'trial', 'live', { 'trial/pin': 'new', 'live/pin': 'old' });
  await page.click('input[value="app.yaml"]');
  await review(page);
  assert.strictEqual(await page.evaluate('document.querySelector("dialog form").checkValidity()'), false);
  await page.click('dialog label', 'Overwrite or delete 1 secret');
  await page.click('dialog button', 'Copy');
  await page.sees('dialog', 'live would keep its last good version');
  assert.deepStrictEqual(await node.get('kv/live/?keys'), ['live/app.yaml', 'live/pin']);
  await page.click('dialog button', 'Proceed anyway');
  await page.sees('#toast', 'Changed 2 keys');
  assert.deepStrictEqual(await node.get('kv/live/?keys'), ['live/pin']);
};

exports['while the secret prefixes are unknown, every copy is masked and needs consent'] = async ({ page }) => {
  await open(page, 'i/', 'j/', { 'i/pin': 'hunter3' });
  await page.sees('summary', 'pin');
  await page.evaluate(`{
    const original = fetch;
    document.querySelector('.compared').classList.add('old');
    window.fetch = async (url, options) => url.includes('secret-prefixes') ? new Response('', { status: 404 }) : original(url, options);
  }`);
  await page.click('.folders button');
  await page.sees('.compared:not(.old)');
  await page.click('summary', 'pin');
  await page.sees('.compared', 'The value is secret');
  await review(page);
  await page.sees('dialog label:has(:required)', 'unknown');
};

exports['10,000 differences are drawn in part, and are too many for one copy'] = async ({ page }) => {
  const { node } = await secured();
  await Promise.all(Array.from({ length: 10 }, (_, batch) => node.setAll(Array.from({ length: 1000 }, (__, i) => `k/${batch}-${i}`))));
  await open(page, 'k/', 'l/', {});
  await page.sees('.foot', 'Show more (9,800)');
  await page.misses('.diff');
  await page.click('button', 'Select new and changed');
  await page.click('main .primary', '10,000');
  await page.sees('#toast', 'too large for one transaction');
  await page.click('button', 'Clear');
  await page.type('.tools input', '1-');
  await page.click('button', 'Select new and changed');
  await page.type('.tools input', '2-');
  await review(page); // only the node knows that 2,000 are too many
  await page.click('dialog button', 'Copy');
  await page.sees('dialog .notice.bad', 'too large for one transaction');
};

exports['a token for two folders opens on them, is not told that nothing exists, and can copy'] = async ({ page }) => {
  const { node } = await secured();
  await Promise.all([node.register('host', { ID: 'web', Service: 'web' }), node.lock('prod/other/leader', 'holder')]);
  await open(page, '', '', { 'prod/shop/pool': '20', 'staging/shop/pool': '2' }, [rule('prod/shop/', 'read'), rule('staging/shop/', 'write')]);
  await page.sees('.links a');
  assert.deepStrictEqual(await page.texts('.links > *'), ['Keys', 'prod/shop/', 'staging/shop/']);
  for (const [fragment, things] of [['services', 'services'], ['services?service=web', 'instances of'], ['apps', 'apps'], ['locks', 'locks'], ['locks', 'sessions'],
    ['nodes', 'nodes'], ['nodes?node=host', 'node with'], ['nodes?node=host', 'instances on'], ['keys?in=prod/other/', 'keys'], ['changes?prefix=prod/other/', 'changes']]) {
    await page.open(node, fragment);
    await page.sees('.foot', `Your token can see no ${things}`);
  }
  await page.open(node, 'apps?app=hidden');
  await page.sees('main', 'Permission denied');
  await page.open(node, 'keys?in=staging/shop/new/');
  await page.sees('.foot', 'This folder is empty');
  await page.open(node, 'keys?in=prod/shop/');
  await page.click('a[href*="from=prod%2Fshop"]', 'Compare');
  await page.type('.field + .field input', 'staging/shop');
  await page.press('Enter');
  await review(page);
  await page.click('dialog button', 'Copy');
  await node.holds('staging/shop/pool', '20');
};

exports['a copy promises a rollback only if the history and the token allow one'] = async ({ page }) => {
  const node = await open(page, 'm/', 'n/', { 'm/a': '1', 'm/cache': '1' }, [rule('', 'write'), rule('o/private/', 'deny')]);
  for (const [to, config, text] of [['n/', { Enabled: true }, 'which you can roll back'], ['o/', { Enabled: true }, 'roll this back. Permission denied'],
    ['p/', { Exclude: ['p/cache'] }, 'excluded prefix'], ['q/', { Enabled: false }, 'unable to roll this back']]) {
    await node.put('history/config', config);
    await page.open(node, 'compare');
    await page.sees('.blank', 'Enter two folders');
    await page.open(node, `compare?from=m/&to=${to}`);
    await review(page);
    await page.sees('dialog', text);
    await page.press('Escape');
  }
  await node.put('history/config', { Enabled: true });
};

exports['a comparison masks a key that becomes secret while it is open'] = async ({ page }) => {
  const node = await open(page, 'r/', 's/', { 'r/pin': 'hunter4' });
  await page.click('summary', 'pin');
  await page.sees('ins', 'hunter4');
  await node.put('secret-prefix/r/');
  await page.misses('main', 'hunter4');
};

exports['the comparison is repeated after a copy during which the secret prefixes changed'] = async ({ page }) => {
  const node = await open(page, 't/', 'u/', { 't/pool': '1' });
  await review(page);
  await node.put('secret-prefix/elsewhere/');
  await page.sees('main .primary:disabled');
  await page.click('dialog button', 'Copy');
  await page.sees('.pager', '0 differences');
};

exports['a copy reports a schema violation and a freeze'] = async ({ page }) => {
  const { node } = await secured();
  await node.put('kv/w/app.json', '{"port": 1}');
  await node.put('schema/w/?format=json', { properties: { port: { type: 'integer' } } });
  await node.put('apps/definition/frozen', { Layers: [{ Name: 'w/app.json' }] });
  await node.get('app/frozen');
  await node.fetch('/v1/apps/freeze/frozen', { method: 'PUT', headers: { ...node.headers, 'X-Raftkv-Message': 'Holiday' } });
  await open(page, 'v/', 'w/', { 'v/app.json': '{"port": 2}', 'v/bad.json': '{"port": "two"}' });
  await review(page);
  await page.sees('dialog .preview', 'after the freeze');
  await page.click('dialog button', 'Copy');
  await page.sees('dialog .notice.bad', 'w/bad.json, line 1, column 10: expected integer');
  assert.strictEqual(await node.value('w/app.json'), '{"port": 1}');
  await page.press('Escape');
  await page.click('input[value="bad.json"]');
  await page.click('main .primary');
  await page.click('dialog button', 'Copy');
  await page.sees('#warning', 'is frozen');
  await page.sees('#follow', 'Waits for the freeze: frozen');
};
