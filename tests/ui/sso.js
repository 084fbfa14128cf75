// Single sign-on, through a proxy that sends the two requests of a login to different nodes.
'use strict';
const assert = require('assert');
const { once } = require('events');
const fs = require('fs');
const http = require('http');
const children = require('./children');
const { freeAddress, startCluster } = require('./cluster');
const { listen, startProvider } = require('./provider');
const { until } = require('./wait');

const startProxy = (nodes) => listen((request, response) => {
  const { method, url, headers } = request;
  const node = nodes[url.endsWith('/auth-url') ? 1 : 0];
  request.pipe(http.request(node.url + url, { method, headers, agent: false }, (answer) =>
    answer.pipe(response.writeHead(answer.statusCode, answer.headers))).on('error', () => response.destroy()));
});

async function startSite() {
  const nodes = await startCluster(2, ['--acl', 'on', '--audit-log', '-']);
  const [node] = nodes;
  const proxy = await startProxy(nodes);
  const port = (await freeAddress()).split(':')[1];
  const front = { url: proxy.url.replace('127.0.0.1', 'localhost') }; // another site than the provider
  const client = await startProvider([`${front.url}/ui/oidc/callback`, `http://localhost:${port}/oidc/callback`]);
  const Config = { ...client, OIDCScopes: ['email', 'groups'], ListClaimMappings: { groups: 'groups' } };
  const broken = await listen((_, response) => response.writeHead(503).end());
  const { SecretID: manager } = await node.put('acl/bootstrap?insecure-peers');
  node.headers['X-Consul-Token'] = manager;
  await node.put('acl/auth-method', { Name: 'company', DisplayName: 'Example Inc.', Type: 'oidc', Config });
  await node.put('acl/auth-method', { Name: 'broken', Type: 'oidc', Config: { ...Config, OIDCDiscoveryURL: broken.url } });
  await node.put('acl/auth-method', { Name: 'mistyped', Type: 'oidc', Config: { ...Config, OIDCClientSecret: 'mistyped' } });
  await node.put('acl/binding-rule', { AuthMethod: 'company', BindType: 'policy', BindName: 'global-management', Selector: 'ops in list.groups' });
  return { node, proxy, front, port, manager, issuer: client.OIDCDiscoveryURL };
}

let started;

function test(name, body) {
  exports[`single sign-on: ${name}`] = async ({ page }) => {
    const site = await (started = started || startSite());
    await page.send('Network.clearBrowserCookies');
    await body(page, site);
    Object.assign(page, { requests: page.requests.filter((url) => !url.startsWith(site.issuer)) });
  };
}

async function signIn(page, person) {
  await page.click('dialog button', 'Sign in with Example Inc.');
  await page.click('.choice', person);
}

test('a person signs in, is named as the author, and signs out', async (page, { node, front }) => {
  await node.put('kv/motd', 'old');
  await page.open(front, 'keys?key=motd');
  await page.sees('dialog button', 'Sign in');
  await page.screenshot('sign-in');
  await signIn(page, 'dana');
  await page.type('textarea', 'new');
  assert.strictEqual(await page.evaluate('location.href'), `${front.url}/ui/#keys?key=motd`);
  await page.save();
  await page.sees('.attribution', 'dana@example.com');
  const log = () => fs.readFileSync(`${node.folder}/log`, 'utf8');
  await until('the audit line', () => log().includes('subject=dana@example.com what=put name=motd'));
  assert(!log().includes('is ignored'));
  const secret = await page.evaluate('sessionStorage.getItem("raftkv-token")');
  assert(!page.requests.join().includes(secret));
  await page.click('#sign-out');
  await page.sees('dialog', 'needs a token');
  await until('the token is deleted', async () => (await node.fetch('/v1/acl/token/self', { headers: { 'X-Consul-Token': secret } })).status === 403);
});

test('a refusal is explained', async (page, { front }) => {
  await page.open(front, 'keys');
  await signIn(page, 'cancel');
  await page.sees('[role=alert]', 'The provider refused the login: access_denied: <b>cancelled</b>');
  await page.screenshot('sign-in-refused');
  await page.click('a', 'Back');
  await signIn(page, 'eli');
  await page.sees('[role=alert]', 'no binding rule');
});

test('the error of the token endpoint is shown', async (page, { front }) => {
  await page.open(front, 'keys');
  await page.click('dialog button', 'Sign in with mistyped');
  await page.click('.choice', 'dana');
  await page.sees('[role=alert]', 'invalid_client: client authentication failed');
});

test('a redirect of another login is not redeemed', async (page, { front }) => {
  await page.open(front, 'keys');
  await page.click('dialog button', 'Sign in with Example Inc.');
  await page.sees('.choice');
  await page.send('Page.navigate', { url: `${front.url}/ui/oidc/callback?code=a&state=b` });
  await page.sees('[role=alert]', 'did not start this login');
  assert(!page.requests.join().includes('acl/oidc/callback'));
});

test('a token works while the provider is down', async (page, { front, manager }) => {
  await page.open(front, 'overview');
  await page.click('dialog button', 'Sign in with broken');
  await page.sees('dialog [role=alert]', 'HTTP status 503');
  await page.type('dialog input', manager);
  await page.press('Enter');
  await page.sees('.members td', 'Healthy');
});

test('raftkv login starts a browser and prints only the secret', async (page, { node, proxy, port }) => {
  const opener = `${children.work}/opener`;
  fs.writeFileSync(opener, '#!/bin/sh\necho noise\nprintf %s "$1" >"$0.url"\n', { mode: 0o755 });
  const child = children.start('env', [`BROWSER=${opener}`, `RAFTKV_ADDR=${proxy.url}`, './raftkv', 'login', 'company', '--port', port],
    ['ignore', 'pipe', 'ignore']);
  const [output, closed] = [child.stdout.toArray(), once(child, 'close')];
  await page.send('Page.navigate', { url: await until('the URL', () => fs.readFileSync(`${opener}.url`, 'utf8')) });
  await page.click('.choice', 'dana');
  await page.sees('body', 'You are logged in');
  assert.deepStrictEqual(await closed, [0, null]);
  const self = await node.fetch('/v1/acl/token/self', { headers: { 'X-Consul-Token': (await output).join('').trim() } });
  assert.match((await self.json()).Description, /"dana@example.com"/);
});
