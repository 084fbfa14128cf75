#include "api/catalog/query_json.h"

#include <gnutls/crypto.h>

#include "acl/store.h"
#include "api/acl/acl_secrets.h"
#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "api/catalog/query_template.h"
#include "base/assert.h"
#include "base/text/parse.h"

/* --- unsupported fields --- */

/* Go clients send every field, so a zero value counts as unset. */
static bool is_set(const struct rk_json_value *object, const char *name)
{
    const struct rk_json_value value = record_pick(object, name, NULL);

    return value.kind != RK_JSON_NULL && rk_bytes_compare(value.text, rk_bytes_of("\"\"")) != 0 &&
           rk_bytes_compare(value.text, rk_bytes_of("0")) != 0 &&
           rk_bytes_compare(value.text, rk_bytes_of("false")) != 0;
}

static bool names_other_tenant(const struct rk_json_value *service, const char *name)
{
    return is_set(service, name) &&
           rk_bytes_compare(record_pick(service, name, NULL).text, rk_bytes_of("\"default\"")) != 0;
}

/* Returns NULL if the definition uses only supported features. */
static const char *unsupported(const struct rk_json_value *service)
{
    if (is_set(service, "Connect") || is_set(service, "Peer") || is_set(service, "SamenessGroup")) {
        return "Connect, Peer and SamenessGroup are not supported: there is no service mesh";
    }
    if (names_other_tenant(service, "Namespace") || names_other_tenant(service, "Partition")) {
        return "a Namespace or Partition other than \"default\" is not supported";
    }
    return NULL;
}

/* --- fields that record_take() cannot read --- */

static bool target_field_take(const struct rk_json_value *target, const char *name,
                              struct rk_buf *list, struct http_response *response)
{
    const struct rk_json_value value = record_pick(target, name, NULL);
    struct rk_buf text;

    rk_buf_init(&text, REGISTRY_NAME_SIZE_MAX);
    const bool is_text = record_text_take(&value, name, &text, response);
    rk_list_put(list, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return is_text;
}

static bool targets_take(const struct rk_json_value *failover, struct registry_writer *writer,
                         struct http_response *response)
{
    static const char *const wrong_type = "must be an array of objects";
    const struct rk_json_value targets = record_pick(failover, "Targets", NULL);
    struct rk_json_value target;
    struct rk_json_walk walk;
    struct rk_buf list;
    bool is_valid = true;

    if (targets.kind != RK_JSON_ARRAY) {
        return targets.kind == RK_JSON_NULL || record_fault(response, "Targets", wrong_type);
    }
    rk_buf_init(&list, REGISTRY_TEXT_SIZE_MAX);
    for (rk_json_walk_begin(&walk, &targets); is_valid && rk_json_walk_element(&walk, &target);) {
        is_valid =
            (target.kind == RK_JSON_OBJECT || record_fault(response, "Targets", wrong_type)) &&
            target_field_take(&target, "Peer", &list, response) &&
            target_field_take(&target, "Datacenter", &list, response);
    }
    if (is_valid &&
        (rk_buf_status(&list) != RK_OK ||
         !registry_put_text(writer, REGISTRY_QUERY_FAILOVER_TARGETS, rk_buf_bytes(&list)))) {
        is_valid = record_fault(response, "Targets", "is too long");
    }
    rk_buf_done(&list);
    return is_valid;
}

/* Only the digest of the secret is stored. It identifies the token even if that is created later. This code cannot
 * use the guard's hash function, because a request has no guard while ACLs are off. */
static bool token_take(const struct rk_json_value *body, struct registry_writer *writer,
                       struct http_response *response)
{
    const struct rk_json_value token = record_pick(body, "Token", NULL);
    uint8_t digest[ACL_DIGEST_SIZE];
    struct rk_buf secret;

