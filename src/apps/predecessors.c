#include "apps/predecessors.h"

#include "apps/gate_report.h"
#include "apps/joined.h"
#include "apps/json.h"
#include "apps/order.h"
#include "base/equal.h"
#include "base/heap.h"
#include "statemachine/apps/chain.h"
#include "statemachine/apps/rollout.h"

/* In this file, a set of layers has a bit for each layer in the definition of the gated app. */

struct change {
    struct rk_bytes path;
    uint64_t digest;
    uint32_t layers; /* that caused it */
    struct app_gate_cause cause;
    bool is_decided; /* earlier apps of the chain do not matter */
};

struct app_gate {
    const struct app_trial *trial;
    const struct sm_app *app;
    const struct app_content *stable;
    const struct app_content *keys;
    struct app_held *held;
    size_t count;
    struct change changes[]; /* one for each setting of `held` */
};

/* -- the layers behind a setting -- */

static uint32_t layer_bit(const struct app_gate *gate, struct rk_bytes name)
{
    const struct sm_app_layers *layers = &gate->app->definition.layers;

    for (uint32_t i = 0; i < layers->count; i++) {
        if (rk_bytes_equal(layers->items[i].name, name)) {
            return 1U << i;
        }
    }
    return 0;
}

static uint32_t source_bit(const struct app_gate *gate, const struct app_content *content,
                           const struct app_source *source)
{
    return source->is_defined ? 0 : layer_bit(gate, content->layers->items[source->layer].name);
}

/* The layers that supply any part of the setting, or the one that removes it. */
static uint32_t layers_of(const struct app_gate *gate, const struct app_content *content,
                          struct rk_bytes path)
{
    const struct app_paths *sources = &content->sources;
    uint32_t layers = 0;

    (void)app_path_take_order(&path);
    const struct app_path *at = app_paths_above(&content->removals, path);
    if (app_path_value(content->root, path) != NULL) {
        at = app_paths_above(sources, path);
    }
    if (at != NULL) {
        return source_bit(gate, content, at->item);
    }
    for (at = app_paths_below(sources, path);
         at != NULL && at < sources->at + sources->count && rk_bytes_has_prefix(at->path, path);
         at++) {
        layers |= source_bit(gate, content, at->item);
    }
    return layers;
}

static uint32_t parts_lacking(const struct app_gate *gate, const struct app_content *content,
                              const struct app_content *other, struct rk_bytes path)
{
    const struct sm_app_layers *layers = &gate->app->definition.layers;

    return (uint32_t)(app_joined_changes(content, other, path, layers) &
                      ((UINT64_C(1) << layers->count) - 1));
}

/* Later layers have higher bits. If the old value came from a later layer than the new one, that layer has dropped it. */
static uint32_t causing_layers(const struct app_gate *gate, struct rk_bytes path)
{
    const uint32_t before = layers_of(gate, gate->stable, path);
    const uint32_t after = layers_of(gate, gate->keys, path);

    return (before > after ? before | after : after) |
           parts_lacking(gate, gate->keys, gate->stable, path) |
           parts_lacking(gate, gate->stable, gate->keys, path);
}

/* -- one predecessor -- */

struct predecessor {
    struct sm_app app;
    uint32_t shared_layers;
    enum app_gate_verdict obstacle; /* APP_GATE_PASSED if it can approve changes */
    bool is_loaded;
    /* The remaining fields are set if it was loaded without an obstacle. */
    struct app_merge merge;
    struct sm_app_version versions[2];
    struct app_content keys;
    struct app_content stable;
    struct app_held held;
    struct app_paths flat_names; /* of struct rk_bytes: the path, if the merge rules differ */
};

static void predecessor_find(const struct app_gate *gate, struct rk_bytes name,
                             struct predecessor *ret)
{
    const struct sm_app_layers *layers = &ret->app.definition.layers;

    *ret = (struct predecessor){.obstacle = APP_GATE_PASSED};
    if (!sm_app_get(gate->trial->root, name, &ret->app)) {
        ret->obstacle = APP_GATE_MISSING;
        ret->shared_layers = UINT32_MAX; /* it may have had any of them */
        return;
    }
    for (uint32_t i = 0; i < layers->count; i++) {
        ret->shared_layers |= layer_bit(gate, layers->items[i].name);
    }
    if (!sm_app_has_policy(&ret->app.definition)) {
        ret->obstacle = APP_GATE_NO_POLICY;
    } else if (ret->app.fault != SM_APP_OK || ret->app.stable_number == 0) {
        /* Its next merge may repair it, so nobody needs to act yet. */
        ret->obstacle =
            sm_app_is_stale(gate->trial->root, &ret->app) ? APP_GATE_ROLLOUT : APP_GATE_BROKEN;
    }
}

