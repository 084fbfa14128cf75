// Chromium, driven by the DevTools protocol over a pipe. Clicks and keys are real input events.
'use strict';
const assert = require('assert');
const EventEmitter = require('events');
const fs = require('fs');
const children = require('./children');
const { until } = require('./wait');

const PROGRAM = process.env.CHROMIUM || 'chromium';
const FLAGS = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
  '--disable-component-update', '--disable-sync', '--no-proxy-server', '--disable-dev-shm-usage', '--hide-scrollbars',
  '--host-resolver-rules=MAP kv.test 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1', '--remote-debugging-pipe',
  `--user-data-dir=${children.work}/browser`, ...process.getuid() === 0 ? ['--no-sandbox'] : [], 'about:blank'];
const KEY_CODES = { Tab: 9, Enter: 13, Escape: 27, ArrowUp: 38, ArrowDown: 40 };

const find = (selector, text) => `[...document.querySelectorAll(${JSON.stringify(selector)})]
  .find((one) => one.textContent.includes(${JSON.stringify(text)}))`;

class Page {
  constructor(browser, session, targetId) {
    Object.assign(this, { browser, session, targetId, faults: [], requests: [] });
    browser.on(session, (method, event) => this.note(method, event));
  }

  note(method, event) {
    if (method === 'Runtime.exceptionThrown') {
      this.faults.push(event.exceptionDetails.exception.description);
    } else if (method === 'Log.entryAdded' && event.entry.source === 'security') {
      this.faults.push(event.entry.text);
    } else if (method === 'Network.requestWillBeSent') {
      this.requests.push(event.request.url);
    }
  }

  excuse(text) {
    this.faults = this.faults.filter((fault) => !fault.includes(text));
  }

  send(method, params) {
    return this.browser.send(method, params, this.session);
  }

  async evaluate(expression) {
    const answer = await this.send('Runtime.evaluate', { expression, returnByValue: true, awaitPromise: true });
    if (answer.exceptionDetails) {
      throw new Error(answer.result.description);
    }
    return answer.result.value;
  }

  open(member, fragment) {
    return this.send('Page.navigate', { url: `${member.url}/ui/#${fragment}` });
  }

  async openWithToken(member, fragment, secret) {
    await this.send('Page.enable');
    await this.send('Page.addScriptToEvaluateOnNewDocument', { source: `sessionStorage.setItem('raftkv-token', '${secret}')` });
    await this.open(member, fragment);
  }

  async reload() {
    await this.evaluate('window.isOld = true');
    await this.send('Page.reload');
    await until('the page has reloaded', () => this.evaluate('!window.isOld'));
  }

  close() {
    return this.browser.send('Target.closeTarget', { targetId: this.targetId });
  }

  sees(selector, text = '') {
    return until(`${selector} with "${text}"`, () => this.evaluate(`Boolean(${find(selector, text)})`));
  }

  misses(selector, text = '') {
    return until(`no ${selector} with "${text}"`, () => this.evaluate(`!${find(selector, text)}`));
  }

  // A refresh can move or replace the element between the measurement and the click. A click that misses is discarded and repeated.
  // The page learns a frame late that a dialog has closed, and until then the button that opened it does nothing.
  click(selector, text = '') {
    return until(`${selector} with "${text}" to click`, async () => {
      const place = await this.evaluate(`{
        const element = ${find(selector, text)};
        element.scrollIntoView({ block: 'center' });
        const box = element.getClientRects()[0], x = box.x + box.width / 2, y = box.y + box.height / 2;
        window.aim = !document.querySelector('dialog:not([open])') && element.contains(document.elementFromPoint(x, y)) && { element, x, y };
        window.onAim ??= (event) => {
          if (window.aim && window.aim.element.contains(event.target)) {
            window.aim = false;
          } else if (window.aim) {
            event.preventDefault();
            event.stopImmediatePropagation();
          }
        };
        addEventListener('click', window.onAim, true);
        window.aim && { x, y } }`);
      if (!place) {
        return false;
      }
      await Promise.all(['mousePressed', 'mouseReleased'].map((type) =>
        this.send('Input.dispatchMouseEvent', { type, button: 'left', clickCount: 1, ...place })));
      // A disabled element gets no click, and a click that leaves the page has hit.
      return this.evaluate('{ const { aim } = window; window.aim = false; !aim || Boolean(aim.element.disabled) }').catch(() => true);
    });
  }

