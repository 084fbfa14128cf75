#!/bin/bash
# dns-token-file is read again while the node runs. An unknown, deleted or expired DNS token gives SERVFAIL and
# a log line, and no cached answer survives a change of the token.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ID=5ec2e75e-0000-4000-8000-00000000000

# as_root STATUS METHOD PATH [BODY]
as_root() {
    http "$2" "$(url 1)/v1/$3" -H "X-Consul-Token: ${ID}0" -d "${4:-}"
    expect_status "$1"
}

# token_create DIGIT POLICY [JSON MEMBERS]
token_create() {
    as_root 200 PUT acl/token "{\"SecretID\": \"$ID$1\", \"Policies\": [{\"Name\": \"$2\"}] ${3:-}}"
}

# answers TEXT: the response code and the records for web.service.consul, on one line.
answers() {
    [ "$(python3 "$HERE/naming.py" "$DNS" web.service.consul A | xargs)" = "$1" ]
}

ports_choose 1
DNS=$PORT
echo "${ID}1" >"$WORK/token"
cluster_new 1 --acl on --dns-listen "127.0.0.1:$DNS" --dns-token-file "$WORK/token"
cluster_start
as_root 200 PUT 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"${ID}0\"}"
for i in 1 2; do
    as_root 200 PUT catalog/register "{\"Node\": \"h$i\", \"Address\": \"127.0.1.$i\", \"Service\": {\"Service\": \"web\"}}"
    as_root 200 PUT acl/policy "{\"Name\": \"h$i\", \"Rules\": \"service web {policy=read} node h$i {policy=read}\"}"
done
answers SERVFAIL || fail "an unknown token does not give SERVFAIL"
log_comes_to_say 1 'level=error.*sub=dns event=token_invalid'

token_create 2 h2
second=$(jq -r .AccessorID <<<"$BODY")
token_create 1 h1
answers 'NOERROR A 127.0.1.1' || fail "the token is not used once it exists"

# No ACL changes in between, so only the change of the token can invalidate the cache.
printf '%s\r\n' "${ID}2" >"$WORK/token"
as_root 200 PUT agent/reload
answers 'NOERROR A 127.0.1.2' || fail "a reload does not switch to the new token"

: >"$WORK/token"
as_root 400 PUT agent/reload
[[ $BODY == *dns-token-file* ]] || fail "the refusal does not name the setting: $BODY"
log_comes_to_say 1 'event=token_file_unreadable'
answers 'NOERROR A 127.0.1.2' || fail "an empty file has replaced the token"

as_root 200 DELETE "acl/token/$second"
answers SERVFAIL || fail "a deleted token does not give SERVFAIL"

echo "${ID}1" >"$WORK/token"
wait_for 20 "the file to be read without a reload" answers 'NOERROR A 127.0.1.1'

token_create 3 h1 ', "ExpirationTTL": "1s"'
echo "${ID}3" >"$WORK/token"
as_root 200 PUT agent/reload
wait_for 20 "the token to expire" answers SERVFAIL

node_stop 1
[ "$(grep -c event=token_invalid "$WORK/n1.log")" -le $((SECONDS / 60 + 1)) ] || fail "the log is not rate-limited"
! grep -q "$ID" "$WORK/n1.log" || fail "a secret is in the log"
finish
