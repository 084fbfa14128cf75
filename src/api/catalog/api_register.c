/* /v1/catalog/register and /v1/catalog/deregister, which change nodes, services and checks on behalf of
 * any node. */
#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/body.h"
#include "api/catalog/node_alias.h"
#include "api/catalog/registration.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/text/json_usage.h"

enum { NAME_SIZE_MAX = 1024 };

static bool refuse(struct http_response *response, const char *text)
{
    answer_text(response, 500, text);
    return false;
}

static bool is_true(const struct rk_json_value *value)
{
    return value->kind == RK_JSON_BOOL && *value->text.data == 't';
}

/* --- fields common to both requests --- */

static bool datacenter_check(const struct api_call *call, const struct rk_json_value *body,
                             struct http_response *response)
{
    const struct rk_json_value value = record_pick(body, "Datacenter", "dc");
    struct rk_buf name;

    rk_buf_init(&name, NAME_SIZE_MAX);
    const bool is_taken = record_text_take(&value, "Datacenter", &name, response);
    const bool is_here =
        name.size == 0 || rk_bytes_equal_text(rk_buf_bytes(&name), call->options->datacenter);
    rk_buf_done(&name);
    return is_taken && (is_here || refuse(response, "No path to datacenter"));
}

static bool body_take(const struct api_call *call, struct http_response *response,
                      struct rk_json_value *ret)
{
    return body_read_object(call, response, ret) && datacenter_check(call, ret, response);
}

static bool node_name_take(const struct rk_json_value *body, struct rk_buf *ret,
                           struct http_response *response)
{
    const struct rk_json_value name = record_pick(body, "Node", NULL);

    if (!record_text_take(&name, "Node", ret, response)) {
        return false;
    }
    if (ret->size == 0) {
        return refuse(response, "Must provide node");
    }
    return record_name_check(REGISTRY_NODE, "Node", rk_buf_bytes(ret), response);
}

/* --- register --- */

static bool node_take(struct registration *registration, const struct rk_json_value *body,
                      bool is_skipped)
{
    return node_name_take(body, &registration->node, registration->response) &&
           registration_take_node(registration, body, is_skipped);
}

static bool service_take(struct registration *registration, const struct rk_json_value *body)
{
    const struct rk_json_value service = record_pick(body, "Service", NULL);
    const struct rk_json_value name = record_pick(&service, "Service", NULL);

    if (service.kind == RK_JSON_NULL) {
        return true;
    }
    if (service.kind != RK_JSON_OBJECT) {
        return record_fault(registration->response, "Service", "must be an object");
    }
    if (name.kind == RK_JSON_NULL || name.text.size == sizeof("\"\"") - 1) {
        return refuse(registration->response,
                      "Must provide service name (Service.Service) when service ID is provided");
    }
    return registration_take_service(registration, &service, "Service");
}

/* If a check names a node, it must be the node that is being registered. */
static bool check_node_check(struct registration *registration, const struct rk_json_value *check)
{
    const struct rk_json_value value = record_pick(check, "Node", NULL);
    struct rk_buf *body = &registration->response->body;
    const struct rk_bytes node = rk_buf_bytes(&registration->node);
    struct rk_buf named;

    rk_buf_init(&named, NAME_SIZE_MAX);
    bool is_good = record_text_take(&value, "Node", &named, registration->response);
    if (is_good && named.size > 0 &&
        (named.size != node.size || memcmp(named.data, node.data, node.size) != 0)) {
        is_good = refuse(registration->response, "Node '");
        rk_buf_append(body, named.data, named.size);
        rk_buf_append_text(body, "' for check '");
        rk_buf_append(body, registration->check_id.data, registration->check_id.size);
        rk_buf_append_text(body, "' doesn't match register request node '");
        rk_buf_append(body, node.data, node.size);
        rk_buf_append_text(body, "'");
    }
    rk_buf_done(&named);
    return is_good;
}

static bool check_take(struct registration *registration, const struct rk_json_value *check)
{
    const struct rk_json_value definition = record_pick(check, "Definition", NULL);
    const struct registration_check with = {.definition = &definition, .shows_definition = true};

    if (check->kind != RK_JSON_OBJECT) {
        return check->kind == RK_JSON_NULL ||
               record_fault(registration->response, "Check", "must be an object");
    }
    return registration_take_check(registration, check, &with) &&
           check_node_check(registration, check);
}

