// The UI on a port that accepts only TLS.
'use strict';
const assert = require('assert');
const { execFileSync } = require('child_process');
const fs = require('fs');
const tls = require('tls');
const children = require('./children');
const { startCluster } = require('./cluster');

exports['over TLS, a token is entered, a key is saved and changes are streamed'] = async ({ page }) => {
  const folder = fs.mkdtempSync(`${children.work}/tls-`);
  for (const words of [['init'], ['cert', 'node1']]) {
    execFileSync('./raftkv', ['tls', ...words, '--dir', folder], { stdio: 'pipe' });
  }
  tls.setDefaultCACertificates([fs.readFileSync(`${folder}/ca.pem`, 'utf8')]);
  const [node] = await startCluster(1, ['--acl', 'on', '--client-tls', 'require', '--peer-tls', 'require', '--tls-ca', `${folder}/ca.pem`,
    '--tls-cert', `${folder}/node1.pem`, '--tls-key', `${folder}/node1-key.pem`], 'https');
  const { SecretID } = await node.put('acl/bootstrap');
  node.headers['X-Consul-Token'] = SecretID;
  await node.put('kv/motd', 'old');
  // A CA cannot be imported through the DevTools protocol. The requests above have verified the certificate.
  await page.send('Security.setIgnoreCertificateErrors', { ignore: true });
  await page.open(node, 'keys?key=motd');
  await page.type('dialog input', SecretID);
  await page.press('Enter');
  await page.type('textarea', 'new');
  await page.save();
  await node.holds('motd', 'new');
  await page.sees('#toast', 'Saved');
  await page.click('#sections a', 'Watch');
  await page.sees('.foot', 'Waiting');
  await node.put('kv/news', '');
  await page.sees('td', 'news');
  assert(page.requests.every((url) => url.startsWith('https://')));
  await node.kill();
};
