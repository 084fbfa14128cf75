#!/bin/bash
# A service registered at one node is listed at all nodes, wakes only its own watchers, and survives a restart
# from a snapshot and a backup restore.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# registers I SERVICE NODE STATUS
registers() {
    http PUT "$(url "$1")/v1/catalog/register" -d "{\"Node\": \"$3\", \"Address\": \"10.0.0.1\",
        \"Service\": {\"Service\": \"$2\"},
        \"Check\": {\"Name\": \"$2\", \"ServiceID\": \"$2\", \"Status\": \"$4\"}}"
    expect_status 200
    expect_body true
}

# lists I SERVICE NODES: expects passing instances on exactly these nodes, in order.
lists() {
    local nodes
    nodes=$(curl -s --noproxy '*' "$(url "$1")/v1/health/service/$2?passing" | jq -r '[.[].Node.Node] | join(" ")')
    [ "$nodes" = "$3" ] || fail "node $1 lists $2 on '$nodes', not '$3'"
}

cluster_new 3 --snapshot-entries 16
cluster_start
catalog_wait
registers 1 web h2 passing
registers 2 web h1 passing
registers 3 api h1 critical
for i in 1 2 3; do
    lists "$i" web "h1 h2"
    lists "$i" api ""
done

# Every member knows since when an instance has been failing. Consul's response and the table's other columns keep their form.
instances() {
    "$RK_BUILD/raftkv" service instances api --addr "$(url "$1")" "${@:2}"
}
since=$(instances 1 --json | jq -r '.[0].FailingSince')
age_s=$(($(date +%s) - $(date -d "$since" +%s || echo 0)))
((age_s >= -2 && age_s < 120)) || fail "failing since $since"
for i in 2 3; do
    [ "$(instances $i --json | jq -r '.[0].FailingSince')" = "$since" ] || fail "node $i has another time"
done
[[ $(instances 1) == *" (failing since $since)" ]] || fail "the table: $(instances 1)"
[ "$(instances 1 | cut -f 4 | xargs)" = "STATUS critical" ] || fail "in a pipe: $(instances 1)"
http GET "$(url 1)/v1/health/service/api"
[ "$(jq -c '.[0] | keys' <<<"$BODY")" = '["Checks","Node","Service"]' ] || fail "without ?expanded: $BODY"

# Start a blocking query per service, at a node other than the one that gets the writes.
declare -A WAITS=()
for service in web api; do
    http GET "$(url 2)/v1/health/service/$service"
    curl -s --noproxy '*' -m 120 -o "$WORK/$service" \
        "$(url 2)/v1/health/service/$service?passing&wait=10m&index=$(header X-Consul-Index)" &
    WAITS[$service]=$!
    CHILDREN+=($!)
done
wait_for 10 "both blocking reads" watchers_are 2 2
registers 1 api h1 passing
wait "${WAITS[api]}" || fail "who waits for api is not answered"
[ "$(jq length "$WORK/api")" = 1 ] || fail "woken without the change: $(cat "$WORK/api")"
kill -0 "${WAITS[web]}" || fail "a change of api woke who waits for web"
registers 3 web h3 passing
wait "${WAITS[web]}" || fail "who waits for web is not answered"

# A host can register a service through one member, and list and deregister it through another.
http PUT "$(url 1)/v1/agent/service/register" -d '{"Name": "job", "Check": {"TTL": "1h"}}'
expect_status 200
http PUT "$(url 2)/v1/agent/check/pass/service:job"
expect_status 200
lists 3 job n1
http GET "$(url 3)/v1/agent/services"
[ "$(jq -r keys[] <<<"$BODY")" = job ] || fail "node 3: $BODY"
http PUT "$(url 3)/v1/agent/service/deregister/job"
expect_status 200
lists 1 job ""

registers 1 web h3 critical
curl -sf --noproxy '*' -o "$WORK/backup" "$(url 1)/v1/snapshot" || fail "no backup"
registers 1 web h3 passing
"$RK_BUILD/raftkv" snapshot inspect "$WORK/backup" | input_has -x 'services        4' || fail "not 4 services in it"
for i in 1 2 3; do
    node_stop "$i"
done
for i in 1 2 3; do
    node_start "$i"
done
cluster_wait
lists 3 web "h1 h2 h3"

http PUT "$(url 2)/v1/catalog/deregister" -d '{"Node": "h1"}'
expect_status 200
lists 1 web "h2 h3"
http PUT "$(url 2)/v1/snapshot" -T "$WORK/backup"
expect_status 200
for i in 1 2 3; do
    lists "$i" web "h1 h2"
    lists "$i" api h1
    http GET "$(url "$i")/v1/health/service/web?expanded"
    [ "$(jq -c '.[2] | [.Checks[0].Status, .FailingSince]' <<<"$BODY")" = '["critical",null]' ] ||
        fail "a failure from a backup has a time: $BODY"
done

# Services on a member keep its address after it is removed, and in a backup.
left_is_where_n3_was() {
    lists 1 left n3
    http GET "$(url 1)/v1/catalog/service/left"
    [ "$(jq -r .[].Address <<<"$BODY")" = 127.0.0.1 ] || fail "where n3 was: $BODY"
}
http PUT "$(url 1)/v1/agent/service/register?node=n3" -d '{"Name": "left"}'
expect_status 200
curl -sf --noproxy '*' -o "$WORK/backup" "$(url 1)/v1/snapshot" || fail "no backup with n3"
member_remove 3 1
# shellcheck disable=SC2317 # called by wait_for
left_alone() {
    curl -s --noproxy '*' "$(url 1)/v1/catalog/node/n3" | jq -e '.Services | keys == ["left"]' >"$WORK/null"
}
wait_for 10 "n3 to be no member in the catalog" left_alone
left_is_where_n3_was
http PUT "$(url 1)/v1/agent/service/deregister/left?node=n3"
expect_status 200
http PUT "$(url 1)/v1/snapshot?keep-services=false" -T "$WORK/backup"
expect_status 200
left_is_where_n3_was
finish
