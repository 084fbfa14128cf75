#!/bin/bash
# With the script from the guide, `raftkv service watch` keeps the upstream servers of a real nginx current.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH:/usr/sbin
command -v nginx >/dev/null || skip "nginx is not installed"
sed -n "/^cat >write-upstream/,/^chmod/p" "$TESTS_DIR/../docs/guides/watching-changes.md" |
    env -C "$WORK" sh -e || fail "cannot extract the script"

# shellcheck disable=SC2317 # wait_for calls it
proxy_returns() {
    http GET "http://127.0.0.1:$PORT/"
    [[ "$STATUS $BODY" == "$1"* ]]
}

# shellcheck disable=SC2317 # at_end calls it
test_end() {
    [ -z "${master:-}" ] || kill -KILL -- "-$master" 2>/dev/null
}

cluster_new 1
cluster_start
RAFTKV_ADDR=$(url 1)
export RAFTKV_ADDR
ports_choose 3
cd "$WORK" || exit 1
cat >nginx.conf <<END
daemon off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
    uwsgi_temp_path tmp; scgi_temp_path tmp;
    include upstream.conf;
    server { listen 127.0.0.1:$PORT; location / { proxy_pass http://web; } }
    server { listen 127.0.0.1:$((PORT + 1)); return 200 one; }
    server { listen 127.0.0.1:$((PORT + 2)); return 200 two; }
}
END
echo '[]' | ./write-upstream || fail "the script fails without instances"
setsid nginx -e nginx.log -p "$WORK" -c nginx.conf &
master=$!
CHILDREN+=("$master")
wait_for 10 "nginx to start" proxy_returns 502

raftkv service watch web --passing --debounce 20ms -- \
    sh -c "./write-upstream && nginx -e nginx.log -p '$WORK' -c nginx.conf -s reload" &
CHILDREN+=($!)
raftkv service register web --id one --address 127.0.0.1 --port $((PORT + 1)) || fail "register"
wait_for 10 "the first instance" proxy_returns "200 one"
raftkv service register web --id two --address 127.0.0.1 --port $((PORT + 2)) || fail "register"
raftkv service maintenance one on >/dev/null || fail "maintenance"
wait_for 10 "the second instance" proxy_returns "200 two"
raftkv service deregister two || fail "deregister"
wait_for 10 "no instance" proxy_returns 502
finish
