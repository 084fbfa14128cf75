#include "apps/hotfix.h"

#include "apps/compose.h"
#include "apps/held.h"
#include "apps/joined.h"
#include "apps/json.h"
#include "apps/served.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/limits.h"
#include "settings/patch.h"
#include "statemachine/apps/rollout.h"

struct selection {
    struct rk_bytes key;
    const struct settings_source *source;
    bool is_spring;
    bool is_file;      /* the key is a layer by itself */
    bool is_respelled; /* the names in the file are not those in the document of the app */
    const struct document_node *patch; /* NULL for the whole value of a key in a folder */
    bool has_deletion;
    struct app_paths named; /* the leaves of the patch; with Spring's rules, their dotted names */
    struct app_content keys;
};

/* -- the settings that a patch names -- */

/* A list is one setting, which the name of any of its items stands for. For Spring, codes[404] may be in a map instead. */
static void name_cut_at_index(const struct selection *it, struct rk_buf *name)
{
    for (size_t i = 0; i + 1 < name->size; i++) {
        if (name->data[i] == '[' && name->data[i + 1] >= '0' && name->data[i + 1] <= '9' &&
            (!it->is_spring ||
             document_find(it->keys.root, (struct rk_bytes){name->data, (uint32_t)i}) != NULL)) {
            name->size = i;
        }
    }
}

static void name_respell(const struct selection *it, struct rk_bytes path, struct rk_buf *out)
{
    struct rk_buf name;

    rk_buf_init(&name, SIZE_MAX);
    app_path_print(&name, path);
    name_cut_at_index(it, &name);
    rk_buf_reset(out);
    served_name_append(out, rk_buf_bytes(&name), it->is_spring ? SERVED_VARIABLE : SERVED_EXACT);
    rk_buf_done(&name);
}

static bool is_respelled_named(const struct selection *it, struct rk_bytes path)
{
    struct rk_buf name;

    rk_buf_init(&name, SIZE_MAX);
    name_respell(it, path, &name);
    const bool is_found = app_paths_find(&it->named, rk_buf_bytes(&name)) != NULL;
    rk_buf_done(&name);
    return is_found;
}

static void names_collect(struct selection *it)
{
    struct app_paths leaves;
    struct rk_buf name;

    app_paths_init(&it->named);
    if (it->patch == NULL) {
        return;
    }
    app_paths_compare(NULL, it->patch, &leaves);
    rk_buf_init(&name, SIZE_MAX);
    for (size_t i = 0; i < leaves.count; i++) {
        const struct rk_bytes path = leaves.at[i].path;
        const struct document_node *leaf = app_path_value(it->patch, path);
        RK_ASSERT(leaf != NULL); /* the path comes from the patch */
        const enum document_kind kind = leaf->kind;
        rk_buf_reset(&name);
        app_path_print(&name, path);
        name_cut_at_index(it, &name);
        if (it->is_respelled) {
            name_respell(it, path, &name);
        }
        it->has_deletion |= kind == DOCUMENT_NULL;
        if (kind != DOCUMENT_OBJECT) { /* an empty object changes none of the members */
            app_paths_add(&it->named,
                          it->is_spring || it->is_respelled ? rk_buf_bytes(&name) : path, NULL, 0);
        }
    }
    app_paths_sort(&it->named);
    rk_buf_done(&name);
    app_paths_done(&leaves);
}

/* Returns the entry of content->sources for the setting at `path`, or NULL unless the key supplies that setting. */
static const struct app_path *source_find(const struct selection *it,
                                          const struct app_content *content, struct rk_bytes path)
{
    const struct app_path *found = app_paths_above(&content->sources, path);
    const struct app_source *source = found != NULL ? found->item : NULL;

    return source != NULL && !source->is_defined && rk_bytes_equal(source->key, it->key) ? found
                                                                                         : NULL;
}

static bool is_in_folder(const struct app_content *content, const struct app_path *found)
{
    const struct app_source *source = found->item;

    return sm_app_layer_is_folder(content->layers->items[source->layer].name);
}

/* Whether the property at `path` was a member of an object `outer` that the key no longer has. Otherwise its name only begins
 * in the same way, as with the log levels of `com.shop` and `com.shop.db`. */
static bool was_member(const struct selection *it, const struct app_content *content,
                       struct rk_bytes path, struct rk_bytes outer)
{
    struct rk_buf outer_path;

