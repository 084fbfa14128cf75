// Tests the folder ./site, which `make site` builds: its links, and its search in Chromium.
'use strict';
const assert = require('assert');
const fs = require('fs');
const { fileURLToPath, pathToFileURL } = require('url');
const { Browser } = require('../ui/browser');
const { runCases } = require('../ui/run');

const SITE = pathToFileURL('site/').href;
// What a newcomer types, and the sections that answer it.
const QUESTIONS = [
  ['How do I run it in Docker?', /installing.html#.*(container|docker)/],
  ['set up a secure cluster on three machines', /\/setup.html#(setting-up|creating)-a-cluster|#a-secured-cluster/],
  ['read and write a key with curl', /#writing-(and-)?reading/],
  ['change one setting in a .properties file', /#changing-one-setting/],
  ['How do I register a service?', /#registering-a-service/],
  ['Which client for Node.js or Java?', /#which-client/],
  ['restart without downtime', /upgrading.html#(restarting|rolling)/],
  ['How do I restore a backup?', /#restoring-a-backup/],
  ['I lost the management token', /#the-last-management-token-is-lost/],
  ['What is the maximum size of a value?', /limits.html#keys/],
  ['Which ports must I open in the firewall?', /sizing-and-supervising.html#ports/],
  ['how to back up my data', /#taking-a-backup/],
  ['what happens if two servers go down', /#what-happens-when-servers-go-down/],
  ['replace a dead server', /#replacing-a-member/],
  ['give a team read-only access', /#giving-read-only-access/],
  ['how do I uninstall', /installing.html#.*uninstalling/],
  ['open the web interface', /web-ui.html#web-ui/],
  ['why is my service unhealthy', /#a-registered-service-is-not-found/],
  ['500 No cluster leader', /troubleshooting.html#no-cluster-leader/],
  ["Permission denied: token lacks permission 'key:read'", /troubleshooting.html#permission-denied/],
  ['--max-state-size', /configuration.html#max-state-size/],
];

const filesIn = (folder) => fs.readdirSync(folder, { withFileTypes: true })
  .flatMap((entry) => (entry.isDirectory() ? filesIn(`${folder}/${entry.name}`) : `${folder}/${entry.name}`));
const files = new Map(filesIn(fileURLToPath(SITE)).map((path) => [pathToFileURL(path).href, fs.readFileSync(path, 'utf8')]));
const pages = [...files].filter(([url]) => url.endsWith('.html'));
const links = pages.flatMap(([from, text]) => [...text.matchAll(/<(\w+)[^<>]* (?:href|src|action)="([^"]*)"/g)]
  .map(([, tag, target]) => ({ from, tag, to: new URL(target, from).href })));

function exists(url) {
  const [file, anchor] = url.split('#');
  return files.has(file) && (!anchor || files.get(file).includes(` id="${anchor}"`));
}

async function main() {
  const page = await new Browser().newPage();
  const cases = {
    'links and anchors resolve': () => assert.deepStrictEqual(links.filter(({ to }) => to.startsWith('file:') && !exists(to)), []),
    'the navigation has every page': () => {
      const listed = links.filter(({ from }) => from === `${SITE}docs/index.html`).map(({ to }) => to);
      assert.deepStrictEqual(pages.map(([url]) => url).filter((url) => url.startsWith(`${SITE}docs/`) && !listed.includes(url)), []);
    },
    'the field on a page opens the search': async () => {
      await page.send('Page.navigate', { url: `${SITE}docs/guides/locks.html` });
      await page.type('input', 'fencing');
      await page.press('Enter');
      await page.sees('#results a', 'fencing');
    },
    ...Object.fromEntries(QUESTIONS.map(([question, answer]) => [question, async () => {
      await page.type('input', question);
      await page.sees('#status', question);
      const first = await page.evaluate('[...document.querySelectorAll("#results a")].slice(0, 3).map((link) => link.href)');
      assert(first.every(exists) && first.some((url) => answer.test(url)), `expected ${answer} among:\n${first.join('\n')}`);
    }])),
    'nothing is loaded from other hosts': () => {
      const loaded = [...page.requests, ...links.filter(({ tag }) => tag !== 'a').map(({ to }) => to)];
      assert.deepStrictEqual(loaded.filter((url) => !url.startsWith(SITE) && !url.startsWith('data:')), []);
    },
    'no script fails': () => assert.deepStrictEqual(page.faults, []),
  };
  await runCases(Object.entries(cases));
}

main();
