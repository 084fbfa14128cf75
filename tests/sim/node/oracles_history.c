/* oracles_history.c -- verifies reads of the key history (O21).
 *
 * Whenever a node answers a read, the oracle repeats earlier reads with ?at= through the API, on that node's current
 * state. The earlier reads may have gone to other nodes, under other leaders, and before snapshots or restores. A
 * refusal must have a cause in the committed log. The oracle draws nothing from the tape. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/api.h"
#include "base/assert.h"
#include "base/prng.h"
#include "base/text/json_read.h"
#include "sim/node/oracles.h"

enum { SEARCH_MAX = 32, RECENT_MAX = 64 };

/* -- retention: a third of the runs lower it, so that versions are evicted -- */

static void on_configure(struct world *world, struct host *nobody, void *context, uint64_t number)
{
    static const char *const settings[] = {"{\"MaxVersions\":20}", "{\"MaxSize\":16384}",
                                           "{\"MaxAge\":\"3s\",\"IncludeTTL\":true}"};
    struct op *op = op_new(world, OP_HISTORY_CONFIG);

    (void)nobody;
    (void)context;
    (void)number;
    RK_ASSERT(op != NULL);
    const char *body = settings[world->seed / 3 % 3];
    (void)snprintf(op->target, sizeof(op->target), "/v1/history/config");
    op->request = (struct http_request){
        .method = HTTP_PUT,
        .method_name = "PUT",
        .target = op->target,
        .body = {.data = (const uint8_t *)body, .size = (uint32_t)strlen(body)},
    };
    op_send(world, op, &world->hosts[world->seed % world->knobs.voters]);
}

void oracle_history_open(struct world *world)
{
    if (world->seed % 3 == 0) {
        world_at(world, 2000 * MS, on_configure, NULL, NULL, 0);
    }
}

/* -- settings -- */

void oracle_history_committed(struct world *world, raft_index index,
                              const struct sm_command *command)
{
    const struct sm_command_versions_config *config = &command->versions_config;
    struct history_model *model = &world->history;

    if (command->type != SM_COMMAND_VERSIONS_CONFIG) {
        return;
    }
    if (config->fields == SM_VERSIONS_FIELD_ENABLED && model->enabled_index == 0) {
        model->enabled_index = index;
        /* Lock keys are not modeled, so any earlier session may have written one. */
        bool has_writes = world->sessions_count > 0;
        for (uint32_t key = 0; key < KEYS_MAX; key++) {
            has_writes |= world->key_changed[key] != 0;
        }
        model->floor_index = has_writes ? index : 0;
    } else if (config->fields != SM_VERSIONS_FIELD_ENABLED && model->lowered_index == 0) {
        model->lowered_index = index;
        model->max_versions =
            config->fields == SM_VERSIONS_FIELD_VERSIONS ? config->max_versions : 0;
    }
}

bool history_has_settled(struct world *world)
{
    const struct host *leader = host_leader(world);
    bool is_blocked = false;

    for (uint32_t i = 0; leader != NULL && i < world->hosts_count; i++) {
        const struct host *host = &world->hosts[i];
        is_blocked |=
            (host->is_frozen || host->is_gone) &&
            membership_by_name(&leader->node->context.membership, host->options.node_id) != NULL;
    }
    return world->history.enabled_index != 0 || is_blocked;
}

/* -- refusals -- */

struct reading {
    struct world *world;
    const struct host *host;
    const struct sm_root *root;
    char target[64];
    struct http_response response;
};

static bool has_applied(const struct reading *reading, raft_index index)
{
    return index != 0 && index <= reading->root->last_applied;
}

struct changes {
    uint32_t count;
    bool has_ttl;
    bool has_restore;
};

/* Summarizes the changes of a key from index `first` on that the node has applied. */
static struct changes changes_from(const struct reading *reading, uint32_t key, raft_index first)
{
    const struct world *world = reading->world;
    struct changes changes = {.count = 0};

