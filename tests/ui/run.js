// run.js [SUITE...] -- the web page in Chromium against three nodes. Run it from a build directory.
// ONLY=REGEX picks cases by name. A case that fails leaves a screenshot.
'use strict';
const assert = require('assert');
const { Browser } = require('./browser');
const { startCluster } = require('./cluster');

// The last suite stops nodes.
const SUITES = ['looks', 'safety', 'origins', 'keys', 'services', 'live', 'tokens', 'access', 'history', 'apps', 'rollouts',
  'causes', 'settings', 'freeze', 'runs', 'traffic', 'secrets', 'sso', 'failures'];

async function passes(name, test, browser, members) {
  const page = await browser.newPage();
  const began = Date.now();
  try {
    await test({ page, browser, members, node: members[0] });
    assert.deepStrictEqual(page.faults, []);
    assert(new Set(page.requests.map((url) => new URL(url).origin)).size <= 1, 'a request went elsewhere');
    console.log(`ok      ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
    return true;
  } catch (error) {
    // CI repeats the lines that begin with a bar, however early in the log they are.
    console.log(`FAILED  ${name}\n${[error.stack, ...page.faults].join('\n').replace(/^/gm, '  | ')}`);
    await page.send('Page.bringToFront'); // a hidden tab is never drawn
    await page.screenshot(`failed-${name.replace(/\W+/g, '-')}`);
    return false;
  } finally {
    await page.close();
  }
}

async function main(suites) {
  const browser = new Browser();
  const members = await startCluster(3);
  const all = suites.flatMap((suite) => Object.entries(require(`./${suite}`)));
  const chosen = all.filter(([name]) => name.match(process.env.ONLY || ''));
  let passed = 0;
  for (const [name, test] of chosen) {
    passed += await passes(name, test, browser, members);
  }
  console.log(`${passed} passed, ${chosen.length - passed} failed, ${all.length - chosen.length} skipped`);
  process.exit(passed > 0 && passed === chosen.length ? 0 : 1);
}

main(process.argv.length > 2 ? process.argv.slice(2) : SUITES);