    rk_buf_init(&outer_path, SIZE_MAX);
    app_path_append(&outer_path, outer);
    const bool was_object = source_find(it, content, rk_buf_bytes(&outer_path)) == NULL;
    rk_buf_done(&outer_path);
    return was_object && source_find(it, &it->keys, path) == NULL;
}

/* Spring's documents are flat, so `db` in the patch stands for `db[0]`, and for a `db.url` that it has removed. */
static bool is_property_named(const struct selection *it, const struct app_content *content,
                              struct rk_bytes path)
{
    struct rk_buf name;
    bool is_found = false;

    rk_buf_init(&name, SIZE_MAX);
    app_path_print(&name, path);
    for (uint32_t size = 1; !is_found && size <= name.size; size++) {
        const struct rk_bytes outer = {name.data, size};
        const bool is_dot = size < name.size && name.data[size] == '.';
        is_found = (size == name.size || is_dot || name.data[size] == '[') &&
                   app_paths_find(&it->named, outer) != NULL &&
                   (!is_dot || was_member(it, content, path, outer));
    }
    rk_buf_done(&name);
    return is_found;
}

/* Whether the key supplies the setting at `path` in this content, and the patch names it. */
static bool is_patched(const struct selection *it, const struct app_content *content,
                       struct rk_bytes path)
{
    const struct app_path *found = source_find(it, content, path);

    if (found == NULL) {
        return false;
    }
    if (is_in_folder(content, found)) {
        /* The key is one setting, which a schema may have turned into an object. */
        path = (struct rk_bytes){path.data + found->path.size, path.size - found->path.size};
        return it->patch == NULL || path.size == 0 || app_paths_above(&it->named, path) != NULL;
    }
    if (it->is_respelled) {
        return is_respelled_named(it, path);
    }
    return it->is_spring ? is_property_named(it, content, path)
                         : app_paths_above(&it->named, path) != NULL;
}

enum share { SHARE_NONE, SHARE_SOME, SHARE_ALL };

/* A setting whose type has changed can be a whole object. Returns how much of the value is patched. */
static enum share patched_share(const struct selection *it, const struct app_content *content,
                                struct rk_bytes path)
{
    const struct app_paths *sources = &content->sources;
    bool has_patched = false;
    bool has_other = false;

    if (app_path_value(content->root, path) == NULL) {
        return SHARE_NONE;
    }
    if (app_paths_above(sources, path) != NULL) {
        return is_patched(it, content, path) ? SHARE_ALL : SHARE_NONE;
    }
    for (const struct app_path *at = app_paths_below(sources, path);
         at != NULL && at < sources->at + sources->count && rk_bytes_has_prefix(at->path, path);
         at++) {
        *(is_patched(it, content, at->path) ? &has_patched : &has_other) = true;
    }
    if (!has_patched) {
        return SHARE_NONE;
    }
    return has_other ? SHARE_SOME : SHARE_ALL;
}

/* The key no longer supplies the setting. Returns whether the keys have what its value in `base` used to override, as opposed to
 * a pending change of another layer. */
static bool is_uncovered(const struct selection *it, const struct app_content *base,
                         struct rk_bytes path)
{
    const struct document_node *value = app_path_value(it->keys.root, path);
    const struct app_path *found = app_paths_find(&base->sources, path);
    const struct sm_app_layer *layer = NULL;
    struct rk_bytes overridden = {.size = 0};
    struct rk_buf text;

    if (found == NULL) {
        return value == NULL;
    }
    struct rk_bytes overrides = ((const struct app_source *)found->item)->overrides;
    const bool has_override = sources_next_override(&overrides, base->layers, &layer, &overridden);
    if (value == NULL) {
        return app_paths_above(&it->keys.removals, path) == NULL &&
               (!has_override || it->is_spring); /* Spring replaces a list as a whole */
    }
    rk_buf_init(&text, SIZE_MAX);
    app_json_node(&text, value);
    const bool is_same = has_override && rk_bytes_equal(overridden, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return is_same;
}

/* A setting that joins several layers can be hurried only through its source, and only if the other parts are unchanged. */
static bool is_part_separate(const struct selection *it, const struct app_content *base,
                             struct rk_bytes path, bool is_source)
{
    const struct sm_app_layers *layers = it->keys.layers;
    const uint64_t changes = app_joined_changes(&it->keys, base, path, layers) |
                             app_joined_changes(base, &it->keys, path, layers);
    uint64_t own = 0;

