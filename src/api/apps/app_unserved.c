#include "api/apps/app_unserved.h"

#include "api/apps/app_rewind.h"
#include "apps/merge.h"
#include "apps/unserved.h"
#include "base/equal.h"
#include "statemachine/apps/rollout.h"

enum {
    /* A client must know whose keys are held or overwritten. An unnamed candidate only makes it wait for the rollout. */
    NAMED_CANDIDATES_MAX = 100,
    NAMES_SIZE_MAX = 2 << 20, /* for each state, including repetitions */
};

bool app_key_filter_matches(const struct app_key_filter *filter, const struct api_access *access,
                            struct rk_bytes layer)
{
    const bool is_folder = sm_app_layer_is_folder(layer);
    const bool overlaps = rk_bytes_equal(layer, filter->key) ||
                          (filter->is_prefix && rk_bytes_has_prefix(layer, filter->key)) ||
                          (is_folder && rk_bytes_has_prefix(filter->key, layer));

    return !filter->has_key || (overlaps && (is_folder ? access_shows_below(access, layer)
                                                       : access_shows(access, ACL_KEY, layer)));
}

/* The keys that have one state. */
struct unserved_keys {
    struct app_paths names;
    size_t names_size;
    bool has_unnamed; /* a key is hidden, unknown or beyond the limit */
};

struct search {
    const struct app_view *view;
    const struct app_key_filter *filter;
    struct app_unserved_query query;
    uint32_t past_keys_count;
    struct unserved_keys keys[APP_UNSERVED_STATES];
};

/* A hidden key never matches ?key, or its name could be guessed. */
static bool key_is_selected(void *context, struct rk_bytes key)
{
    const struct search *search = context;
    const struct app_key_filter *filter = search->filter;

    return !filter->has_key || key.size == 0 ||
           ((filter->is_prefix ? rk_bytes_has_prefix(key, filter->key)
                               : rk_bytes_equal(key, filter->key)) &&
            access_shows(search->view->access, ACL_KEY, key));
}

static void key_add(void *context, struct rk_bytes key, enum app_unserved_state state)
{
    struct search *search = context;
    struct unserved_keys *keys = &search->keys[state];

    if (keys->names.count > 0 && rk_bytes_equal(keys->names.at[keys->names.count - 1].path, key)) {
        return; /* another setting of the same file */
    }
    if (key.size == 0 || keys->names_size + key.size > NAMES_SIZE_MAX ||
        !access_shows(search->view->access, ACL_KEY, key)) {
        keys->has_unnamed = true;
        return;
    }
    app_paths_add(&keys->names, key, NULL, 0);
    keys->names_size += key.size;
}

static bool layers_rewind(struct search *search, struct app_changes *changes)
{
    const struct app_view *view = search->view;
    const struct sm_app_layers *layers = &view->app.definition.layers;

    for (uint32_t i = 0; i < layers->count; i++) {
        const struct rk_bytes layer = layers->items[i].name;
        if (sm_app_layer_index(view->root, layer) > search->query.index &&
            !app_rewind_layer(view->root, layer, search->query.index, changes,
                              &search->past_keys_count)) {
            if (app_key_filter_matches(search->filter, view->access, layer)) {
                return false;
            }
            search->query.newer_layers |= 1U << i;
        }
    }
    app_changes_seal(changes);
    return search->past_keys_count < APP_REWIND_KEYS_MAX;
}

static bool merge_compare(const struct search *search, const struct app_merge *merge)
{
    const struct app_view *view = search->view;
    const struct sm_app_version wanted = {.layers = view->app.definition.layers,
                                          .document = rk_buf_bytes(&merge->document),
                                          .sources = rk_buf_bytes(&merge->sources)};
    struct app_unserved_query query = search->query;

    query.wanted = &wanted;
    return merge->fault == SM_APP_OK && app_unserved_visit(view->root, &view->app, &query);
}

static bool past_compare(struct search *search, const struct app_merge *current)
{
    struct app_changes changes;
    struct app_merge past;

    app_changes_init(&changes);
    bool is_known = layers_rewind(search, &changes);
    if (is_known && changes.count == 0) {
        is_known = merge_compare(search, current);
    } else if (is_known) {
        app_merge_changed(search->view->root, &changes, &search->view->app.definition, &past);
        is_known = merge_compare(search, &past);
        app_merge_done(&past);
    }
    app_changes_done(&changes);
    return is_known;
}

