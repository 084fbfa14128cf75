/* PUT /v1/acl/machine binds the token of an invitation to the name of its machine, which the inviter does not know.
 *
 * The token trades PROXY_UNNAMED_POLICY for an ordinary policy with rules for that name. This takes two log entries, and a
 * request makes one, so the caller repeats its request until the status is 200.
 *
 * /v1/acl/invitation settles a token with PROXY_UNUSED_POLICY, which no machine holds yet. PUT accepts it by removing that policy,
 * as a claim does. DELETE discards it, unless it has changed in the meantime, so only one of the two can succeed. */
#include <stdio.h>

#include "api/acl/api_acl.h"
#include "api/answer.h"
#include "api/catalog/machine.h"
#include "api/error.h"
#include "api/extra.h"
#include "api/propose.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/net/origin.h"
#include "registry/mark.h"

struct claim {
    struct acl_form form; /* of the policy */
    struct caller caller;
    struct host unnamed; /* the caller's host without a name */
    const char *name;
};

/* A machine that is invited again keeps its name at any address. */
static bool had_name(const struct claim *claim)
{
    const struct api_call *call = claim->form.call;
    const struct rk_json_value value = record_pick(&claim->form.body, "PreviousToken", NULL);
    const struct omap_node *rows = call->root->registry.rows;
    char secret[ACL_WORD_SIZE];
    uint8_t digest[ACL_DIGEST_SIZE];
    struct acl_rights rights;
    struct acl_item token;

    call->access->guard->sha256(rk_bytes_of(acl_word_of(&value, secret)), digest);
    return acl_find(rows, ACL_TOKENS, (struct rk_bytes){digest, sizeof(digest)}, &token) &&
           acl_token_is_valid(rows, &token, rk_wall_ms()) &&
           acl_rights_of(rows, token.id, false, &rights) &&
           acl_allows(&rights, ACL_NODE, rk_bytes_of(claim->name), ACL_WRITE) &&
           acl_allows(&rights, ACL_SESSION, rk_bytes_of(claim->name), ACL_WRITE);
}

static bool is_member(const struct claim *claim, const char *name)
{
    for (uint32_t i = 0; i < claim->caller.node->members_count; i++) {
        if (rk_host_equal(rk_bytes_of(claim->caller.node->members[i].name), rk_bytes_of(name))) {
            return true;
        }
    }
    return false;
}

/* An instance without a check would pass again as soon as another machine had the name of its host. */
static bool is_reusable(const struct sm_root *root, struct rk_bytes name)
{
    struct registry_walk instances;
    struct registry_walk checks;
    struct registry_item check;

    registry_walk_all(&instances, &root->registry, REGISTRY_SERVICE, name);
    for (struct registry_item instance; registry_walk_next(&instances, &instance);) {
        registry_walk_checks(&checks, &root->registry, name, instance.id);
        if (!registry_walk_next(&checks, &check)) {
            return false;
        }
    }
    return !machine_has_proxy(root, name) &&
           registry_host_check_get(&root->registry, name, &check) &&
           (registry_check_status(&check) == REGISTRY_CRITICAL ||
            registry_is_all_dead(&root->registry, name));
}

static bool is_free(const struct claim *claim)
{
    const struct sm_root *root = claim->form.call->root;
    uint8_t ip[RK_IP_SIZE];
    struct registry_walk walk;
    struct registry_item item;

    if (is_member(claim, claim->name)) {
        return strcmp(claim->name, claim->unnamed.name) == 0;
    }
    if (rk_ip_parse(claim->name, strlen(claim->name), ip)) {
        return strcmp(claim->name, claim->caller.address) == 0;
    }
    registry_walk_all(&walk, &root->registry, REGISTRY_NODE, REGISTRY_BYTES(""));
    while (registry_walk_next(&walk, &item)) {
        if (rk_host_equal(item.node, rk_bytes_of(claim->name)) && !is_reusable(root, item.node) &&
            !rk_bytes_equal_text(registry_text(&item.record, REGISTRY_NODE_ADDRESS),
                                 claim->caller.address)) {
            return false;
        }
    }
    return true;
}

