#include "api/catalog/query_resolve.h"

#include "api/catalog/catalog_checks.h"
#include "api/catalog/catalog_render.h"
#include "api/catalog/catalog_wants.h"
#include "api/catalog/query_template.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "statemachine/lookup.h"

/* --- finding the definition --- */

static bool find_by_name(const struct registry_root *root, struct rk_bytes name,
                         struct registry_extra *ret)
{
    for (uint32_t cut = 0; cut <= name.size; cut++) {
        const struct rk_bytes prefix = {.data = name.data, .size = name.size - cut};
        if (registry_query_find(root, REGISTRY_QUERY_NAME, prefix, ret) &&
            (cut == 0 || registry_text(&ret->record, REGISTRY_QUERY_TEMPLATE).size > 0)) {
            return true;
        }
    }
    return false;
}

static enum query_outcome resolve(struct query *query, const struct sm_root *root,
                                  const struct api_access *access, struct rk_bytes name)
{
    struct registry_record *record = &query->definition.record;

    *query = (struct query){.access = access};
    rk_buf_init(&query->expanded, REGISTRY_RECORD_SIZE_MAX);
    const bool is_id =
        registry_extra_get(&root->registry, REGISTRY_QUERY, name, &query->definition);
    if (!is_id && (name.size == 0 || !find_by_name(&root->registry, name, &query->definition))) {
        return QUERY_MISSING;
    }
    if (!query_template_needs_expansion(record)) {
        return QUERY_FOUND;
    }
    query->error = is_id && registry_number(record, REGISTRY_QUERY_HAS_VARIABLES) != 0
                       ? "prepared query templates can only be resolved up by name, not by ID"
                       : query_template_expand(record, name, &query->expanded);
    if (query->error != NULL) {
        return QUERY_FAILED;
    }
    const bool is_valid =
        registry_record_read(REGISTRY_QUERY, rk_buf_bytes(&query->expanded), record);
    RK_ASSERT(is_valid);
    return QUERY_FOUND;
}

bool query_is_readable(const struct api_access *access, const struct registry_extra *definition)
{
    uint8_t room[REGISTRY_NAME_SIZE_MAX];

    return access_shows(
        access, ACL_QUERY,
        acl_query_name(registry_text(&definition->record, REGISTRY_QUERY_NAME), room));
}

enum query_outcome query_explain(struct query *query, const struct sm_root *root,
                                 const struct api_access *access, struct rk_bytes name)
{
    const enum query_outcome outcome = resolve(query, root, access, name);

    return outcome != QUERY_MISSING && query_is_readable(access, &query->definition)
               ? outcome
               : QUERY_MISSING;
}

/* --- the rights that it runs with --- */

/* Consul accepts the word "anonymous" as the secret of the anonymous token. */
static bool is_anonymous(const struct api_guard *guard, struct rk_bytes digest)
{
    uint8_t anonymous[ACL_DIGEST_SIZE];

    guard->sha256(rk_bytes_of("anonymous"), anonymous);
    return rk_bytes_compare(digest,
                            (struct rk_bytes){.data = anonymous, .size = sizeof(anonymous)}) == 0;
}

static bool use_own_token(struct query *query, const struct sm_root *root, struct rk_bytes digest)
{
    const struct api_guard *guard = query->access->guard;
    struct acl_item token = {.id = acl_anonymous_id};

    query->token_access = rk_heap_zalloc(1, sizeof(*query->token_access));
    query->access = query->token_access;
    struct acl_rights *rights = &query->token_access->token.rights;
    if (!(is_anonymous(guard, digest) ||
          acl_find(root->registry.rows, ACL_TOKENS, digest, &token)) ||
        !acl_rights_of(root->registry.rows, token.id, guard->allows_by_default, rights)) {
        return false;
    }
    rights->is_strict = true;
    return rights->expires_ms == 0 || rights->expires_ms > rk_wall_ms();
}

static void service_find(struct query *query, const struct sm_root *root)
{
    const struct rk_bytes wanted = registry_text(&query->definition.record, REGISTRY_QUERY_SERVICE);
    const struct rk_bytes found = sm_lookup_service(
        root, query->access != NULL ? &query->access->token.rights : NULL, wanted);

    query->service = found.size > 0 ? found : wanted;
}

