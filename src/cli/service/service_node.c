#include "cli/service/service_node.h"

#include <string.h>

#include "cli/reply.h"
#include "cli/service/registration.h"

enum { SHOWN_MAX = 5, NAME_SIZE = 256, ANSWER_MS = 5000, STATUS_OK = 200 };

/* `filter` may be NULL. What is too long is not asked. The caller frees *ret. */
static void ask(const char *path, const char *name, const char *filter, struct client_response *ret)
{
    struct client_request request = {.method = "GET", .timeout_ms = ANSWER_MS};
    struct rk_buf url;

    rk_buf_init(&url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(&url, path);
    client_append_key(&url, name);
    if (filter != NULL) {
        rk_buf_append_text(&url, "?filter=");
        client_append_key(&url, filter);
    }
    rk_buf_append_byte(&url, '\0');
    client_response_init(ret);
    if (rk_buf_status(&url) == RK_OK) {
        request.url = (const char *)url.data;
        client_call(&request, ret);
    }
    rk_buf_done(&url);
}

/* Owned; NULL: no usable answer came. */
static json_t *fetch(const char *path, const char *name, const char *filter)
{
    struct client_response response;

    ask(path, name, filter, &response);
    json_t *answer = reply_parse(&response);
    client_response_done(&response);
    return answer;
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

/* No call lists the instances of all services, so the names of those that match are asked for first. */
static json_t *instances_fetch(const char *filter)
{
    json_t *services = fetch("/v1/catalog/services", "", filter);
    json_t *rows = json_array();
    void *at = json_object_iter(services);

    for (uint32_t i = 0; at != NULL && i < SHOWN_MAX; i++) {
        json_t *more = fetch("/v1/catalog/service/", json_object_iter_key(at), filter);
        (void)json_array_extend(rows, more);
        json_decref(more);
        at = json_object_iter_next(services, at);
    }
    json_decref(services);
    return rows;
}

void service_node_hint(const struct cli *cli, const struct args *args, const char *what,
                       const char *id)
{
    char filter[NAME_SIZE + 16];

    (void)snprintf(filter, sizeof(filter), "ServiceID==`%s`", id);
    json_t *rows = strchr(id, '`') == NULL ? instances_fetch(filter) : NULL;
    fprintf(cli->err, "raftkv: %s: looked for %s on node %s", what, id, registration_node(args));
    nodes_print(cli, ", but it is on ", rows);
}

bool service_node_is_unknown(const struct cli *cli, const struct args *args, const char *what)
{
    struct client_response response;

    ask("/v1/catalog/node/", registration_node(args), NULL, &response);
    const bool is_unknown = response.status == STATUS_OK && response.omission == NULL &&
                            response.body.size >= 4 && memcmp(response.body.data, "null", 4) == 0;
    client_response_done(&response);
    if (is_unknown) {
        json_t *rows = fetch("/v1/catalog/nodes", "", NULL);
        fprintf(cli->err, "raftkv: %s: nothing is registered on node %s", what,
                registration_node(args));
        nodes_print(cli, ", but on ", rows);
    }
    return is_unknown;
}
