/* Nodes, services, checks and sessions of the model-based ACL test.
 *
 * Instance N of a node has the ID "iN", and perhaps the TTL check "cN". Every node has the check "own". */
#include <stdio.h>
#include <string.h>

#include "unit/api/acl/acl_model.h"

enum { SESSIONS = 6 };

const char *const node_names[NODES] = {"a", "ab", "b", "ba"};
const char *const service_names[SERVICES] = {"a", "aa", "ab", "b"};

static bool has_check[NODES][INSTANCES_PER_NODE];

static struct {
    const char *node; /* NULL: the session does not exist */
    char id[ID_SIZE];
} sessions[SESSIONS];

static const char *node_check_body(const char *node)
{
    return text("{\"Node\":\"%s\",\"SkipNodeUpdate\":true,\"Check\":{\"CheckID\":\"own\","
                "\"Name\":\"own\",\"Status\":\"passing\"}}",
                node);
}

static const char *node_body(const char *node)
{
    /* The address differs from that of every earlier request. */
    return text("{\"Node\":\"%s\",\"Address\":\"host%llu.test\"}", node,
                (unsigned long long)model.index);
}

void catalog_open(void)
{
    memset(has_check, 0, sizeof(has_check));
    memset(sessions, 0, sizeof(sessions));
    for (uint32_t node = 0; node < NODES; node++) {
        manage("PUT /v1/catalog/register", node_body(node_names[node]));
        manage("PUT /v1/catalog/register", node_check_body(node_names[node]));
    }
}

/* --- instances --- */

static const char *txn_body(const char *verb, const char *node, uint32_t instance,
                            const char *service)
{
    return text("[{\"Service\":{\"Verb\":\"%s\",\"Node\":\"%s\",\"Service\":{\"ID\":\"i%u\","
                "\"Service\":\"%s\"}}}]",
                verb, node, instance, service);
}

static bool register_instance(uint32_t token, const char *node, uint32_t instance,
                              const char *service)
{
    switch (pick(3)) {
    case 0:
        return request_ok(token, "PUT /v1/txn", txn_body("set", node, instance, service));
    case 1:
        return request_ok(token, text("PUT /v1/agent/service/register?node=%s", node),
                          text("{\"ID\":\"i%u\",\"Name\":\"%s\"}", instance, service));
    default:
        return request_ok(
            token, "PUT /v1/catalog/register",
            text("{\"Node\":\"%s\",\"SkipNodeUpdate\":true,\"Service\":{\"ID\":\"i%u\","
                 "\"Service\":\"%s\"}}",
                 node, instance, service));
    }
}

/* The service that a transaction names does not count: the ID decides what is deleted. */
static bool deregister_instance(uint32_t token, const char *node, uint32_t instance)
{
    switch (pick(3)) {
    case 0:
        return request_ok(token, "PUT /v1/txn",
                          txn_body("delete", node, instance, service_names[pick(SERVICES)]));
    case 1:
        return request_ok(token,
                          text("PUT /v1/agent/service/deregister/i%u?node=%s", instance, node), "");
    default:
        need_or(REF_NODE, REF_WRITE, node);
        return request_ok(token, "PUT /v1/catalog/deregister",
                          text("{\"Node\":\"%s\",\"ServiceID\":\"i%u\"}", node, instance));
    }
}

static void change_check(uint32_t token, const char *node, uint32_t instance, bool *exists)
{
    if (!*exists) {
        *exists =
            request_ok(token, text("PUT /v1/agent/check/register?node=%s", node),
                       text("{\"ID\":\"c%u\",\"Name\":\"c\",\"ServiceID\":\"i%u\",\"TTL\":\"1h\"}",
                            instance, instance));
    } else if (chance(70)) {
        const char *verb = chance(50) ? "pass" : "fail";
        (void)request_ok(token, text("PUT /v1/agent/check/%s/c%u?node=%s", verb, instance, node),
                         "");
    } else {
        *exists = !request_ok(
            token, text("PUT /v1/agent/check/deregister/c%u?node=%s", instance, node), "");
    }
}

