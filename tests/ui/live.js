'use strict';
const assert = require('assert');
const children = require('./children');
const { until } = require('./wait');

exports['a lock shows its holder, whose session ends only after a yes'] = async ({ page, node }) => {
  const id = await node.lock('cron/backup', 'archiver');
  await page.open(node, 'locks');
  await page.type('input', 'cron/');
  await page.sees('.locks tr:only-child', 'archiver');
  await page.click('button', 'End session');
  await page.press('Enter');
  await page.misses('dialog');
  assert.strictEqual((await node.get(`session/info/${id}`)).length, 1);
  await page.click('button', 'End session');
  await page.press('Tab', 'Enter');
  await page.misses('td', 'archiver');
  assert.deepStrictEqual(await node.get(`session/info/${id}`), []);
};

exports['a lock shows its time, its waiters in order and its delay'] = async ({ page, node }) => {
  const holder = await node.lock('queued/job', 'first');
  const [{ Since }] = await node.get('locks?prefix=queued/');
  const leave = new AbortController();
  for (const [at, Name] of ['zeta', 'alpha'].entries()) {
    const { ID } = await node.put('session/create', { Name, TTL: '1h', NodeChecks: [] });
    node.fetch(`/v1/locks/queued/job?acquire=${ID}&queue=5m`, { method: 'PUT', signal: leave.signal }).catch(() => {});
    await until(`${Name} waits`, async () => ((await node.get('locks?prefix=queued/'))[0].Waiters || [])[at]);
  }
  await page.open(node, 'locks?q=alpha');
  await page.sees('.locks tr:only-child', 'first');
  assert.deepStrictEqual((await page.texts('.locks li')).map((text) => text.split(' ')[0]), ['zeta', 'alpha']);
  await page.sees('.locks .holder', new Date(Since).toTimeString().slice(0, 8));
  await page.portray('waiters');
  await node.put(`session/destroy/${holder}`);
  await page.sees('.locks td', 'Lock delay');
  await page.misses('.locks td', 'first');
  await page.screenshot('lock-delay');
  leave.abort();
};

exports['a semaphore is one row, from which a holder is freed for the waiter'] = async ({ page, node }) => {
  const sessionsOf = (list = []) => list.flatMap(({ Session }) => (Session ? Session.slice(0, 8) : []));
  const read = async () => (await node.get('locks?format=grouped&prefix=builds'))[0];
  const jobs = [1, 2, 3].map(() => children.start('env',
    [`RAFTKV_ADDR=${node.url}`, './raftkv', 'lock', 'builds', '--limit', '2', '--', 'sleep', '600'], 'ignore'));
  await page.open(node, 'locks?q=builds');
  await page.sees('.locks tr:only-child:has(li)', '2 of 2 slots held');
  await page.sees('.heading', '1 lock, 3 sessions');
  const { Slots, Waiters } = await read();
  assert.deepStrictEqual([await page.texts('.locks a'), await page.texts('.holder .mono'), await page.texts('.locks li .mono')],
    [['builds'], sessionsOf(Slots), sessionsOf(Waiters)]);
  assert.deepStrictEqual(await page.texts('.sessions td[data-label=TTL]'), ['15s', '15s', '15s']);
  await page.isAccessible();
  await page.portray('semaphore');
  await page.click('.holder:nth-child(2) button', 'Free');
  await page.sees('dialog', 'holds 1 lock');
  await page.click('dialog button', 'Free');
  await page.sees('.holder', sessionsOf(Waiters)[0]);
  assert.deepStrictEqual(sessionsOf((await read()).Slots), sessionsOf([Slots[0], Waiters[0]]));
  await Promise.all(jobs.map((job) => (job.kill(), job.ended)));
};

exports['a hidden watch lets go of its stream, and then misses nothing'] = async ({ page, browser, node }) => {
  await page.open(node, 'watch');
  await page.sees('.foot', 'Waiting');
  await page.type('[type=search]', 'apple');
  const front = await browser.newPage();
  await until('the tab is hidden', () => page.evaluate('document.hidden'));
  await front.open(node, 'watch');
  await front.sees('.foot', 'Waiting');
  await node.setAll(['fruit/apple', 'fruit/pear']);
  await front.sees('td', 'fruit/pear');
  await page.evaluate('new Promise((resolve) => setTimeout(resolve, 200))'); // queues behind a pending redraw
  await page.sees('.heading', '0 changes');
  await front.close();
  await page.send('Page.bringToFront');
  await page.sees('.heading', '2 changes');
  await page.sees('tbody tr:only-child', 'fruit/apple');
};

// Writes more than a node remembers. The read makes a follower catch up.
async function floodHistory(node) {
  for (let i = 0; i < 16; i++) {
    await node.put('kv/large', Buffer.alloc(500000, i));
  }
  await node.value('large');
}

exports['a quiet prefix in a busy store has no gap'] = async ({ page, node }) => {
  await node.put('kv/quiet/a', '');
  await node.value('quiet/a');
  await page.open(node, 'watch');
  await page.sees('.foot', 'Waiting');
  await page.click('button', 'Pause');
  await page.type('input', 'quiet/');
  await floodHistory(node);
  await page.click('button', 'Resume');
  await until('it goes on from a later place', () => new Set(page.requests.filter((url) => url.includes('quiet'))).size > 1);
  await node.put('kv/quiet/b', '');
  await page.sees('tbody tr:only-child', 'quiet/b');
};

exports['a watch that was paused too long says that there is a gap'] = async ({ page, node }) => {
  await page.open(node, 'watch');
  await page.sees('.foot', 'Waiting');
  await page.click('button', 'Pause');
  await floodHistory(node);
  await page.click('button', 'Resume');
  await page.sees('td', 'Changes were missed');
  await node.call('DELETE', 'kv/large');
  await page.sees('tbody tr:first-child', 'delete');
  await page.sees('tbody tr:nth-child(2):last-child');
};
