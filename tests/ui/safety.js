'use strict';
const assert = require('assert');
const { securedNode } = require('./cluster');

const HOSTILE = '"><img src=x onerror=window.pwned=1><script>window.pwned=1<\\script>&amp;?#%41';

exports['files have their headers, and are sent once'] = async ({ node }) => {
  const { headers } = await node.fetch('/ui/');
  const known = { headers: { 'If-None-Match': `"x", W/${headers.get('ETag')}` } };
  assert.match(headers.get('Content-Security-Policy'), /default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
  assert.strictEqual(headers.get('X-Content-Type-Options'), 'nosniff');
  assert.strictEqual(headers.get('Referrer-Policy'), 'no-referrer');
  assert.strictEqual((await node.fetch('/ui/', known)).status, 304);
  assert.strictEqual((await node.fetch('/ui/main.js', known)).status, 200);
  assert.strictEqual((await node.fetch('/ui/main.j')).status, 404);
  assert.strictEqual((await node.fetch('/ui', { redirect: 'follow' })).url, `${node.url}/ui/`);
  assert.match(await (await node.fetch('/')).text(), /^RaftKV /);
};

async function staysText(page, ...selectors) {
  for (const selector of selectors) {
    await page.sees(selector, HOSTILE);
  }
  assert.deepStrictEqual(await page.evaluate(`['pwned' in window, document.documentElement.scrollWidth,
    document.querySelectorAll(':is(main, dialog) :is(img, script)').length]`), [false, 360, 0]);
}

exports['hostile texts stay text'] = async ({ page, node }) => {
  await page.emulate(360, 740, 'light');
  await page.open(node, 'watch');
  await page.sees('.foot', 'Waiting');
  await node.lock(`${HOSTILE}/${HOSTILE}\u202e${'w'.repeat(200)}`, HOSTILE);
  await node.register('odd', { ID: HOSTILE, Service: 'odd', Tags: [HOSTILE], Meta: { a: HOSTILE } }, 'warning', HOSTILE);
  await staysText(page, 'td a', '.clip');
  await page.click('td a', '\\u202e');
  await staysText(page, '.keys a', '.heading a', 'h2', '.code');
  await page.open(node, 'locks');
  await staysText(page, '.locks a', '.sessions strong');
  await page.open(node, 'services?q=onerror');
  await staysText(page, '.services .tag');
  await page.click('.services a', 'odd');
  await page.sees('.instances td');
  await page.click('button', 'Remove');
  await staysText(page, '.tag', '.output', 'dialog');
  await assert.rejects(page.evaluate('document.body.innerHTML = "<b>"'), /TrustedHTML/);
  page.excuse('TrustedHTML');
};

exports['markup in ACL descriptions, node metadata and URL parameters stays text'] = async ({ page }) => {
  const { node, manager } = await securedNode();
  await node.put('acl/policy', { Name: 'markup', Description: HOSTILE, Rules: `# ${HOSTILE}` });
  await node.put('acl/token', { Description: HOSTILE });
  await node.put('catalog/register', { Node: 'markup', Address: '192.0.2.1', NodeMeta: { a: HOSTILE } });
  await page.emulate(360, 740, 'light');
  await page.openWithToken(node, 'access?q=onerror', manager);
  await staysText(page, '.tokens .title');
  await page.click('button', 'Delete');
  await staysText(page, 'dialog p');
  await page.press('Escape');
  await page.open(node, 'access?tab=policies');
  await page.click('.policies .title', 'markup');
  await staysText(page, '.policies td', 'dialog .code');
  await page.press('Escape');
  await page.open(node, 'nodes');
  await staysText(page, '.nodes .tag');
  await page.open(node, `nodes?node=${encodeURIComponent(HOSTILE)}`);
  await staysText(page, 'h1');
};

exports['markup in authors, messages and old values stays text'] = async ({ page }) => {
  const { node, manager } = await securedNode();
  const author = await node.authorToken(HOSTILE);
  await node.putAs(author, `marked/${HOSTILE}`, HOSTILE, `${HOSTILE}\u202e`);
  await page.emulate(360, 740, 'light');
  await page.openWithToken(node, 'changes?prefix=marked/', manager);
  await staysText(page, '.log a', '.log .author', '.log [data-label=Message]');
  await page.sees('.log [data-label=Message]', '\\u202e');
  await page.click('.log button', 'Roll back');
  await staysText(page, 'dialog h2', 'dialog del');
  await page.press('Escape');
  await page.click('.log a');
  await staysText(page, '.versions .author', '.versions [data-label=Message]', '.diff ins');
  await page.click('button', 'Value');
  await page.type('textarea', 'mine');
  await node.putAs(author, `marked/${HOSTILE}`, 'theirs', HOSTILE);
  await staysText(page, '.conflict .author', '.conflict q');
};
