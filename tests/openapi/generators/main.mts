// Uses the types of openapi-typescript. See use_client() in generators.py.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";

import type { paths } from "./api.js";

const client = createClient<paths>({ baseUrl: process.argv[2] });
const path = { key: "app/a" };
const put = (key: string, body: string) =>
  client.PUT("/v1/kv/{key}", { params: { path: { key } }, body, bodySerializer: (value) => value });

assert.equal((await put(path.key, "blue")).data, true);
const { data } = await client.GET("/v1/kv/{key}", { params: { path, query: { raw: true } }, parseAs: "text" });
await put("app/b", data!);
await client.DELETE("/v1/kv/{key}", { params: { path } });
await client.PUT("/v1/agent/service/register", { body: { Name: "web", Port: 8080, Check: { TTL: "1h" } } });