    for (raft_index at = world->key_changed[key]; at >= first; at = change_before(world, key, at)) {
        const uint32_t writer = made_by(world, key, at);
        if (has_applied(reading, at)) {
            changes.count++;
            changes.has_ttl |= writer != 0 && world->ops[writer - 1].ttl_ms > 0;
            changes.has_restore |= world->committed[at].restored != NULL;
        }
    }
    return changes;
}

/* Whether anything in the committed log can explain that the history of `key` begins only at `oldest`. */
static bool may_begin_at(const struct reading *reading, uint32_t key, raft_index oldest)
{
    const struct history_model *model = &reading->world->history;
    const struct changes changes = changes_from(reading, key, oldest);
    const uint64_t max_versions = has_applied(reading, model->lowered_index)
                                      ? model->max_versions
                                      : SM_VERSIONS_PER_KEY_DEFAULT;

    /* The limit on versions evicts only the oldest eighth of a key's records. */
    return oldest == model->floor_index || changes.has_restore ||
           changes.count >= max_versions * 3 / 4;
}

/* Returns why a 409 or 410 for `key` (KEYS_MAX: all keys) at `index` cannot be right, or NULL. */
static const char *refusal_fault(const struct reading *reading, uint32_t key, raft_index index)
{
    const bool is_enabled = has_applied(reading, reading->world->history.enabled_index);
    const raft_index oldest = header_number(&reading->response, "X-Raftkv-Oldest-Index");

    if (reading->response.status == 409) {
        return is_enabled ? "history is enabled" : NULL;
    }
    if (!is_enabled) {
        return "history is disabled";
    }
    if (oldest == 0) {
        return key < KEYS_MAX && changes_from(reading, key, index + 1).has_ttl
                   ? NULL
                   : "it names no oldest index, and no later write of the key had a TTL";
    }
    if (oldest <= index || !has_applied(reading, oldest)) {
        return "its oldest index is not between the requested index and the last applied one";
    }
    for (uint32_t i = 0; i < KEYS_MAX; i++) {
        if ((key == KEYS_MAX || key == i) && may_begin_at(reading, i, oldest)) {
            return NULL;
        }
    }
    return "no version up to its oldest index can have been lost";
}

/* -- reads -- */

/* Returns false if the node rightly reports that it cannot read that index. The caller frees the response. */
static bool read_at(struct reading *reading, const char *path, uint32_t key, raft_index index)
{
    static const struct node_view view; /* only two headers depend on it */
    const struct http_request request = {
        .method = HTTP_GET, .method_name = "GET", .target = reading->target};
    struct http_response *response = &reading->response;
    struct api_call call;
    bool streams = false;

    (void)snprintf(reading->target, sizeof(reading->target), "%s&at=%" PRIu64, path, index);
    const enum api_action action =
        api_begin(&call, node_api_options(reading->host->node), &request, &view, response);
    RK_ASSERT(action == API_READ);
    api_finish_read(&call, reading->root, &view, response, &streams);
    RK_ASSERT(!streams);
    api_end(&call);
    if (response->status == 409 || response->status == 410) {
        const char *fault = refusal_fault(reading, key, index);
        if (fault != NULL) {
            world_fail("O21", "n%u at %" PRIu64 " responds to %s with %u, but %s",
                       reading->host->number + 1, reading->root->last_applied, reading->target,
                       response->status, fault);
        }
        reading->world->counts->history_reads_refused++;
        return false;
    }
    if (response->status != 200 && response->status != 404) {
        world_fail("O21", "n%u responds to %s with %u", reading->host->number + 1, reading->target,
                   response->status);
    }
    reading->world->counts->history_reads++;
    return true;
}

/* Only a value with a TTL may be missing, because its history is not recorded. */
static void compare(const struct reading *reading, uint32_t key, uint32_t found, uint32_t expected)
{
    if (found != expected && (found != 0 || reading->world->ops[expected - 1].ttl_ms == 0)) {
        world_fail("O21", "n%u at %" PRIu64 " responds to %s with %u for k%u, which held %u",
                   reading->host->number + 1, reading->root->last_applied, reading->target, found,
                   key, expected);
    }
}

