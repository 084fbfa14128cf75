// Uses a client that is generated from openapi.yaml. The argument is the URL of a new node that has ACLs on.
import assert from "node:assert/strict";

import * as api from "./generated";
import { client } from "./generated/client.gen";

const throwOnError = true;

async function authenticate() {
  const { data: root } = await api.aclBootstrap({ query: { "insecure-peers": true }, body: {}, throwOnError });
  const write = { path: { key: "guarded" }, body: new Blob(["1"]) };

  const { error, response } = await api.kvPut(write);
  assert.equal(response?.status, 403);
  assert(typeof error === "string" && error.startsWith("Permission denied"));

  for (const type of ["http", "apiKey"]) {
    client.setConfig({ auth: (scheme) => (scheme.type === type ? root.SecretID : undefined) });
    assert.equal((await api.kvPut(write)).data, true, `the ${type} scheme sends the token`);
  }
}

async function deleteKeys() {
  const keys = async () => (await api.kvGet({ path: { key: "app" }, query: { keys: true } })).data;
  await api.txn({ body: ["app", "app/a", "apple"].map((Key) => ({ KV: { Verb: "set", Key } })), throwOnError });

  // @ts-expect-error Most flags, and this one until 0.7.0, treat false as true.
  ({ recurse: false }) satisfies api.KvDeleteData["query"];

  await api.kvDelete({ path: { key: "app" } });
  assert.deepEqual(await keys(), ["app/a", "apple"]);
  await api.kvDelete({ path: { key: "app/" }, query: { recurse: true } });
  assert.deepEqual(await keys(), ["apple"]);
}

async function lookUpServices() {
  for (const [Port, Status] of [[80, "critical"], [81, "passing"]] as const) {
    const body = { Name: "web", ID: `web${Port}`, Port, Check: { TTL: "1h", Status } };
    await api.agentServiceRegister({ body, throwOnError });
  }
  async function ports(passing: boolean): Promise<number[]> {
    const { data } = await api.healthService({ path: { service: "web" }, query: { passing }, throwOnError });
    return data.map((instance) => instance.Service.Port);
  }
  assert.deepEqual(await ports(true), [81]);
  assert.deepEqual(await ports(false), [80, 81]);

  await api.queryCreate({ body: { Name: "healthy", Service: { Service: "web" } }, throwOnError });
  const { data } = await api.queryGet({ path: { query: "healthy/execute" }, throwOnError });
  assert("Nodes" in data);
  assert.deepEqual(data.Nodes.map((instance) => instance.Service.ID), ["web81"]);
}

async function readViolation() {
  const body = JSON.stringify({ properties: { port: { type: "integer" } } });
  await api.schemaSet({ path: { prefix: "config/" }, body, throwOnError });
  const { error } = await api.kvPut({ path: { key: "config/web" }, body: new Blob(['{"port": "http"}']) });
  assert(typeof error === "object");
  assert.deepEqual([error.Key, error.Path, error.Rule], ["config/web", "/port", "type"]);
}

client.setConfig({ baseUrl: process.argv[2] });
authenticate().then(deleteKeys).then(lookUpServices).then(readViolation);
