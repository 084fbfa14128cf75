// Uses the Go client of openapi-generator. generators.py describes the steps.
package main

import (
	"context"
	"encoding/base64"
	"net/http"
	"os"
	"time"

	api "github.com/GIT_USER_ID/GIT_REPO_ID"
)

func expect(condition bool, detail any) {
	if !condition {
		panic(detail)
	}
}

func must[T any](value T, err error) T {
	expect(err == nil, err)
	return value
}

func result[T any](value T, _ *http.Response, err error) T { return must(value, err) }

func main() {
	configuration := api.NewConfiguration()
	configuration.Servers[0].URL = os.Args[1]
	ctx, client, key := context.Background(), api.NewAPIClient(configuration), "app/db.json"
	kv := client.KvAPI
	put := func(key, value string) api.ApiKvPutRequest {
		must(0, os.WriteFile("value", []byte(value), 0o600))
		return kv.KvPut(ctx, key).Body(must(os.Open("value")))
	}
	entries := func(request api.ApiKvGetRequest) []api.Entry { return *result(request.Execute()).ArrayOfEntry }

	expect(result(put(key, `{"pool":1}`).Execute()) && result(put(key+".old", "old").Execute()), "put")
	entry := entries(kv.KvGet(ctx, key))[0]
	expect(string(must(base64.StdEncoding.DecodeString(entry.GetValue()))) == `{"pool":1}`, entry)
	expect(result(put(key, `{"pool":2}`).Cas(entry.ModifyIndex).Execute()), "current index")
	expect(!result(put(key, `{"pool":3}`).Cas(entry.ModifyIndex).Execute()), "old index")
	result(kv.KvPatch(ctx, key).RequestBody(map[string]any{"pool": 30}).Execute())

	entry = entries(kv.KvGet(ctx, key).Index(entry.ModifyIndex))[0]
	began := time.Now()
	entries(kv.KvGet(ctx, key).Index(entry.ModifyIndex).Wait("1s"))
	expect(time.Since(began).Seconds() > 0.9, "wait")
	expect((*result(kv.KvGet(ctx, "app/").Keys(true).Execute()).ArrayOfString)[1] == key+".old", "keys")
	expect(entries(kv.KvGet(ctx, "app/").Recurse(true))[1].Key == key+".old", "list")

	result(kv.Txn(ctx).TxnOperation([]api.TxnOperation{
		{KV: &api.TxnOperationKV{Verb: "check-index", Key: &key, Index: &entry.ModifyIndex}},
		{KV: &api.TxnOperationKV{Verb: "set", Key: api.PtrString("app/copy"), Value: entry.Value.Get()}},
	}).Execute())
	result(kv.KvDelete(ctx, key).Recurse(false).Execute())

	session := result(client.SessionAPI.SessionCreate(ctx).SessionCreateRequest(api.SessionCreateRequest{TTL: api.PtrString("1h")}).Execute())
	expect(result(put("app/lock", "mine").Acquire(session.ID).Execute()), "lock")

	check := api.AgentCheck{TTL: &api.CheckDefinitionTTL{String: api.PtrString("1h")}}
	service := api.ServiceRegistration{Name: "web", Port: api.PtrInt32(8080), Check: &check}
	must(client.AgentAPI.AgentServiceRegister(ctx).ServiceRegistration(service).Execute())
	must(client.AgentAPI.AgentCheckPass(ctx, "service:web").Execute())
	instances := result(client.CatalogAPI.HealthService(ctx, "web").Passing(true).Execute())
	expect(instances[0].Service.Port == 8080, instances)
}
