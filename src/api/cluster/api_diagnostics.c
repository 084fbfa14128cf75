/* Routes that help to diagnose a node. They read from memory and need neither a leader nor the node thread. */
#include "acl/store.h"
#include "api/answer.h"
#include "api/cluster/client_load.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/log_recent.h"
#include "base/utf8.h"

enum { TOKEN_NAME_SIZE_MAX = 256 };

static void usage_render(struct rk_json *json, const struct client_usage *usage)
{
    rk_json_member_u64(json, "requests", usage->requests);
    rk_json_member_u64(json, "received_bytes", usage->received_bytes);
    rk_json_member_u64(json, "sent_bytes", usage->sent_bytes);
    rk_json_member_u64(json, "render_us", usage->render_us);
}

static void token_render(struct rk_json *json, const struct sm_root *root,
                         const struct client_identity *identity)
{
    char accessor[RK_UUID_TEXT_SIZE] = "";
    struct rk_bytes name = {.size = 0};
    struct acl_item token;
    const char *kind = identity->token == CLIENT_TOKEN_INVALID ? "invalid" : "none";

    if (identity->token == CLIENT_TOKEN_VALID) {
        kind = rk_uuid_equal(&identity->accessor, &acl_anonymous_id) ? "anonymous" : "valid";
        rk_uuid_format(&identity->accessor, accessor);
        if (acl_get(root->registry.rows, ACL_TOKENS, identity->accessor, &token)) {
            name = token.fields[ACL_DESCRIPTION];
            name.size = rk_utf8_prefix_size(name.data, name.size, TOKEN_NAME_SIZE_MAX);
        }
    }
    rk_json_member_text(json, "token", kind);
    rk_json_member_text(json, "accessor_id", accessor);
    rk_json_name(json, "token_name");
    rk_json_bytes(json, name);
}

static void client_render(struct rk_json *json, const struct sm_root *root,
                          const struct client_load *client, uint64_t total_cost)
{
    const struct api_route *route = client->route;
    char address[RK_IP_TEXT_SIZE];

    rk_ip_write(client->identity.address, address);
    rk_json_object_begin(json);
    rk_json_member_text(json, "address", address);
    token_render(json, root, &client->identity);
    rk_json_member_text(json, "method", route != NULL ? route_method_name(route->method) : "other");
    rk_json_member_text(json, "route", route != NULL ? route->path : "other");
    usage_render(json, &client->usage);
    rk_json_member_u64(json, "share_per_mille",
                       total_cost > 0 ? client_usage_cost(&client->usage) * 1000 / total_cost : 0);
    rk_json_object_end(json);
}

static void shortage_render(struct rk_json *json, const struct sm_root *root,
                            const struct ledger_shortage *shortage)
{
    const struct client_identity identity = {
        .accessor = shortage->client.accessor,
        .token = shortage->client.has_token ? CLIENT_TOKEN_VALID : CLIENT_TOKEN_UNCHECKED,
    };
    char address[RK_IP_TEXT_SIZE];

    rk_ip_write(shortage->client.address, address);
    rk_json_object_begin(json);
    rk_json_member_text(json, "resource", shortage->resource);
    rk_json_member_text(json, "address", address);
    token_render(json, root, &identity);
    rk_json_member_u64(json, "held", shortage->share.held);
    rk_json_member_u64(json, "used", shortage->share.used);
    rk_json_member_u64(json, "capacity", shortage->share.capacity);
    rk_json_object_end(json);
}

static enum api_action clients_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    struct client_load_report report = {.count = 0};
    struct rk_json json;

    if (call->options->client_loads != NULL) {
        client_loads_report(call->options->client_loads, rk_monotonic_us(), &report);
    }
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "node", node->node_name);
    rk_json_member_u64(&json, "span_ms", report.span_us / 1000);
    usage_render(&json, &report.total);
    rk_json_member_array_begin(&json, "clients");
    for (uint32_t i = 0; i < report.count; i++) {
        client_render(&json, call->root, &report.clients[i], client_usage_cost(&report.total));
    }
    rk_json_array_end(&json);
    rk_json_member_array_begin(&json, "shortages");
    for (uint32_t i = 0; i < report.shortages_count; i++) {
        shortage_render(&json, call->root, &report.shortages[i]);
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
    return API_RESPOND;
}

static enum api_action settings_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    struct rk_json json;

    (void)node;
    answer_json_begin(call, response, &json);
    if (call->options->settings_render != NULL) {
        call->options->settings_render(call->options->settings, &json);
    } else {
        rk_json_object_begin(&json);
        rk_json_object_end(&json);
    }
    return API_RESPOND;
}

static enum api_action log_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    struct rk_json json;
    struct rk_buf text;

    (void)node;
    rk_buf_init(&text, LOG_RECENT_SIZE);
    log_recent_read(&text);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_array_begin(&json, "lines");
    for (uint32_t start = 0, end = 0; end < text.size; end++) {
        if (text.data[end] == '\n') {
            rk_json_bytes(&json, (struct rk_bytes){.data = text.data + start, .size = end - start});
            start = end + 1;
        }
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
    rk_buf_done(&text);
    return API_RESPOND;
}

const struct api_route diagnostics_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/status/clients",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = clients_begin},
    {.method = HTTP_GET,
     .path = "/v1/status/settings",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = settings_begin},
    {.method = HTTP_GET,
     .path = "/v1/status/log",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = log_begin},
    {.path = NULL},
};