static void flat_names_add(struct app_paths *names, const struct app_paths *paths)
{
    struct rk_buf name;

    rk_buf_init(&name, SIZE_MAX);
    for (size_t i = 0; i < paths->count; i++) {
        rk_buf_reset(&name);
        app_path_print(&name, paths->at[i].path);
        app_paths_add(names, rk_buf_bytes(&name), &paths->at[i].path, sizeof(struct rk_bytes));
    }
    rk_buf_done(&name);
}

static void predecessor_load(const struct app_gate *gate, struct predecessor *it)
{
    const struct sm_app_definition *definition = &it->app.definition;
    const struct sm_root *root = gate->trial->root;

    it->is_loaded = true;
    app_merge_changed(root, gate->trial->changes, definition, &it->merge);
    if (it->merge.fault != SM_APP_OK ||
        !sm_app_version_get(root, definition->name, it->app.stable_number, &it->versions[0])) {
        it->obstacle = APP_GATE_BROKEN;
        return;
    }
    it->versions[1] = (struct sm_app_version){.layers = definition->layers,
                                              .document = rk_buf_bytes(&it->merge.document),
                                              .sources = rk_buf_bytes(&it->merge.sources)};
    app_content_open(&it->versions[0], &it->stable);
    app_content_open(&it->versions[1], &it->keys);
    app_held_open(root, &it->app, it->stable.root, &it->held);
    app_held_follow(&it->held, it->keys.root);
    app_paths_init(&it->flat_names);
    if (definition->is_spring != gate->app->definition.is_spring) {
        flat_names_add(&it->flat_names, &it->keys.sources);
        flat_names_add(&it->flat_names, &it->stable.sources);
        app_paths_sort(&it->flat_names);
    }
}

static void predecessor_close(struct predecessor *it)
{
    app_paths_done(&it->flat_names);
    app_held_close(&it->held);
    app_content_close(&it->keys);
    app_content_close(&it->stable);
    app_merge_done(&it->merge);
}

/* Spring's rules turn `url` in `db` into the single name `db.url`. */
static struct rk_bytes path_translate(const struct predecessor *it, struct rk_bytes path)
{
    struct rk_buf name;

    rk_buf_init(&name, SIZE_MAX);
    app_path_print(&name, path);
    const struct app_path *found = app_paths_find(&it->flat_names, rk_buf_bytes(&name));
    rk_buf_done(&name);
    return found != NULL ? *(const struct rk_bytes *)found->item : path;
}

/* A joined setting differs between the apps if each adds a part of its own, so only the parts of shared layers are compared. */
static bool gets_part(const struct app_gate *gate, const struct predecessor *it,
                      struct rk_bytes path)
{
    const uint32_t added = parts_lacking(gate, gate->keys, gate->stable, path);
    const uint32_t dropped = parts_lacking(gate, gate->stable, gate->keys, path) & ~added;
    const uint32_t same = (added & ~parts_lacking(gate, gate->keys, &it->keys, path)) |
                          (dropped & parts_lacking(gate, gate->stable, &it->keys, path));

    return (same & it->shared_layers) != 0;
}

/* Whether the keys give the predecessor the same change, at its `path`. Its overrides are never compared with the new
 * value, because that would let a writer of the shared layer guess them. */
static bool gets_change(const struct app_gate *gate, const struct predecessor *it,
                        const struct change *change, struct rk_bytes path)
{
    const struct sm_app_definition *definition = &gate->app->definition;
    const struct document_node *ours = app_path_value(gate->keys->root, change->path);
    const struct document_node *theirs = app_path_value(it->keys.root, path);

    if (ours == NULL || theirs == NULL) { /* a deletion or an order */
        return ours == theirs && app_setting_has_digest(it->keys.root, path, change->digest);
    }
    if (gets_part(gate, it, change->path)) {
        return true;
    }
    const uint32_t layers =
        layers_of(gate, gate->keys, change->path) & layers_of(gate, &it->keys, path);
    if (layers == 0) {
        return false;
    }
    /* A schema may convert the value, but only a profile can select another one from the same layer. */
    return rk_bytes_equal(definition->profile, it->app.definition.profile) ||
           ours->kind != theirs->kind || app_path_digest(it->keys.root, path) == change->digest;
}

