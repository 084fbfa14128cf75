#include "cli/setup/machine_token.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

enum { REASON_SIZE = 400, RETRY_MS = 200 };

static const char route[] = "/v1/acl/invitation";

void machine_token_digest(const json_t *token, char ret[INVITATION_DIGEST_SIZE])
{
    static const char *const lists[] = {"Policies", "Roles", "ServiceIdentities", "NodeIdentities",
                                        "TemplatedPolicies"};
    uint64_t sum = reply_bytes(token, "ExpirationTime").size;

    for (size_t i = 0; i < RK_COUNT_OF(lists); i++) {
        const json_t *list = json_object_get(token, lists[i]);
        for (size_t at = 0; at < json_array_size(list); at++) {
            const char *name = i == 0 ? reply_text(json_array_get(list, at), "Name") : "";
            char *text = json_dumps(json_array_get(list, at), JSON_SORT_KEYS);
            if (strcmp(name, PROXY_UNNAMED_POLICY) != 0 && strcmp(name, PROXY_UNUSED_POLICY) != 0 &&
                strstr(name, PROXY_MACHINE_POLICY) != name) {
                sum += rk_hash(i, rk_bytes_of(text));
            }
            free(text);
        }
    }
    (void)snprintf(ret, INVITATION_DIGEST_SIZE, "%016" PRIx64, sum);
}

/* Returns the final status, or 0 without one. An optional request waits only as long as an election takes. */
static long send_as(struct site *site, struct token_state *state, struct call *call,
                    bool is_optional)
{
    const uint64_t end_ms = rk_monotonic_ms() + REQUESTS_TIMEOUT_MS;
    char reason[REASON_SIZE];

    credentials_set_token(&site->cli->credentials, state->secret);
    while (!requests_send(call, NULL) && client_may_pass(&call->response)) {
        requests_describe(call, reason, sizeof(reason));
        if (is_optional ? rk_monotonic_ms() >= end_ms
                        : !site_wait(site, "the cluster: %s", reason)) {
            return 0;
        }
        client_pause(RETRY_MS);
    }
    return call->response.status;
}

static bool state_read(struct machine_token *token, struct token_state *state)
{
    if (token->is_offline || !credentials_is_token(rk_bytes_of(state->secret))) {
        return true;
    }
    struct call call = call_begin(token->site->cli, "GET", "/v1/acl/token/self?consistent", NULL);
    const long status = send_as(token->site, state, &call, token->may_be_offline);
    const bool is_known = status == HTTP_STATUS_OK || status == HTTP_STATUS_FORBIDDEN;
    json_t *self = reply_parse(&call.response);
    const json_t *policies = json_object_get(self, "Policies");

    reply_take_text(self, "AccessorID", state->accessor, sizeof(state->accessor));
    machine_token_digest(self, state->digest);
    for (size_t i = 0; i < json_array_size(policies); i++) {
        state->is_unused |=
            strcmp(reply_text(json_array_get(policies, i), "Name"), PROXY_UNUSED_POLICY) == 0;
    }
    token->is_offline = !is_known && token->may_be_offline;
    if (!is_known && !token->is_offline) {
        (void)call_refused(&call);
    }
    json_decref(self);
    call_done(&call);
    return is_known || token->is_offline;
}

bool machine_token_replace(struct machine_token *token)
{
    token->is_kept = false;
    if (token->offered.accessor[0] == '\0' && !token->is_offline) {
        cli_note(token->site->cli, "the invitation's token has been revoked, or discarded by a "
                                   "machine that kept its own; create a new invitation");
        return false;
    }
    return true;
}

bool machine_token_choose(struct machine_token *token, const char *offered, const char *digest)
{
    struct token_state *old = &token->old;
    const bool has_old = process_read_line(token->file.text, old->secret, sizeof(old->secret)) &&
                         credentials_is_token(rk_bytes_of(old->secret));

    (void)snprintf(token->offered.secret, sizeof(token->offered.secret), "%s", offered);
    if (!state_read(token, &token->offered) || (has_old && !state_read(token, old))) {
        return false;
    }
    /* Without the cluster, the invitation's token may be one that an earlier join has discarded. */
    token->is_kept = has_old && !token->wants_new && strcmp(old->secret, offered) != 0 &&
                     (token->is_offline || (old->accessor[0] != '\0' && digest != NULL &&
                                            strcmp(old->digest, digest) == 0));
    return token->is_kept || machine_token_replace(token);
}

const char *machine_token_secret(const struct machine_token *token)
{
    return token->is_kept ? token->old.secret : token->offered.secret;
}

/* PUT accepts the token, and DELETE discards it. Only the failure of a PUT is an error. */
static bool settle(struct site *site, struct token_state *state, const char *method)
{
    const bool is_optional = strcmp(method, "PUT") != 0;
    struct call call = call_begin(site->cli, method, route, NULL);
    const bool is_done = send_as(site, state, &call, is_optional) == HTTP_STATUS_OK;

    if (!is_done && !is_optional) {
        (void)call_refused(&call);
    }
    call_done(&call);
    return is_done;
}

bool machine_token_install(struct machine_token *token, enum site_access access)
{
    struct site *site = token->site;
    struct token_state *chosen = token->is_kept ? &token->old : &token->offered;
    struct token_state *other = token->is_kept ? &token->offered : &token->old;

    if ((chosen->is_unused && !token->is_offline && !settle(site, chosen, "PUT")) ||
        !site_write(site, token->file.text, access, rk_bytes_of(chosen->secret))) {
        return false;
    }
    if (token->is_offline) {
        cli_note(site->cli, "warning: the cluster does not respond, so %s",
                 token->is_kept ? "this machine keeps its token, whose rights may differ from the "
                                  "invitation's. Repeat the invitation later, or pass --new-token"
                                : "it does not know that the invitation is used. Do not give it "
                                  "to a machine that has a token, which would discard this one");
        return true;
    }
    if (token->is_kept) {
        fprintf(site->cli->out,
                "Kept the token in %s, whose accessor is %s. To replace it, repeat this with a new "
                "invitation and `join --new-token`.\n",
                token->file.text, chosen->accessor);
    }
    if (other->accessor[0] != '\0' && strcmp(other->accessor, chosen->accessor) != 0 &&
        !(token->is_kept && other->is_unused && settle(site, other, "DELETE"))) {
        fprintf(
            site->cli->out,
            "The %s token stays valid. If no other machine uses it: raftkv acl token delete %s\n",
            token->is_kept ? "invitation's" : "previous", other->accessor);
    }
    return true;
}
