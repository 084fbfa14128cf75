// Uses the typescript-fetch client of openapi-generator. generators.py describes the steps.
import assert from "node:assert/strict";

import * as api from "./client";

const configuration = new api.Configuration({ basePath: process.argv[2] });
const kv = new api.KvApi(configuration);
const agent = new api.AgentApi(configuration);
const put = (key: string, value: string, options: Partial<api.KvPutRequest> = {}) =>
  kv.kvPut({ key, body: new Blob([value]), ...options });
const entries = async (request: api.KvGetRequest) => ((await kv.kvGet(request)) as unknown[]).map(api.EntryFromJSON);

async function main(key: string) {
  assert((await put(key, '{"pool":1}')) && (await put(`${key}.old`, "old")));
  let [entry] = await entries({ key });
  assert.equal(atob(entry.value!), '{"pool":1}');
  assert.equal(await put(key, '{"pool":2}', { cas: entry.modifyIndex }), true);
  assert.equal(await put(key, '{"pool":3}', { cas: entry.modifyIndex }), false);
  await kv.kvPatch({ key, requestBody: { pool: 30 } });

  [entry] = await entries({ key, index: entry.modifyIndex });
  const began = performance.now();
  await entries({ key, index: entry.modifyIndex, wait: "1s" });
  assert(performance.now() - began > 900);
  assert.deepEqual(await kv.kvGet({ key: "app/", keys: true }), [key, `${key}.old`]);
  assert.equal((await entries({ key: "app/", recurse: true }))[1].key, `${key}.old`);

  await kv.txn({
    txnOperation: [
      { kV: { verb: "check-index", key, index: entry.modifyIndex } },
      { kV: { verb: "set", key: "app/copy", value: entry.value! } },
    ],
  });
  await kv.kvDelete({ key });

  const session = await new api.SessionApi(configuration).sessionCreate({ sessionCreateRequest: { tTL: "1h" } });
  assert(await put("app/lock", "mine", { acquire: session.iD }));

  await agent.agentServiceRegister({ serviceRegistration: { name: "web", port: 8080, check: { tTL: "1h" } } });
  await agent.agentCheckPass({ check: "service:web" });
  const instances = await new api.CatalogApi(configuration).healthService({ service: "web", passing: true });
  assert.equal(instances[0].service.port, 8080);
}

main("app/db.json");
