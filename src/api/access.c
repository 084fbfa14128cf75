#include "api/access.h"

#include <stddef.h>
#include <stdlib.h>
#include <strings.h>

#include "api/answer.h"
#include "api/machine_rights.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/le.h"
#include "base/net/local_proxy.h"
#include "statemachine/access/authorize.h"
#include "statemachine/lookup.h"

enum { SECRET_SIZE = RK_UUID_TEXT_SIZE - 1, PLACES_TRIED = 8 };

/* --- token lookup --- */

static const char *bearer_of(const struct http_request *request)
{
    static const char scheme[] = "Bearer ";
    const char *value = http_request_header(request, "Authorization");

    if (value == NULL || strncasecmp(value, scheme, sizeof(scheme) - 1) != 0) {
        return NULL;
    }
    value += sizeof(scheme) - 1;
    return value + strspn(value, " ");
}

static const char *secret_of(const struct api_call *call)
{
    const char *secret = call->parameters.token;

    if (secret == NULL || *secret == '\0') {
        secret = http_request_header(call->request, "X-Consul-Token");
    }
    if (secret == NULL || *secret == '\0') {
        secret = bearer_of(call->request);
    }
    return secret == NULL || *secret == '\0' || strcmp(secret, "anonymous") == 0 ? NULL : secret;
}

/* Compares in constant time. */
static bool secrets_are_equal(const char *a, const char *b)
{
    uint32_t difference = 0;

    for (uint32_t at = 0; at < SECRET_SIZE; at += sizeof(uint32_t)) {
        difference |= rk_le_u32((const uint8_t *)a + at) ^ rk_le_u32((const uint8_t *)b + at);
    }
    return difference == 0;
}

static bool is_current(const struct api_token *token, const struct sm_root *root)
{
    return token->acl_index == root->acl_index && token->lineage == root->lineage;
}

/* The lookup compares digests, so its timing reveals nothing about any secret. */
static void look_up(const struct api_guard *guard, const char *secret, const struct sm_root *root,
                    struct api_token *ret)
{
    const struct omap_node *rows = root->registry.rows;
    struct acl_item item = {.id = acl_anonymous_id};
    uint8_t digest[ACL_DIGEST_SIZE];

    *ret = (struct api_token){.lineage = root->lineage, .acl_index = root->acl_index};
    if (secret != NULL) {
        guard->sha256(rk_bytes_of(secret), digest);
    }
    ret->exists = (secret == NULL ||
                   acl_find(rows, ACL_TOKENS,
                            (struct rk_bytes){.data = digest, .size = sizeof(digest)}, &item)) &&
                  acl_rights_of(rows, item.id, guard->allows_by_default, &ret->rights);
    ret->rights.is_strict = true;
    if (ret->exists && (secret != NULL || acl_get(rows, ACL_TOKENS, acl_anonymous_id, &item))) {
        ret->description = item.fields[ACL_DESCRIPTION];
        ret->is_of_login = item.fields[ACL_TOKEN_METHOD].size > 0;
    }
}

/* Returns the cache slot that holds the secret, or else the slot in which to store it. */
static struct api_known_token *place_find(struct api_guard *guard, const char *secret,
                                          const struct sm_root *root, bool *ret_is_known)
{
    const uint64_t first = rk_le_u32((const uint8_t *)secret) * UINT64_C(0x9e3779b1) >> 24;

    for (uint32_t i = 0;; i++) {
        struct api_known_token *known = &guard->known[(first + i) % API_KNOWN_TOKENS_COUNT];
        const bool is_used = known->token.exists && is_current(&known->token, root);
        *ret_is_known = is_used && secrets_are_equal(known->secret, secret);
        if (*ret_is_known || !is_used || i + 1 == PLACES_TRIED) {
            return known;
        }
    }
}

/* An invalid secret never evicts a cached token. */
static void token_find(struct api_access *access, const struct sm_root *root)
{
    static const char none[RK_UUID_TEXT_SIZE] = "";
    const bool may_be_known = access->secret == NULL || strlen(access->secret) == SECRET_SIZE;
    const char *secret = access->secret != NULL && may_be_known ? access->secret : none;
    bool is_known = false;
    struct api_known_token *known = place_find(access->guard, secret, root, &is_known);

    if (may_be_known && is_known) {
        memcpy(&access->token, &known->token,
               offsetof(struct api_token, rights.rules) +
                   known->token.rights.count * sizeof(struct rk_bytes));
        return;
    }
    look_up(access->guard, access->secret, root, &access->token);
    if (may_be_known && access->token.exists) {
        memcpy(known->secret, secret, SECRET_SIZE);
        known->token = access->token;
    }
}

static bool has_expired(const struct acl_rights *rights)
{
    return rights->expires_ms != 0 && rights->expires_ms <= rk_wall_ms();
}

