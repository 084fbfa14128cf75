// run.js [SUITE...] -- the web page in Chromium against three nodes. Run it from a build directory.
// ONLY=REGEX picks cases by name. A case that fails leaves a screenshot.
'use strict';
const assert = require('assert');
const { Browser } = require('./browser');
const { startCluster } = require('./cluster');

// The last suite stops nodes.
const SUITES = ['looks', 'safety', 'origins', 'keys', 'deletion', 'services', 'live', 'tokens', 'sign_out', 'access', 'history', 'apps',
  'rollouts', 'causes', 'reverts', 'compare', 'settings', 'freeze', 'runs', 'traffic', 'secrets', 'sso', 'tls', 'failures'];

// Runs pairs of a name and a function, prints the results, and exits.
async function runCases(cases, skipped = 0) {
  let passed = 0;
  for (const [name, test] of cases) {
    const began = Date.now();
    try {
      await test();
      passed++;
      console.log(`ok      ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
    } catch (error) {
      // CI repeats the lines that begin with a bar, however early in the log they are.
      console.log(`FAILED  ${name}\n${error.stack.replace(/^/gm, '  | ')}`);
    }
  }
  console.log(`${passed} passed, ${cases.length - passed} failed, ${skipped} skipped`);
  process.exit(passed > 0 && passed === cases.length ? 0 : 1);
}

async function runInNewPage(name, test, browser, members) {
  const page = await browser.newPage();
  try {
    await test({ page, browser, members, node: members[0] });
    assert.deepStrictEqual(page.faults, []);
    assert(new Set(page.requests.map((url) => new URL(url).origin)).size <= 1, 'a request went elsewhere');
  } catch (error) {
    error.stack = [error.stack, ...page.faults].join('\n');
    await page.send('Page.bringToFront') // a hidden tab is never drawn
      .then(() => page.screenshot(`failed-${name.replace(/\W+/g, '-')}`))
      .catch((cause) => console.log(`cannot take a screenshot: ${cause.message}`));
    throw error;
  } finally {
    await page.close();
  }
}

async function main(suites) {
  const browser = new Browser();
  const members = await startCluster(3);
  const all = suites.flatMap((suite) => Object.entries(require(`./${suite}`)));
  const chosen = all.filter(([name]) => name.match(process.env.ONLY || ''));
  await runCases(chosen.map(([name, test]) => [name, () => runInNewPage(name, test, browser, members)]), all.length - chosen.length);
}

module.exports = { runCases };
if (require.main === module) {
  main(process.argv.length > 2 ? process.argv.slice(2) : SUITES);
}