  // As "Enter", "Control+Enter" or "/".
  async press(...chords) {
    for (const chord of chords) {
      const key = chord.replace('Control+', '');
      const event = { key, modifiers: key === chord ? 0 : 2, windowsVirtualKeyCode: KEY_CODES[key] };
      const text = chord.length === 1 ? chord : { Enter: '\r' }[chord];
      await this.send('Input.dispatchKeyEvent', { type: 'keyDown', text, ...event });
      await this.send('Input.dispatchKeyEvent', { type: 'keyUp', ...event });
    }
  }

  // Presses a key until the element has the focus.
  async tabTo(selector, text = '', key = 'Tab') {
    await this.sees(selector, text);
    await until(`the focus is on ${selector} with "${text}"`, async () =>
      await this.evaluate(`document.activeElement === ${find(selector, text)}`) || this.press(key));
  }

  // Verifies the page with all default rules of axe.
  async isAccessible() {
    if (!await this.evaluate('Boolean(window.axe)')) {
      await this.evaluate(`${fs.readFileSync('tests/ui/npm/node_modules/axe-core/axe.min.js', 'utf8')}; null`);
    }
    assert.deepStrictEqual(await this.evaluate(`axe.run({ resultTypes: ['violations'], preload: false }).then(({ violations }) =>
      violations.flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => [id, html, failureSummary].join(': '))))`), []);
  }

  // Replaces what the field holds.
  async type(selector, text) {
    await this.click(`${selector}:read-write`);
    await this.evaluate('document.activeElement.select()');
    await this.send('Input.insertText', { text });
  }

  // Saves the open key with the keyboard, confirming the diff.
  async save(message = '') {
    await this.press('Control+Enter');
    await this.sees('dialog .diff');
    await this.send('Input.insertText', { text: message });
    await this.press('Enter');
  }

  texts(selector) {
    return this.evaluate(`[...document.querySelectorAll(${JSON.stringify(selector)})].map((one) => one.textContent)`);
  }

  // The texts of a table's cells, by the text of the first cell in their row.
  async rows(table) {
    const rows = await this.evaluate(`[...document.querySelectorAll('${table} tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent))`);
    return Object.fromEntries(rows.map(([first, ...rest]) => [first, rest]));
  }

  async emulate(width, height, scheme) {
    await this.send('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: 1, mobile: false });
    await this.send('Emulation.setEmulatedMedia', { features: [{ name: 'prefers-color-scheme', value: scheme }] });
  }

  // Takes screenshots at three widths and in both themes, and verifies that the page fits each width.
  async portray(name) {
    for (const [width, height, scheme] of [[360, 740, 'light'], [768, 740, 'dark'], [1200, 720, 'dark'], [1200, 720, 'light']]) {
      await this.emulate(width, height, scheme);
      await this.screenshot(`${name}-${width}-${scheme}`);
      assert.strictEqual(await this.evaluate('document.documentElement.scrollWidth'), width, `${name} is too wide`);
    }
  }

  async screenshot(name) {
    const { data } = await this.send('Page.captureScreenshot');
    fs.mkdirSync('tests/ui/screenshots', { recursive: true });
    fs.writeFileSync(`tests/ui/screenshots/${name}.png`, data, 'base64');
  }
}

class Browser extends EventEmitter {
  constructor() {
    super();
    let rest = '';
    this.sent = 0;
    this.process = children.start(PROGRAM, FLAGS, ['ignore', 'ignore', 'ignore', 'pipe', 'pipe']);
    this.process.on('exit', (code) => this.emit('error', new Error(`${PROGRAM} ended with ${code}`)));
    this.process.stdio[4].setEncoding('utf8').on('data', (text) => {
      const messages = (rest + text).split('\0');
      rest = messages.pop();
      messages.forEach((message) => this.take(JSON.parse(message)));
    });
  }

  take({ id, error, result, sessionId, method, params }) {
    return id ? this.emit(`answer ${id}`, error, result) : this.emit(sessionId, method, params);
  }

  send(method, params, sessionId) {
    const id = ++this.sent;
    this.process.stdio[3].write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
    return new Promise((resolve, reject) => {
      setTimeout(() => reject(new Error(`${method}: no answer`)), 120000).unref();
      this.once(`answer ${id}`, (error, result) => (error ? reject(new Error(error.message)) : resolve(result)));
    });
  }

  // A tab hides the one before it; a window does not.
  async newPage(newWindow) {
    const { targetId } = await this.send('Target.createTarget', { url: 'about:blank', newWindow });
    const { sessionId } = await this.send('Target.attachToTarget', { targetId, flatten: true });
    const page = new Page(this, sessionId, targetId);
    await Promise.all(['Runtime', 'Log', 'Network'].map((domain) => page.send(`${domain}.enable`)));
    await page.emulate(1280, 720, 'light');
    return page;
  }
}

module.exports = { Browser };
