// Uses the types of openapi-typescript. generators.py describes the steps.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";

import type { components, operations, paths } from "./api.js";

type Query<Name extends "kvGet" | "kvPut"> = operations[Name]["parameters"]["query"];
type Entries = components["schemas"]["Entries"];

const client = createClient<paths>({ baseUrl: process.argv[2] });
const key = "app/db.json";
const put = async (key: string, body: string, query?: Query<"kvPut">) =>
  (await client.PUT("/v1/kv/{key}", { params: { path: { key }, query }, body, bodySerializer: (value) => value })).data;
const read = async (key: string, query?: Query<"kvGet">) =>
  (await client.GET("/v1/kv/{key}", { params: { path: { key }, query } })).data;

assert((await put(key, '{"pool":1}')) && (await put(`${key}.old`, "old")));
let [entry] = (await read(key)) as Entries;
assert.equal(atob(entry.Value!), '{"pool":1}');
assert.equal(await put(key, '{"pool":2}', { cas: entry.ModifyIndex }), true);
assert.equal(await put(key, '{"pool":3}', { cas: entry.ModifyIndex }), false);
await client.PATCH("/v1/kv/{key}", { params: { path: { key } }, body: { pool: 30 } });

[entry] = (await read(key, { index: entry.ModifyIndex })) as Entries;
const began = performance.now();
await read(key, { index: entry.ModifyIndex, wait: "1s" });
assert(performance.now() - began > 900);
assert.deepEqual(await read("app/", { keys: true }), [key, `${key}.old`]);
assert.equal(((await read("app/", { recurse: true })) as Entries)[1].Key, `${key}.old`);
const raw = await client.GET("/v1/kv/{key}", { params: { path: { key: `${key}.old` }, query: { raw: true } }, parseAs: "text" });
assert.equal(raw.data, "old");

await client.PUT("/v1/txn", {
  body: [
    { KV: { Verb: "check-index", Key: key, Index: entry.ModifyIndex } },
    { KV: { Verb: "set", Key: "app/copy", Value: entry.Value! } },
  ],
});
await client.DELETE("/v1/kv/{key}", { params: { path: { key } } });

const { data: session } = await client.PUT("/v1/session/create", { body: { TTL: "1h" } });
assert(await put("app/lock", "mine", { acquire: session!.ID }));

await client.PUT("/v1/agent/service/register", { body: { Name: "web", Port: 8080, Check: { TTL: "1h" } } });
await client.PUT("/v1/agent/check/pass/{check}", { params: { path: { check: "service:web" } } });
const { data } = await client.GET("/v1/health/service/{service}", { params: { path: { service: "web" }, query: { passing: true } } });
assert.equal(data![0].Service.Port, 8080);
