#include "cli/setup/requests.h"

#include <stdlib.h>
#include <string.h>

#include "base/equal.h"
#include "base/net/http_status.h"
#include "cli/classify.h"
#include "cli/output.h"
#include "encryption/key_file.h"

enum { REASON_SIZE = 512, QUOTE_SIZE_MAX = 300 };

bool requests_connect(struct cli *cli, const char *addresses, const char *ca, const char *token)
{
    if (nodes_parse(addresses, true, &cli->nodes) != RK_OK ||
        strstr(addresses, "http://") != NULL) {
        cli_note(cli, "expected the addresses of up to 16 members that use TLS: %.200s", addresses);
        return false;
    }
    if (!credentials_is_token(rk_bytes_of(token))) {
        cli_note(cli, "management.token in the private folder does not hold a token");
        return false;
    }
    cli->uses_default_addr = false;
    cli->credentials.ca = ca;
    credentials_set_token(&cli->credentials, token);
    return true;
}

bool requests_send(struct call *call, json_t *body)
{
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;

    call->request.body = rk_bytes_of(text);
    call->request.timeout_ms = REQUESTS_TIMEOUT_MS;
    const bool is_ok = call_send(call);
    call->request.body = rk_bytes_of(NULL);
    free(text);
    json_decref(body);
    return is_ok;
}

void requests_describe(const struct call *call, char *ret, size_t ret_size)
{
    const struct client_response *response = &call->response;
    struct rk_bytes words =
        response->status == 0 ? rk_bytes_of(response->error) : rk_buf_bytes(&response->body);
    struct rk_buf safe;

    words.size = words.size > QUOTE_SIZE_MAX ? QUOTE_SIZE_MAX : words.size;
    rk_buf_init(&safe, (size_t)QUOTE_SIZE_MAX * OUTPUT_ESCAPE_SIZE + 1);
    output_append_safe(&safe, words);
    rk_buf_append_byte(&safe, '\0');
    (void)snprintf(ret, ret_size, "%s", (const char *)safe.data);
    rk_buf_done(&safe);
}

/* Returns false if the deadline passed before a definite response. */
static bool send_patiently(struct site *site, struct call *call, json_t *body)
{
    char reason[REASON_SIZE];

    while (!requests_send(call, json_incref(body)) && client_may_pass(&call->response)) {
        requests_describe(call, reason, sizeof(reason));
        if (!site_wait(site, "the cluster: %s: %s", call->response.node, reason)) {
            return false;
        }
    }
    return true;
}

json_t *requests_fetch(struct site *site, const char *method, const char *path, json_t *body)
{
    struct call call = call_begin(site->cli, method, path, NULL);
    json_t *response = NULL;

    if (send_patiently(site, &call, body)) {
        response = call.response.status == HTTP_STATUS_OK
                       ? reply_load(rk_buf_bytes(&call.response.body))
                       : NULL;
        if (response == NULL) {
            (void)call_refused(&call);
        }
    }
    call_done(&call);
    json_decref(body);
    return response;
}

json_t *requests_node_status(const struct cli *cli, const char *address, char *ret_why,
                             size_t why_size)
{
    char url[NODES_URL_SIZE + 32];

    (void)snprintf(url, sizeof(url), "https://%s/v1/status/node", address);
    struct call call = call_begin(cli, "GET", url, NULL);
    json_t *status = requests_send(&call, NULL) ? json_incref(call_json(&call)) : NULL;
    requests_describe(&call, ret_why, why_size);
    call_done(&call);
    return status;
}

bool requests_member_responds(const struct cli *cli, const json_t *member)
{
    char address[NODES_URL_SIZE];
    char why[REASON_SIZE];

    reply_take_text(member, "client_address", address, sizeof(address));
    json_t *status =
        address[0] != '\0' ? requests_node_status(cli, address, why, sizeof(why)) : NULL;
    /* A node that has lost its data directory responds with another ID, or with an empty log. */
    const bool is_it = reply_take_number(status, "id") == reply_take_number(member, "id") &&
                       reply_take_number(status, "last_index") > 0;
    json_decref(status);
    return is_it;
}

bool requests_create_token(struct site *site, json_t *fields, char ret[CREDENTIALS_TOKEN_SIZE])
{
    json_t *token = requests_fetch(site, "PUT", "/v1/acl/token", fields);

    reply_take_text(token, "SecretID", ret, CREDENTIALS_TOKEN_SIZE);
    if (token != NULL && ret[0] == '\0') {
        cli_note(site->cli, "the response has no SecretID");
    }
    json_decref(token);
    return ret[0] != '\0';
}

bool requests_delete_tokens(struct site *site, const char *description)
{
    json_t *tokens = requests_fetch(site, "GET", "/v1/acl/tokens", NULL);
    bool is_done = tokens != NULL;

    for (size_t i = 0; is_done && i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        char accessor[64];
        if (rk_bytes_equal_text(reply_bytes(token, "Description"), description)) {
            reply_take_text(token, "AccessorID", accessor, sizeof(accessor));
            json_t *response =
                requests_fetch(site, "DELETE", path_join("/v1/acl/token", accessor).text, NULL);
            is_done = response != NULL;
            json_decref(response);
        }
    }
    json_decref(tokens);
    return is_done;
}

/* A node also sends 403 for other reasons, such as a missing client certificate. */
static bool response_rejects_token(const struct client_response *response)
{
    return classify_error(response) == ERROR_TOKEN_NOT_FOUND;
}

bool requests_check_token(struct site *site, const char *secret, bool *ret_is_valid)
{
    struct credentials *credentials = &site->cli->credentials;
    const struct credentials own = *credentials;

    *ret_is_valid = false;
    if (!credentials_is_token(rk_bytes_of(secret))) {
        return true;
    }
    struct call call = call_begin(site->cli, "GET", "/v1/acl/token/self", NULL);
    credentials_set_token(credentials, secret);
    bool is_known = send_patiently(site, &call, NULL);
    *credentials = own;
    *ret_is_valid = call.response.status == HTTP_STATUS_OK;
    if (is_known && !*ret_is_valid && !response_rejects_token(&call.response)) {
        (void)call_refused(&call);
        is_known = false;
    }
    call_done(&call);
    return is_known;
}

bool requests_token_is_unknown(const struct cli *cli)
{
    struct call call = call_begin(cli, "GET", "/v1/acl/token/self", NULL);
    const bool is_unknown = !requests_send(&call, NULL) && response_rejects_token(&call.response);

    call_done(&call);
    return is_unknown;
}

bool requests_check_keys(struct site *site, const char *path, bool *ret_has_key)
{
    char message[1024];
    char fingerprint[32];
    struct key_file *keys = key_file_read(path, message, sizeof(message));

    *ret_has_key = false;
    if (keys == NULL) {
        cli_note(site->cli, "%s", message);
        return false;
    }
    json_t *status = requests_fetch(site, "GET", "/v1/status/node", NULL);
    const bool is_known = status != NULL;
    const struct rk_bytes used = reply_bytes(json_object_get(status, "encryption"), "fingerprint");
    *ret_has_key = is_known && used.size == 0;
    for (uint32_t i = 0; i < keys->count; i++) {
        (void)snprintf(fingerprint, sizeof(fingerprint), "%016llx",
                       (unsigned long long)keys->keys[i].id.fingerprint);
        *ret_has_key = *ret_has_key || rk_bytes_equal_text(used, fingerprint);
    }
    json_decref(status);
    key_file_free(keys);
    return is_known;
}