    rk_buf_init(&secret, REGISTRY_TEXT_SIZE_MAX);
    const bool is_text = record_text_take(&token, "Token", &secret, response);
    struct rk_bytes stored = rk_buf_bytes(&secret);
    if (is_text && stored.size > 0) {
        if (rk_bytes_compare(stored, rk_bytes_of(REGISTRY_QUERY_TOKEN_HIDDEN)) != 0) {
            const int error = gnutls_hash_fast(GNUTLS_DIG_SHA256, stored.data, stored.size, digest);
            RK_ASSERT(error == 0);
            stored = (struct rk_bytes){.data = digest, .size = sizeof(digest)};
        }
        (void)registry_put_text(writer, REGISTRY_QUERY_TOKEN, stored);
    }
    rk_buf_done(&secret);
    return is_text;
}

static void variables_mark(struct registry_writer *writer)
{
    struct registry_record query;

    if (registry_record_read(REGISTRY_QUERY, rk_buf_bytes(writer->buf), &query) &&
        query_template_has_variables(&query)) {
        (void)registry_put_number(writer, REGISTRY_QUERY_HAS_VARIABLES, 1);
    }
}

/* --- validation --- */

static bool ttl_is_good(struct rk_bytes ttl)
{
    char text[REGISTRY_NAME_SIZE_MAX + 1] = "0";
    int64_t ttl_ns = 0;

    rk_bytes_copy(text, ttl);
    return rk_parse_duration(text, &ttl_ns) == RK_OK && ttl_ns >= 0;
}

static const char *fault_of(const struct registry_record *query)
{
    if (registry_text(query, REGISTRY_QUERY_SERVICE).size == 0) {
        return "Must provide a Service name to query";
    }
    if (!registry_query_is_named(query) && registry_text(query, REGISTRY_QUERY_SESSION).size == 0) {
        return "Must be bound to a session";
    }
    const struct rk_bytes type = registry_text(query, REGISTRY_QUERY_TEMPLATE);
    if (type.size > 0 && rk_bytes_compare(type, rk_bytes_of("name_prefix_match")) != 0) {
        return "Bad Template.Type: only name_prefix_match is supported";
    }
    if (registry_text(query, REGISTRY_QUERY_FAILOVER_TARGETS).size > 0 &&
        (registry_text(query, REGISTRY_QUERY_FAILOVER_DATACENTERS).size > 0 ||
         registry_number(query, REGISTRY_QUERY_FAILOVER_NEAREST) > 0)) {
        return "Targets cannot be populated with NearestN or Datacenters";
    }
    return ttl_is_good(registry_text(query, REGISTRY_QUERY_DNS_TTL))
               ? NULL
               : "Bad DNS TTL: must be a duration that is not negative";
}

static bool fault_check(const char *fault, uint32_t status, struct http_response *response)
{
    if (fault != NULL) {
        answer_text_begin(response, status);
        rk_buf_printf(&response->body, "Invalid prepared query: %s", fault);
    }
    return fault == NULL;
}

static bool template_check(const struct registry_record *query, struct http_response *response)
{
    const char *field = NULL;
    const char *error = query_template_check(query, &field);

    if (error != NULL) {
        answer_text_begin(response, 500);
        rk_buf_printf(&response->body, "failed compiling template: Bad %s: %s", field, error);
    }
    return error == NULL;
}

bool query_take(const struct rk_json_value *body, struct rk_buf *record,
                struct registry_record *ret, struct http_response *response)
{
    struct registry_writer writer = {.kind = REGISTRY_QUERY, .buf = record};
    const struct rk_json_value service = record_pick(body, "Service", NULL);
    const struct rk_json_value failover = record_pick(&service, "Failover", NULL);

