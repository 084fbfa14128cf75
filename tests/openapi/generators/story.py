"""Uses the Python client of openapi-generator. generators.py describes the steps."""
import base64
import sys
import time
from typing import Any

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
kv, agent, key = api.KvApi(client), api.AgentApi(client), "app/db.json"


def read(name: str, **options: object) -> Any:
    return kv.kv_get(name, **options).actual_instance


assert kv.kv_put(key, body=b'{"pool":1}') and kv.kv_put(key + ".old", body=b"old")
[entry] = read(key)
assert base64.b64decode(entry.value) == b'{"pool":1}', entry
assert kv.kv_put(key, cas=entry.modify_index, body=b'{"pool":2}')
assert kv.kv_put(key, cas=entry.modify_index, body=b'{"pool":3}') is False
assert kv.kv_patch(key, {"pool": 30})

[entry] = read(key, index=entry.modify_index)
began = time.monotonic()
read(key, index=entry.modify_index, wait="1s")
assert time.monotonic() - began > 0.9
assert read("app/", keys=True) == [key, key + ".old"]
assert [each.key for each in read("app/", recurse=True)] == [key, key + ".old"]

kv.txn([api.TxnOperation(KV=api.TxnOperationKV(Verb="check-index", Key=key, Index=entry.modify_index)),
        api.TxnOperation(KV=api.TxnOperationKV(Verb="set", Key="app/copy", Value=entry.value))])
assert kv.kv_delete(key, recurse=False)

session = api.SessionApi(client).session_create(session_create_request=api.SessionCreateRequest(TTL="1h"))
assert kv.kv_put("app/lock", acquire=session.id, body=b"mine")

check = api.AgentCheck(TTL=api.CheckDefinitionTTL("1h"))
agent.agent_service_register(api.ServiceRegistration(Name="web", Port=8080, Check=check))
agent.agent_check_pass("service:web")
assert [each.service.port for each in api.CatalogApi(client).health_service("web", passing=True)] == [8080]