/* A first version is stable without a rollout. If it counted, recreating a predecessor would release the change that
 * had failed there. */
static bool is_unproven(const struct app_gate *gate, const struct predecessor *it)
{
    return it->app.stable_number == 1 && it->app.create_index > gate->app->stable_index;
}

static void change_judge(const struct app_gate *gate, const struct predecessor *it, uint8_t place,
                         struct change *change)
{
    if (it->obstacle != APP_GATE_PASSED) {
        change->cause = (struct app_gate_cause){it->obstacle, place};
        change->is_decided = true;
        return;
    }
    const struct rk_bytes path = path_translate(it, change->path);
    const bool is_awaited = change->cause.verdict == APP_GATE_ROLLOUT;
    if (!gets_change(gate, it, change, path)) {
        change->cause.verdict = is_awaited ? APP_GATE_ROLLOUT : APP_GATE_UNTESTED;
        return;
    }
    const uint64_t digest = app_path_value(it->keys.root, path) != NULL
                                ? app_path_digest(it->keys.root, path)
                                : change->digest;
    if (app_setting_has_digest(it->stable.root, path, digest)) {
        change->cause.verdict = is_awaited ? APP_GATE_ROLLOUT : APP_GATE_PASSED;
        if (is_unproven(gate, it)) {
            change->cause = (struct app_gate_cause){APP_GATE_UNPROVEN, place};
        }
        change->is_decided = true;
        return;
    }
    /* The predecessor may itself be waiting, or inherit a hold. The next app of the chain shows that. */
    const bool is_held = app_held_blames(&it->held, path);
    change->cause = (struct app_gate_cause){is_held ? APP_GATE_HELD : APP_GATE_ROLLOUT, place};
    change->is_decided = is_held || app_held_is_promoted(&it->held, path);
}

static void predecessor_consult(struct app_gate *gate, struct rk_bytes name, uint8_t place)
{
    struct predecessor it;

    predecessor_find(gate, name, &it);
    for (struct change *change = gate->changes; change < gate->changes + gate->count; change++) {
        if (change->is_decided || (change->layers & it.shared_layers) == 0) {
            continue;
        }
        if (!it.is_loaded && it.obstacle == APP_GATE_PASSED) {
            predecessor_load(gate, &it);
        }
        change_judge(gate, &it, place, change);
    }
    predecessor_close(&it);
}

/* -- the gate -- */

/* A promotion covers only what the status showed. So it does not release a hold together with a waiting change, and it
 * lapses if the keys have changed since. */
static void promotion_apply(struct app_gate *gate)
{
    const struct sm_app *app = gate->app;

    if (!app->hold.is_promoted || sm_app_cause(gate->trial->root, app).index > app->merged_index) {
        return;
    }
    for (size_t i = 0; i < gate->count; i++) {
        const enum app_gate_verdict verdict = gate->changes[i].cause.verdict;
        if (app->hold.is_waiting ? verdict >= APP_GATE_ROLLOUT : verdict == APP_GATE_HELD) {
            app_held_promote(gate->held, i);
            gate->changes[i].cause.verdict = APP_GATE_PASSED;
        }
    }
}

struct app_gate *app_predecessors_new(const struct app_trial *trial, const struct sm_app *app,
                                      const struct app_content *stable,
                                      const struct app_content *keys, struct app_held *held)
{
    const struct sm_app_chain chain = sm_app_chain_of(trial->root, &app->definition);
    const size_t count = chain.count > 0 ? held->settings.count : 0;
    struct app_gate *gate = rk_heap_zalloc(1, sizeof(*gate) + count * sizeof(struct change));

    *gate = (struct app_gate){
        .trial = trial, .app = app, .stable = stable, .keys = keys, .held = held, .count = count};
    for (size_t i = 0; i < count; i++) {
        const struct rk_bytes path = held->settings.at[i].path;
        gate->changes[i] =
            (struct change){.path = path,
                            .digest = app_setting_digest(stable->root, keys->root, path),
                            .layers = causing_layers(gate, path),
                            .is_decided = app_held_is_promoted(held, path)};
    }
    for (uint32_t place = 0; place < chain.count; place++) {
        predecessor_consult(gate, chain.names[place], (uint8_t)place);
    }
    promotion_apply(gate);
    for (size_t i = 0; i < count; i++) {
        if (gate->changes[i].cause.verdict == APP_GATE_HELD) {
            app_held_mark_inherited(held, i);
        }
    }
    app_held_inherit(held);
    return gate;
}