static void read_repeat(struct reading *reading, const struct op *earlier)
{
    const struct rk_buf *body = &reading->response.body;
    char path[32];
    char text[16] = "";

    (void)snprintf(path, sizeof(path), "/v1/kv/k%u?raw", earlier->key);
    if (read_at(reading, path, earlier->key, earlier->witness)) {
        if (body->size > 0) {
            memcpy(text, body->data, body->size < sizeof(text) ? body->size : sizeof(text) - 1);
        }
        compare(reading, earlier->key, (uint32_t)strtoul(text, NULL, 10), earlier->value);
        const struct committed *committed = reading->world->committed;
        struct nodesim_counts *counts = reading->world->counts;
        counts->history_across_terms +=
            committed[earlier->witness].term != committed[reading->root->last_applied].term;
        counts->history_from_snapshots +=
            earlier->witness < reading->host->node->log.base.id.index &&
            (earlier->host != reading->host || earlier->host_life != reading->host->life);
        counts->history_after_restores += reading->root->restored_index != 0;
    }
    http_response_done(&reading->response);
}

/* Every write stores its number as the key's flags. */
static void listing_parse(const struct http_response *response, uint32_t values[KEYS_MAX])
{
    static const char *const names[] = {"Key", "Flags"};
    struct rk_json_value list;
    struct rk_json_value entry;
    struct rk_json_value members[2];
    struct rk_json_fault fault;
    struct rk_json_walk walk;

    if (response->status == 404) {
        return;
    }
    const enum rk_status status = rk_json_read(rk_buf_bytes(&response->body), &list, &fault);
    RK_ASSERT(status == RK_OK);
    for (rk_json_walk_begin(&walk, &list); rk_json_walk_element(&walk, &entry);) {
        rk_json_pick(&entry, names, 2, members);
        const uint32_t key = (uint32_t)(members[0].text.data[2] - '0');
        RK_ASSERT(key < KEYS_MAX);
        values[key] = (uint32_t)strtoul((const char *)members[1].text.data, NULL, 10);
    }
}

static void listing_check(struct reading *reading, raft_index index)
{
    uint32_t values[KEYS_MAX] = {0};

    if (read_at(reading, "/v1/kv/k?recurse", KEYS_MAX, index)) {
        listing_parse(&reading->response, values);
        for (uint32_t key = 0; key < KEYS_MAX; key++) {
            compare(reading, key, values[key], value_at(reading->world, key, index));
        }
    }
    http_response_done(&reading->response);
}

/* Returns a completed read up to operation `number` whose index the node has applied, or NULL. */
static const struct op *read_find(const struct reading *reading, uint32_t number)
{
    for (uint32_t i = 0; i < SEARCH_MAX && i < number; i++) {
        const struct op *op = &reading->world->ops[number - 1 - i];
        if (op_is_read(op) && op->claimed == OP_DONE && op->witness > 0 &&
            op->witness <= reading->root->last_applied) {
            return op;
        }
    }
    return NULL;
}

void oracle_history_read(const struct op *op)
{
    struct reading reading = {.world = sim_world, .host = op->host};
    struct rk_prng prng;

    rk_prng_seed(&prng, reading.world->seed + op->number);
    reading.root = root_acquire(op->host->board, GATEWAY_SLOTS_PER_LOOP);
    /* Every other read looks only a little way back, where low retention limits leave something to compare. */
    const uint32_t span = op->number % 2 == 0 && op->number > RECENT_MAX ? RECENT_MAX : op->number;
    const struct op *earlier =
        read_find(&reading, op->number - (uint32_t)rk_prng_below(&prng, span));
    if (earlier != NULL) {
        read_repeat(&reading, earlier);
        listing_check(&reading, earlier->witness);
    }
    root_release(op->host->board, GATEWAY_SLOTS_PER_LOOP);
}
