/* Bootstrap, and changes of tokens and policies. They begin at a fresh root, so a name means what it means now. */
#include "api/acl/api_acl.h"

#include "api/answer.h"
#include "api/propose.h"
#include "api/router.h"
#include "base/heap.h"

/* All of the answer but its indexes: only the node that was asked ever has the secret. */
struct prepared {
    struct rk_json json;
    raft_index create_index;
    size_t size;
    uint8_t text[];
};

static void form_render(const struct acl_form *form, enum sm_command_type type,
                        struct rk_json *json)
{
    const struct api_access *access = form->call->access;

    rk_json_object_begin(json);
    if (type == SM_COMMAND_ACL_BOOTSTRAP) {
        rk_json_member_text(json, "ID", form->secret);
    }
    if (form->item.table == ACL_TOKENS) {
        acl_token_render(json, access->guard, access->root->registry.rows, &form->item,
                         form->secret);
    } else {
        acl_policy_render(json, &form->item, true);
    }
}

static struct prepared *prepare(const struct acl_form *form, enum sm_command_type type)
{
    struct rk_json json;
    struct rk_buf text;

    rk_buf_init(&text, ANSWER_BODY_SIZE_MAX);
    rk_json_init(&json, &text, form->call->parameters.pretty);
    form_render(form, type, &json);
    struct prepared *prepared = rk_heap_alloc(sizeof(*prepared) + text.size);
    *prepared =
        (struct prepared){.json = json, .create_index = form->item.create_index, .size = text.size};
    rk_bytes_copy(prepared->text, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return prepared;
}

static void management_write(struct api_call *call, struct rk_buf *record)
{
    struct acl_form form;

    acl_form_init(&form, call, ACL_POLICIES, NULL);
    acl_form_management(&form);
    acl_form_write(&form, record);
    acl_form_done(&form);
}

static enum api_action form_propose(struct acl_form *form, enum sm_command_type type)
{
    struct rk_buf record;
    struct rk_buf management;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    rk_buf_init(&management, ACL_RECORD_SIZE_MAX);
    acl_form_write(form, &record);
    if (type == SM_COMMAND_ACL_BOOTSTRAP) {
        management_write(form->call, &management);
    }
    const struct sm_command command = {.type = type,
                                       .acl = {.table = form->item.table,
                                               .id = form->item.id,
                                               .index = form->item.create_index,
                                               .record = rk_buf_bytes(&record),
                                               .management = rk_buf_bytes(&management)}};
    form->call->access->prepared = prepare(form, type);
    const enum api_action action = propose(form->call, &command, record.size + management.size);
    rk_buf_done(&record);
    rk_buf_done(&management);
    return action;
}

static enum api_action form_begin(struct api_call *call, enum sm_command_type type,
                                  bool (*fill)(struct acl_form *form),
                                  struct http_response *response)
{
    struct acl_form form;

    acl_form_init(&form, call, acl_table_of(call), response);
    const bool is_filled =
        (call->key.size == 0 || acl_named_get(call, call->access->root, response, &form.item)) &&
        acl_form_body(&form) && fill(&form);
    const enum api_action action = is_filled ? form_propose(&form, type) : API_RESPOND;
    acl_form_done(&form);
    return action;
}

static enum api_action set_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    (void)node;
    return form_begin(call, SM_COMMAND_ACL_SET,
                      acl_table_of(call) == ACL_TOKENS ? acl_form_token : acl_form_policy,
                      response);
}

static enum api_action bootstrap_begin(struct api_call *call, const struct node_view *node,
                                       struct http_response *response)
{
    if (node->tls.peer != RK_PEER_TLS_REQUIRE && !call->parameters.insecure_peers) {
        return answer_text(
            response, 400,
            "The peer ports accept writes without an ACL token: set peer-tls = require on every "
            "node, or accept the risk with --insecure-peers (?insecure-peers)");
    }
    return form_begin(call, SM_COMMAND_ACL_BOOTSTRAP, acl_form_first_token, response);
}

static void say_refused(const struct api_call *call, const struct sm_result *result,
                        struct http_response *response)
{
    if (result->reason == SM_STALE_INDEX) {
        answer_text_begin(response, 403);
        rk_buf_append_text(&response->body,
                           "Permission denied: ACL bootstrap no longer allowed (reset index: ");
        rk_buf_append_u64(&response->body, result->modify_index);
        rk_buf_append_text(&response->body, ")");
    } else if (result->reason == SM_KEY_MISSING) {
        acl_say_missing(call, response);
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 500,
                    acl_table_of(call) == ACL_TOKENS
                        ? "Invalid Token: its AccessorID or SecretID is already in use"
                        : "Invalid Policy: A Policy with this Name already exists");
    } else {
        answer_text(response, 429, "ACL limit reached: at most 8192 tokens and 4096 policies");
    }
}

static void set_finish(struct api_call *call, const struct sm_result *result,
                       struct http_response *response)
{
    struct prepared *prepared = call->access->prepared;

    if (!result->accepted) {
        say_refused(call, result, response);
        return;
    }
    http_response_header_static(response, "Content-Type", "application/json");
    http_response_header_static(response, "Cache-Control", "no-store");
    rk_buf_append(&response->body, prepared->text, prepared->size);
    prepared->json.buf = &response->body;
    acl_item_end(&prepared->json,
                 prepared->create_index > 0 ? prepared->create_index : result->index,
                 result->index);
}

static enum api_action delete_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct acl_item item;

    (void)node;
    if (!acl_named_get(call, call->access->root, response, &item)) {
        return API_RESPOND;
    }
    if (rk_uuid_equal(&item.id, &acl_anonymous_id)) {
        return answer_text(response, 500, "Delete operation not permitted on the anonymous token");
    }
    if (rk_uuid_equal(&item.id, &acl_management_id)) {
        return answer_text(
            response, 500,
            "Delete operation not permitted on the builtin global-management policy");
    }
    return propose(call,
                   &(struct sm_command){.type = SM_COMMAND_ACL_DELETE,
                                        .acl = {.table = item.table, .id = item.id}},
                   0);
}

static void delete_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_bool(&json, result->accepted);
}

#define PARAMETERS_WRITE (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty))
#define CHANGE(method_, path_, rest_, verb)                                                  \
    {                                                                                        \
        .method = (method_), .path = (path_), .needs = NEEDS(ACL, WRITE), .is_of_acl = true, \
        .rest = (rest_), .rest_is_name = true, .parameters = PARAMETERS_WRITE,               \
        .begin = verb##_begin, .finish_write = verb##_finish                                 \
    }

const struct api_route acl_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/acl/bootstrap",
     .needs = NEEDS_NOTHING,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE | PARAMETER(insecure_peers),
     .begin = bootstrap_begin,
     .finish_write = set_finish},
    CHANGE(HTTP_PUT, "/v1/acl/token", NULL, set),
    CHANGE(HTTP_PUT, "/v1/acl/token/", "accessor", set),
    CHANGE(HTTP_DELETE, "/v1/acl/token/", "accessor", delete),
    CHANGE(HTTP_PUT, "/v1/acl/policy", NULL, set),
    CHANGE(HTTP_PUT, "/v1/acl/policy/", "policy", set),
    CHANGE(HTTP_DELETE, "/v1/acl/policy/", "policy", delete),
    {.path = NULL},
};
