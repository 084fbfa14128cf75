/* Who leads, who is there, and how this node sees it. Answered from the node's published view: no root, no
 * leader and no round trip needed. */
#include "api/access.h"
#include "api/answer.h"
#include "api/cluster/api_members.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/net/local_proxy.h"
#include "encryption/keyring.h"
#include "tls/issuers.h"
#include "tls/report.h"

enum { CATCH_UP_ROUNDS = 10 };

/* The leader's peer address, "" when there is none. */
static enum api_action status_leader_begin(struct api_call *call, const struct node_view *node,
                                           struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_text(&json, node->has_leader ? node->leader_peer_address : "");
    return API_RESPOND;
}

/* Of all members, learners included. */
static enum api_action status_peers_begin(struct api_call *call, const struct node_view *node,
                                          struct http_response *response)
{
    struct rk_json json;

    RK_ASSERT(node->members_count <= RAFT_MEMBERS_MAX);
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    for (uint32_t i = 0; i < node->members_count; i++) {
        rk_json_text(&json, node->members[i].peer_address);
    }
    rk_json_array_end(&json);
    return API_RESPOND;
}

static void member_age(struct rk_json *json, const char *name, uint64_t age_ms)
{
    rk_json_name(json, name);
    if (age_ms == UINT64_MAX) {
        rk_json_null(json);
    } else {
        rk_json_u64(json, age_ms);
    }
}

static void leader_render(struct rk_json *json, const struct node_view *node)
{
    rk_json_member_text(json, "leader", node->has_leader ? node->leader_name : "");
    rk_json_member_u64(json, "leader_id", node->has_leader ? node->leader : 0);
    rk_json_member_text(json, "leader_peer_address",
                        node->has_leader ? node->leader_peer_address : "");
    member_age(json, "leader_contact_age_ms", node->leader_contact_age_ms);
}

static void progress_render(struct rk_json *json, const struct node_view *node)
{
    rk_json_member_u64(json, "commit_index", node->commit_index);
    rk_json_member_u64(json, "last_applied", node->last_applied);
    rk_json_member_u64(json, "last_index", node->last_index);
    rk_json_member_u64(json, "durable_index", node->durable_index);
}

static void key_file_render(struct rk_json *json)
{
    const struct key_file_state state = keyring_file_state();

    rk_json_name(json, "key_file");
    rk_json_object_begin(json);
    rk_json_member_bool(json, "usable", !state.is_unusable);
    rk_json_member_u64(json, "missing_key", state.missing_number);
    rk_json_member_u64(json, "pending_key", state.pending_number);
    rk_json_member_bool(json, "world_readable", state.is_world_readable);
    rk_json_member_u64(json, "age_ms", rk_monotonic_ms() - state.read_ms);
    rk_json_object_end(json);
}

static void encryption_render(struct rk_json *json)
{
    const struct key_id wanted = keyring_wanted();
    const struct stored_keys stored = keyring_stored();

    rk_json_name(json, "encryption");
    rk_json_object_begin(json);
    rk_json_member_u64(json, "key", wanted.number);
    if (wanted.number != 0) {
        rk_json_name(json, "fingerprint");
        rk_json_hex64(json, wanted.fingerprint);
    }
    rk_json_name(json, "other_keys");
    rk_json_array_begin(json);
    for (uint32_t i = 0; i < stored.count; i++) {
        if (!key_id_equal(stored.ids[i], wanted)) {
            rk_json_u64(json, stored.ids[i].number);
        }
    }
    rk_json_array_end(json);
    key_file_render(json);
    rk_json_object_end(json);
}

static void condition_render(struct rk_json *json, const struct node_view *node)
{
    rk_json_member_bool(json, "ready", node->is_ready);
    rk_json_member_text(json, "not_ready_reason", node->not_ready_reason);
    rk_json_member_bool(json, "alive", node->is_alive);
    rk_json_member_text(json, "not_alive_reason", node->not_alive_reason);
    rk_json_member_bool(json, "disk_nearly_full", node->is_disk_nearly_full);
    rk_json_member_u64(json, "state_size", node->state_size);
    rk_json_member_u64(json, "max_state_size", node->state_limit);
    rk_json_member_text(json, "max_state_size_member", node->state_limit_member);
    if (node->clock_offset_ms != 0) {
        rk_json_name(json, "clock_offset_ms");
        rk_json_i64(json, node->clock_offset_ms);
        rk_json_member_text(json, "clock_offset_member", node->clock_offset_member);
    }
    if (keyring_is_loaded()) {
        encryption_render(json);
    }
    rk_json_member_u64(json, "differs_at", node->differs);
    rk_json_member_u64(json, "feature_level", node->feature_level);
    rk_json_member_u64(json, "feature_level_max", node->feature_level_max);
}

