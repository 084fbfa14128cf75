#include "cli/cluster/member_access.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/equal.h"
#include "cli/call.h"
#include "cli/setup/member_files.h"

enum { PATIENCE_MS = 20000, PAUSE_MS = 200 };

struct member_access member_access_find(const struct cli *cli, const char *member)
{
    struct member_access access = {.tokens = NULL};
    char id[RK_U64_DIGITS_MAX + 1];

    if (strcmp(nodes_scheme(cli->nodes.urls[0]), "https://") != 0) {
        return access;
    }
    struct call call = call_begin(cli, "GET", "/v1/cluster/members", NULL);
    const json_t *members = call_send(&call) ? call_json(&call) : NULL;
    (void)snprintf(access.name, sizeof(access.name), "%s", member);
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *listed = json_array_get(members, i);
        (void)snprintf(id, sizeof(id), "%llu", (unsigned long long)reply_take_number(listed, "id"));
        const bool has_name = rk_bytes_equal_text(reply_bytes(listed, "name"), member);
        if (has_name || strcmp(id, member) == 0) {
            reply_take_text(listed, "name", access.name, sizeof(access.name));
        }
        if (has_name) {
            break; /* as on the server, a name takes precedence over an ID */
        }
    }
    call_next(&call, "GET", "/v1/status/node", NULL);
    const json_t *status = call_send(&call) ? call_json(&call) : NULL;
    access.has_certificate =
        !rk_bytes_equal_text(reply_bytes(json_object_get(status, "tls"), "peer"), "off");
    access.has_acls = !json_is_false(json_object_get(json_object_get(status, "acl"), "enabled"));
    call_next(&call, "GET", "/v1/acl/tokens", NULL);
    access.tokens = access.has_acls && call_send(&call) ? json_incref(call_json(&call)) : NULL;
    call_done(&call);
    return access;
}

/* The removed member may have been the leader, or the node that this command uses. */
static void token_revoke(const struct cli *cli, const json_t *token, const char *description)
{
    const uint64_t deadline_ms = rk_monotonic_ms() + PATIENCE_MS;
    char accessor[64];

    reply_take_text(token, "AccessorID", accessor, sizeof(accessor));
    struct call call = call_begin(cli, "DELETE", "/v1/acl/token/", accessor);
    bool is_deleted = call_send(&call);
    while (!is_deleted && client_may_pass(&call.response) && rk_monotonic_ms() < deadline_ms) {
        client_skip_node();
        client_pause(PAUSE_MS);
        is_deleted = call_send(&call);
    }
    if (is_deleted) {
        cli_note(cli, "revoked the token \"%s\"", description);
    } else {
        cli_note(cli,
                 "warning: the token \"%s\" may still be valid; run `raftkv acl token delete %s`",
                 description, accessor);
    }
    call_done(&call);
}

void member_access_revoke(const struct cli *cli, const struct member_access *access)
{
    char descriptions[2][128];

    (void)snprintf(descriptions[0], sizeof(descriptions[0]), INVITATION_TOKEN_FORMAT, access->name);
    (void)snprintf(descriptions[1], sizeof(descriptions[1]), BACKUP_TOKEN_FORMAT, access->name);
    for (size_t i = 0; i < RK_COUNT_OF(descriptions); i++) {
        for (size_t at = 0; at < json_array_size(access->tokens); at++) {
            const json_t *token = json_array_get(access->tokens, at);
            if (rk_bytes_equal_text(reply_bytes(token, "Description"), descriptions[i])) {
                token_revoke(cli, token, descriptions[i]);
            }
        }
    }
    if (access->has_acls && access->tokens == NULL) {
        cli_note(cli,
                 "warning: cannot list the tokens, so those of %s were not revoked; see `raftkv "
                 "acl token list`",
                 access->name);
    }
    if (access->has_certificate) {
        cli_note(cli,
                 "the certificate of %s still lets its holder act as a member, and so read and "
                 "change all data. Erase the machine's keys and data, or else rotate the CA, the "
                 "encryption key and the tokens",
                 access->name);
    }
}
