#include "api/catalog/query_json.h"

#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "base/text/parse.h"

static const struct record_member members[] = {
    {REGISTRY_QUERY_NAME, RECORD_TEXT, "Name", NULL, NULL},
    {REGISTRY_QUERY_SESSION, RECORD_TEXT, "Session", NULL, NULL},
    {REGISTRY_QUERY_TEMPLATE, RECORD_TEXT, "Type", NULL, "Template"},
    {REGISTRY_QUERY_SERVICE, RECORD_TEXT, "Service", NULL, "Service"},
    {REGISTRY_QUERY_ONLY_PASSING, RECORD_FLAG, "OnlyPassing", NULL, "Service"},
    {REGISTRY_QUERY_IGNORED_CHECKS, RECORD_TEXTS, "IgnoreCheckIDs", NULL, "Service"},
    {REGISTRY_QUERY_NEAR, RECORD_TEXT, "Near", NULL, "Service"},
    {REGISTRY_QUERY_TAGS, RECORD_TEXTS, "Tags", NULL, "Service"},
    {REGISTRY_QUERY_NODE_META, RECORD_META, "NodeMeta", NULL, "Service"},
    {REGISTRY_QUERY_SERVICE_META, RECORD_META, "ServiceMeta", NULL, "Service"},
    {REGISTRY_QUERY_DNS_TTL, RECORD_TEXT, "TTL", NULL, "DNS"},
};

/* --- what is not supported --- */

/* Clients send all members, with Go's zero values for those that they do not mean. */
static bool is_set(const struct rk_json_value *object, const char *name)
{
    const struct rk_json_value value = record_pick(object, name, NULL);
    struct rk_json_value element;
    struct rk_json_walk walk;

    if (value.kind == RK_JSON_ARRAY) {
        rk_json_walk_begin(&walk, &value);
        return rk_json_walk_element(&walk, &element);
    }
    return value.kind != RK_JSON_NULL &&
           catalog_bytes_compare(value.text, extra_bytes("\"\"")) != 0 &&
           catalog_bytes_compare(value.text, extra_bytes("0")) != 0 &&
           catalog_bytes_compare(value.text, extra_bytes("false")) != 0;
}

static bool has_variable(struct rk_bytes text)
{
    for (uint32_t i = 1; i < text.size; i++) {
        if (text.data[i - 1] == '$' && text.data[i] == '{') {
            return true;
        }
    }
    return false;
}

/* python-consul makes every query a template, so one that fills nothing in is taken. NULL: all is supported. */
static const char *unsupported(const struct rk_json_value *body)
{
    const struct rk_json_value template = record_pick(body, "Template", NULL);
    const struct rk_json_value service = record_pick(body, "Service", NULL);
    const struct rk_json_value failover = record_pick(&service, "Failover", NULL);

    if (is_set(&template, "Regexp") || (is_set(&template, "Type") && has_variable(service.text))) {
        return "templates with a Regexp or ${...} are not supported";
    }
    if (is_set(&failover, "NearestN") || is_set(&failover, "Datacenters") ||
        is_set(&failover, "Targets")) {
        return "Failover is not supported: there is one datacenter";
    }
    if (is_set(&service, "Connect") || is_set(&service, "Peer") ||
        is_set(&service, "SamenessGroup")) {
        return "Connect, Peer and SamenessGroup are not supported: there is no service mesh";
    }
    return NULL;
}

/* --- what is wrong --- */

static bool ttl_is_good(struct rk_bytes ttl)
{
    char text[REGISTRY_NAME_SIZE_MAX + 1] = "0";
    int64_t ttl_ns = 0;

    rk_bytes_copy(text, ttl);
    return rk_parse_duration(text, &ttl_ns) == RK_OK && ttl_ns >= 0;
}

static const char *fault_of(struct rk_bytes record)
{
    struct registry_record query;

    if (!registry_record_read(REGISTRY_QUERY, record, &query)) {
        return "the query definition is too large";
    }
    if (registry_text(&query, REGISTRY_QUERY_SERVICE).size == 0) {
        return "Must provide a Service name to query";
    }
    if (!registry_query_is_named(&query) &&
        registry_text(&query, REGISTRY_QUERY_SESSION).size == 0) {
        return "Must be bound to a session";
    }
    const struct rk_bytes type = registry_text(&query, REGISTRY_QUERY_TEMPLATE);
    if (type.size > 0 && catalog_bytes_compare(type, extra_bytes("name_prefix_match")) != 0) {
        return "Bad Template.Type: only name_prefix_match is supported";
    }
    return ttl_is_good(registry_text(&query, REGISTRY_QUERY_DNS_TTL))
               ? NULL
               : "Bad DNS TTL: must be a duration that is not negative";
}

static bool judge(const char *fault, uint32_t status, struct http_response *response)
{
    if (fault != NULL) {
        answer_text_begin(response, status);
        rk_buf_append_text(&response->body, "Invalid prepared query: ");
        rk_buf_append_text(&response->body, fault);
    }
    return fault == NULL;
}

bool query_take(const struct rk_json_value *body, struct rk_buf *record,
                struct http_response *response)
{
    struct registry_writer writer = {.kind = REGISTRY_QUERY, .buf = record};

    return judge(unsupported(body), 400, response) &&
           record_take(body, members, sizeof(members) / sizeof(members[0]), &writer, response) &&
           judge(fault_of(rk_buf_bytes(record)), 500, response);
}

/* --- as JSON: lists and maps that are empty are null --- */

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
    rk_json_name(json, name);
    rk_json_object_begin(json);
}

static void service_render(struct rk_json *json, const struct registry_record *query)
{
    object_begin(json, "Service");
    catalog_member_bytes(json, "Service", registry_text(query, REGISTRY_QUERY_SERVICE));
    object_begin(json, "Failover");
    rk_json_member_u64(json, "NearestN", 0);
    list_render(json, "Datacenters", extra_bytes(NULL));
    rk_json_object_end(json);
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
    rk_json_member_text(json, "Regexp", "");
    rk_json_member_bool(json, "RemoveEmptyTags", false);
    rk_json_object_end(json);
}

void query_dns_render(struct rk_json *json, const struct registry_record *query)
{
    object_begin(json, "DNS");
    catalog_member_bytes(json, "TTL", registry_text(query, REGISTRY_QUERY_DNS_TTL));
    rk_json_object_end(json);
}

void query_render(struct rk_json *json, const struct registry_extra *query)
{
    rk_json_object_begin(json);
    catalog_member_bytes(json, "ID", query->name);
    catalog_member_bytes(json, "Name", registry_text(&query->record, REGISTRY_QUERY_NAME));
    catalog_member_bytes(json, "Session", registry_text(&query->record, REGISTRY_QUERY_SESSION));
    rk_json_member_text(json, "Token", "");
    template_render(json, &query->record);
    service_render(json, &query->record);
    query_dns_render(json, &query->record);
    rk_json_member_u64(json, "CreateIndex", query->create_index);
    rk_json_member_u64(json, "ModifyIndex", query->modify_index);
    rk_json_object_end(json);
}
