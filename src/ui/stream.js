// The stream of changes below a prefix. Read with fetch, because EventSource cannot send the token's header.
import { deadline, escapeKey, request } from './api.js';

// The connection is closed at this interval, so that six windows cannot exhaust the browser's per-host limit.
const TURN_MS = 4000;

export class Stream {
  /** @param {string} prefix @param {(event: StreamEvent) => void} onEvent `reset` means that changes were missed */
  constructor(prefix, onEvent) {
    this.prefix = prefix;
    this.onEvent = onEvent;
    this.lastId = '';
    /** @type {AbortController | null} */
    this.turn = null;
  }

  /** Resumes after the last event, unless the stream is already open. Rejects if the node returns an error. */
  async open() {
    if (this.turn) {
      return;
    }
    const turn = this.turn = deadline(TURN_MS);
    const opening = request(`watch/${escapeKey(this.prefix)}?stale&since=${this.lastId}`, { signal: turn.signal });
    const ended = () => this.ended(turn);
    opening.then((response) => this.read(response, turn.signal)).then(ended, ended);
    await opening.catch((error) => turn.signal.aborted || Promise.reject(error));
  }

  close() {
    if (this.turn) {
      this.turn.abort();
    }
    this.turn = null;
  }

  /**
   * After a failure the stream stays closed. The next open() retries and reports any error.
   * @param {AbortController} turn
   */
  ended(turn) {
    if (this.turn === turn) {
      this.turn = null;
      if (turn.signal.aborted) {
        this.open().catch(() => {});
      }
    }
  }

  /** @param {Response} response @param {AbortSignal} signal */
  async read(response, signal) {
    const reader = /** @type {ReadableStream} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
    const changedAt = Number(response.headers.get('X-Consul-Index'));
    let rest = '';
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const blocks = (rest + part.value).split('\n\n');
      rest = blocks.pop() || '';
      blocks.forEach((block) => signal.aborted || this.take(block, changedAt));
    }
  }

  /** @param {string} block @param {number} changedAt the index of the last change below the prefix */
  take(block, changedAt) {
    const fields = new Map(block.split('\n').map((line) => [line.split(':', 1)[0], line.slice(line.indexOf(':') + 2)]));
    const type = fields.get('event');
    const data = JSON.parse(fields.get('data') || '{}');
    // Writes to other prefixes can also evict our position from the node's event buffer, though we missed nothing.
    const hasSeenAll = !this.lastId.includes('.') && changedAt <= Number(this.lastId);
    this.lastId = fields.get('id') || this.lastId;
    if (type === 'reset') { // skip the full listing that follows, which may have millions of keys
      this.lastId = String(data.Index);
      this.close();
    }
    if (type && !(type === 'reset' && hasSeenAll)) {
      this.onEvent({ type, data });
    }
  }
}
