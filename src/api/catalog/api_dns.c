/* GET /v1/dns/... gives a proxy what this member's DNS server would answer from, for the caller's token. */
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/dns_view.h"
#include "api/catalog/host.h"
#include "api/error.h"
#include "api/router.h"
#include "base/array.h"
#include "base/equal.h"
#include "base/hash.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"

enum { BODY_SIZE_MAX = 8 << 20 }; /* for DNS_SERVICE_INSTANCES_MAX with the longest addresses */

struct reply {
    const struct api_call *call;
    struct http_response *response;
    struct dns_view view;
    struct dns_catalog catalog;
    struct caller caller;
    struct rk_bytes name;
    struct rk_json json;
};

static void text_render(struct rk_json *json, const char *name, struct rk_bytes text)
{
    if (text.size > 0) {
        rk_json_name(json, name);
        (void)rk_json_bytes(json, text);
    }
}

static void addresses_render(struct rk_json *json, struct rk_bytes address,
                             struct dns_tagged tagged)
{
    text_render(json, "Address", address);
    text_render(json, "IPv4", tagged.ipv4);
    text_render(json, "IPv6", tagged.ipv6);
}

static void instance_render(void *json, const struct dns_instance *instance)
{
    rk_json_object_begin(json);
    addresses_render(json, instance->address, instance->tagged);
    rk_json_member_u64(json, "Port", instance->port);
    rk_json_member_u64(json, "Priority", instance->priority);
    rk_json_member_u64(json, "Weight", instance->weight);
    if (instance->is_preferred) {
        rk_json_member_bool(json, "Preferred", true);
    }
    rk_json_object_end(json);
}

/* Proxies ask again and again, so an unchanged list must cost neither a search nor its bytes. Besides its two indexes, it
 * depends on the caller, on this member's settings, and on which copy of the state they count in. */
static bool is_known(const struct reply *reply, uint64_t service_index, uint64_t definition_index)
{
    const struct api_call *call = reply->call;
    const uint64_t numbers[] = {service_index, definition_index, reply->view.root->lineage,
                                reply->view.only_passing};
    const char *const texts[] = {reply->caller.node->cluster_id, reply->caller.host.name,
                                 reply->caller.address};
    const char *known = http_request_header(call->request, PROXY_VERSION_HEADER);
    uint64_t version = rk_hash(0, (struct rk_bytes){(const uint8_t *)numbers, sizeof(numbers)});
    uint64_t number = 0;

    for (size_t i = 0; i < RK_COUNT_OF(texts); i++) {
        version = rk_hash(version, rk_bytes_of(texts[i]));
    }
    if (call->access != NULL) {
        const struct rk_uuid *accessor = &call->access->token.rights.accessor;
        version = rk_hash(version, (struct rk_bytes){(const uint8_t *)accessor, sizeof(*accessor)});
    }
    if (known != NULL && rk_parse_u64(known, &number) == RK_OK && number == version) {
        reply->response->status = HTTP_STATUS_NO_CONTENT;
        return true;
    }
    http_response_header_u64(reply->response, PROXY_VERSION_HEADER, version);
    return false;
}

static struct rk_json *body_begin(struct reply *reply)
{
    answer_json_begin(reply->call, reply->response, &reply->json);
    reply->response->body.size_max = BODY_SIZE_MAX;
    rk_json_object_begin(&reply->json);
    return &reply->json;
}

static void body_end(struct reply *reply)
{
    rk_json_array_end(&reply->json);
    rk_json_object_end(&reply->json);
}

static bool shows_nodes(const struct api_access *access)
{
    return access == NULL ||
           acl_allows_some(&access->token.rights, ACL_NODE, rk_bytes_of(NULL), ACL_READ);
}

static void service_respond(struct reply *reply)
{
    const struct api_access *access = reply->view.access;
    const struct rk_bytes tag = rk_bytes_of(reply->call->parameters.tag);
    const uint64_t index = reply->catalog.service_index(&reply->view, reply->name, tag);

    if (index != 0 && is_known(reply, index, 0)) {
        return;
    }
    struct rk_json *json = body_begin(reply);
    if (!access_shows(access, ACL_SERVICE, reply->name) || !shows_nodes(access)) {
        rk_json_member_bool(json, "Denied", true);
    }
    rk_json_member_array_begin(json, "Nodes");
    reply->catalog.instances(&reply->view, reply->name, tag, instance_render, json);
    body_end(reply);
}

