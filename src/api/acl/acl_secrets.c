#include "api/acl/acl_secrets.h"

#include "acl/secret.h"
#include "api/answer.h"
#include "api/extra.h"
#include "api/propose.h"
#include "api/warning.h"

bool acl_may_read_secrets(const struct api_access *access)
{
    return access != NULL &&
           acl_allows(&access->token.rights, ACL_ACL, rk_bytes_of(NULL), ACL_WRITE);
}

static bool readable_find(const struct omap_node *rows, struct rk_bytes digest,
                          struct acl_item *ret)
{
    return acl_keeps_secrets(rows) && acl_find(rows, ACL_TOKENS, digest, ret) &&
           ret->fields[ACL_TOKEN_SECRET].size > 0;
}

struct rk_bytes acl_secret_shown(const struct omap_node *rows, bool may_read,
                                 struct rk_bytes digest)
{
    struct acl_item token;

    return may_read && readable_find(rows, digest, &token) ? token.fields[ACL_TOKEN_SECRET]
                                                           : rk_bytes_of(ACL_HIDDEN);
}

void acl_secret_warn(struct api_call *call, const struct omap_node *rows, struct rk_bytes digest)
{
    struct acl_item token;

    if (!acl_may_read_secrets(call->access) || !readable_find(rows, digest, &token)) {
        warning_add(call, ACL_HIDDEN_WARNING);
    }
}

enum api_action acl_config_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    struct rk_json_value body;

    (void)node;
    if (!extra_body_take(call, response, &body)) {
        return API_RESPOND;
    }
    const struct rk_json_value value = record_pick(&body, "ReadableSecrets", NULL);
    if (value.kind != RK_JSON_BOOL) {
        (void)record_fault(response, "ReadableSecrets", "must be true or false");
        return API_RESPOND;
    }
    const struct sm_command command = {.type = SM_COMMAND_ACL_CONFIG,
                                       .acl_keeps_secrets = *value.text.data == 't'};
    return propose(call, &command, 0);
}

void acl_config_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams)
{
    struct rk_json json;

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_bool(&json, "ReadableSecrets", acl_keeps_secrets(root->registry.rows));
    rk_json_object_end(&json);
    answer_read_headers(response, node, root->acl_index);
}