void op_instance(uint32_t token)
{
    const uint32_t node = pick(NODES);
    const uint32_t instance = pick(INSTANCES_PER_NODE);
    const char **current = &model.instances[node][instance];
    const uint32_t kind = *current == NULL ? 0 : pick(6);

    if (kind == 1) {
        need(REF_NODE, REF_READ, REF_NAME, node_names[node]);
        need(REF_SERVICE, REF_READ, REF_NAME, *current);
        (void)request_ok(token, "PUT /v1/txn", txn_body("get", node_names[node], instance, "a"));
        return;
    }
    if (*current != NULL) {
        need(REF_SERVICE, REF_WRITE, REF_NAME, *current);
    }
    if (kind == 0) {
        const char *service = service_names[pick(SERVICES)];
        need(REF_SERVICE, REF_WRITE, REF_NAME, service);
        if (register_instance(token, node_names[node], instance, service)) {
            *current = service;
        }
    } else if (kind > 2) {
        change_check(token, node_names[node], instance, &has_check[node][instance]);
    } else if (deregister_instance(token, node_names[node], instance)) {
        *current = NULL;
        has_check[node][instance] = false;
    }
}

/* --- nodes --- */

/* The node "bb" exists only during this function. */
static void create_and_remove_node(uint32_t token)
{
    static const char removal[] = "{\"Node\":\"bb\"}";

    if (chance(50)) {
        need(REF_NODE, REF_WRITE, REF_NAME, "bb");
        (void)request_ok(token, "PUT /v1/catalog/register", node_body("bb"));
    } else {
        need(REF_NODE, REF_READ, REF_NOT_DENIED, "bb");
        need(REF_SERVICE, REF_WRITE, REF_NAME, "ba");
        (void)request_ok(token, "PUT /v1/agent/service/register?node=bb", "{\"Name\":\"ba\"}");
    }
    need(REF_NODE, REF_WRITE, REF_NAME, "bb");
    if (!request_ok(token, "PUT /v1/catalog/deregister", removal)) {
        manage("PUT /v1/catalog/deregister", removal);
    }
}

void op_node(uint32_t token)
{
    const char *node = node_names[pick(NODES)];

    if (chance(40)) {
        create_and_remove_node(token);
        return;
    }
    need(REF_NODE, REF_WRITE, REF_NAME, node);
    (void)request_ok(token, "PUT /v1/catalog/register",
                     chance(50) ? node_body(node) : node_check_body(node));
}

/* --- listings --- */

bool instance_is_visible(uint32_t token, uint32_t node, uint32_t instance)
{
    const char *service = model.instances[node][instance];

    return service != NULL && may_read(token, REF_SERVICE, service) &&
           may_read(token, REF_NODE, node_names[node]);
}

enum subject { OF_ALL, OF_NODE, OF_SERVICE };

static const struct listing {
    const char *path; /* followed by the name of the subject */
    enum subject subject;
    bool has_checks;       /* lists checks instead of instances */
    const char *member;    /* NULL: the response is the array */
    const char *node_path; /* NULL: the elements do not name their node */
    const char *id_path;
} listings[] = {
    {"catalog/service/", OF_SERVICE, false, NULL, "Node", "ServiceID"},
    {"catalog/node-services/", OF_NODE, false, "Services", NULL, "ID"},
    {"health/service/", OF_SERVICE, false, NULL, "Node.Node", "Service.ID"},
    {"health/instances", OF_ALL, false, NULL, "Node.Node", "Service.ID"},
    {"health/checks/", OF_SERVICE, true, NULL, "Node", "CheckID"},
    {"health/node/", OF_NODE, true, NULL, "Node", "CheckID"},
    {"health/state/any", OF_ALL, true, NULL, "Node", "CheckID"},
};

static void expect_items_of_node(uint32_t token, const struct listing *listing, uint32_t node,
                                 const char *subject)
{
    const char *name = listing->node_path != NULL ? node_names[node] : "";

    if (listing->has_checks && listing->subject != OF_SERVICE &&
        may_read(token, REF_NODE, node_names[node])) {
        expect_item("own", name);
    }
    for (uint32_t i = 0; i < INSTANCES_PER_NODE; i++) {
        if (instance_is_visible(token, node, i) && (!listing->has_checks || has_check[node][i]) &&
            (listing->subject != OF_SERVICE || strcmp(model.instances[node][i], subject) == 0)) {
            expect_item(text("%c%u", listing->has_checks ? 'c' : 'i', i), name);
        }
    }
}

