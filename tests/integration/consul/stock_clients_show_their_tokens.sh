#!/bin/bash
# Unmodified py-consul, Patroni and npm consul clients work with an ACL token over HTTPS.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

"$TESTS_DIR/../scripts/npm-install.sh" "$TESTS_DIR/clients" "$RK_BUILD/tests/clients/npm" ||
    fail "npm consul cannot be installed"
export NODE_PATH=$RK_BUILD/tests/clients/npm/node_modules NO_PROXY='*' no_proxy='*' CA=$WORK/ca.pem
unset REQUESTS_CA_BUNDLE CURL_CA_BUNDLE

{ "$RK_BUILD/raftkv" tls init --dir "$WORK" && "$RK_BUILD/raftkv" tls cert all=127.0.0.1 --dir "$WORK"; } >/dev/null ||
    fail "no certificates"
cluster_new 3 --acl on --acl-default-policy deny --client-tls accept --peer-tls require --election-timeout 2s \
    --tls-ca "$CA" --tls-cert "$WORK/all.pem" --tls-key "$WORK/all-key.pem"
cluster_start
PYTHONPATH=$PYTHONPATH:$TESTS_DIR/clients python3 "$TESTS_DIR/acl/clients.py" "${CLIENT[1]}" "${CLIENT[2]}" ||
    fail "the clients"
finish
