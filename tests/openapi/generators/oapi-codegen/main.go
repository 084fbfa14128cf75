// Uses the client of oapi-codegen. generators.py describes the steps.
package main

import (
	"context"
	"os"
	"strings"
	"time"

	"example/api"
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

func ptr[T any](value T) *T { return &value }

func main() {
	ctx, client, key := context.Background(), must(api.NewClientWithResponses(os.Args[1])), "app/db.json"
	put := func(key, value string, params api.KvPutParams) bool {
		return *must(client.KvPutWithBodyWithResponse(ctx, key, &params, "application/octet-stream", strings.NewReader(value))).JSON200
	}
	read := func(key string, params api.KvGetParams) *api.KeyRead {
		return must(client.KvGetWithResponse(ctx, key, &params)).JSON200
	}
	expect(put(key, `{"pool":1}`, api.KvPutParams{}) && put(key+".old", "old", api.KvPutParams{}), "put")
	entry := must(read(key, api.KvGetParams{}).AsEntries())[0]
	expect(string(*entry.Value) == `{"pool":1}`, entry)
	expect(put(key, `{"pool":2}`, api.KvPutParams{Cas: &entry.ModifyIndex}), "current index")
	expect(!put(key, `{"pool":3}`, api.KvPutParams{Cas: &entry.ModifyIndex}), "old index")
	must(client.KvPatchWithResponse(ctx, key, nil, api.KvPatchJSONRequestBody{"pool": 30}))

	entry = must(read(key, api.KvGetParams{Index: &entry.ModifyIndex}).AsEntries())[0]
	began := time.Now()
	read(key, api.KvGetParams{Index: &entry.ModifyIndex, Wait: ptr("1s")})
	expect(time.Since(began).Seconds() > 0.9, "wait")
	expect(must(read("app/", api.KvGetParams{KeysParameter: ptr[api.KvGetParamsKeys](true)}).AsKeys())[1] == key+".old", "keys")
	expect(must(read("app/", api.KvGetParams{Recurse: ptr[api.KvGetParamsRecurse](true)}).AsEntries())[1].Key == key+".old", "list")

	operations := make([]api.TxnOperation, 2)
	guard, set := allocate(&operations[0].KV), allocate(&operations[1].KV)
	guard.Verb, guard.Key, guard.Index = "check-index", &key, &entry.ModifyIndex
	set.Verb, set.Key, set.Value = "set", ptr("app/copy"), entry.Value
	must(client.TxnWithResponse(ctx, nil, operations))
	must(client.KvDeleteWithResponse(ctx, key, &api.KvDeleteParams{Recurse: ptr[api.KvDeleteParamsRecurse](false)}))

	session := must(client.SessionCreateWithResponse(ctx, nil, api.SessionCreateJSONRequestBody{TTL: ptr("1h")})).JSON200
	expect(put("app/lock", "mine", api.KvPutParams{Acquire: &session.ID}), "lock")

	check := api.AgentCheck{TTL: &api.AgentCheck_TTL{}}
	must(0, check.TTL.FromDuration("1h"))
	must(client.AgentServiceRegisterWithResponse(ctx, nil, api.ServiceRegistration{Name: "web", Port: ptr(8080), Check: &check}))
	must(client.AgentCheckPassWithResponse(ctx, "service:web", nil))
	instances := *must(client.HealthServiceWithResponse(ctx, "web", &api.HealthServiceParams{Passing: ptr(true)})).JSON200
	expect(instances[0].Service.Port == 8080, instances)
}

// allocate fills a pointer field whose struct type has no name.
func allocate[T any](field **T) *T {
	*field = new(T)
	return *field
}
