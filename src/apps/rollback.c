#include "apps/rollback.h"

#include "acl/secret_prefixes.h"
#include "apps/compose.h"
#include "base/equal.h"

struct search {
    const struct sm_root *root;
    struct rk_bytes name;
    struct rk_bytes prefixes;
    struct app_content stable;
    struct app_content target;
    struct app_paths secrets; /* those that differ, each with a bool: whether it is kept */
};

static bool is_secret(const struct search *it, const struct app_content *content,
                      struct rk_bytes path)
{
    const struct app_path *found = app_paths_above(&content->sources, path);

    return found != NULL && app_source_is_secret(found->item, it->prefixes);
}

static bool only_secrets_differ(const struct search *it, const struct app_content *a,
                                const struct app_content *b)
{
    struct app_paths changed;
    bool are_secret = true;

    app_paths_compare(a->root, b->root, &changed);
    for (size_t i = 0; are_secret && i < changed.count; i++) {
        are_secret = is_secret(it, a, changed.at[i].path) || is_secret(it, b, changed.at[i].path);
    }
    app_paths_done(&changed);
    return are_secret;
}

bool app_rollback_is_of_secrets(const struct sm_root *root, const struct sm_app_version *a,
                                const struct sm_app_version *b)
{
    struct search it = {.prefixes = secret_prefixes_get(root->registry.rows).rules};
    struct app_paths changed;

    if (it.prefixes.size == 0) {
        return false;
    }
    app_content_open(a, &it.stable);
    app_content_open(b, &it.target);
    app_paths_compare(it.stable.root, it.target.root, &changed);
    const bool is_of_secrets =
        changed.count > 0 && only_secrets_differ(&it, &it.stable, &it.target);
    app_paths_done(&changed);
    app_content_close(&it.target);
    app_content_close(&it.stable);
    return is_of_secrets;
}

uint64_t app_rollback_skip_rotations(const struct sm_root *root, struct rk_bytes name,
                                     const struct sm_app_version *stable, uint64_t number)
{
    struct sm_app_version version;

    while (sm_app_version_get(root, name, number, &version) &&
           (rk_bytes_equal(stable->document, version.document) ||
            app_rollback_is_of_secrets(root, stable, &version))) {
        number = sm_app_stable_before(root, name, number);
    }
    return number;
}

/* Keeps the secrets that changed between these versions, if nothing else did or `is_unknown`. */
static void change_examine(struct search *it, const struct sm_app_version *version,
                           const struct app_content *after, bool is_unknown)
{
    struct app_content before;

    app_content_open(version, &before);
    const bool is_rotation = is_unknown || only_secrets_differ(it, &before, after);
    for (size_t i = 0; is_rotation && i < it->secrets.count; i++) {
        const struct rk_bytes path = it->secrets.at[i].path;
        const uint64_t digest = app_path_digest(after->root, path);
        *(bool *)it->secrets.at[i].item |= digest == app_path_digest(it->stable.root, path) &&
                                           digest != app_path_digest(before.root, path);
    }
    app_content_close(&before);
}

/* A version was made from its predecessor or, if that had failed or was rolled back, from the stable version before it. Where
 * versions have been erased, a secret counts as rotated, because a revoked one does more harm. */
static void rotations_find(struct search *it, struct sm_app_version version,
                           const struct sm_app_version *target)
{
    struct sm_app_version previous;
    struct app_content content;

    for (uint32_t count = 1; version.number > target->number &&
                             sm_app_version_before(it->root, it->name, version.number, &previous);
         count++) {
        previous = count < SM_APP_VERSIONS_MAX ? previous : *target;
        struct sm_app_version base = previous;
        while (base.standing != SM_APP_PROMOTED && base.number > target->number &&
               sm_app_version_before(it->root, it->name, base.number, &base)) {
        }
        app_content_open(&version, &content);
        change_examine(it, &previous, &content, previous.number + 1 < version.number);
        if (base.number != previous.number) {
            change_examine(it, &base, &content, false);
        }
        app_content_close(&content);
        version = previous;
    }
}

static void secrets_find(struct search *it, bool keeps_all)
{
    struct app_paths changed;

    app_paths_init(&it->secrets);
    app_paths_compare(it->target.root, it->stable.root, &changed);
    for (size_t i = 0; i < changed.count; i++) {
        const struct rk_bytes path = changed.at[i].path;
        if (is_secret(it, &it->stable, path) || is_secret(it, &it->target, path)) {
            app_paths_add(&it->secrets, path, &keeps_all, sizeof(keeps_all));
        }
    }
    app_paths_done(&changed);
}

void app_rollback_plan(const struct sm_root *root, const struct sm_app *app,
                       const struct sm_app_version *stable, const struct sm_app_version *target,
                       enum app_secrets secrets, struct app_rollback *ret)
{
    struct search it = {.root = root,
                        .name = app->definition.name,
                        .prefixes = secret_prefixes_get(root->registry.rows).rules};

    *ret = (struct app_rollback){.merge.fault = SM_APP_OK};
    app_paths_init(&ret->kept);
    if (secrets == APP_SECRETS_RESTORE || it.prefixes.size == 0) {
        return;
    }
    app_content_open(stable, &it.stable);
    app_content_open(target, &it.target);
    secrets_find(&it, secrets == APP_SECRETS_KEEP);
    if (secrets == APP_SECRETS_ROTATED && it.secrets.count > 0 &&
        !only_secrets_differ(&it, &it.target, &it.stable)) {
        rotations_find(&it, *stable, target);
    }
    for (size_t i = 0; i < it.secrets.count; i++) {
        const struct rk_bytes path = it.secrets.at[i].path;
        /* A secret that was deleted was not rotated, and the target may need it. */
        if (*(const bool *)it.secrets.at[i].item && is_secret(&it, &it.stable, path)) {
            app_paths_add(&ret->kept, path, NULL, 0);
        }
    }
    if (ret->kept.count > 0) {
        app_compose(&it.target, &it.stable, &ret->kept, &ret->merge, &ret->layers);
        app_merge_validate(&(struct app_trial){.root = root, .budget = {APP_MERGE_STEPS}},
                           &app->definition, &ret->merge);
    }
    for (uint32_t i = 0; i < ret->layers.count; i++) {
        ret->layers.items[i].is_mixed = true; /* all values are older than the new version */
    }
    app_paths_done(&it.secrets);
    app_content_close(&it.target);
    app_content_close(&it.stable);
}

void app_rollback_done(struct app_rollback *rollback)
{
    app_paths_done(&rollback->kept);
    app_merge_done(&rollback->merge);
}
