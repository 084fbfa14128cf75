// The node's protection against foreign pages, with the headers that a real browser sends.
// The browser resolves kv.test to 127.0.0.1. Under that name it sends Origin, but no Sec-Fetch-Site.
'use strict';
const assert = require('assert');
const http = require('http');
const { startCluster } = require('./cluster');

// Runs `test` with the URL of a reverse proxy that adds or replaces `headers`.
async function withProxy(node, headers, test) {
  const server = http.createServer((request, response) => {
    const options = { method: request.method, headers: { ...request.headers, ...headers } };
    request.pipe(http.request(node.url + request.url, options, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    }).on('error', () => response.destroy()));
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    await test(`http://kv.test:${server.address().port}`);
  } finally {
    server.close();
    server.closeAllConnections();
  }
}

async function save(page, node, url) {
  await node.put('kv/origin', 'old');
  await page.open({ url }, 'keys?key=origin');
  await page.type('textarea', 'new');
  await page.save();
}

const savesThroughProxy = (headersFor) => ({ page, node }) => withProxy(node, headersFor(node), async (url) => {
  await save(page, node, url);
  await page.sees('#toast', 'Saved');
  assert.strictEqual(await node.value('origin'), 'new');
});

exports['the page writes through a proxy that replaces Host'] = savesThroughProxy((node) => ({ host: node.client }));
exports['the page writes through a proxy that keeps Host'] = savesThroughProxy(() => ({ 'x-forwarded-for': '::1' }));

// Runs in the page. Returns the status of each request, some of which try to look like a program's.
const USE_OWN_ORIGIN = `Promise.all([
  {}, { method: 'PUT', body: 'new' }, { referrerPolicy: 'no-referrer' },
  ...['', '*'].map((language) => ({
    referrerPolicy: 'no-referrer',
    headers: { 'Accept-Language': language, 'User-Agent': 'node', 'Sec-Fetch-Mode': 'cors', 'X-Forwarded-For': '::1' },
  })),
].map(async (options) => (await fetch('/v1/kv/origin', { cache: 'no-store', ...options })).status))`;

exports['a page under a rebound name can neither read nor write'] = async ({ browser, node }) => {
  const page = await browser.newPage();
  await node.put('kv/origin', 'old');
  await page.send('Page.navigate', { url: `${node.url.replace('127.0.0.1', 'kv.test')}/healthz` });
  await page.sees('body', 'ok');
  assert.deepStrictEqual(await page.evaluate(USE_OWN_ORIGIN), [403, 403, 403, 403, 403]);
  await page.close();
  assert.strictEqual(await node.value('origin'), 'old');
};

exports['the UI under a foreign name says which setting it needs'] = async ({ page, node }) => {
  await page.open({ url: node.url.replace('127.0.0.1', 'kv.test') }, 'keys');
  await page.sees('body', 'allowed-hosts');
};

exports['the UI works with a token under a foreign name'] = async ({ page }) => {
  const [node] = await startCluster(1, ['--acl', 'on']);
  const { SecretID } = await node.put('acl/bootstrap?insecure-peers');
  Object.assign(node.headers, { 'X-Consul-Token': SecretID });
  await node.put('kv/origin', 'old');
  await page.open({ url: node.url.replace('127.0.0.1', 'kv.test') }, 'keys');
  await page.type('dialog input', SecretID);
  await page.press('Enter');
  await page.sees('main', 'origin');
  await node.kill();
};

exports['a page of another origin cannot write'] = async ({ browser, members: [node, other] }) => {
  const page = await browser.newPage();
  const body = JSON.stringify({ Name: 'foreign', Service: { Service: 'web' } });
  await page.send('Page.navigate', { url: `${other.url}/healthz` }); // the UI's own policy would block the request
  await page.sees('body', 'ok');
  await page.evaluate(`fetch('${node.url}/v1/query', { method: 'POST', mode: 'no-cors', body: '${body}' })`);
  await page.close();
  assert.deepStrictEqual(await node.get('query'), []);
};

// Runs in the page. Returns the result of each kind of request, or 'refused'.
const USE_API = `async (api, token) => {
  const headers = { Authorization: 'Bearer ' + token, 'X-Raftkv-Message': 'page' };
  const call = (method, path, body) => fetch(api + 'kv/' + path, { method, body, headers });
  const steps = {
    put: async () => (await call('PUT', 'web/a.json', '{"city": "Bern"}')).json(),
    patch: async () => (await call('PATCH', 'web/a.json', '{"city": "Zürich"}')).json(),
    get: async () => (await fetch(api + 'kv/web/a.json?raw&token=' + token)).json(),
    link: async () => (await call('GET', 'web/?keys&limit=1')).headers.has('Link'),
    denied: async () => (await fetch(api + 'kv/web/b')).headers.get('X-Raftkv-Error'),
    tooLarge: async () => (await call('PUT', 'web/c', 'x'.repeat(600000))).status,
    stream: () => new Promise((resolve, reject) => {
      const events = new EventSource(api + 'watch/web/?token=' + token);
      events.addEventListener('start', () => call('DELETE', 'web/b'));
      events.addEventListener('delete', (event) => resolve(JSON.parse(event.data).Key));
      events.onerror = reject;
    }),
  };
  const results = {};
  for (const [name, step] of Object.entries(steps)) {
    results[name] = await step().catch(() => 'refused');
  }
  return results;
}`;

exports['only a page of an allowed origin reads, writes and streams'] = async ({ browser, members: [allowed, other] }) => {
  const [node] = await startCluster(1, ['--acl', 'on', '--allowed-origins', allowed.url]);
  const { SecretID } = await node.put('acl/bootstrap?insecure-peers');
  Object.assign(node.headers, { 'X-Consul-Token': SecretID });
  await node.put('kv/web/b', 'x');
  async function useFrom(origin) {
    const page = await browser.newPage();
    await page.send('Page.navigate', { url: `${origin.url}/healthz` });
    await page.sees('body', 'ok');
    const results = await page.evaluate(`(${USE_API})('${node.url}/v1/', '${SecretID}')`);
    await page.close();
    return results;
  }
  assert.deepStrictEqual(new Set(Object.values(await useFrom(other))), new Set(['refused']));
  assert.deepStrictEqual(await node.get('kv/?keys'), ['web/b']);
  assert.deepStrictEqual(await useFrom(allowed), {
    put: true, patch: true, get: { city: 'Zürich' }, link: true, denied: 'permission-denied', tooLarge: 413, stream: 'web/b',
  });
  await node.kill();
};