/* Most apps of a large sync are in this state, and need no merge. */
static bool is_settled_since(const struct app_view *view, raft_index index)
{
    const struct sm_app *app = &view->app;
    const struct sm_rollout rollout = sm_rollout_get(view->root, app->definition.name);

    return app->fault == SM_APP_OK && !sm_app_hold_postpones(&app->hold) &&
           !sm_rollout_is_active(&rollout) && !sm_rollout_holds_back(&rollout, app) &&
           sm_app_cause(view->root, app).index <= index;
}

/* Clients poll throughout a rollout, whose candidate usually is the result of this merge. The app must not be stale. */
static void current_merge(const struct app_view *view, struct app_merge *ret)
{
    const struct sm_app *app = &view->app;
    const struct sm_rollout rollout = sm_rollout_get(view->root, app->definition.name);
    struct sm_app_version candidate;

    if (app->fault != SM_APP_OK || app->hold.has_held || sm_app_hold_postpones(&app->hold) ||
        !sm_rollout_is_active(&rollout) ||
        !sm_app_version_get(view->root, app->definition.name, rollout.number, &candidate)) {
        app_merge(view->root, &app->definition, ret);
        return;
    }
    app_merge_init(ret);
    rk_buf_append(&ret->document, candidate.document.data, candidate.document.size);
    rk_buf_append(&ret->sources, candidate.sources.data, candidate.sources.size);
}

/* Returns false if the result is unknown. */
static bool search_run(struct search *search)
{
    const struct app_view *view = search->view;
    struct app_merge current;

    if (search->query.index > view->root->last_applied || sm_app_is_stale(view->root, &view->app)) {
        return false;
    }
    if (search->query.wanted == NULL && is_settled_since(view, search->query.index)) {
        return true;
    }
    current_merge(view, &current);
    search->query.current = rk_buf_bytes(&current.document);
    const bool is_known = search->query.wanted != NULL
                              ? app_unserved_visit(view->root, &view->app, &search->query)
                              : past_compare(search, &current);
    app_merge_done(&current);
    return is_known;
}

static void key_render(struct rk_json *json, struct rk_bytes key, enum app_unserved_state state)
{
    static const char *const texts[] = {"candidate", "held", "overwritten"};

    rk_json_object_begin(json);
    app_text_render(json, "Key", key);
    rk_json_member_text(json, "State", texts[state]);
    rk_json_object_end(json);
}

static void keys_render(struct rk_json *json, struct unserved_keys *keys,
                        enum app_unserved_state state)
{
    const struct app_paths *names = &keys->names;
    uint32_t count = 0;

    app_paths_sort(&keys->names);
    for (size_t i = 0; i < names->count; i++) {
        if (i > 0 && rk_bytes_equal(names->at[i - 1].path, names->at[i].path)) {
            continue;
        }
        if (state == APP_UNSERVED_CANDIDATE && ++count > NAMED_CANDIDATES_MAX) {
            keys->has_unnamed = true;
            break;
        }
        key_render(json, names->at[i].path, state);
    }
    if (keys->has_unnamed) {
        key_render(json, (struct rk_bytes){.size = 0}, state);
    }
}

void app_unserved_render(struct rk_json *json, const struct app_view *view,
                         const struct app_key_filter *filter, raft_index index,
                         const struct sm_app_version *substitute)
{
    struct search search = {.view = view,
                            .filter = filter,
                            .query = {.index = index,
                                      .wanted = substitute,
                                      .selects = key_is_selected,
                                      .visit = key_add,
                                      .context = &search}};

    for (uint32_t state = 0; state < APP_UNSERVED_STATES; state++) {
        app_paths_init(&search.keys[state].names);
    }
    rk_json_name(json, "Unserved");
    if (search_run(&search)) {
        rk_json_array_begin(json);
        for (uint32_t state = 0; state < APP_UNSERVED_STATES; state++) {
            keys_render(json, &search.keys[state], (enum app_unserved_state)state);
        }
        rk_json_array_end(json);
    } else {
        rk_json_null(json);
    }
    for (uint32_t state = 0; state < APP_UNSERVED_STATES; state++) {
        app_paths_done(&search.keys[state].names);
    }
}