static void policy_fill(struct claim *claim)
{
    static const char rule[] = "%s \"%s\" { policy = \"write\" }\n";
    const struct sm_root *root = claim->form.call->root;
    const struct rk_bytes unnamed = host_name(&claim->unnamed);
    struct rk_buf *fields = claim->form.fields;
    struct rk_buf *text = &fields[ACL_POLICY_TEXT];
    char apart[RK_NODE_NAME_SIZE_MAX + 1];
    struct registry_item item;

    host_name_apart(claim->name, apart);
    rk_buf_printf(text, rule, "node", claim->name);
    rk_buf_printf(text, rule, "session", is_member(claim, claim->name) ? apart : claim->name);
    /* Maintenance of the machine includes its earlier registrations. */
    if (!rk_bytes_equal_text(unnamed, claim->name) && !machine_has_proxy(root, unnamed) &&
        registry_get(&root->registry, REGISTRY_NODE, unnamed, REGISTRY_BYTES(""), &item)) {
        rk_buf_printf(text, rule, "node", claim->unnamed.name);
    }
    rk_buf_printf(&fields[ACL_HANDLE], PROXY_MACHINE_POLICY "%.*s-%08x",
                  (int)strcspn(claim->name, ".:"), claim->name,
                  rk_crc32c(0, text->data, text->size));
    rk_buf_printf(&fields[ACL_DESCRIPTION], "Lets a proxy stand for %s", claim->name);
}

/* With a machine's `policy`, also exchanges PROXY_UNNAMED_POLICY for it. */
static enum api_action token_accept(struct api_call *call, struct acl_item token,
                                    const struct acl_item *policy)
{
    struct rk_bytes rest = token.fields[ACL_POLICY_LINKS];
    struct rk_uuid links[ACL_LINKS_MAX];
    uint32_t count = 0;

    if (policy != NULL) {
        links[count++] = policy->id;
    }
    for (struct acl_item old;
         acl_link_next(call->root->registry.rows, ACL_POLICIES, &rest, &old);) {
        const struct rk_bytes name = old.fields[ACL_HANDLE];
        if (!rk_bytes_equal_text(name, PROXY_UNUSED_POLICY) &&
            (policy == NULL || (!rk_bytes_equal_text(name, PROXY_UNNAMED_POLICY) &&
                                !rk_uuid_equal(&old.id, &policy->id)))) {
            links[count++] = old.id;
        }
    }
    token.fields[ACL_POLICY_LINKS] =
        (struct rk_bytes){(const uint8_t *)links, count * RK_UUID_SIZE};
    return acl_propose_unguarded(call, &token);
}

/* Finds the caller's token, if it has the policy `name`. */
static bool token_find(const struct api_call *call, const char *name, struct acl_item *ret)
{
    const struct omap_node *rows = call->root->registry.rows;
    struct acl_item policy;

    return call->access->secret != NULL &&
           acl_get(rows, ACL_TOKENS, call->access->token.rights.accessor, ret) &&
           acl_find(rows, ACL_POLICIES, rk_bytes_of(name), &policy) &&
           acl_links_have(ret->fields[ACL_POLICY_LINKS], &policy.id);
}

static enum api_action grant(struct claim *claim, const struct acl_item *token)
{
    struct acl_form *form = &claim->form;
    const struct omap_node *rows = form->call->root->registry.rows;
    struct acl_item policy;

    policy_fill(claim);
    if (acl_find(rows, ACL_POLICIES, rk_buf_bytes(&form->fields[ACL_HANDLE]), &policy)) {
        return rk_bytes_equal(policy.fields[ACL_POLICY_TEXT],
                              rk_buf_bytes(&form->fields[ACL_POLICY_TEXT]))
                   ? token_accept(form->call, *token, &policy)
                   : answer_text(form->response, HTTP_STATUS_FORBIDDEN,
                                 "This machine's policy has been changed; rename or delete it");
    }
    form->item.id = token->id; /* so a token creates at most one */
    if (acl_get(rows, ACL_POLICIES, token->id, &policy)) {
        return answer_text(form->response, HTTP_STATUS_FORBIDDEN,
                           "The token has begun to claim another name; use a new invitation");
    }
    if (acl_count(rows, ACL_POLICIES) >= PROXY_POLICIES_MAX) {
        return answer_text(form->response, HTTP_STATUS_FORBIDDEN,
                           "Too many policies; delete the raftkv-machine ones of former machines");
    }
    if (!acl_form_compile_policy(form)) {
        return API_RESPOND;
    }
    acl_form_seal(form);
    return acl_propose_unguarded(form->call, &form->item);
}

