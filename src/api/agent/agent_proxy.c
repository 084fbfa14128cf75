#include "api/agent/agent_proxy.h"

#include <stdio.h>

#include "api/access.h"
#include "api/agent/agent_render.h"
#include "api/answer.h"
#include "api/caller.h"
#include "api/propose.h"
#include "api/readable.h"
#include "base/equal.h"
#include "base/le.h"
#include "base/net/local_proxy.h"
#include "registry/mark.h"

/* Returns the address of an implicit host that is not a member, and otherwise nothing. */
static struct rk_bytes address_of(const struct registry_root *root, struct rk_bytes name)
{
    struct registry_item check;

    return registry_host_check_get(root, name, &check)
               ? registry_text(&check.record, REGISTRY_CHECK_ORIGIN)
               : REGISTRY_BYTES("");
}

/* --- listings --- */

void agent_proxy_list_begin(struct catalog_list *list, const struct api_call *call,
                            const struct node_view *node, enum registry_kind kind,
                            struct http_response *response)
{
    struct caller caller;

    host_caller_of(call, node, &caller);
    list->has_digests = http_request_header(call->request, PROXY_COMPARE_HEADER) != NULL;
    list->is_for_proxy = list->has_digests || caller.proxy_name != NULL;
    readable_header_agent(call, kind == REGISTRY_CHECK, response);
    machine_list_begin(list, &caller, kind);
    if (!list->has_digests) {
        return;
    }
    char text[RK_ADDRESS_SIZE_MAX + 1];
    http_response_header_u64(response, PROXY_TIME_HEADER, node->cluster_time_ms);
    api_name_cluster(response, node);
    /* The listing includes the host of this address. With ?node=, that of checks has the header already. */
    if (caller.given_name == NULL || kind == REGISTRY_SERVICE) {
        caller_text(call, text);
        http_response_header(response, "X-Raftkv-Source", text);
    }
    const struct rk_bytes address = address_of(&list->root.registry, host_name(&caller.host));
    if (address.size > 0 &&
        (call->access == NULL ||
         acl_allows(&call->access->token.rights, ACL_NODE, host_name(&caller.host), ACL_READ))) {
        (void)snprintf(text, sizeof(text), "%.*s", (int)address.size, (const char *)address.data);
        http_response_header(response, PROXY_HOST_ADDRESS_HEADER, text);
    }
}

uint64_t agent_proxy_digest(const struct registry_root *root, const struct registry_item *instance)
{
    const struct registry_item host = {.id = address_of(root, instance->node)};
    uint64_t digest = agent_service_hash(instance) + agent_service_hash(&host);
    struct registry_walk walk;

    registry_walk_checks(&walk, root, instance->node, instance->id);
    for (struct registry_item check; registry_walk_next(&walk, &check);) {
        if (!registry_check_is_maintenance(&check)) {
            check.record.fields[REGISTRY_CHECK_STATUS] = REGISTRY_BYTES("");
            check.record.fields[REGISTRY_CHECK_OUTPUT] = REGISTRY_BYTES("");
            digest += agent_service_hash(&check);
        }
    }
    return digest;
}

/* --- taking over a name --- */

/* Whether the instance has no Address, and has registered from the host's current one. */
static bool has_moved_host(const struct registry_root *root, const struct registry_item *instance)
{
    struct registry_item host;

    return registry_text(&instance->record, REGISTRY_SERVICE_ADDRESS).size == 0 &&
           registry_get(root, REGISTRY_NODE, instance->node, REGISTRY_BYTES(""), &host) &&
           instance->modify_index >= host.modify_index;
}

/* A successor makes the host check pass again and moves the host, so even an instance with passing checks needs a mark. */
static bool is_replaced(const struct api_call *call, const struct registry_item *instance)
{
    const struct registry_root *root = &call->root->registry;
    const struct rk_bytes address = registry_text(&instance->record, REGISTRY_SERVICE_ADDRESS);
    const struct rk_bytes host = address_of(root, instance->node);
    const struct rk_bytes claim =
        rk_bytes_of(http_request_header(call->request, PROXY_CLAIM_HEADER));

    if (rk_bytes_equal_text(claim, PROXY_CLAIM_NEW)) {
        return registry_has_mark(root, instance->node, instance->id, REGISTRY_MARK_DEAD);
    }
    /* A machine that returns still runs its older instances, and its containers have addresses of their own. */
    return host.size > 0 && rk_bytes_equal(claim, host) &&
           (address.size == 0 || rk_bytes_equal(address, host)) &&
           (http_request_header(call->request, PROXY_RETURN_HEADER) == NULL ||
            has_moved_host(root, instance));
}