    for (uint32_t i = 0; changes != 0 && i < layers->count; i++) {
        const struct rk_bytes name = layers->items[i].name;
        if (sm_app_layer_has_key(name, it->key)) {
            own |= UINT64_C(1) << i;
        }
    }
    return is_source ? (changes & ~own) == 0
                     : (changes & own) == 0 || !is_property_named(it, base, path);
}

/* A file in a folder layer is a single string, so it can be hurried only if the patch is all that has changed in it. */
static bool is_text_separate(const struct selection *it, const struct app_content *base,
                             struct rk_bytes path)
{
    const struct app_path *found = source_find(it, &it->keys, path);

    if (it->patch == NULL || found == NULL || !is_in_folder(&it->keys, found)) {
        return true;
    }
    const struct document_node *old = app_path_value(base->root, found->path);
    const struct document_node *value = app_path_value(it->keys.root, found->path);
    if (value == NULL || value->kind != DOCUMENT_STRING) {
        return true;
    }
    if (old == NULL || old->kind != DOCUMENT_STRING) {
        return false;
    }
    struct settings_source source = *it->source;
    source.text = old->text;
    return settings_patch_gives(&source, it->patch, value->text);
}

/* Initializes *ret with the patched settings in which `base` differs from the keys. Returns false if one of them cannot be
 * separated from another change. */
static bool settings_select(const struct selection *it, const struct app_content *base,
                            struct app_paths *ret)
{
    struct app_paths different;
    bool is_separate = true;

    app_paths_init(ret);
    app_paths_compare(base->root, it->keys.root, &different);
    for (size_t i = 0; i < different.count; i++) {
        const struct rk_bytes path = different.at[i].path;
        const enum share share = patched_share(it, &it->keys, path);
        const bool is_source = share != SHARE_NONE || patched_share(it, base, path) != SHARE_NONE;
        is_separate &=
            is_part_separate(it, base, path, is_source) && is_text_separate(it, base, path);
        if (is_source) {
            is_separate &=
                share == SHARE_ALL || (share == SHARE_NONE && is_uncovered(it, base, path));
            app_paths_add(ret, path, NULL, 0);
        }
    }
    app_paths_done(&different);
    return is_separate;
}

static bool is_any_used(const struct selection *it)
{
    const struct app_paths *sources = &it->keys.sources;
    bool is_used = false;

    for (size_t i = 0; !is_used && i < sources->count; i++) {
        is_used = is_patched(it, &it->keys, sources->at[i].path);
    }
    return is_used;
}

/* A candidate that lacks the hotfix would undo it, on its canaries now and everywhere later. */
static bool candidate_lacks(const struct sm_root *root, const struct sm_app *app,
                            const struct selection *it)
{
    struct sm_app_version version;
    struct app_content candidate;
    struct app_paths lacking;
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);

    if (!sm_rollout_is_active(&rollout) ||
        !sm_app_version_get(root, app->definition.name, rollout.number, &version)) {
        return false;
    }
    app_content_open(&version, &candidate);
    (void)settings_select(it, &candidate, &lacking);
    const bool has_any = lacking.count > 0;
    app_paths_done(&lacking);
    app_content_close(&candidate);
    return has_any;
}

/* -- the command -- */

/* What is held back may so far follow only from comparing the pending version with the stable one, which the hotfix replaces. */
static void record_update(const struct sm_root *root, const struct sm_app *app,
                          const struct app_content *stable, const struct app_paths *taken,
                          struct app_hotfix *hotfix)
{
    struct app_paths paths;
    struct app_held held;
    size_t count = 0;

    app_held_open(root, app, stable->root, &held);
    /* During a freeze no merge would remove the old entry of a hurried setting, and a rollback would then not hold it back. */
    for (size_t i = 0; i < held.settings.count; i++) {
        if (app_paths_above(taken, held.settings.at[i].path) == NULL) {
            held.settings.at[count++] = held.settings.at[i];
        }
    }
    held.settings.count = count;
    app_held_paths(&held, &paths);
    if (app_held_encode(&held, &hotfix->merge.record)) {
        hotfix->command.app_control.held_record = rk_buf_bytes(&hotfix->merge.record);
        hotfix->command.app_control.has_held = paths.count > 0;
    } else {
        app_merge_fail(&hotfix->merge, SM_APP_LIMIT, "too many settings are held back");
    }
    app_paths_done(&paths);
    app_held_close(&held);
}

/* Another layer or document may override a setting, and the patched document may belong to another profile. */
static void values_verify(const struct selection *it, struct rk_bytes text,
                          struct app_hotfix *hotfix)
{
    struct document *document = app_json_parse(text);
    uint32_t count = 0;

