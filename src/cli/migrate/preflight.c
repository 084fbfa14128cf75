#include "cli/migrate/preflight.h"

#include <string.h>

#include "base/net/http_status.h"
#include "cli/migrate/inventory.h"
#include "cli/reply.h"

/* Returns false if the node does not respond. `ret` is empty if the node is not a RaftKV node. */
static bool cluster_id_fetch(struct endpoint *endpoint, uint32_t node, char ret[CLUSTER_ID_SIZE])
{
    json_t *status = endpoint_get_status(endpoint, endpoint->nodes.urls[node]);

    reply_take_text(status, "cluster_id", ret, CLUSTER_ID_SIZE);
    json_decref(status);
    return endpoint->response.status == HTTP_STATUS_OK ||
           endpoint->response.status == HTTP_STATUS_NOT_FOUND ||
           endpoint->response.status == HTTP_STATUS_FORBIDDEN;
}

static bool same_cluster_fail(struct report *report)
{
    return report_error(report, "the source and the target are the same cluster: --from names "
                                "Consul, and --addr or RAFTKV_ADDR names RaftKV");
}

static bool target_identify(struct endpoint *target, char ret[CLUSTER_ID_SIZE])
{
    char id[CLUSTER_ID_SIZE];

    ret[0] = '\0';
    for (uint32_t i = 0; i < target->nodes.count; i++) {
        if (!cluster_id_fetch(target, i, id)) {
            continue;
        }
        if (id[0] == '\0') {
            return report_error(target->report,
                                "the target %s is not a member of a RaftKV cluster: name one with "
                                "--addr or RAFTKV_ADDR",
                                target->nodes.urls[i]);
        }
        if (ret[0] != '\0' && strcmp(ret, id) != 0) {
            return report_error(target->report, "the target's addresses belong to two clusters");
        }
        memcpy(ret, id, CLUSTER_ID_SIZE);
    }
    return ret[0] != '\0';
}

bool preflight_check_clusters(struct endpoint *source, struct endpoint *target,
                              char ret_target_id[CLUSTER_ID_SIZE])
{
    char source_id[CLUSTER_ID_SIZE];
    bool has_source = source->nodes.count == 0;

    for (uint32_t i = 0; i < source->nodes.count; i++) {
        for (uint32_t j = 0; j < target->nodes.count; j++) {
            if (strcmp(source->nodes.urls[i], target->nodes.urls[j]) == 0) {
                return same_cluster_fail(target->report);
            }
        }
    }
    if (!target_identify(target, ret_target_id)) {
        return false;
    }
    for (uint32_t i = 0; i < source->nodes.count; i++) {
        has_source = cluster_id_fetch(source, i, source_id) || has_source;
        if (strcmp(source_id, ret_target_id) == 0) {
            return same_cluster_fail(target->report);
        }
    }
    return has_source;
}

/* Adds the policy links of the token's roles to `links`. */
static bool role_links_collect(struct endpoint *source, const json_t *token, json_t *links)
{
    const json_t *roles = json_object_get(token, "Roles");

    for (size_t i = 0; i < json_array_size(roles); i++) {
        json_t *role =
            endpoint_get(source, "/v1/acl/role/", reply_text(json_array_get(roles, i), "ID"));
        if (role == NULL) {
            return false;
        }
        (void)json_array_extend(links, json_object_get(role, "Policies"));
        json_decref(role);
    }
    return true;
}

static bool links_have_management(const json_t *links)
{
    for (size_t i = 0; i < json_array_size(links); i++) {
        if (strcmp(reply_text(json_array_get(links, i), "ID"), MANAGEMENT_POLICY_ID) == 0) {
            return true;
        }
    }
    return false;
}

/* A deny rule takes precedence over global-management. Any mention of the word counts, to be safe. */
static bool links_check_no_denial(struct endpoint *source, const json_t *links)
{
    bool is_good = true;

    for (size_t i = 0; is_good && i < json_array_size(links); i++) {
        const char *id = reply_text(json_array_get(links, i), "ID");
        if (strcmp(id, MANAGEMENT_POLICY_ID) == 0) {
            continue;
        }
        json_t *policy = endpoint_get(source, "/v1/acl/policy/", id);
        is_good = policy != NULL &&
                  (strcasestr(reply_text(policy, "Rules"), "deny") == NULL ||
                   report_error(source->report,
                                "the policy %s of the source's token may hide data with a deny "
                                "rule: use a token that has only global-management",
                                reply_text(policy, "Name")));
        json_decref(policy);
    }
    return is_good;
}

/* A server announces that it has no ACLs with the gossip tag acls=0. */
static bool servers_lack_acls(const json_t *members)
{
    bool has_server = false;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *tags = json_object_get(json_array_get(members, i), "Tags");
        if (strcmp(reply_text(tags, "role"), "consul") == 0) {
            if (strcmp(reply_text(tags, "acls"), "0") != 0) {
                return false;
            }
            has_server = true;
        }
    }
    return has_server;
}

/* A client agent reports only its own setting. Its servers may still enforce ACLs, and then return protected keys or
 * silently omit them, depending on the token. */
static bool disabled_acls_confirm(struct endpoint *source)
{
    json_t *agent = endpoint_get(source, "/v1/agent/self", "");

    if (agent == NULL) {
        return false;
    }
    const bool is_client =
        json_is_false(json_object_get(json_object_get(agent, "Config"), "Server"));
    json_decref(agent);
    if (!is_client) {
        return true;
    }
    json_t *members = endpoint_get(source, "/v1/agent/members", "");
    const bool is_confirmed = servers_lack_acls(members);
    json_decref(members);
    return is_confirmed ||
           report_error(source->report, "the source is a client agent without ACLs, but its "
                                        "servers may have ACLs: name a Consul server in --from");
}

bool preflight_check_source_token(struct endpoint *source)
{
    json_t *token = endpoint_get(source, "/v1/acl/token/self", "");

    if (token == NULL && endpoint_has_acls_disabled(source)) {
        return disabled_acls_confirm(source);
    }
    if (token == NULL && source->response.status != HTTP_STATUS_FORBIDDEN) {
        return false;
    }
    json_t *links = json_array();
    (void)json_array_extend(links, json_object_get(token, "Policies"));
    bool is_good = role_links_collect(source, token, links);
    if (is_good && !links_have_management(links)) {
        is_good = report_error(source->report,
                               "%s, so ACLs may hide data: give a token with the policy "
                               "global-management in --from-token-file or CONSUL_HTTP_TOKEN",
                               source->credentials.token[0] == '\0' ? "the source got no token"
                               : token == NULL ? "the source does not know the token"
                                               : "the source's token is not a management token");
    }
    is_good = is_good && links_check_no_denial(source, links);
    json_decref(links);
    json_decref(token);
    return is_good;
}
