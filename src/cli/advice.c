#include "cli/advice.h"

#include <string.h>

#include "base/array.h"
#include "base/net/http_status.h"
#include "cli/classify.h"

enum {
    SECRET_SIZE_MIN = 8, /* shorter tokens are not masked: they would match ordinary text */
};

const char advice_expired[] =
    "the node's certificate has expired: check this host's clock, or renew it with `raftkv tls "
    "renew` and send the node SIGHUP; after cluster init, `raftkv doctor` prints the command";
const char advice_token_needs_https[] =
    "with a token, an address without a scheme means HTTPS: pass the cluster's ca.pem "
    "with --ca or RAFTKV_CA, or write http://HOST:8500 to send the token unencrypted";
static const char need_certificate[] =
    "the node requires a client certificate signed by its CA: pass --cert and --key; `raftkv tls "
    "cert --client NAME` creates them; check also that this is not the node's peer port";

/* libcurl uses one code for many causes, so its message is matched too. The first matching row wins. */
static const struct {
    CURLcode code; /* CURLE_OK matches any code */
    const char *words;
    const char *advice;
} denials[] = {
    {CURLE_PEER_FAILED_VERIFICATION, "expired", advice_expired},
    {CURLE_PEER_FAILED_VERIFICATION, "not yet valid",
     "the node's certificate is not valid yet: check this host's clock"},
    {CURLE_PEER_FAILED_VERIFICATION, "subject name",
     "the node's certificate is not valid for this host name: connect by a name that the "
     "certificate lists, or issue a new one with `raftkv tls cert NODE=HOST`"},
    {CURLE_PEER_FAILED_VERIFICATION, "purpose",
     "the node presents a client certificate: issue a node certificate with `raftkv tls cert`, "
     "without --client"},
    {CURLE_PEER_FAILED_VERIFICATION, "",
     "the node's certificate is not from a trusted CA: pass the cluster's ca.pem with --ca or "
     "RAFTKV_CA"},
    {CURLE_SSL_CACERT_BADFILE, "",
     "--ca or RAFTKV_CA must name a CA's certificate in PEM, such as ca.pem"},
    {CURLE_SSL_CERTPROBLEM, "",
     "--cert and --key must name a certificate and its matching key, in PEM and without a "
     "password"},
    {CURLE_OK, "alert certificate expired",
     "the certificate of --cert has expired or is not valid yet: check the node's clock, or make "
     "another with `raftkv tls cert --client NAME`"},
    {CURLE_OK, "alert certificate", need_certificate},
    {CURLE_OK, "alert bad certificate", need_certificate},
    {CURLE_OK, "alert unsupported certificate", need_certificate},
    {CURLE_OK, "alert insufficient security", need_certificate},
    {CURLE_OK, "alert unknown ca", need_certificate},
    {CURLE_SSL_CONNECT_ERROR, "wrong version number",
     "the node speaks plain HTTP: use http://, or set its client-tls"},
};

const char *advice_implied_https(const struct nodes *nodes, CURLcode code)
{
    return nodes->protects_token &&
                   (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CONNECT_ERROR)
               ? advice_token_needs_https
               : NULL;
}

static void failure_advise(struct client_response *response, CURLcode code)
{
    for (size_t i = 0; i < RK_COUNT_OF(denials); i++) {
        if ((denials[i].code == CURLE_OK || denials[i].code == code) &&
            strstr(response->error, denials[i].words) != NULL) {
            response->advice = denials[i].advice;
            response->is_denied = true;
            return;
        }
    }
    /* A stopping or overloaded node causes the same error, so it is not treated as permanent. */
    if (code == CURLE_SSL_CONNECT_ERROR) {
        response->advice =
            "the TLS handshake did not finish: if the node speaks plain HTTP, use http://";
    }
}

static uint8_t *body_find(const struct client_response *response, size_t from, const char *words)
{
    const struct rk_buf *body = &response->body;

    return body->size > from ? memmem(body->data + from, body->size - from, words, strlen(words))
                             : NULL;
}

