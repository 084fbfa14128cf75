/* oracle_versions.c -- verifies the versions of apps, in the committed log and in responses (O22). */
#include <inttypes.h>

#include "base/assert.h"
#include "sim/node/apps/internal.h"
#include "statemachine/apps/rollout.h"

static void require(bool condition, const struct app *app, raft_index index, const char *fault)
{
    if (!condition) {
        world_fail("O22", "%s at %" PRIu64 ": %s", app->name, index, fault);
    }
}

const struct known_version *version_by_id(const struct world *world, const struct rk_uuid *id)
{
    for (uint32_t i = world->apps->versions_count; i > 0; i--) {
        if (rk_uuid_equal(&world->apps->versions[i - 1].id, id)) {
            return &world->apps->versions[i - 1];
        }
    }
    return NULL;
}

const struct known_version *version_by_number(const struct world *world, const struct sm_root *root,
                                              const struct app *app, uint64_t number)
{
    struct sm_app_version version;

    return sm_app_version_get(root, bytes_of(app->name), number, &version)
               ? version_by_id(world, &version.id)
               : NULL;
}

/* Covers what a restore must bring back: the definition, the versions, and which of them is stable. */
uint64_t versions_hash(const struct sm_root *root, const struct app *app)
{
    struct sm_app stored;
    struct sm_app_version version = {.number = UINT64_MAX};
    struct rk_buf buf;

    if (!sm_app_get(root, bytes_of(app->name), &stored)) {
        return 0;
    }
    rk_buf_init(&buf, 1 << 20);
    sm_app_definition_encode(&stored.definition, &buf);
    rk_buf_append(&buf, &stored.stable_number, sizeof(stored.stable_number));
    while (sm_app_version_before(root, bytes_of(app->name), version.number, &version)) {
        rk_buf_append(&buf, &version.number, sizeof(version.number));
        rk_buf_append(&buf, &version.id, sizeof(version.id));
        rk_buf_append(&buf, version.document.data, version.document.size);
    }
    const uint64_t hash = content_hash(rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return hash;
}

/* -- the committed log -- */

static enum effect effect_of(struct rk_bytes document)
{
    static const char name[] = "\"effect\":";
    const char *found = memmem(document.data, document.size, name, strlen(name));

    return found == NULL ? EFFECT_NONE : (enum effect)(found[strlen(name)] - '0');
}

static void version_created(struct world *world, struct app *app, const struct sm_app *stored,
                            const struct sm_app_version *version)
{
    struct sim_apps *apps = world->apps;
    const raft_index index = world->committed_last;
    const struct known_version *stable = app->states[index - 1].stable;
    const uint64_t content = content_hash(version->document);

    world_tell(world, NULL, "%s gets version %" PRIu64 " at %" PRIu64 ": %.*s", app->name,
               version->number, index, (int)version->document.size,
               (const char *)version->document.data);
    require(version_by_id(world, &version->id) == NULL, app, index, "a version ID is reused");
    require(version->number > app->newest_number, app, index, "a version number is reused");
    if (app->states[index].may_hold_back) {
        world->counts->merges_held_back++;
    } else {
        require(content == app->states[stored->merged_index].content, app, index,
                "the new version is not the merge of its layers");
        require(stable == NULL || stable->content != content, app, index,
                "the new version equals the stable one");
    }
    for (uint32_t i = 0; i < apps->versions_count; i++) {
        world->counts->numbers_with_new_id +=
            apps->versions[i].app == app && apps->versions[i].number == version->number;
    }
    RK_ASSERT(apps->versions_count < VERSIONS_MAX);
    apps->versions[apps->versions_count++] = (struct known_version){
        .app = app,
        .id = version->id,
        .number = version->number,
        .content = content,
        .effect = effect_of(version->document),
    };
    app->newest_number = version->number;
    world->counts->versions_created++;
    world->counts->merges_by_next_leader +=
        version->cause_index != 0 &&
        world->committed[version->cause_index].term != world->committed[index].term;
}

static bool has_withdrawn(const struct sm_root *root, const struct app *app)
{
    const enum sm_rollout_state state = sm_rollout_get(root, bytes_of(app->name)).state;

    return state == SM_ROLLOUT_FAILED || state == SM_ROLLOUT_ABORTED ||
           state == SM_ROLLOUT_ROLLED_BACK;
}

void oracle_versions_committed(struct world *world, const struct sm_root *root, struct app *app)
{
    const raft_index index = root->last_applied;
    const bool is_restored = world->committed[index].restored != NULL;
    struct app_state *state = &app->states[index];
    struct sm_app stored;
    struct sm_app_version newest = {.number = 0};

    require(!is_restored || versions_hash(root, app) == app->backup_hash, app, index,
            "the restored app differs from the backup");
    state->exists = sm_app_get(root, bytes_of(app->name), &stored);
    if (!state->exists) {
        app->newest_number = 0;
        return;
    }
    state->merged_index = stored.merged_index;
    state->content = is_restored || root->kv_index == index || stored.modify_index == index
                         ? reference_merge(root, &stored.definition.layers)
                         : app->states[index - 1].content;
    state->may_hold_back =
        has_withdrawn(root, app) ||
        app->states[is_restored ? world->apps->backup_index : index - 1].may_hold_back;
    (void)sm_app_version_before(root, bytes_of(app->name), UINT64_MAX, &newest);
    if (is_restored) {
        app->newest_number = newest.number;
        world->counts->apps_restored += newest.number > 0;
    } else if (newest.index == index) {
        version_created(world, app, &stored, &newest);
    }
    app->pending = version_by_number(world, root, app, stored.unpromoted_number);
    state->stable = version_by_number(world, root, app, stored.stable_number);
    require(state->stable != NULL || app->newest_number == 0, app, index, "no version is stable");
    if (state->stable != NULL && state->stable->content == state->content && app->pending == NULL &&
        !sm_app_is_stale(root, &stored)) {
        state->may_hold_back = false;
    }
}

/* -- responses -- */

/* Whether the layers explain the response at some index between the last acknowledged write and the read. */
static bool is_recent(const struct app_request *request)
{
    for (raft_index i = request->op.floor; i <= request->op.witness; i++) {
        const struct app_state *state = &request->app->states[i];
        const bool is_broken = state->exists && state->content == 0;
        if (is_broken ||
            state->content == (request->version != NULL ? request->version->content : 0)) {
            return true;
        }
    }
    return false;
}

static const struct known_version *version_in(const struct world *world,
                                              const struct app_request *request,
                                              const struct http_response *response)
{
    const struct known_version *version = NULL;
    struct rk_bytes body = rk_buf_bytes(&response->body);
    struct rk_uuid id;

    if (rk_uuid_parse(header_text(response, "X-Raftkv-App-Version-Id"), &id) == RK_OK) {
        version = version_by_id(world, &id);
    }
    body.size -= body.size > 0 && body.data[body.size - 1] == '\n';
    require(version != NULL && version->app == request->app &&
                version->number == header_number(response, "X-Raftkv-App-Version") &&
                version->content == content_hash(body),
            request->app, request->op.witness, "the response is not a committed version");
    return version;
}

void oracle_version_served(struct world *world, struct app_request *request,
                           const struct http_response *response)
{
    struct op *op = &request->op;
    const struct app *app = request->app;

    op->witness = root_acquire(op->host->board, GATEWAY_SLOTS_PER_LOOP)->last_applied;
    root_release(op->host->board, GATEWAY_SLOTS_PER_LOOP);
    if (response->status == 200) {
        request->version = version_in(world, request, response);
        world->counts->versions_served++;
        world->counts->served_while_broken += app->states[op->witness].content == 0;
        world->counts->served_from_snapshots +=
            app->states[op->host->loaded_index].stable == request->version;
    }
    require(request->is_stale || op->witness >= op->floor, app, op->witness, "a read is stale");
    if (app->number == PLAIN_APP && !request->is_stale) {
        require(is_recent(request), app, op->witness, "a read misses an acknowledged write");
        world->counts->reads_of_fresh_writes += app->states[op->floor].stable != request->version;
    }
    oracle_rollout_served(world, request);
}
