#include "cli/service/service_node.h"

#include <string.h>

#include "base/net/local_proxy.h"
#include "base/net/network.h"
#include "cli/call.h"

enum { SHOWN_MAX = 5, NAME_SIZE = 256, ANSWER_MS = 5000 };

/* Returns the response, which the caller owns, or NULL after a failure. `filter` may be NULL. */
static json_t *fetch(const struct cli *cli, const char *path, const char *name, const char *filter)
{
    struct call call = call_begin(cli, "GET", path, name);

    call.request.timeout_ms = ANSWER_MS;
    url_parameter(&call.url, "filter", filter);
    (void)call_send(&call);
    json_t *response = reply_parse(&call.response);
    call_done(&call);
    return response;
}

/* Frees `rows`. */
static void nodes_print(const struct cli *cli, const char *lead, json_t *rows)
{
    char name[NAME_SIZE];

    for (size_t i = 0; i < json_array_size(rows) && i < SHOWN_MAX; i++) {
        reply_take_text(json_array_get(rows, i), "Node", name, sizeof(name));
        fprintf(cli->err, "%s%s", i == 0 ? lead : ", ", name);
    }
    if (json_array_size(rows) > SHOWN_MAX) {
        fprintf(cli->err, " and %zu more", json_array_size(rows) - SHOWN_MAX);
    }
    fputs("; use --node to select another node\n", cli->err);
    json_decref(rows);
}

/* No route lists the instances of all services, so the matching service names are requested first. */
static json_t *instances_fetch(const struct cli *cli, const char *filter)
{
    json_t *services = fetch(cli, "/v1/catalog/services", "", filter);
    json_t *rows = json_array();
    void *at = json_object_iter(services);

    for (uint32_t i = 0; at != NULL && i < SHOWN_MAX; i++) {
        json_t *more = fetch(cli, "/v1/catalog/service/", json_object_iter_key(at), filter);
        (void)json_array_extend(rows, more);
        json_decref(more);
        at = json_object_iter_next(services, at);
    }
    json_decref(services);
    return rows;
}

void service_node_hint(const struct cli *cli, const char *node, const char *id)
{
    char filter[NAME_SIZE + 16];

    (void)snprintf(filter, sizeof(filter), "ServiceID==`%s`", id);
    json_t *rows = strchr(id, '`') == NULL ? instances_fetch(cli, filter) : NULL;
    fprintf(cli->err, "raftkv: %s: looked for %s on node %s", cli->what, id, node);
    nodes_print(cli, ", but it is on ", rows);
}

/* The agent routes take the address of a machine with a named proxy for its name. */
static bool is_address_of_proxy(const struct cli *cli, const char *node)
{
    struct call call = call_begin(cli, "GET", "/v1/agent/checks", NULL);
    call.request.timeout_ms = ANSWER_MS;
    url_parameter(&call.url, "node", node);
    (void)call_send(&call);
    json_t *checks = reply_parse(&call.response);
    const bool has_proxy = json_object_get(checks, PROXY_CHECK) != NULL;
    json_decref(checks);
    call_done(&call);
    return has_proxy;
}

bool service_node_is_unknown(const struct cli *cli, const char *node)
{
    struct call call = call_begin(cli, "GET", "/v1/catalog/node/", node);
    uint8_t address[RK_IP_SIZE];

    call.request.timeout_ms = ANSWER_MS;
    const bool is_read = call_send(&call);
    /* The catalog also takes the address of a dead machine for its name, which the agent routes do not. */
    const char *found = reply_text(json_object_get(call_json(&call), "Node"), "Node");
    const bool is_absent =
        rk_ip_parse(node, strlen(node), address)
            ? strcmp(found, node) != 0 && !is_address_of_proxy(cli, node)
            : rk_bytes_has_prefix(rk_buf_bytes(&call.response.body), rk_bytes_of("null"));
    /* A proxy's default token may not see the node. */
    const bool is_unknown =
        is_read && is_absent && call.response.omission == NULL && !call.response.had_proxy_token;
    call_done(&call);
    if (is_unknown) {
        json_t *rows = fetch(cli, "/v1/catalog/nodes", "", NULL);
        fprintf(cli->err, "raftkv: %s: nothing is registered on node %s", cli->what, node);
        nodes_print(cli, ", but on ", rows);
    }
    return is_unknown;
}
