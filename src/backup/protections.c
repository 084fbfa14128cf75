#include "backup/protections.h"

#include <stdio.h>

#include "acl/secret_prefixes.h"
#include "acl/store.h"
#include "base/crc32c.h"
#include "base/heap.h"
#include "statemachine/apps/record.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/quotas.h"
#include "statemachine/schemas.h"
#include "statemachine/versions/versions.h"

enum { TEXT_SIZE_MAX = OMAP_KEY_SIZE_MAX, LOSSES_LISTED_MAX = 20 };

enum kind {
    SECRET_PREFIX,
    SCHEMA,
    QUOTA,
    HISTORY,
    HISTORY_EXCLUSION,
    ROLLOUT_POLICY,
    APP_SCHEMA,
    HOLD,
    LAYER_GUARD,
    READABLE_SECRETS,
    POLICY, /* from here on, ACL objects */
    ROLE,
    AUTH_METHOD,
    BINDING_RULE,
    TOKEN,
    INSTANCE, /* these two protect nothing, but their loss is reported */
    LOCK,
    KINDS_COUNT
};

/* The parts of a sentence around the name. NULL: that change takes no protection away. Removing a policy, a role or a
 * binding rule can, because they may deny access. */
static const struct {
    const char *subject;
    const char *removed;
    const char *replaced;
    const char *added;
} wordings[KINDS_COUNT] = {
    [SECRET_PREFIX] = {"the secret prefix ", "was removed", NULL, NULL},
    [SCHEMA] = {"the schema of ", "was removed", "was replaced", NULL},
    [QUOTA] = {"the quota of ", "was removed", "was replaced", NULL},
    [HISTORY] = {"the key history", "was disabled", NULL, NULL},
    [HISTORY_EXCLUSION] = {"the history's exclusion of ", "was removed", NULL, NULL},
    [ROLLOUT_POLICY] = {"the rollout policy of app ", "was removed", "was replaced", NULL},
    [APP_SCHEMA] = {"the schema of app ", "was removed", "was replaced", NULL},
    [HOLD] = {"the hold on settings of app ", "was removed", "was replaced", NULL},
    [LAYER_GUARD] = {"the guard of layer ", "was removed", NULL, NULL},
    [READABLE_SECRETS] = {"ReadableSecrets", NULL, NULL, "was turned on"},
    [POLICY] = {"the ACL policy ", "was removed", "was replaced", "was added"},
    [ROLE] = {"the role ", "was removed", "was replaced", "was added"},
    [AUTH_METHOD] = {"the auth method ", NULL, "was replaced", "was added"},
    [BINDING_RULE] = {"the binding rule ", "was removed", "was replaced", "was added"},
    [TOKEN] = {"the token with accessor ", NULL, "has other permissions", "has become valid"},
    [INSTANCE] = {"the instance ", NULL, NULL, NULL},
    [LOCK] = {"the held lock ", NULL, NULL, NULL},
};

struct protections {
    struct omap_heap heap;
    struct omap maps[KINDS_COUNT]; /* by name; the flags are a checksum of the contents */
    bool has_acls;
};

/* --- listing --- */

static uint32_t checksum_add(uint32_t checksum, struct rk_bytes bytes)
{
    checksum = rk_crc32c(checksum, &bytes.size, sizeof(bytes.size));
    return bytes.size > 0 ? rk_crc32c(checksum, bytes.data, bytes.size) : checksum;
}

static void add(struct protections *list, enum kind kind, struct rk_bytes name, uint32_t checksum)
{
    omap_put(&list->maps[kind], &(struct omap_entry){.key = name, .flags = checksum});
}

static void settings_add(struct protections *list, const struct sm_root *root)
{
    const struct rk_bytes unnamed = {(const uint8_t *)"", 0};
    const struct rk_bytes secrets = secret_prefixes_get(root->registry.rows).rules;
    struct rk_bytes excludes = sm_versions_config(root).excludes;
    struct sm_schema schema = {.prefix = unnamed};
    struct sm_quota quota = {.prefix = unnamed};
    struct rk_bytes prefix;

    for (uint32_t i = 0; i < acl_rules_count(secrets); i++) {
        add(list, SECRET_PREFIX, acl_rule_at(secrets, i).name, 0);
    }
    while (sm_schema_next(root, schema.prefix, &schema)) {
        add(list, SCHEMA, schema.prefix, checksum_add(schema.format, schema.text));
    }
    while (sm_quota_next(root->registry.rows, &quota)) {
        const uint64_t limits[] = {quota.max_size, quota.max_keys};
        add(list, QUOTA, quota.prefix, rk_crc32c(0, limits, sizeof(limits)));
    }
    if (root->versions.state.is_enabled) {
        add(list, HISTORY, unnamed, 0);
    }
    while (sm_versions_exclude_next(&excludes, &prefix)) {
        add(list, HISTORY_EXCLUSION, prefix, 0);
    }
    if (acl_keeps_secrets(root->registry.rows)) {
        add(list, READABLE_SECRETS, unnamed, 0);
    }
}