void access_follow(struct api_access *access, const struct sm_root *root)
{
    token_find(access, root);
    if (has_expired(&access->token.rights)) {
        access->token = (struct api_token){.exists = false};
    }
}

/* --- route permissions --- */

static bool refuse(struct api_access *access, enum error_code code, const char *why)
{
    access->code = code;
    rk_buf_append_text(&access->why, why);
    return false;
}

static bool demand(struct api_access *access, enum acl_resource resource, struct rk_bytes name,
                   enum acl_level level)
{
    return acl_allows(&access->token.rights, resource, name, level) ||
           acl_refuse(&access->token.rights, resource, name, level, &access->why);
}

static bool token_is_alive(struct api_access *access)
{
    return (access->token.exists && !has_expired(&access->token.rights)) ||
           refuse(access, ERROR_TOKEN_NOT_FOUND, ACL_NOT_FOUND);
}

/* The rule must be explicit, so that a general rule does not override the denial for one member. */
static bool allows_self(const struct api_call *call)
{
    const struct acl_rights *rights = &call->access->token.rights;

    return call->route->is_self &&
           acl_allows(rights, ACL_AGENT, rk_bytes_of(PROXY_SELF_AGENT), ACL_READ) &&
           !acl_allows(rights, ACL_AGENT, rk_bytes_of("/"), ACL_READ);
}

/* Lookups ignore case. The outcome depends on no service that the token may not read. */
bool access_may_find_service(struct api_access *access, const struct api_access *reader,
                             const struct sm_root *root, struct rk_bytes name)
{
    uint8_t lower[REGISTRY_NAME_SIZE_MAX];

    if (access == NULL) {
        return true;
    }
    const struct acl_rights *rights = &reader->token.rights;
    if (!acl_allows(rights, ACL_SERVICE, name, ACL_READ) &&
        (name.size > sizeof(lower) ||
         (!acl_allows(rights, ACL_SERVICE, acl_query_name(name, lower), ACL_READ) &&
          sm_lookup_service(root, rights, name).size == 0))) {
        return acl_refuse(rights, ACL_SERVICE, name, ACL_READ, &access->why);
    }
    if (acl_allows_some(rights, ACL_NODE, rk_bytes_of(NULL), ACL_READ)) {
        return true;
    }
    (void)acl_refuse(rights, ACL_NODE, rk_bytes_of(NULL), ACL_READ, &access->why);
    rk_buf_append_text(&access->why, " (a lookup shows only instances on readable nodes, so add "
                                     "node_prefix \"\" { policy = \"read\" })");
    return false;
}

static bool route_allows(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node)
{
    const struct api_needs *needs = &call->route->needs;

    if (needs->or_agent && acl_allows(&call->access->token.rights, ACL_AGENT,
                                      rk_bytes_of(node->node_name), needs->level)) {
        return true;
    }
    if (needs->scope == API_SCOPE_UNNAMED) {
        return allows_self(call) ||
               demand(call->access, needs->resource,
                      rk_bytes_of(needs->resource == ACL_AGENT ? node->node_name : NULL),
                      needs->level);
    }
    if (needs->scope == API_SCOPE_REST && !call->parameters.keys && !call->parameters.recurse) {
        return demand(call->access, needs->resource, request_key(call), needs->level);
    }
    if (needs->scope == API_SCOPE_LOOKUP) {
        return access_may_find_service(call->access, call->access, root, request_key(call));
    }
    return needs->scope != API_SCOPE_UNSET ||
           refuse(call->access, ERROR_FORBIDDEN, "Permission denied");
}

static bool is_of_catalog(const struct api_route *route)
{
    return rk_bytes_has_prefix(rk_bytes_of(route->path), rk_bytes_of("/v1/catalog/")) ||
           rk_bytes_has_prefix(rk_bytes_of(route->path), rk_bytes_of("/v1/health/")) ||
           route == dns_routes;
}

bool access_begin(struct api_call *call, const struct node_view *node)
{
    struct api_access *access = call->access;
    const bool is_open = call->route->needs.scope == API_SCOPE_OPEN;

    access->secret = is_open ? NULL : secret_of(call);
    token_find(access, access->root);
    /* Copied, because the audit record is written after the root has been released. */
    if (access->token.is_of_login) {
        login_subject_of_description(access->token.description, access->subject);
    }
    /* An expiry needs no confirmation by a leader. After a 500, a cache would go on serving the token. */
    if (has_expired(&access->token.rights) && is_of_catalog(call->route)) {
        call->is_fresh = true;
    }
    return is_open || (token_is_alive(access) && route_allows(call, access->root, node));
}