    if (document != NULL) {
        const uint32_t missing_count =
            served_count_missing(document_root(document), it->patch, it->is_spring, &count);
        hotfix->is_partial = missing_count > 0;
        hotfix->is_used = missing_count == 0 || missing_count < count;
    }
    document_free(document);
}

static void version_make(const struct sm_root *root, const struct sm_app *app,
                         const struct selection *it, struct sm_app_version version,
                         struct app_hotfix *hotfix)
{
    struct sm_app_layers layers;
    struct app_content stable;
    struct app_paths taken;

    app_content_open(&version, &stable);
    if (!settings_select(it, &stable, &taken)) {
        app_merge_fail(&hotfix->merge, SM_APP_SCHEMA,
                       "one of the settings also has a pending change from another write, or "
                       "joins the values of several keys");
    } else if (taken.count > 0) {
        app_merge_done(&hotfix->merge);
        app_compose(&stable, &it->keys, &taken, &hotfix->merge, &layers);
        app_merge_validate(&(struct app_trial){.root = root, .budget = {APP_MERGE_STEPS}},
                           &app->definition, &hotfix->merge);
        for (uint32_t i = 0; i < layers.count; i++) {
            layers.items[i].is_mixed = true; /* the other values are older than the new version */
        }
    }
    if (hotfix->merge.fault == SM_APP_OK && (taken.count > 0 || candidate_lacks(root, app, it))) {
        record_update(root, app, &stable, &taken, hotfix);
        if (taken.count > 0) {
            version = (struct sm_app_version){.layers = layers,
                                              .document = rk_buf_bytes(&hotfix->merge.document),
                                              .sources = rk_buf_bytes(&hotfix->merge.sources)};
        }
        sm_app_content_encode(&version, &hotfix->content);
        hotfix->command.app_control.version = rk_buf_bytes(&hotfix->content);
    }
    hotfix->is_used = taken.count > 0 || it->has_deletion || is_any_used(it);
    if (hotfix->is_used && it->is_file && it->patch != NULL) {
        values_verify(it, version.document, hotfix);
    }
    /* The deletion was in a document that does not count, and another one still supplies the setting. */
    hotfix->is_partial |=
        taken.count == 0 && it->has_deletion && it->source->document > 0 && is_any_used(it);
    app_paths_done(&taken);
    app_content_close(&stable);
}

void app_hotfix_plan(const struct sm_root *root, const struct sm_app *app,
                     const struct settings_source *source, const struct document_node *patch,
                     const struct rk_uuid *new_id, struct app_hotfix *ret)
{
    struct selection it = {.key = source->key,
                           .source = source,
                           .is_spring = app->definition.is_spring,
                           .patch = patch};
    struct sm_app_version stable;
    struct app_merge keys;

    *ret = (struct app_hotfix){.command = {.type = SM_COMMAND_APP_CONTROL,
                                           .app_control = {.action = SM_APP_HOTFIX,
                                                           .name = app->definition.name,
                                                           .is_hurried = true,
                                                           .new_id = *new_id,
                                                           .seen_index = root->last_applied}}};
    for (uint32_t i = 0; i < app->definition.layers.count; i++) {
        const struct sm_app_layer *layer = &app->definition.layers.items[i];
        if (rk_bytes_equal(layer->name, it.key)) {
            it.is_file = true;
            it.is_respelled = settings_format_or(layer->format, it.key) ==
                              (it.is_spring ? SETTINGS_ENV : SETTINGS_PROPERTIES);
        }
    }
    app_merge_init(&ret->merge);
    rk_buf_init(&ret->content, RK_COMMAND_SIZE_MAX);
    app_merge(root, &app->definition, &keys);
    if (keys.fault != SM_APP_OK) {
        app_merge_fail(&ret->merge, keys.fault, keys.detail);
    } else if (!sm_app_version_get(root, app->definition.name, app->stable_number, &stable)) {
        app_merge_fail(&ret->merge, SM_APP_LAYER_MISSING, "the app has no version yet");
    } else {
        const struct sm_app_version merged = {.layers = app->definition.layers,
                                              .document = rk_buf_bytes(&keys.document),
                                              .sources = rk_buf_bytes(&keys.sources)};
        app_content_open(&merged, &it.keys);
        names_collect(&it);
        version_make(root, app, &it, stable, ret);
        app_content_close(&it.keys);
        app_paths_done(&it.named);
    }
    app_merge_done(&keys);
}

void app_hotfix_done(struct app_hotfix *hotfix)
{
    app_merge_done(&hotfix->merge);
    rk_buf_done(&hotfix->content);
}