static void list_instances_or_checks(uint32_t token, const struct listing *listing)
{
    const char *subject = listing->subject == OF_NODE      ? node_names[pick(NODES)]
                          : listing->subject == OF_SERVICE ? service_names[pick(SERVICES)]
                                                           : "";

    if (listing->subject == OF_SERVICE) {
        need(REF_SERVICE, REF_READ, REF_NAME, subject);
        need(REF_NODE, REF_READ, REF_SOME_BELOW, "");
    }
    if (!request_ok(token, text("GET /v1/%s%s", listing->path, subject), "")) {
        return;
    }
    for (uint32_t node = 0; node < NODES; node++) {
        if (listing->subject != OF_NODE || strcmp(node_names[node], subject) == 0) {
            expect_items_of_node(token, listing, node, subject);
        }
    }
    compare_items(listing->member != NULL ? json_object_get(model.json, listing->member)
                                          : model.json,
                  listing->id_path, listing->node_path);
}

static bool service_exists(const char *service)
{
    for (uint32_t node = 0; node < NODES; node++) {
        for (uint32_t i = 0; i < INSTANCES_PER_NODE; i++) {
            if (model.instances[node][i] == service) {
                return true;
            }
        }
    }
    return false;
}

static void list_services(uint32_t token)
{
    if (request_ok(token, "GET /v1/catalog/services", "")) {
        for (uint32_t i = 0; i < SERVICES; i++) {
            if (service_exists(service_names[i]) &&
                may_read(token, REF_SERVICE, service_names[i])) {
                expect_item(service_names[i], "");
            }
        }
        compare_items(model.json, NULL, NULL);
    }
}

static void list_nodes(uint32_t token)
{
    if (request_ok(token, "GET /v1/catalog/nodes", "")) {
        for (uint32_t i = 0; i < NODES; i++) {
            if (may_read(token, REF_NODE, node_names[i])) {
                expect_item(node_names[i], "");
            }
        }
        compare_items(model.json, "Node", NULL);
    }
}

void op_discovery(uint32_t token)
{
    const uint32_t count = sizeof(listings) / sizeof(listings[0]);
    const uint32_t kind = pick(count + 2);

    if (kind < count) {
        list_instances_or_checks(token, &listings[kind]);
    } else if (kind == count) {
        list_services(token);
    } else {
        list_nodes(token);
    }
}

/* --- sessions --- */

/* Lists the session at `index`, those of its node, or all. */
static void list_sessions(uint32_t token, uint32_t index)
{
    const uint32_t kind = pick(3);
    const char *line = kind == 0   ? text("GET /v1/session/info/%s", sessions[index].id)
                       : kind == 1 ? text("GET /v1/session/node/%s", sessions[index].node)
                                   : "GET /v1/session/list";

    if (!request_ok(token, line, "")) {
        return;
    }
    for (uint32_t i = 0; i < SESSIONS; i++) {
        const bool is_selected =
            kind == 2 || (kind == 0 ? i == index : sessions[i].node == sessions[index].node);
        if (is_selected && sessions[i].node != NULL &&
            may_read(token, REF_SESSION, sessions[i].node)) {
            expect_item(sessions[i].id, sessions[i].node);
        }
    }
    compare_items(model.json, "ID", "Node");
}

void op_session(uint32_t token)
{
    const uint32_t index = pick(SESSIONS);
    const char *node =
        sessions[index].node != NULL ? sessions[index].node : node_names[pick(NODES)];

    if (sessions[index].node != NULL && chance(50)) {
        list_sessions(token, index);
        return;
    }
    need(REF_SESSION, REF_WRITE, REF_NAME, node);
    if (sessions[index].node == NULL) {
        if (request_ok(token, "PUT /v1/session/create",
                       text("{\"Node\":\"%s\",\"TTL\":\"1h\",\"NodeChecks\":[%s]}", node,
                            chance(50) ? "\"own\"" : ""))) {
            sessions[index].node = node;
            (void)snprintf(sessions[index].id, ID_SIZE, "%s", field(model.json, "ID"));
        }
    } else if (chance(50)) {
        (void)request_ok(token, text("PUT /v1/session/renew/%s", sessions[index].id), "");
    } else if (request_ok(token, text("PUT /v1/session/destroy/%s", sessions[index].id), "")) {
        sessions[index].node = NULL;
    }
}