static void app_add(struct protections *list, const struct sm_root *root, const struct sm_app *app)
{
    const struct sm_app_definition *definition = &app->definition;
    const struct sm_rollout rollout = sm_rollout_get(root, definition->name);
    struct rk_buf text;

    rk_buf_init(&text, TEXT_SIZE_MAX);
    if (sm_app_has_policy(definition) || definition->after.size > 0) {
        sm_app_policy_write(&text, &definition->policy);
        rk_buf_append(&text, definition->after.data, definition->after.size);
        add(list, ROLLOUT_POLICY, definition->name, checksum_add(0, rk_buf_bytes(&text)));
    }
    if (definition->schema.size > 0) {
        add(list, APP_SCHEMA, definition->name, checksum_add(0, definition->schema));
    }
    if (app->hold.has_held || sm_rollout_holds_back(&rollout, app)) {
        add(list, HOLD, definition->name,
            checksum_add((uint32_t)app->unpromoted_number, app->hold.record));
    }
    for (uint32_t i = 0; i < definition->layers.count; i++) {
        const struct sm_app_layer *layer = &definition->layers.items[i];
        if (layer->is_guarded) {
            rk_buf_reset(&text);
            rk_buf_append(&text, layer->name.data, layer->name.size);
            rk_buf_append_text(&text, " in app ");
            rk_buf_append(&text, definition->name.data, definition->name.size);
            add(list, LAYER_GUARD, rk_buf_bytes(&text), 0);
        }
    }
    rk_buf_done(&text);
}

static bool affects_access(enum acl_table table, enum acl_field field)
{
    return field != ACL_DESCRIPTION && (table != ACL_TOKENS || field != ACL_TOKEN_CREATED) &&
           (table != ACL_POLICIES || field != ACL_POLICY_HASH) &&
           (table != ACL_METHODS || field != ACL_METHOD_STATE_KEY);
}

static void acl_table_add(struct protections *list, enum kind kind, const struct omap_node *rows,
                          enum acl_table table, uint64_t wall_ms)
{
    const bool has_names = table != ACL_TOKENS && table != ACL_BINDING_RULES;
    struct acl_item item = {.table = table};
    char id[RK_UUID_TEXT_SIZE];

    while (acl_next(rows, table, item.id, &item)) {
        if (table == ACL_TOKENS && !acl_token_is_valid(rows, &item, wall_ms)) {
            continue;
        }
        rk_uuid_format(&item.id, id);
        const struct rk_bytes id_text = rk_bytes_of(id);
        uint32_t checksum = checksum_add(0, id_text); /* links refer to it */
        for (enum acl_field field = ACL_HANDLE; field < ACL_FIELDS_COUNT; field++) {
            if (affects_access(table, field)) {
                checksum = checksum_add(checksum, item.fields[field]);
            }
        }
        add(list, kind, has_names ? item.fields[ACL_HANDLE] : id_text, checksum);
    }
}

static void clients_add(struct protections *list, const struct sm_root *root)
{
    struct sm_held_lock lock = {.acquire_index = 0};
    struct rk_bytes service = {.size = 0};
    struct registry_walk walk;
    struct registry_item item;
    char name[TEXT_SIZE_MAX];

    while (sm_lock_next(root, lock.key, &lock)) {
        add(list, LOCK, lock.key, rk_crc32c(0, lock.session.bytes, RK_UUID_SIZE));
    }
    while (registry_service_next(&root->registry, service, &service)) {
        registry_walk_service(&walk, &root->registry, service);
        while (registry_walk_next(&walk, &item)) {
            (void)snprintf(name, sizeof(name), "%.*s on %.*s", (int)item.id.size,
                           (const char *)item.id.data, (int)item.node.size,
                           (const char *)item.node.data);
            add(list, INSTANCE, rk_bytes_of(name), 0);
        }
    }
}