static const char *forbidden_advice(enum error_code code, const struct credentials *credentials)
{
    if (code == ERROR_ACL_ALREADY_BOOTSTRAPPED) {
        return "use the token of the first bootstrap; if that is lost, write the reset index into "
               "acl-bootstrap-reset in the leader's data directory and bootstrap again";
    }
    if (code == ERROR_AUTH_METHOD_NOT_FOUND) {
        return "check the name; `raftkv acl auth-method list` shows the auth methods";
    }
    if (code == ERROR_TOKEN_NOT_FOUND && credentials_token_names_file(credentials)) {
        return "the token value is a file name: pass the file with --token-file or "
               "RAFTKV_TOKEN_FILE";
    }
    if (code == ERROR_TOKEN_NOT_FOUND) {
        return "the token is unknown, deleted or expired: --token, --token-file, RAFTKV_TOKEN and "
               "RAFTKV_TOKEN_FILE take a SecretID, not an AccessorID";
    }
    return NULL;
}

void advice_missing_right(struct client_response *response, const struct credentials *credentials)
{
    response->is_denied = true;
    response->lacks_right = true;
    if (credentials->token[0] != '\0') {
        response->advice = "use another token, or grant the permission in one of this token's "
                           "policies; `raftkv acl token read` lists them";
    } else if (response->had_proxy_token) {
        response->advice = "the proxy added its default token: grant the permission to it, or give "
                           "another with --token-file, RAFTKV_TOKEN_FILE or RAFTKV_TOKEN";
    } else if (credentials->token_advice != NULL) {
        response->advice = credentials->token_advice;
    } else if (credentials->needs_sudo) {
        response->advice = "no token was sent: use sudo for this machine's token, or give one with "
                           "--token-file, RAFTKV_TOKEN_FILE or RAFTKV_TOKEN";
    } else {
        response->advice =
            "no token was sent: give one with --token-file, RAFTKV_TOKEN_FILE or RAFTKV_TOKEN";
    }
}

static void refusal_advise(struct client_response *response, const struct credentials *credentials)
{
    const enum error_code code = classify_error(response);

    if (code == ERROR_PERMISSION_DENIED || code == ERROR_APP_NOT_READABLE) {
        advice_missing_right(response, credentials);
        if (credentials->token[0] != '\0' && code == ERROR_APP_NOT_READABLE) {
            response->advice =
                "check the app's name, and list the token's policies with `raftkv acl token read`; "
                "a token from `raftkv acl token create --app NAME` can run that "
                "app, but not inspect or change it";
        }
    } else if (response->status == HTTP_STATUS_FORBIDDEN) {
        response->advice = forbidden_advice(code, credentials);
    } else if (code == ERROR_ACL_DISABLED) {
        response->advice = "ACLs are disabled: start every node with acl = on";
    } else if (response->status == HTTP_STATUS_BAD_REQUEST && code == ERROR_TLS_REQUIRED) {
        response->advice =
            "the node requires TLS: give --ca or RAFTKV_CA, and an address without http://";
    } else if (response->status == HTTP_STATUS_UPGRADE_REQUIRED && code == ERROR_TLS_REQUIRED) {
        response->advice = "this is the node's peer port: use its client port, 8500 by default";
    }
    response->is_denied = response->status == HTTP_STATUS_FORBIDDEN || response->advice != NULL;
}

/* The error page of a proxy may quote the request. */
static void token_hide(struct client_response *response, const char *token)
{
    const size_t size = strlen(token);
    uint8_t *at = size >= SECRET_SIZE_MIN ? body_find(response, 0, token) : NULL;

    while (at != NULL) {
        memset(at, '*', size);
        at = body_find(response, (size_t)(at - response->body.data) + size, token);
    }
}

void advice_give(struct client_response *response, CURLcode code,
                 const struct credentials *credentials)
{
    if (response->status >= HTTP_STATUS_BAD_REQUEST) {
        token_hide(response, credentials->token);
        refusal_advise(response, credentials);
    } else if (code != CURLE_OK) {
        const char *implied = advice_implied_https(transfer_nodes(), code);
        failure_advise(response, code);
        response->advice =
            implied != NULL && response->advice != advice_expired ? implied : response->advice;
    }
}

#define OTHER_CLUSTER                                                                      \
    "the cluster ID has changed, as it does with `raftkv cluster init`. If no restore is " \
    "pending, "

const char *advice_other_cluster(const struct client_response *response, bool is_of_service)
{
    if (response->is_denied) {
        return OTHER_CLUSTER "restart this command with a token that the new cluster accepts";
    }
    if (is_of_service) {
        return OTHER_CLUSTER
            "register an instance, or restart this command to accept that there is none";
    }
    return OTHER_CLUSTER "restart this command to accept that the keys are gone; with --cache, "
                         "delete that file first";
}