static void issuers_render(struct rk_json *json, struct tls_state *state)
{
    struct tls_issuers issuers;

    tls_issuers_get(state, &issuers);
    tls_issuers_render(json, &issuers);
}

static void tls_render(struct rk_json *json, const struct node_view *node)
{
    const struct rk_tls_modes *tls = &node->tls;
    char expires[TLS_TIME_SIZE];

    rk_json_name(json, "tls");
    rk_json_object_begin(json);
    rk_json_member_text(json, "client", rk_client_tls_name(tls->client));
    rk_json_member_text(json, "peer", rk_peer_tls_name(tls->peer));
    rk_json_member_text(json, "client_certs", rk_client_certs_name(tls->client_certs));
    rk_json_member_text(json, "expires", tls_time_text(tls->expires_s, expires));
    if (tls->expires_s != 0) {
        rk_json_member_text(json, "renew_after", tls_time_text(tls->renew_s, expires));
        issuers_render(json, node->tls_state);
    }
    rk_json_object_end(json);
}

static void acl_render(struct rk_json *json, const struct api_access *access)
{
    const bool allows = access == NULL || access->guard->allows_by_default;

    rk_json_name(json, "acl");
    rk_json_object_begin(json);
    rk_json_member_bool(json, "enabled", access != NULL);
    rk_json_member_text(json, "default_policy", allows ? "allow" : "deny");
    rk_json_object_end(json);
}

/* For proxies, which have no token. /v1/status/peers shows the same machines to everyone. */
static void client_addresses_render(struct rk_json *json, const struct node_view *node)
{
    rk_json_name(json, "client_addresses");
    rk_json_array_begin(json);
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (node->members[i].client_address[0] != '\0') {
            rk_json_text(json, node->members[i].client_address);
        }
    }
    rk_json_array_end(json);
}

static enum api_action status_node_begin(struct api_call *call, const struct node_view *node,
                                         struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "node", node->node_name);
    rk_json_member_u64(&json, "id", node->node_id);
    rk_json_member_text(&json, "cluster_id", node->cluster_id);
    rk_json_member_text(&json, "datacenter", call->options->datacenter);
    rk_json_member_text(&json, "version", PACKAGE_VERSION);
    rk_json_member_text(&json, "role", node->role);
    rk_json_member_u64(&json, "term", node->term);
    tls_render(&json, node);
    acl_render(&json, call->access);
    leader_render(&json, node);
    progress_render(&json, node);
    condition_render(&json, node);
    client_addresses_render(&json, node);
    rk_json_object_end(&json);
    if (http_request_header(call->request, PROXY_HEADER) != NULL) {
        http_response_header_u64(response, PROXY_TIME_HEADER, node->cluster_time_ms);
    }
    return API_RESPOND;
}

/* A member that only votes in the old half of a joint configuration is on its way out. */
static const char *role_text(const struct node_view_member *member)
{
    if (member->is_voter) {
        return "voter";
    }
    return member->is_learner ? "learner" : "leaving";
}

/* How much of the log, or of a snapshot's bytes, is there, for people: "matching 81,244 of 120,310". A
 * learner that was too slow in so many rounds as 4.2.1 gives it will not become a voter by waiting. */
