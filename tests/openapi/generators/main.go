// Uses the client of oapi-codegen. See use_client() in generators.py.
package main

import (
	"bytes"
	"context"
	"os"

	"example/api"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx, client := context.Background(), must(api.NewClientWithResponses(os.Args[1]))
	put := func(key string, value []byte) {
		must(client.KvPutWithBodyWithResponse(ctx, key, nil, "application/octet-stream", bytes.NewReader(value)))
	}
	put("app/a", []byte("blue"))
	entries := must(must(client.KvGetWithResponse(ctx, "app/a", nil)).JSON200.AsEntries())
	put("app/b", *entries[0].Value)
	must(client.KvDeleteWithResponse(ctx, "app/a", nil))

	port, check := 8080, api.AgentCheck{TTL: &api.AgentCheck_TTL{}}
	must(0, check.TTL.FromDuration("1h"))
	must(client.AgentServiceRegisterWithResponse(ctx, nil, api.ServiceRegistration{Name: "web", Port: &port, Check: &check}))
}
