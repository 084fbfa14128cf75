#!/bin/bash
# Unmodified python3-consul, Patroni and npm consul clients work with an ACL token over HTTPS.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

/usr/bin/python3 -c 'import consul, patroni' 2>/dev/null || skip "python3-consul or patroni is not installed"
why=$("$TESTS_DIR/clients/install.sh" "$RK_BUILD/tests/clients/npm") || skip "$why"
export NODE_PATH=$RK_BUILD/tests/clients/npm/node_modules NO_PROXY='*' no_proxy='*' CA=$WORK/ca.pem
unset REQUESTS_CA_BUNDLE CURL_CA_BUNDLE

{ "$RK_BUILD/raftkv" tls init --dir "$WORK" && "$RK_BUILD/raftkv" tls cert all=127.0.0.1 --dir "$WORK"; } >/dev/null ||
    fail "no certificates"
cluster_new 3 --acl on --acl-default-policy deny --client-tls accept --peer-tls require --election-timeout 2s \
    --tls-ca "$CA" --tls-cert "$WORK/all.pem" --tls-key "$WORK/all-key.pem"
cluster_start
/usr/bin/python3 -B "$TESTS_DIR/acl/clients.py" "${CLIENT[1]}" "${CLIENT[2]}" || fail "the clients"
finish