static void share_render(struct rk_json *json, const char *what, uint64_t done, uint64_t all,
                         uint32_t rounds)
{
    struct rk_buf text;

    rk_buf_init(&text, 128);
    rk_buf_append_text(&text, what);
    rk_buf_append_byte(&text, ' ');
    answer_append_grouped(&text, done);
    rk_buf_append_text(&text, " of ");
    answer_append_grouped(&text, all);
    if (rounds >= CATCH_UP_ROUNDS) {
        rk_buf_append_text(&text, ", too slow for the writes in ");
        rk_buf_append_u64(&text, rounds);
        rk_buf_append_text(&text, " rounds");
    }
    rk_json_name(json, "progress");
    rk_json_bytes(json, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

static void member_render(struct rk_json *json, const struct node_view_member *member,
                          const struct node_view *node)
{
    static const char *const encryption_names[] = {
        [ENCRYPTION_OFF] = "off", [ENCRYPTION_ON] = "on", [ENCRYPTION_KEY_MISSING] = "key-missing"};
    const raft_index last_index = node->last_index;

    rk_json_object_begin(json);
    rk_json_member_u64(json, "id", member->id);
    rk_json_member_text(json, "name", member->name);
    rk_json_member_text(json, "peer_address", member->peer_address);
    rk_json_member_text(json, "client_address", member->client_address);
    rk_json_member_text(json, "role", role_text(member));
    rk_json_member_bool(json, "seen", member->is_seen);
    if (member->feature_level != 0) {
        rk_json_member_u64(json, "feature_level", member->feature_level);
    }
    if (member->differs != 0) {
        rk_json_member_u64(json, "differs_at", member->differs);
    }
    if (member->encryption >= ENCRYPTION_OFF && member->encryption <= ENCRYPTION_KEY_MISSING) {
        rk_json_member_text(json, "encryption", encryption_names[member->encryption]);
    }
    if (member->failure[0] != '\0') {
        rk_json_member_text(json, "failure", member->failure);
    }
    if (member->failure_code != NULL) {
        rk_json_member_text(json, "failure_code", member->failure_code);
    }
    if (node->is_changing) {
        rk_json_member_bool(json, "changing", true);
    }
    if (member->wants_vote) {
        rk_json_member_bool(json, "wants_vote", true);
    }
    if (member->replaces != 0) {
        rk_json_member_u64(json, "replaces", member->replaces);
    }
    if (member->has_progress) {
        rk_json_member_u64(json, "match_index", member->match_index);
        rk_json_member_u64(json, "last_index", last_index);
        if (member->snapshot_size != 0) {
            rk_json_member_u64(json, "snapshot_sent", member->snapshot_sent);
            rk_json_member_u64(json, "snapshot_size", member->snapshot_size);
            share_render(json, "snapshot", member->snapshot_sent, member->snapshot_size,
                         member->catch_up_rounds);
        } else {
            share_render(json, "matching", member->match_index, last_index,
                         member->catch_up_rounds);
        }
        if (member->catch_up_rounds > 0) {
            rk_json_member_u64(json, "catch_up_rounds", member->catch_up_rounds);
        }
        rk_json_member_u64(json, "commit_index", member->commit_index);
        rk_json_member_u64(json, "last_applied", member->last_applied);
        member_age(json, "contact_age_ms", member->contact_age_ms);
    }
    rk_json_object_end(json);
}

static void members_render(struct rk_json *json, const struct node_view *node)
{
    RK_ASSERT(node->members_count <= RAFT_MEMBERS_MAX);
    rk_json_array_begin(json);
    for (uint32_t i = 0; i < node->members_count; i++) {
        member_render(json, &node->members[i], node);
    }
    rk_json_array_end(json);
}

/* On the leader with each member's progress; with ?consistent it is the leader that answers. */
static enum api_action cluster_members_begin(struct api_call *call, const struct node_view *node,
                                             struct http_response *response)
{
    struct rk_json json;

    if (call->parameters.consistent) {
        return admin_look(call, response);
    }
    answer_json_begin(call, response, &json);
    members_render(&json, node);
    return API_RESPOND;
}

static void cluster_members_finish(struct api_call *call, const struct admin_outcome *outcome,
                                   const struct node_view *node, struct http_response *response)
{
    struct rk_json json;

    (void)outcome;
    answer_json_begin(call, response, &json);
    members_render(&json, node);
}

const struct api_route status_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/status/leader",
     .needs = NEEDS_NOTHING,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = status_leader_begin},
    {.method = HTTP_GET,
     .path = "/v1/status/peers",
     .needs = NEEDS_NOTHING,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = status_peers_begin},
    {.method = HTTP_GET,
     .path = "/v1/status/node",
     .needs = NEEDS_NOTHING,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = status_node_begin},
    {.method = HTTP_GET,
     .path = "/v1/cluster/members",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(consistent),
     .begin = cluster_members_begin,
     .finish_admin = cluster_members_finish},
    {.path = NULL},
};