    if (!fault_check(unsupported(&service), 400, response) ||
        !record_take(body, REGISTRY_QUERY_NAME, REGISTRY_QUERY_REMOVE_EMPTY_TAGS, &writer,
                     response) ||
        !record_take(&failover, REGISTRY_QUERY_FAILOVER_NEAREST,
                     REGISTRY_QUERY_FAILOVER_DATACENTERS, &writer, response) ||
        !targets_take(&failover, &writer, response) || !token_take(body, &writer, response)) {
        return false;
    }
    variables_mark(&writer);
    if (!registry_record_read(REGISTRY_QUERY, rk_buf_bytes(record), ret)) {
        return fault_check("the query definition is too large", 500, response);
    }
    return fault_check(fault_of(ret), 500, response) && template_check(ret, response);
}

/* --- rendering; empty lists and maps become null --- */

static void list_render(struct rk_json *json, const char *name, struct rk_bytes list)
{
    rk_json_name(json, name);
    if (list.size == 0) {
        rk_json_null(json);
    } else {
        catalog_list_render(json, list);
    }
}

static void map_render(struct rk_json *json, const char *name, struct rk_bytes map)
{
    if (map.size == 0) {
        list_render(json, name, map);
    } else {
        catalog_map_render(json, name, map);
    }
}

static void object_begin(struct rk_json *json, const char *name)
{
    rk_json_member_object_begin(json, name);
}

static void failover_render(struct rk_json *json, const struct registry_record *query)
{
    struct rk_bytes targets = registry_text(query, REGISTRY_QUERY_FAILOVER_TARGETS);
    struct rk_bytes peer;
    struct rk_bytes datacenter;

    object_begin(json, "Failover");
    rk_json_member_u64(json, "NearestN", registry_number(query, REGISTRY_QUERY_FAILOVER_NEAREST));
    list_render(json, "Datacenters", registry_text(query, REGISTRY_QUERY_FAILOVER_DATACENTERS));
    if (targets.size > 0) {
        rk_json_member_array_begin(json, "Targets");
        while (rk_list_next(&targets, &peer) && rk_list_next(&targets, &datacenter)) {
            rk_json_object_begin(json);
            catalog_member_bytes(json, "Peer", peer);
            catalog_member_bytes(json, "Datacenter", datacenter);
            rk_json_object_end(json);
        }
        rk_json_array_end(json);
    }
    rk_json_object_end(json);
}

static void service_render(struct rk_json *json, const struct registry_record *query)
{
    object_begin(json, "Service");
    catalog_member_bytes(json, "Service", registry_text(query, REGISTRY_QUERY_SERVICE));
    failover_render(json, query);
    rk_json_member_bool(json, "OnlyPassing",
                        registry_number(query, REGISTRY_QUERY_ONLY_PASSING) != 0);
    list_render(json, "IgnoreCheckIDs", registry_text(query, REGISTRY_QUERY_IGNORED_CHECKS));
    catalog_member_bytes(json, "Near", registry_text(query, REGISTRY_QUERY_NEAR));
    list_render(json, "Tags", registry_text(query, REGISTRY_QUERY_TAGS));
    map_render(json, "NodeMeta", registry_text(query, REGISTRY_QUERY_NODE_META));
    map_render(json, "ServiceMeta", registry_text(query, REGISTRY_QUERY_SERVICE_META));
    rk_json_member_bool(json, "Connect", false);
    rk_json_object_end(json);
}

static void template_render(struct rk_json *json, const struct registry_record *query)
{
    object_begin(json, "Template");
    catalog_member_bytes(json, "Type", registry_text(query, REGISTRY_QUERY_TEMPLATE));
    catalog_member_bytes(json, "Regexp", registry_text(query, REGISTRY_QUERY_REGEXP));
    rk_json_member_bool(json, "RemoveEmptyTags",
                        registry_number(query, REGISTRY_QUERY_REMOVE_EMPTY_TAGS) != 0);
    rk_json_object_end(json);
}

void query_dns_render(struct rk_json *json, const struct registry_record *query)
{
    object_begin(json, "DNS");
    catalog_member_bytes(json, "TTL", registry_text(query, REGISTRY_QUERY_DNS_TTL));
    rk_json_object_end(json);
}

void query_render(struct rk_json *json, const struct registry_extra *query,
                  const struct sm_root *root, const struct api_access *access)
{
    const struct rk_bytes digest = registry_text(&query->record, REGISTRY_QUERY_TOKEN);

    rk_json_object_begin(json);
    catalog_member_bytes(json, "ID", query->name);
    catalog_member_bytes(json, "Name", registry_text(&query->record, REGISTRY_QUERY_NAME));
    catalog_member_bytes(json, "Session", registry_text(&query->record, REGISTRY_QUERY_SESSION));
    catalog_member_bytes(json, "Token",
                         digest.size > 0 ? acl_secret_shown(root->registry.rows,
                                                            acl_may_read_secrets(access), digest)
                                         : digest);
    template_render(json, &query->record);
    service_render(json, &query->record);
    query_dns_render(json, &query->record);
    rk_json_member_u64(json, "CreateIndex", query->create_index);
    rk_json_member_u64(json, "ModifyIndex", query->modify_index);
    rk_json_object_end(json);
}