static bool checks_take(struct registration *registration, const struct rk_json_value *body)
{
    const struct rk_json_value one = record_pick(body, "Check", NULL);
    const struct rk_json_value many = record_pick(body, "Checks", NULL);
    struct rk_json_walk walk;
    struct rk_json_value check;

    if (!check_take(registration, &one)) {
        return false;
    }
    if (many.kind == RK_JSON_NULL) {
        return true;
    }
    if (many.kind != RK_JSON_ARRAY) {
        return record_fault(registration->response, "Checks", "must be an array");
    }
    rk_json_walk_begin(&walk, &many);
    while (rk_json_walk_element(&walk, &check)) {
        if (!check_take(registration, &check)) {
            return false;
        }
    }
    return true;
}

static enum api_action register_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    struct registration registration;
    struct rk_json_value body;
    enum api_action action = API_RESPOND;

    if (!body_take(call, response, &body)) {
        return API_RESPOND;
    }
    const struct rk_json_value skip = record_pick(&body, "SkipNodeUpdate", NULL);
    const struct registry_registration options = {.has_node = !is_true(&skip)};
    if (skip.kind != RK_JSON_NULL && skip.kind != RK_JSON_BOOL) {
        rk_json_mark_invalid(&skip, "must be true or false");
    }
    registration_init(&registration, response);
    registration.is_of_catalog = true;
    struct caller caller;
    host_caller_of(call, node, &caller);
    registration_set_caller(&registration, call, &caller);
    if (node_take(&registration, &body, !options.has_node) && service_take(&registration, &body) &&
        checks_take(&registration, &body)) {
        action = registration_propose(call, &registration, &options);
    }
    registration_done(&registration);
    return action;
}

static void true_finish(struct api_call *call, const struct sm_result *result,
                        struct http_response *response)
{
    struct rk_json json;

    http_response_header_u64(response, "X-Consul-Index", result->index);
    answer_json_begin(call, response, &json);
    rk_json_bool(&json, true);
}

static void register_finish(struct api_call *call, const struct sm_result *result,
                            struct http_response *response)
{
    if (result->accepted) {
        registration_report(call, result);
        true_finish(call, result, response);
    } else {
        registration_refused(result, response);
    }
}

/* --- deregister --- */

/* ServiceID takes precedence over CheckID. With neither, the target is the node. */
static bool target_take(const struct rk_json_value *body, struct sm_command_deregister *it,
                        struct rk_buf *id, struct http_response *response)
{
    const struct rk_json_value service = record_pick(body, "ServiceID", "service_id");

    it->kind = REGISTRY_SERVICE;
    if (!record_text_take(&service, "ServiceID", id, response)) {
        return false;
    }
    if (id->size == 0) {
        const struct rk_json_value check = record_pick(body, "CheckID", "check_id");
        it->kind = REGISTRY_CHECK;
        if (!record_text_take(&check, "CheckID", id, response)) {
            return false;
        }
    }
    if (id->size == 0) {
        it->kind = REGISTRY_NODE;
    }
    it->id = rk_buf_bytes(id);
    return it->kind == REGISTRY_NODE || registry_id_is_legal(it->kind, it->id) ||
           record_fault(response, "the ID", "is too long");
}

static enum api_action deregister_begin(struct api_call *call, const struct node_view *node,
                                        struct http_response *response)
{
    struct sm_command command = {.type = SM_COMMAND_CATALOG_DEREGISTER};
    struct rk_json_value body;
    struct rk_buf name;
    struct rk_buf id;
    enum api_action action = API_RESPOND;

    (void)node;
    if (!body_take(call, response, &body)) {
        return API_RESPOND;
    }
    rk_buf_init(&name, NAME_SIZE_MAX);
    rk_buf_init(&id, NAME_SIZE_MAX);
    if (node_name_take(&body, &name, response) &&
        target_take(&body, &command.deregister, &id, response)) {
        command.deregister.node = node_alias_resolve(call->root, rk_buf_bytes(&name));
        access_set_node_alias(call->access, rk_buf_bytes(&name));
        /* On outdated data, an address could stand for the wrong machine. */
        if (node_alias_applies(call->root, rk_buf_bytes(&name)) && api_waits_for_refresh(call)) {
            action = API_READ;
        } else {
            action = propose(call, &command, command.deregister.node.size + id.size);
        }
    }
    access_set_node_alias(call->access, (struct rk_bytes){.size = 0});
    rk_buf_done(&name);
    rk_buf_done(&id);
    return action;
}

#define PARAMETERS_WRITE (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty))

const struct api_route register_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/catalog/register",
     .needs = NEEDS_TO_WRITE(SERVICE),
     .parameters = PARAMETERS_WRITE,
     .begin = register_begin,
     .finish_write = register_finish},
    {.method = HTTP_PUT,
     .path = "/v1/catalog/deregister",
     .needs = NEEDS_TO_WRITE(SERVICE),
     .parameters = PARAMETERS_WRITE,
     .begin = deregister_begin,
     .finish_write = true_finish},
    {.path = NULL},
};