enum query_outcome query_open(struct query *query, const struct sm_root *root,
                              const struct api_access *access, struct rk_bytes name)
{
    const enum query_outcome outcome = resolve(query, root, access, name);

    if (outcome == QUERY_MISSING) {
        return outcome;
    }
    const struct rk_bytes digest = registry_text(&query->definition.record, REGISTRY_QUERY_TOKEN);
    if (access != NULL && digest.size > 0 && !use_own_token(query, root, digest)) {
        return QUERY_TOKEN_INVALID;
    }
    service_find(query, root);
    /* Executing needs no permission on the query, but the result reveals the name of its service. */
    const bool is_visible = query_is_readable(access, &query->definition) ||
                            access_shows(query->access, ACL_SERVICE, query_service(query));
    return is_visible ? outcome : QUERY_MISSING;
}

void query_close(struct query *query)
{
    rk_heap_free(query->token_access);
    rk_buf_done(&query->expanded);
}

/* --- selecting instances --- */

/* A tag written as "!tag" excludes the instances that have it. */
static bool has_tags(struct rk_bytes tags, struct rk_bytes wanted)
{
    struct rk_bytes tag;

    while (rk_list_next(&wanted, &tag)) {
        const bool is_excluded = tag.size > 0 && *tag.data == '!';
        tag.data += is_excluded;
        tag.size -= is_excluded;
        if (catalog_has_tag(tags, tag) == is_excluded) {
            return false;
        }
    }
    return true;
}

static bool has_pairs(struct rk_bytes meta, struct rk_bytes wanted)
{
    struct rk_bytes key;
    struct rk_bytes value;
    struct rk_bytes found;

    while (rk_list_next(&wanted, &key) && rk_list_next(&wanted, &value)) {
        if (!registry_map_get(meta, key, &found) || rk_bytes_compare(found, value) != 0) {
            return false;
        }
    }
    return true;
}

static bool is_healthy(const struct registry_record *query, const struct sm_root *root,
                       const struct catalog_instance *instance)
{
    const struct rk_bytes ignored = registry_text(query, REGISTRY_QUERY_IGNORED_CHECKS);
    const uint64_t worst = registry_number(query, REGISTRY_QUERY_ONLY_PASSING) != 0
                               ? REGISTRY_PASSING
                               : REGISTRY_WARNING;
    const struct registry_item *owner = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    catalog_checks_begin(&checks, root, instance);
    while (catalog_checks_next(&checks, &check, &owner)) {
        if (catalog_check_status(&check) > worst && !registry_list_has(ignored, check.id)) {
            return false;
        }
    }
    return true;
}

bool query_selects(const struct query *query, const struct sm_root *root,
                   const struct catalog_instance *instance)
{
    const struct rk_bytes *wanted = query->definition.record.fields;
    const struct rk_bytes *service = instance->service.record.fields;
    const struct rk_bytes *node = instance->node.item.record.fields;

    return has_tags(service[REGISTRY_SERVICE_TAGS], wanted[REGISTRY_QUERY_TAGS]) &&
           has_pairs(service[REGISTRY_SERVICE_META], wanted[REGISTRY_QUERY_SERVICE_META]) &&
           has_pairs(node[REGISTRY_NODE_META], wanted[REGISTRY_QUERY_NODE_META]) &&
           is_healthy(&query->definition.record, root, instance) &&
           access_shows_service(query->access, &instance->service) &&
           access_shows(query->access, ACL_NODE, instance->service.node);
}

bool query_prefers(const struct query *query, const struct query_client *client,
                   const struct catalog_instance *instance)
{
    struct rk_bytes near = client->near.size > 0
                               ? client->near
                               : registry_text(&query->definition.record, REGISTRY_QUERY_NEAR);
    struct rk_bytes actual = instance->service.node;

    if (rk_bytes_compare(near, rk_bytes_of("_agent")) == 0) {
        near = client->node;
    } else if (rk_bytes_compare(near, rk_bytes_of("_ip")) == 0) {
        near = client->address;
        actual = registry_text(&instance->node.item.record, REGISTRY_NODE_ADDRESS);
    }
    return near.size > 0 && rk_bytes_compare(near, actual) == 0;
}

bool query_dns_ttl(const struct query *query, uint32_t *ret_seconds)
{
    char text[REGISTRY_NAME_SIZE_MAX + 1] = "";
    int64_t ttl_ns = 0;

    rk_bytes_copy(text, registry_text(&query->definition.record, REGISTRY_QUERY_DNS_TTL));
    if (rk_parse_duration(text, &ttl_ns) != RK_OK || ttl_ns < 0) {
        return false;
    }
    /* RFC 2181, section 8, limits a TTL to 31 bits. */
    *ret_seconds = ttl_ns / NS_PER_S < INT32_MAX ? (uint32_t)(ttl_ns / NS_PER_S) : INT32_MAX;
    return true;
}
