#include "api/secret_reads.h"

#include <string.h>

#include "acl/secret_prefixes.h"
#include "api/app_access.h"
#include "api/request.h"
#include "api/router.h"
#include "statemachine/access/subjects.h"
#include "statemachine/txn.h"

bool secret_reads_has_layer(const struct api_access *access, struct rk_bytes secrets,
                            struct rk_bytes layer)
{
    const bool has_any = sm_app_layer_is_folder(layer) ? secret_prefixes_overlap(secrets, layer)
                                                       : secret_prefixes_match(secrets, layer) > 0;

    return has_any && app_access_reads_layer(access, layer);
}

static bool layers_have_any(const struct api_access *access, struct rk_bytes secrets,
                            const struct sm_app_layers *layers)
{
    for (uint32_t i = 0; i < layers->count; i++) {
        if (secret_reads_has_layer(access, secrets, layers->items[i].name)) {
            return true;
        }
    }
    return false;
}

/* Considers only the layers that `access` may read, or all if it is NULL. */
static bool app_has_any(const struct api_access *access, const struct sm_root *root,
                        const struct sm_app_definition *app)
{
    const struct rk_bytes secrets = secret_prefixes_get(root->registry.rows).rules;
    struct sm_app_version version = {.number = UINT64_MAX};
    bool has_any = layers_have_any(access, secrets, &app->layers);

    while (!has_any && secrets.size > 0 &&
           sm_app_version_before(root, app->name, version.number, &version)) {
        has_any = layers_have_any(access, secrets, &version.layers);
    }
    return has_any;
}

bool secret_reads_app_has_any(const struct sm_root *root, const struct sm_app_definition *app)
{
    return app_has_any(NULL, root, app);
}

struct finder {
    const struct api_access *access;
    struct rk_bytes secrets;
    struct rk_buf *texts;
};

static void key_find(const struct finder *finder, struct rk_bytes key)
{
    if (secret_prefixes_match(finder->secrets, key) > 0) {
        sm_audit(finder->texts, "key", key);
    }
}

static void prefix_add(const struct finder *finder, struct rk_bytes prefix)
{
    if (access_shows_below(finder->access, prefix)) {
        sm_audit(finder->texts, "prefix", prefix);
    }
}

static void prefix_find(const struct finder *finder, struct rk_bytes prefix)
{
    if (secret_prefixes_match(finder->secrets, prefix) > 0) {
        prefix_add(finder, prefix);
        return;
    }
    for (uint32_t i = 0; i < acl_rules_count(finder->secrets); i++) {
        const struct rk_bytes secret = acl_rule_at(finder->secrets, i).name;
        if (rk_bytes_has_prefix(secret, prefix)) {
            prefix_add(finder, secret);
        }
    }
}

static void operations_find(const struct finder *finder, struct rk_bytes ops)
{
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        if (op.verb == SM_KV_GET_TREE) {
            prefix_find(finder, op.key);
        } else if (op.verb == SM_KV_GET || op.verb == SM_KV_GET_OR_EMPTY) {
            key_find(finder, op.key);
        }
    }
}

static bool path_is(const struct api_call *call, const char *path)
{
    return strcmp(call->route->path, path) == 0;
}

/* The variant of a heartbeat's response is the number of the version in it. */
static bool returns_document(const struct api_call *call)
{
    return path_is(call, "/v1/app/") || (call->route->is_heartbeat && call->variant != 0);
}

void secret_reads_of_read(const struct api_call *call, const struct sm_root *root,
                          struct rk_buf *texts)
{
    const struct finder finder = {call->access, secret_prefixes_get(root->registry.rows).rules,
                                  texts};
    const struct rk_bytes name = request_key(call);
    struct sm_command command;
    struct sm_app app;

    if (finder.secrets.size == 0) {
        return;
    }
    if (path_is(call, "/v1/kv/") && !call->parameters.keys) {
        (call->parameters.recurse ? prefix_find : key_find)(&finder, name);
    } else if (path_is(call, "/v1/watch/")) {
        prefix_find(&finder, name);
    } else if (path_is(call, "/v1/txn") &&
               sm_command_decode(rk_buf_bytes(&call->frame), &command) == RK_OK) {
        operations_find(&finder, command.txn.ops);
    } else if (returns_document(call) && sm_app_get(root, name, &app) &&
               app_has_any(call->parameters.partial ? call->access : NULL, root, &app.definition)) {
        sm_audit(texts, "app", name);
    }
}

void secret_reads_of_write(const struct api_call *call, const struct sm_result *result,
                           const struct sm_root *root, struct rk_buf *texts)
{
    struct rk_bytes rest = rk_buf_bytes(&result->body);
    struct sm_kv_entry entry;
    bool has_value = false;

    if (result->reason != SM_DONE || !path_is(call, "/v1/txn")) {
        return;
    }
    const struct finder finder = {.secrets = secret_prefixes_get(root->registry.rows).rules,
                                  .texts = texts};
    for (struct rk_bytes from = rest; sm_txn_entry_next(&rest, &entry, &has_value); from = rest) {
        if (has_value && !sm_txn_next_is_registered(from)) {
            key_find(&finder, entry.key);
        }
    }
}
