#include "api/agent/agent_local.h"

#include "api/access.h"
#include "api/agent/agent_check.h"
#include "api/answer.h"
#include "api/propose.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "registry/local.h"
#include "registry/report.h"
#include "statemachine/apps/rollout.h"

enum { LISTING_SIZE_MAX = 8 << 20 }; /* the largest response that a proxy holds */

bool agent_local_is(const struct api_call *call, const char *value)
{
    const char *header = http_request_header(call->request, PROXY_LOCAL_HEADER);

    return header != NULL && strcmp(header, value) == 0;
}

/* Deciding at each renewal also covers a proxy that was restarted without local checks. */
enum api_action agent_local_renew(struct api_call *call, const struct caller *caller,
                                  const struct sm_command *renewal, size_t size)
{
    const bool is_wanted = agent_local_is(call, PROXY_LOCAL_ON);
    struct registration registration;
    struct registry_item check;

    if (!registry_get(&call->root->registry, REGISTRY_CHECK, renewal->check.node, renewal->check.id,
                      &check) ||
        is_wanted == (registry_text(&check.record, REGISTRY_CHECK_LOCAL_TO).size > 0)) {
        return propose(call, renewal, size);
    }
    check.record.fields[REGISTRY_CHECK_LOCAL_TO] =
        is_wanted ? rk_bytes_of(caller->address) : (struct rk_bytes){.data = NULL};
    registration_init(&registration, NULL);
    rk_buf_append_text(&registration.node, caller->host.name);
    registration_add_check(&registration, check.id, &check.record);
    const struct sm_command command =
        registration_command(&registration, &(struct registry_registration){.has_node = false});
    call->token = NULL;
    const enum api_action action = propose(call, &command, size + registration.checks.size);
    registration_done(&registration);
    return action;
}

/* Returns the caller's address if it is that of the host's proxy, and the token may stand for the machine. Whoever can do both
 * could also answer the members' probes. Otherwise returns nothing, with an error in the response. */
static struct rk_bytes admit(struct api_call *call, const struct sm_root *root,
                             const struct caller *caller, struct http_response *response)
{
    const struct sm_command renewal = {
        .type = SM_COMMAND_CHECK_SET,
        .check = {.node = host_name(&caller->host), .id = REGISTRY_BYTES(PROXY_CHECK)}};
    const struct rk_bytes address = registry_local_address(&root->registry, renewal.check.node);

    if (access_may_do(call->access, root, &renewal) && address.size > 0 &&
        rk_bytes_equal_text(address, caller->address)) {
        return address;
    }
    answer_text_begin(response, HTTP_STATUS_CONFLICT);
    rk_buf_printf(&response->body,
                  "local checks need a name that the proxy holds from this address, "
                  "and at most %d checks on the machine",
                  REGISTRY_LOCAL_CHECKS_MAX);
    return REGISTRY_BYTES("");
}

static void url_write(const struct registry_root *root, const struct registry_item *check,
                      struct rk_buf *url)
{
    const struct rk_bytes path = registry_text(&check->record, REGISTRY_CHECK_HTTP);
    struct registry_item instance;

    if (rk_bytes_has_prefix(path, REGISTRY_BYTES("/")) &&
        registry_get(root, REGISTRY_SERVICE, check->node,
                     registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID), &instance) &&
        registry_number(&instance.record, REGISTRY_SERVICE_PORT) != 0) {
        rk_buf_append_text(url, "http://");
        agent_check_target_write(&instance.record, url);
        rk_buf_append(url, path.data, path.size);
    }
}

void agent_local_list(struct api_call *call, const struct sm_root *root,
                      const struct node_view *node, struct http_response *response)
{
    struct registry_local_check check;
    struct registry_walk walk;
    struct caller caller;
    struct rk_buf listing;
    struct rk_buf url;

    host_caller_of(call, node, &caller);
    const struct rk_bytes address = admit(call, root, &caller, response);
    if (address.size == 0) {
        return;
    }
    rk_buf_init(&listing, LISTING_SIZE_MAX);
    rk_buf_init(&url, (size_t)2 * REGISTRY_TEXT_SIZE_MAX);
    registry_walk_all(&walk, &root->registry, REGISTRY_CHECK, host_name(&caller.host));
    while (registry_walk_next(&walk, &check.item)) {
        if (registry_check_is_local_to(&check.item.record, address)) {
            rk_buf_reset(&url);
            url_write(&root->registry, &check.item, &url);
            check.url = rk_buf_bytes(&url);
            check.is_awaited = sm_app_awaits_check(root, &check.item);
            registry_local_check_put(&listing, &check);
        }
    }
    rk_buf_done(&url);
    if (listing.overflowed) {
        rk_buf_done(&listing);
        answer_text(response, HTTP_STATUS_INTERNAL_SERVER_ERROR,
                    "the machine's checks exceed 8 MiB");
        return;
    }
    answer_raw(response, REGISTRY_BYTES(""));
    http_response_header_static(response, PROXY_LOCAL_HEADER, PROXY_LOCAL_LIST);
    rk_buf_done(&response->body);
    response->body = listing;
}

/* The state machine compares the index again, so a result applies only to the version of the check that is examined here. */
enum api_action agent_local_report(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    struct rk_bytes rest = call->request->body;
    struct registry_report report;
    struct registry_item check;
    struct caller caller;
    struct rk_buf items;

    if (!host_caller_find(call, node, response, &caller)) {
        return API_RESPOND;
    }
    const struct rk_bytes address = admit(call, call->root, &caller, response);
    if (address.size == 0) {
        return API_RESPOND;
    }
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    for (uint32_t i = 0; i < REGISTRY_REPORT_ITEMS_MAX && registry_report_next(&rest, &report);
         i++) {
        report.node = host_name(&caller.host);
        if (report.verb == REGISTRY_REPORT_STATUS &&
            registry_get(&call->root->registry, REGISTRY_CHECK, report.node, report.id, &check) &&
            check.modify_index == report.modify_index &&
            registry_check_is_local_to(&check.record, address)) {
            registry_report_put(&items, &report);
        }
    }
    const struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT,
                                       .reports = rk_buf_bytes(&items)};
    call->token = NULL; /* a second copy has no effect */
    const enum api_action action =
        items.size > 0 ? propose_unguarded(call, &command, items.size)
                       : answer_text(response, HTTP_STATUS_CONFLICT, "No result is current");
    rk_buf_done(&items);
    return action;
}