/* The verdict of a setting that the app holds back for its own reasons has no effect. */
static enum app_gate_verdict verdict_in_effect(const struct app_gate *gate,
                                               const struct app_merge *attempt, size_t place)
{
    const struct change *change = &gate->changes[place];

    return app_paths_find(&attempt->held, change->path) == NULL ||
                   app_held_is_inherited(gate->held, place)
               ? change->cause.verdict
               : APP_GATE_PASSED;
}

/* An untested value stays in the report while it is in use. The name of a deleted setting is dropped with a new
 * definition, whose readers may not be allowed to see it. */
static void untested_keep(const struct app_gate *gate, const struct document_node *candidate,
                          struct app_gate_report *report)
{
    const bool is_redefined = gate->app->merged_index < gate->app->modify_index;
    struct app_gate_report old;

    app_gate_report_open(gate->app->hold.gate_report, &old);
    for (size_t i = 0; i < old.untested.count; i++) {
        const struct rk_bytes path = old.untested.at[i].path;
        const uint64_t digest = *(const uint64_t *)old.untested.at[i].item;
        const bool is_outdated_candidate = candidate != NULL &&
                                           app_setting_has_digest(candidate, path, digest) &&
                                           !app_setting_has_digest(gate->keys->root, path, digest);
        if ((is_outdated_candidate || app_setting_has_digest(gate->stable->root, path, digest)) &&
            !(is_redefined && digest == APP_DIGEST_MISSING)) {
            app_paths_add(&report->untested, path, &digest, sizeof(digest));
        }
    }
    app_gate_report_close(&old);
}

static void report_make(const struct app_gate *gate, const struct document_node *candidate,
                        struct app_merge *attempt)
{
    struct app_gate_report report;

    app_gate_report_open((struct rk_bytes){.size = 0}, &report);
    for (size_t i = 0; i < gate->count; i++) {
        const enum app_gate_verdict verdict = verdict_in_effect(gate, attempt, i);
        attempt->gate.inherits |= verdict == APP_GATE_HELD;
        report.cause = verdict > report.cause.verdict ? gate->changes[i].cause : report.cause;
    }
    attempt->gate.is_closed = report.cause.verdict >= APP_GATE_ROLLOUT;
    for (size_t i = 0; i < gate->count; i++) {
        const enum app_gate_verdict verdict = verdict_in_effect(gate, attempt, i);
        const struct change *change = &gate->changes[i];
        if (verdict == APP_GATE_UNTESTED) {
            app_paths_add(&report.untested, change->path, &change->digest, sizeof(change->digest));
        } else if (verdict >= (attempt->gate.is_closed ? APP_GATE_ROLLOUT : APP_GATE_HELD)) {
            app_paths_add(&report.settings, change->path, &change->digest, sizeof(change->digest));
        }
    }
    untested_keep(gate, candidate, &report);
    app_gate_report_encode(&report, &attempt->gate.report);
    app_gate_report_close(&report);
}

/* Whether a setting of the candidate has been reverted or is held back now. */
static bool is_retracted(const struct app_gate *gate, const struct document_node *candidate,
                         const struct app_merge *attempt)
{
    struct app_paths changed;
    bool has_any = false;

    app_paths_compare(gate->stable->root, candidate, &changed);
    app_order_compare(gate->stable->root, candidate, NULL, &changed);
    for (size_t i = 0; !has_any && i < changed.count; i++) {
        has_any = app_paths_find(&gate->held->settings, changed.at[i].path) == NULL ||
                  app_paths_find(&attempt->held, changed.at[i].path) != NULL;
    }
    app_paths_done(&changed);
    return has_any;
}

void app_predecessors_finish(struct app_gate *gate, struct app_merge *attempt)
{
    const struct sm_app_definition *definition = &gate->app->definition;
    const struct sm_rollout rollout = sm_rollout_get(gate->trial->root, definition->name);
    struct sm_app_version version;

    if (definition->after.size > 0) {
        struct document *document = sm_rollout_is_active(&rollout) &&
                                            sm_app_version_get(gate->trial->root, definition->name,
                                                               rollout.number, &version)
                                        ? app_json_parse(version.document)
                                        : NULL;
        const struct document_node *candidate = document != NULL ? document_root(document) : NULL;
        report_make(gate, candidate, attempt);
        attempt->gate.retracts = candidate != NULL && is_retracted(gate, candidate, attempt);
        document_free(document);
    }
    rk_heap_free(gate);
}