enum api_action agent_proxy_claim(struct api_call *call, struct registration *registration)
{
    const struct registry_registration options = {.has_node = true, .adds_only = true};
    const struct registry_root *root = &call->root->registry;
    const struct rk_bytes name = rk_buf_bytes(&registration->node);
    const size_t unmarked_size = registration->checks.size;
    struct sm_command command = registration_command(registration, &options);
    struct registry_walk walk;

    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    if (machine_has_proxy(call->root, name) || !propose_is_authorized(call, &command)) {
        return registration_propose(call, registration, &options);
    }
    registry_walk_all(&walk, root, REGISTRY_SERVICE, name);
    for (struct registry_item instance; registration->checks.size < REGISTRY_MARKS_SIZE_MAX &&
                                        registry_walk_next(&walk, &instance);) {
        if (is_replaced(call, &instance)) {
            registry_mark_put(&registration->checks, root, &instance, REGISTRY_MARK_REPLACED,
                              REGISTRY_BYTES(""));
        }
    }
    if (registration->checks.size == unmarked_size) {
        return registration_propose(call, registration, &options);
    }
    /* A token that may register this check may write the node, and so remove any instance on it. But it may lack the rules of their services. */
    command = registration_command(registration, &options);
    return propose_unguarded(call, &command, sizeof(struct host) + registration->checks.size);
}

static bool has_check(const struct registration *registration, struct rk_bytes wanted)
{
    struct rk_bytes rest = rk_buf_bytes(&registration->checks);
    struct rk_bytes id;
    struct rk_bytes record;

    while (registry_check_next(&rest, &id, &record)) {
        if (rk_bytes_equal(id, wanted)) {
            return true;
        }
    }
    return false;
}

bool agent_proxy_replaces(const struct api_call *call, struct registration *registration)
{
    const struct registry_root *root = &call->root->registry;
    const struct rk_bytes node = rk_buf_bytes(&registration->node);
    const struct rk_bytes id = rk_buf_bytes(&registration->service_id);
    struct registry_walk walk;

    if (registry_has_mark(root, node, id, REGISTRY_MARK_REPLACED)) {
        return true;
    }
    if (!registry_has_mark(root, node, id, REGISTRY_MARK_DEAD)) {
        return false;
    }
    /* This may be the same machine, whose other checks of the instance must outlast the mark. */
    registry_walk_checks(&walk, root, node, id);
    for (struct registry_item check; registry_walk_next(&walk, &check);) {
        if (!registry_check_is_mark(&check, REGISTRY_MARK_DEAD) &&
            !registry_check_is_maintenance(&check) && !has_check(registration, check.id)) {
            registration_add_check(registration, check.id, &check.record);
        }
    }
    return true;
}

bool agent_proxy_moves_host(const struct api_call *call, const struct caller *caller)
{
    return (caller->is_own || http_request_header(call->request, PROXY_MOVE_HEADER) != NULL) &&
           (call->access == NULL ||
            acl_allows(&call->access->token.rights, ACL_NODE, host_name(&caller->host), ACL_WRITE));
}

bool agent_proxy_move(const struct api_call *call, const struct caller *caller,
                      struct registration *registration)
{
    struct rk_buf before = registration->checks;
    struct rk_bytes rest = rk_buf_bytes(&before);
    struct rk_bytes id;
    struct rk_bytes bytes;
    struct registry_record check;
    struct registry_item old;
    struct host from;

    if (http_request_header(call->request, PROXY_MOVE_HEADER) == NULL || before.overflowed) {
        return false;
    }
    host_named(caller, NULL, &from);
    rk_buf_init(&registration->checks, RK_COMMAND_SIZE_MAX);
    while (registry_check_next(&rest, &id, &bytes) &&
           registry_record_read(REGISTRY_CHECK, bytes, &check)) {
        if (registry_get(&call->root->registry, REGISTRY_CHECK, host_name(&from), id, &old) &&
            access_shows_check(call->access, call->root, &old)) {
            check.fields[REGISTRY_CHECK_STATUS] = old.record.fields[REGISTRY_CHECK_STATUS];
        }
        registration_add_check(registration, id, &check);
    }
    rk_buf_done(&before);
    return true;
}