bool access_renew(struct api_call *call, const struct sm_root *root, const struct node_view *node)
{
    struct api_access *access = call->access;

    if (access->why.size > 0) {
        return false;
    }
    if (is_current(&access->token, root)) {
        return token_is_alive(access);
    }
    token_find(access, root);
    return token_is_alive(access) && route_allows(call, root, node);
}

/* Data of unknown age may precede a revocation that the node had applied before its restart. */
bool access_is_too_stale(const struct api_call *call, const struct node_view *node)
{
    return access_is_out_of_date(call->access, node) && !call->route->is_rescue &&
           (!is_of_catalog(call->route) || node->data_age_ms == UINT64_MAX);
}

void access_conclude(const struct api_access *access, struct http_response *response)
{
    if (access->why.size > 0) {
        http_response_done(response);
        http_response_init(response, ANSWER_BODY_SIZE_MAX);
        answer_error(response, 403, access->code, "");
        rk_buf_append(&response->body, access->why.data, access->why.size);
    } else if (access->is_filtered && access->secret != NULL) {
        http_response_header_static(response, "X-Consul-Results-Filtered-By-Acls", "true");
    }
}

/* The events so far were filtered by the old permissions, so new permissions need a new stream. */
const char *access_stream_refusal(struct api_call *call, const struct sm_root *root,
                                  const struct node_view *node)
{
    const uint64_t version = call->access->token.rights.version;

    if (!access_renew(call, root, node) && call->access->code == ERROR_TOKEN_NOT_FOUND) {
        return ACL_NOT_FOUND;
    }
    if (access_is_out_of_date(call->access, node)) {
        return "the ACL token could not be verified with a leader for 30 s";
    }
    return version == call->access->token.rights.version && call->access->why.size == 0
               ? NULL
               : "the token's permissions have changed";
}

uint64_t access_time_left_ms(const struct api_access *access, uint64_t limit_ms)
{
    if (access == NULL || access->token.rights.expires_ms == 0) {
        return limit_ms;
    }
    const uint64_t expires_ms = access->token.rights.expires_ms;
    const uint64_t now_ms = rk_wall_ms();
    /* Add 1 ms, because the caller's monotonic clock rounds differently. */
    const uint64_t left_ms = expires_ms > now_ms ? expires_ms - now_ms + 1 : 0;
    return left_ms < limit_ms ? left_ms : limit_ms;
}

static int rules_compare(const void *left, const void *right)
{
    return rk_bytes_compare(*(const struct rk_bytes *)left, *(const struct rk_bytes *)right);
}

/* A small rule set is identified by its content, because each token with a service identity has its own copy. A large
 * one is identified by its address, which is stable within a lineage until the rules change. If the address is reused,
 * the new rules have a greater rules_index. The order of the sets does not affect the rights. */
void access_append_identity(const struct api_access *access, struct rk_buf *buf)
{
    const struct acl_rights *rights = &access->token.rights;
    const uint8_t traits[] = {access->secret != NULL,     rights->has_too_many,
                              rights->is_management,      rights->secrets.size > 0,
                              rights->has_machine_policy, (uint8_t)rights->count};
    struct rk_bytes sets[ACL_RULE_SETS_MAX];

    rk_buf_append(buf, traits, sizeof(traits));
    if (rights->has_machine_policy) { /* it sees some sessions because it has created them */
        rk_buf_append(buf, &rights->accessor, sizeof(rights->accessor));
    }
    rk_buf_append(buf, &rights->rules_index, sizeof(rights->rules_index));
    memcpy(sets, rights->rules, rights->count * sizeof(sets[0]));
    qsort(sets, rights->count, sizeof(sets[0]), rules_compare);
    for (uint32_t i = 0; i < rights->count; i++) {
        rk_buf_append(buf, &sets[i].size, sizeof(sets[i].size));
        if (sets[i].size <= ACL_SMALL_RULES_SIZE_MAX) {
            rk_buf_append(buf, sets[i].data, sets[i].size);
        } else {
            rk_buf_append_hex64(buf, (uintptr_t)sets[i].data);
        }
    }
}

/* --- per-item permissions --- */

bool access_shows(const struct api_access *access, enum acl_resource resource, struct rk_bytes name)
{
    return access == NULL || acl_allows(&access->token.rights, resource, name, ACL_READ);
}

bool access_shows_service(const struct api_access *access, const struct registry_item *instance)
{
    return access_shows(access, ACL_SERVICE,
                        registry_text(&instance->record, REGISTRY_SERVICE_NAME));
}

bool access_shows_check(const struct api_access *access, const struct sm_root *root,
                        const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item instance;

    if (access != NULL &&
        registry_get(&root->registry, REGISTRY_SERVICE, check->node, id, &instance)) {
        return access_shows_service(access, &instance);
    }
    return access_shows(access, ACL_NODE, check->node);
}