static void query_respond(struct reply *reply)
{
    struct dns_prepared prepared = {.has_ttl = false};
    uint8_t client[RK_IP_SIZE] = {0};
    const enum dns_code code = reply->catalog.prepared(&reply->view, reply->name, &prepared);

    if (code == DNS_FAILED) {
        (void)answer_text(reply->response, HTTP_STATUS_FORBIDDEN,
                          "The prepared query has an invalid token or template");
        return;
    }
    if (code == DNS_NO_ERROR &&
        is_known(reply, prepared.service_index, prepared.definition_index)) {
        return;
    }
    struct rk_json *json = body_begin(reply);
    if (prepared.has_ttl) {
        rk_json_member_u64(json, "TTL", prepared.ttl_s);
    }
    rk_json_member_array_begin(json, "Nodes");
    if (code == DNS_NO_ERROR) {
        (void)rk_ip_parse(reply->caller.address, strlen(reply->caller.address), client);
        reply->catalog.prepared_instances(&reply->view, client, instance_render, json);
    }
    body_end(reply);
}

static void node_respond(struct reply *reply)
{
    struct rk_json *json = body_begin(reply);
    struct dns_node node;

    rk_json_member_array_begin(json, "Nodes");
    if (reply->catalog.node(&reply->view, reply->name, &node)) {
        rk_json_object_begin(json);
        addresses_render(json, node.address, node.tagged);
        rk_json_member_object_begin(json, "Meta");
        for (struct rk_bytes key, value;
             rk_list_next(&node.meta, &key) && rk_list_next(&node.meta, &value);) {
            rk_json_name_bytes(json, key);
            (void)rk_json_bytes(json, value);
        }
        rk_json_object_end(json);
        rk_json_object_end(json);
    }
    body_end(reply);
}

static void zone_respond(struct reply *reply)
{
    const struct api_options *options = reply->call->options;
    struct rk_json *json = body_begin(reply);
    struct dns_node member = {.name = {.size = 0}};
    char address[RK_IP_TEXT_SIZE];

    rk_json_member_text(json, "Datacenter", options->datacenter);
    rk_json_member_u64(json, "TTL", options->dns_ttl_s);
    rk_json_member_array_begin(json, "Recursors");
    for (uint32_t i = 0; i < options->dns_recursors.count && shows_nodes(reply->view.access); i++) {
        rk_ip_write(options->dns_recursors.items[i].address, address);
        rk_json_object_begin(json);
        rk_json_member_text(json, "Address", address);
        rk_json_member_u64(json, "Port", options->dns_recursors.items[i].port);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
    rk_json_member_array_begin(json, "Members");
    while (reply->catalog.member_after(&reply->view, member.name, &member)) {
        (void)rk_json_bytes(json, member.name);
    }
    body_end(reply);
}

static bool kind_take(struct rk_bytes *path, const char *kind)
{
    const struct rk_bytes prefix = rk_bytes_of(kind);

    if (!rk_bytes_has_prefix(*path, prefix) || path->size > prefix.size + DNS_NAME_SIZE_MAX) {
        return false;
    }
    *path = (struct rk_bytes){path->data + prefix.size, path->size - prefix.size};
    return true;
}

static void dns_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams)
{
    struct reply reply = {.call = call,
                          .response = response,
                          .view = {.root = root,
                                   .access = call->access,
                                   .datacenter = call->options->datacenter,
                                   .own_node = reply.caller.host.name,
                                   .only_passing = call->options->dns_only_passing},
                          .name = rk_buf_bytes(&call->key)};

    *ret_streams = false;
    /* A member that has not caught up since its start would deny names that exist. */
    if (call->consistency == API_STALE && node->data_age_ms == UINT64_MAX) {
        (void)answer_error(response, error_http_status(RK_NO_LEADER), ERROR_NO_LEADER,
                           error_read_text(RK_NO_LEADER));
        return;
    }
    host_caller_of(call, node, &reply.caller);
    reply.catalog = dns_view_catalog(&reply.view);
    if (kind_take(&reply.name, "service/")) {
        service_respond(&reply);
    } else if (kind_take(&reply.name, "query/")) {
        query_respond(&reply);
    } else if (kind_take(&reply.name, "node/")) {
        node_respond(&reply);
    } else if (rk_bytes_equal_text(reply.name, "zone")) {
        zone_respond(&reply);
    } else {
        (void)answer_text(response, HTTP_STATUS_BAD_REQUEST,
                          "Expected service/NAME, query/NAME, node/NAME or zone after /v1/dns/");
    }
    dns_view_close(&reply.view);
    catalog_headers(call, node, root->last_applied, response);
}

const struct api_route dns_routes[] = {
    {.method = HTTP_GET,
     .path = PROXY_DNS_PATH,
     .rest = "lookup",
     .rest_is_name = true,
     .needs = NEEDS_FOR_EACH_AND(SERVICE, NODE),
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(tag),
     .finish_read = dns_finish},
    {.path = NULL},
};