struct protections *protections_new(const struct sm_root *root, uint64_t wall_ms)
{
    struct protections *list = rk_heap_zalloc(1, sizeof(*list));
    const struct omap_node *rows = root->registry.rows;
    struct sm_app app = {.create_index = 0};

    omap_heap_init(&list->heap, 1);
    for (enum kind kind = 0; kind < KINDS_COUNT; kind++) {
        omap_init(&list->maps[kind], &list->heap);
    }
    settings_add(list, root);
    clients_add(list, root);
    while (sm_app_next(root, app.definition.name, &app)) {
        app_add(list, root, &app);
    }
    list->has_acls = root->acl_index > 0;
    acl_table_add(list, POLICY, rows, ACL_POLICIES, wall_ms);
    acl_table_add(list, ROLE, rows, ACL_ROLES, wall_ms);
    acl_table_add(list, AUTH_METHOD, rows, ACL_METHODS, wall_ms);
    acl_table_add(list, BINDING_RULE, rows, ACL_BINDING_RULES, wall_ms);
    acl_table_add(list, TOKEN, rows, ACL_TOKENS, wall_ms);
    return list;
}

void protections_free(struct protections *list)
{
    if (list == NULL) {
        return;
    }
    for (enum kind kind = 0; kind < KINDS_COUNT; kind++) {
        omap_clear(&list->maps[kind]);
    }
    omap_heap_done(&list->heap);
    rk_heap_free(list);
}

/* --- comparing --- */

struct reporter {
    void (*report)(void *context, const char *sentence);
    void *context;
    const char *subject;
    uint64_t listed_max;
};

/* Reports the entries of `map` that `other` lacks, and those that differ there. Either predicate may be NULL. */
static void differences_report(const struct reporter *reporter, const struct omap_node *map,
                               const struct omap_node *other, const char *if_missing,
                               const char *if_different)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    char sentence[TEXT_SIZE_MAX];
    struct omap_entry entry;
    struct omap_entry counterpart;
    uint64_t count = 0;

    for (struct omap_place at = omap_first_after(map, start); at.item != NULL;
         at = omap_next(map, at)) {
        omap_item_read(at.item, &entry);
        const struct omap_item *found = omap_find(other, entry.key);
        const char *predicate = if_missing;
        if (found != NULL) {
            omap_item_read(found, &counterpart);
            predicate = counterpart.flags != entry.flags ? if_different : NULL;
        }
        if (predicate != NULL && count++ < reporter->listed_max) {
            (void)snprintf(sentence, sizeof(sentence), "%s%.*s %s", reporter->subject,
                           (int)entry.key.size, (const char *)entry.key.data, predicate);
            reporter->report(reporter->context, sentence);
        }
    }
    if (count > reporter->listed_max) {
        (void)snprintf(sentence, sizeof(sentence), "and %llu more",
                       (unsigned long long)(count - reporter->listed_max));
        reporter->report(reporter->context, sentence);
    }
}

void protections_compare(const struct protections *before, const struct protections *after,
                         void (*report)(void *context, const char *sentence), void *context)
{
    /* A cluster without ACL objects has revoked nothing. */
    const enum kind end = before->has_acls ? INSTANCE : POLICY;

    for (enum kind kind = 0; kind < end; kind++) {
        const struct reporter reporter = {report, context, wordings[kind].subject, UINT64_MAX};
        const struct omap_node *former = before->maps[kind].root;
        const struct omap_node *current = after->maps[kind].root;
        differences_report(&reporter, former, current, wordings[kind].removed,
                           wordings[kind].replaced);
        differences_report(&reporter, current, former, wordings[kind].added, NULL);
    }
}

void protections_list_losses(const struct protections *before, const struct protections *after,
                             void (*report)(void *context, const char *sentence), void *context)
{
    for (enum kind kind = TOKEN; kind <= LOCK; kind++) {
        const struct reporter reporter = {report, context, wordings[kind].subject,
                                          LOSSES_LISTED_MAX};
        differences_report(&reporter, before->maps[kind].root, after->maps[kind].root,
                           "was removed", kind == LOCK ? "returned to an earlier holder" : NULL);
    }
}
