#!/bin/bash
# raftkv doctor --bundle collects every member's diagnostics, names what is missing, and contains no value, token or key.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ID=5ec2e75e-0000-4000-8000-00000000000
BUNDLE=$WORK/bundle.json
export RAFTKV_TOKEN=${ID}0

# bundle STATUSES [ARGUMENT...]: writes the bundle, and verifies that neither it nor the command's output has a secret.
bundle() {
    local status=0
    rm -f "$BUNDLE"
    "$RK_BUILD/raftkv" doctor --addr "$(url 1)" --bundle "$BUNDLE" "${@:2}" >"$WORK/out" 2>"$WORK/err" || status=$?
    [[ $status == ["$1"] ]] || fail "doctor exits with $status: $(cat "$WORK/out" "$WORK/err")"
    [ "$(stat -c %a "$BUNDLE")" = 600 ] || fail "the bundle is missing or readable by others"
    ! grep -iFf "$WORK/markers" "$BUNDLE" "$WORK/out" "$WORK/err" || fail "a secret has leaked"
}

holds() {
    jq -e "$1" "$BUNDLE" >/dev/null || fail "the bundle does not meet $1; it lacks $(jq -c .missing "$BUNDLE")"
}

ports_choose 1
DNS=$PORT
cluster_new 3 --acl on --log-level debug --audit-log - --encryption-key-file "$WORK/MARKER.keys" --max-txn-ops 77 \
    --dns-token "${ID}1" --allowed-origins https://marker.example
EXTRA[1]="--dns-listen 127.0.0.1:$DNS"
cluster_use_tls
"$RK_BUILD/raftkv" encryption init "$WORK/MARKER.keys" >/dev/null 2>&1 || fail "no key file"
{
    printf '%s\n' marker "$ID" TUFSS0VS # the last is MARKER in base64
    grep -ohE '[A-Za-z0-9+/]{32,}' "$WORK/MARKER.keys" "$WORK"/*-key.pem
} >"$WORK/markers"
[ "$(wc -l <"$WORK/markers")" -gt 7 ] || fail "the keys were not found"
cluster_start
as "" 200 PUT 1 acl/bootstrap -d "{\"BootstrapSecret\": \"${ID}0\"}"
as "${ID}0" 200 PUT 1 acl/token -d "{\"SecretID\": \"${ID}1\", \"Description\": \"LABEL-token\"}"

# Each of these requests puts a marker into the log, the audit records, the metrics or the table of clients.
as "${ID}0" 200 PUT 1 kv/MARKER-key -d MARKER-value
as "${ID}0" 200 GET 1 'kv/MARKER-key?MARKER-parameter=MARKER'
as "" 403 GET 1 "kv/MARKER-key?token=${ID}9"
as "${ID}1" 403 GET 1 kv/MARKER-key
as "${ID}0" 404 GET 1 MARKER-path
as "${ID}0" 200 PUT 1 secret-prefix/MARKER-prefix/
as "${ID}0" 200 PUT 1 agent/service/register -d '{"Name": "LABEL-service",
    "Check": {"HTTP": "http://user:MARKER-password@127.0.0.1:1/MARKER", "Interval": "1s", "Status": "passing"}}'
as "${ID}0" 200 PUT 1 kv/MARKER-layer.yaml -d 'MARKER-setting: 1'
as "${ID}0" 200 PUT 1 apps/definition/LABEL-app -d '{"Layers": [{"Name": "MARKER-layer.yaml"}]}'
as "${ID}0" 200 GET 1 app/LABEL-app
as "${ID}0" 200 DELETE 1 'kv/MARKER-layer.yaml?strict=false'
printf '\0\1\1\0\0\1\0\0\0\0\0\0\6marker\7service\6consul\0\0\1\0\1' >"/dev/udp/127.0.0.1/$DNS"
log_comes_to_say 1 'event=input_ignored.*MARKER'
log_comes_to_say 1 'event=query_denied name=marker'
wait_for 20 "the check to fail" grep -q 'event=check_status.*LABEL' "$WORK"/n?.log
wait_for 20 "the app to break" grep -q 'event=app_broken' "$WORK"/n?.log
cp "$WORK/n1-key.pem" "$WORK/key.saved"
echo MARKER-junk >"$WORK/n1-key.pem"
as "${ID}0" 400 PUT 1 agent/reload
cp "$WORK/key.saved" "$WORK/n1-key.pem"

bundle 01
holds '.missing == [] and [.members[].name] == ["n1", "n2", "n3"] and (.findings.findings | length) > 0'
holds '[.raftkv_version] == ([.members[].status.version] | unique)'
holds 'all(.members[]; .settings["node-id"] == .name and
    .stages.node == .name and .clients.node == .name and (.membership | length) == 3 and
    any(.metrics[]; . == "raftkv_keys 1") and any(.metrics[]; startswith("raftkv_stage_duration_seconds_bucket")) and
    any(.log.lines[]; test("event=role role=")) and all(.log.lines[]; test("level=debug|sub=audit") | not))'
holds '.members[0].settings | [.["max-txn-ops", "log-level", "peer-tls", "dns-token", "dns-token-file", "encryption-mode"]] ==
    ["77", "debug", "require", "(set)", "", "encrypt"]'
holds 'any(.members[0].log.lines[]; test("event=query_denied name=.omitted. permission=service:read"))'
# Only the findings may name apps, and nothing may name a service, a check or a token.
holds '.members | tostring | test("LABEL") | not'
holds 'any(.findings.findings[]; .kind == "checks-failing") and (tostring | test("LABEL-(service|token)") | not)'

RAFTKV_TOKEN=${ID}1 bundle 13
holds '.members[0].status.node == "n1" and any(.missing[]; .part == "members") and
    any(.missing[]; .part == "log" and (.reason | test("operator:read")))'

nodes_kill 2 3
bundle 1
holds '[.missing[] | [.member, .part]] == [["n2", "all parts"], ["n3", "all parts"]] and (.members[0].log.lines | length) > 0'
grep -q 'the bundle lacks all parts of n3' "$WORK/err" || fail "the missing member is not reported: $(cat "$WORK/err")"

"$RK_BUILD/raftkv" doctor --addr "$(url 1)" --bundle - 2>/dev/null | jq -e '.format == 1' >"$WORK/out"
[ "$(cat "$WORK/out")" = true ] || fail "standard output does not get the bundle alone"
! "$RK_BUILD/raftkv" doctor --addr "$(url 1)" --bundle "$WORK/none/b" >"$WORK/out" 2>&1 || fail "a failed write succeeds"
grep -q 'cannot write the bundle.*No such file' "$WORK/out" || fail "the failed write is not reported"
rm "$BUNDLE"
! "$RK_BUILD/raftkv" doctor --addr "https://user:MARKER@${CLIENT[1]}" --bundle "$BUNDLE" >/dev/null 2>&1 || fail "no error"
! grep -qs MARKER "$BUNDLE" || fail "the password of --addr is in the bundle"
node_stop 1
finish