bool access_masks_check(const struct api_access *access, const struct registry_root *root,
                        const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item instance;

    if (access == NULL || registry_number(&check->record, REGISTRY_CHECK_SHOWS_DEFINITION) == 0) {
        return false;
    }
    return registry_get(root, REGISTRY_SERVICE, check->node, id, &instance)
               ? !acl_allows(&access->token.rights, ACL_SERVICE,
                             registry_text(&instance.record, REGISTRY_SERVICE_NAME), ACL_WRITE)
               : !acl_allows(&access->token.rights, ACL_NODE, check->node, ACL_WRITE);
}

bool access_shows_below(const struct api_access *access, struct rk_bytes prefix)
{
    return access == NULL || acl_allows_some(&access->token.rights, ACL_KEY, prefix, ACL_READ);
}

bool access_next_key(const struct api_access *access, struct sm_kv_cursor *cursor,
                     struct sm_kv_entry *ret)
{
    struct acl_key_walk walk;

    if (!sm_kv_cursor_next(cursor, ret)) {
        return false;
    }
    if (access_shows(access, ACL_KEY, ret->key)) { /* cheaper than the first step of a walk */
        return true;
    }
    acl_key_walk_begin(&walk, &access->token.rights);
    return sm_authorize_next_key(&walk, cursor, ret);
}

static bool shows_all(const struct api_access *access, enum acl_resource resource,
                      struct rk_bytes prefix)
{
    return access == NULL || acl_allows_all(&access->token.rights, resource, prefix, ACL_READ);
}

struct sm_topic access_topic(const struct api_access *access, enum sm_topic_kind kind,
                             struct rk_bytes key)
{
    struct sm_topic topic = {.kind = kind, .key = key};

    if ((kind == SM_TOPIC_PREFIX && !shows_all(access, ACL_KEY, key)) ||
        (kind == SM_TOPIC_SERVICE_LOOKUP && !shows_all(access, ACL_SERVICE, rk_bytes_of(NULL)))) {
        topic.reader = &access->token.rights;
    } else if (kind == SM_TOPIC_SERVICE && !access_shows(access, ACL_SERVICE, key)) {
        topic.key.size = 0;
    }
    return topic;
}

raft_index access_index(const struct api_access *access, const struct sm_root *root,
                        enum sm_topic_kind kind, struct rk_bytes key)
{
    const struct sm_topic topic = access_topic(access, kind, key);

    if (kind == SM_TOPIC_PREFIX && topic.reader == NULL) {
        return sm_kv_index_of_prefix(root, key); /* faster: skips the existence check */
    }
    return sm_topic_state(root, &topic).index;
}

void access_note_name(struct api_access *access, enum acl_resource resource, struct rk_bytes name)
{
    if (!access_shows(access, resource, name)) {
        access->is_filtered = true;
    }
}

void access_note_prefix(struct api_access *access, enum acl_resource resource,
                        struct rk_bytes prefix)
{
    if (!shows_all(access, resource, prefix)) {
        access->is_filtered = true;
    }
}

void access_note_route(const struct api_call *call)
{
    const struct api_needs *needs = &call->route->needs;

    if (call->parameters.keys || (call->parameters.recurse && needs->resource != ACL_APP) ||
        (needs->filters & 1U << ACL_KEY) != 0) {
        access_note_prefix(call->access, ACL_KEY, request_key(call));
        return;
    }
    for (enum acl_resource it = ACL_KEY; needs->filters >> it != 0; it++) {
        if (it == needs->resource && call->route->rest_is_name) {
            access_note_name(call->access, it, request_key(call));
        } else if ((needs->filters & 1U << it) != 0) {
            access_note_prefix(call->access, it, rk_bytes_of(NULL));
        }
    }
}

bool access_may_look_up(struct api_access *access, enum acl_resource resource, struct rk_bytes id)
{
    return access == NULL ||
           acl_allows_some(&access->token.rights, resource, rk_bytes_of(NULL), ACL_READ) ||
           acl_refuse_id(&access->token.rights, resource, id, ACL_READ, &access->why);
}

bool access_may_read_all(struct api_access *access, struct rk_bytes prefix)
{
    return shows_all(access, ACL_KEY, prefix) ||
           acl_refuse_prefix(&access->token.rights, ACL_KEY, prefix, ACL_READ, &access->why);
}

bool access_may_do(struct api_access *access, const struct sm_root *root,
                   const struct sm_command *command)
{
    if (access == NULL) {
        return true;
    }
    const struct sm_authorizer auth = {.rights = &access->token.rights,
                                       .root = root,
                                       .why = &access->why,
                                       .node_alias = access->node_alias};
    return auth.rights->has_machine_policy ? machine_rights_authorize(&auth, command)
                                           : sm_authorize_command(&auth, command);
}
