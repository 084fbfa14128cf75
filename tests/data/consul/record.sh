#!/bin/bash
# record.sh DIRECTORY -- fills a new Consul server with every kind of record. Writes its snapshot to
# DIRECTORY/consul.snap, and its HTTP API's view of the same data to DIRECTORY/api.json.
# Consul listens on its default ports, so run this script in a network namespace (tests/data/README.md).
set -euo pipefail
out=$1
consul=${CONSUL:-consul}
tmp=$(mktemp -d)
export CHECKPOINT_DISABLE=1 CONSUL_HTTP_TOKEN=test-management-token

"$consul" agent -server -bootstrap -node server-1 -bind 127.0.0.1 -data-dir "$tmp/data" -hcl "
    disable_update_check = true
    connect { enabled = true }
    performance { raft_multiplier = 1 }
    acl { enabled = true, default_policy = \"deny\"
          tokens { master = \"$CONSUL_HTTP_TOKEN\", agent = \"$CONSUL_HTTP_TOKEN\" } }" >"$tmp/log" &
pid=$!
trap 'kill $pid; wait $pid || true; rm -rf "$tmp"' EXIT

api() { # METHOD PATH [BODY]
    curl -sS --fail-with-body -H "X-Consul-Token: $CONSUL_HTTP_TOKEN" -X "$1" \
        ${3:+--data-binary "$3"} "http://127.0.0.1:8500/v1/$2"
}
wait_for() { # PATH FILTER
    until api GET "$1" 2>/dev/null | jq -e "$2" 2>/dev/null | grep -q true; do
        [ $SECONDS -lt 120 ] || exit 1
    done
}
read_each() { # LIST MEMBER PATH
    api GET "$1" | jq -r ".[].$2" | while read -r id; do api GET "$3/$id"; done | jq -s .
}

fill_catalog() {
    api PUT agent/service/register '{"Name": "web", "Port": 8080, "Check": {"TTL": "24h", "Status": "passing"}}'
    api PUT catalog/register '{"Node": "db-1", "ID": "11111111-2222-3333-4444-555555555555",
        "Address": "192.0.2.10", "TaggedAddresses": {"wan": "198.51.100.10"}, "NodeMeta": {"external-node": "true"},
        "Service": {"ID": "db-primary", "Service": "db", "Tags": ["primary", "zürich"], "Port": 5432,
            "Address": "192.0.2.11", "Meta": {"Hash": "text", "CreateTime": "noon"}, "Weights": {"Passing": 5, "Warning": 2},
            "TaggedAddresses": {"wan": {"Address": "198.51.100.11", "Port": 15432}}},
        "Checks": [{"CheckID": "db-tcp", "Name": "TCP", "Status": "passing", "ServiceID": "db-primary", "Output": "ok",
            "Definition": {"TCP": "192.0.2.11:5432", "Interval": "90s", "Timeout": "1500ms",
                "DeregisterCriticalServiceAfter": "2h"}},
            {"CheckID": "disk", "Name": "Disk", "Status": "warning", "Notes": "85% full"}]}'
    api PUT coordinate/update '{"Node": "db-1", "Coord": {"Vec": [0,0,0,0,0,0,0,0.5], "Error": 1.5, "Height": 0.1}}'
    api POST query '{"Name": "nearest-db", "Token": "test-query-token", "DNS": {"TTL": "10s"},
        "Service": {"Service": "db", "OnlyPassing": true, "Tags": ["primary"], "Failover": {"NearestN": 2}}}'
    # shellcheck disable=SC2016 # Consul expands the variable
    api POST query '{"Name": "any-", "Template": {"Type": "name_prefix_match", "Regexp": "^any-(.+)$"},
        "Service": {"Service": "${match(1)}"}}'
    api POST connect/intentions '{"SourceName": "web", "DestinationName": "db", "Action": "allow"}'
    api PUT config '{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}'
}

fill_keys() {
    api PUT kv/app/config '{"port": 8080}'
    printf '\0\377\376binary' | api PUT 'kv/app/binary?flags=18446744073709551615' @-
    api PUT kv/app/empty
    api PUT kv/app/gr%C3%BC%C3%9Fe hello
    head -c 100000 /dev/zero | tr '\0' x | api PUT kv/app/large @-
    api PUT kv/app/deleted gone
    api DELETE kv/app/deleted
    session=$(api PUT session/create '{"Name": "leader", "TTL": "24h", "LockDelay": "5s"}' | jq -r .ID)
    api PUT "kv/app/leader?acquire=$session&flags=42" server-1
}

fill_acls() {
    api PUT acl/policy '{"Name": "app", "Description": "Reads app/", "Rules": "key_prefix \"app/\" { policy = \"read\" }"}'
    api PUT acl/role '{"Name": "web", "Policies": [{"Name": "app"}], "ServiceIdentities": [{"ServiceName": "web"}]}'
    api PUT acl/token '{"AccessorID": "aaaaaaaa-0000-0000-0000-000000000001", "SecretID": "bbbbbbbb-0000-0000-0000-000000000001",
        "Description": "app", "Policies": [{"Name": "app"}], "Roles": [{"Name": "web"}],
        "ServiceIdentities": [{"ServiceName": "db", "Datacenters": ["dc1"]}]}'
    api PUT acl/token '{"Description": "expires", "Policies": [{"Name": "app"}], "Local": true, "ExpirationTTL": "1h"}'
    api PUT acl/create '{"ID": "test-legacy-token", "Name": "legacy", "Type": "client", "Rules": "key \"app/\" { policy = \"write\" }"}'
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
        -keyout "$tmp/key" -out "$tmp/ca" 2>/dev/null
    api PUT acl/auth-method "$(jq -n --rawfile ca "$tmp/ca" '{Name: "cluster", Type: "kubernetes", Config: {
        Host: "https://127.0.0.1:6443", CACert: $ca, ServiceAccountJWT: "eyJhbGciOiJSUzI1NiJ9.e30.dGVzdA"}}')"
    api PUT acl/binding-rule '{"AuthMethod": "cluster", "BindType": "role", "BindName": "web",
        "Selector": "serviceaccount.namespace==default"}'
}

wait_for catalog/nodes 'length == 1'
wait_for connect/ca/roots '.Roots | length == 1'
{ fill_catalog; fill_keys; fill_acls; } >&2
wait_for health/checks/web 'length == 1'
wait_for coordinate/nodes 'length > 0'
"$consul" snapshot save "$out/consul.snap"
# One list for each value of enum consul_object_kind.
{
    api GET catalog/nodes
    for name in db consul web; do api GET "health/service/$name"; done | jq -s 'add | map(del(.Checks))'
    api GET health/state/any
    api GET session/list
    api GET query
    read_each acl/tokens AccessorID acl/token
    read_each acl/policies ID acl/policy
    read_each acl/roles ID acl/role
    read_each acl/binding-rules ID acl/binding-rule
    read_each acl/auth-methods Name acl/auth-method
} | jq -s . >"$out/api.json"