static enum api_action claim_run(struct claim *claim)
{
    struct api_call *call = claim->form.call;
    struct http_response *response = claim->form.response;
    const struct acl_rights *rights = &call->access->token.rights;
    struct acl_item token;
    struct rk_json json;
    const bool may_claim = token_find(call, PROXY_UNNAMED_POLICY, &token);

    if (!proxy_name_is_valid(claim->name)) {
        return answer_text(response, HTTP_STATUS_BAD_REQUEST, "Node must have " PROXY_NAME_RULE);
    }
    if (!may_claim && !acl_allows(rights, ACL_NODE, rk_bytes_of(claim->name), ACL_WRITE)) {
        (void)acl_refuse(rights, ACL_NODE, rk_bytes_of(claim->name), ACL_WRITE, &call->access->why);
        return API_RESPOND;
    }
    if ((!had_name(claim) || is_member(claim, claim->name)) && !is_free(claim)) {
        return answer_text(response, HTTP_STATUS_CONFLICT, "Another machine has this name");
    }
    if (may_claim) {
        return grant(claim, &token);
    }
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "Node", claim->name);
    /* `cluster invite` of 0.9.0 creates no policy without this confirmation. */
    if (record_pick(&claim->form.body, "HostPrefixes", NULL).kind == RK_JSON_BOOL) {
        rk_json_member_bool(&json, "HostPrefixes", true);
    }
    rk_json_object_end(&json);
    return API_RESPOND;
}

static enum api_action claim_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    struct claim claim = {.name = NULL};
    enum api_action action = API_RESPOND;
    char name[ACL_WORD_SIZE];

    host_caller_of(call, node, &claim.caller);
    host_named(&claim.caller, NULL, &claim.unnamed);
    acl_form_init(&claim.form, call, ACL_POLICIES, response);
    if (acl_form_body(&claim.form)) {
        const struct rk_json_value value = record_pick(&claim.form.body, "Node", NULL);
        claim.name = acl_value_is_empty(&value) ? claim.caller.address : acl_word_of(&value, name);
        action = claim_run(&claim);
    }
    acl_form_done(&claim.form);
    return action;
}

/* A step that lost a race is decided anew by the next request. */
static void claim_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    (void)call;
    (void)result;
    answer_text(response, PROXY_CLAIM_CONTINUES, "Repeat the request");
}

static enum api_action invitation_begin(struct api_call *call, const struct node_view *node,
                                        struct http_response *response)
{
    struct acl_item token;
    const bool is_unused = token_find(call, PROXY_UNUSED_POLICY, &token);

    (void)node;
    if (call->route->method == HTTP_PUT) {
        return is_unused ? token_accept(call, token, NULL) : API_RESPOND;
    }
    if (!is_unused) {
        return answer_text(response, HTTP_STATUS_CONFLICT, "A machine may hold this token");
    }
    const struct sm_command command = {
        .type = SM_COMMAND_ACL_REMOVE,
        .acl = {.table = ACL_TOKENS, .id = token.id, .index = token.modify_index}};
    return propose(call, &command, 0);
}

static void invitation_finish(struct api_call *call, const struct sm_result *result,
                              struct http_response *response)
{
    (void)call;
    if (!result->accepted) {
        answer_text(response, HTTP_STATUS_CONFLICT, "Another machine has used this invitation");
    }
}

#define INVITATION(method_)          \
    {.method = (method_),            \
     .path = "/v1/acl/invitation",   \
     .needs = NEEDS_ANY_TOKEN,       \
     .body_limit = BODY_IGNORED,     \
     .is_of_acl = true,              \
     .parameters = PARAMETERS_LOCAL, \
     .begin = invitation_begin,      \
     .finish_write = invitation_finish}

const struct api_route acl_machine_routes[] = {
    INVITATION(HTTP_PUT),
    INVITATION(HTTP_DELETE),
    {.method = HTTP_PUT,
     .path = "/v1/acl/machine",
     .needs = NEEDS_TO_WRITE(NODE),
     .is_of_acl = true,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = claim_begin,
     .finish_write = claim_finish},
    {.path = NULL},
};
