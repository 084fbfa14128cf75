// Real nodes on loopback.
'use strict';
const assert = require('assert');
const fs = require('fs');
const net = require('net');
const children = require('./children');
const { until } = require('./wait');

// Below the ports that the system hands out, so that no connection takes one while its node is down.
// tests/integration and tests/support use the ports below 29000.
let nextPort = 29000 + Math.floor(Math.random() * 3000);

function freeAddress() {
  const port = nextPort++;
  const server = net.createServer();
  return new Promise((resolve) => server.on('error', () => resolve(freeAddress()))
    .listen(port, '127.0.0.1', () => server.close(() => resolve(`127.0.0.1:${port}`))));
}

class Member {
  constructor(name, client, peer, scheme) {
    Object.assign(this, { name, client, peer, url: `${scheme}://${client}`, headers: {} });
    this.folder = fs.mkdtempSync(`${children.work}/${name}-`);
  }

  start(flags = this.flags) {
    const log = fs.openSync(`${this.folder}/log`, 'a');
    this.flags = flags;
    this.process = children.start(`${__dirname}/../unprivileged`, [process.env.RAFTKVD || './raftkvd',
      '--node-id', this.name, '--data-dir', `${this.folder}/data`, '--client-listen', this.client,
      '--peer-listen', this.peer, ...flags], ['ignore', log, log]);
    fs.closeSync(log);
  }

  kill() {
    return children.kill(this.process);
  }

  fetch(path, options) {
    return fetch(this.url + path, { headers: this.headers, redirect: 'manual', ...options });
  }

  async call(method, path, content) {
    const body = typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content);
    const response = await this.fetch(`/v1/${path}`, { method, body });
    const text = await response.text();
    assert(response.ok, `${method} ${path}: ${response.status} ${text}`);
    return text && JSON.parse(text);
  }

  get(path) {
    return this.call('GET', path);
  }

  put(path, content) {
    return this.call('PUT', path, content);
  }

  async authorToken(Description) {
    return (await this.put('acl/token', { Description, Policies: [{ Name: 'global-management' }] })).SecretID;
  }

  async putAs(secret, key, body, message) {
    const headers = { 'X-Consul-Token': secret, 'X-Raftkv-Message': encodeURIComponent(message) };
    assert((await this.fetch(`/v1/kv/${encodeURIComponent(key)}`, { method: 'PUT', headers, body })).ok);
  }

  holds(key, value) {
    return until(`${key} is ${value}`, async () => await this.value(key) === value);
  }

  async value(key) {
    const response = await this.fetch(`/v1/kv/${encodeURIComponent(`/${key}`)}?raw`);
    return response.status === 404 ? null : response.text();
  }

  setAll(keys) {
    return this.put('txn', keys.map((Key) => ({ KV: { Verb: 'set', Key, Value: 'eA==' } })));
  }

  register(Node, Service, Status = 'passing', Output = '') {
    const Check = { CheckID: `check-${Service.ID}`, Name: 'HTTP', ServiceID: Service.ID, Status, Output };
    return this.put('catalog/register', { Node, Address: '192.0.2.1', Service, Check });
  }

  async lock(key, Name) {
    const { ID } = await this.put('session/create', { Name, TTL: '1h', NodeChecks: [] });
    assert(await this.put(`kv/${encodeURIComponent(key)}?acquire=${ID}`, Name));
    return ID;
  }
}

const isReady = async (member) => (await member.fetch('/readyz')).ok;

// The election timeout is long enough that a busy browser on the same cores deposes no leader.
async function startCluster(size, flags = [], scheme = 'http') {
  const members = [];
  for (let i = 1; i <= size; i++) {
    members.push(new Member(`node${i}`, await freeAddress(), await freeAddress(), scheme));
  }
  const initial = members.map(({ name, peer }) => `${name}=${peer}`).join();
  members.forEach((member) => member.start(['--initial-cluster', initial, '--election-timeout', '2s', ...flags]));
  await Promise.all(members.map((member) => until(`${member.name} is ready`, () => isReady(member))));
  return members;
}

// A single node that denies by default. Its own requests use the management token.
async function startSecured() {
  const [node] = await startCluster(1, ['--acl', 'on']);
  const { SecretID: manager } = await node.put('acl/bootstrap?insecure-peers');
  Object.assign(node.headers, { 'X-Consul-Token': manager });
  return { node, manager };
}

let secured;
const securedNode = () => (secured = secured || startSecured());

module.exports = { freeAddress, securedNode, startCluster, startSecured };
