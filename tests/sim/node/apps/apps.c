/* apps.c -- see apps.h. */
#include <stdarg.h>

#include "base/assert.h"
#include "base/heap.h"
#include "sim/node/apps/internal.h"
#include "statemachine/image/restore.h"

enum { REQUEST_TIMEOUT_US = 1000 * MS, NEVER_MS = 3600000 };

void *sim_apps_allocate(struct world *world, size_t size)
{
    struct sim_heap *before = sim_heap_use(&world->heap);
    void *memory = rk_heap_zalloc(1, size);

    (void)sim_heap_use(before);
    return memory;
}

static void adjust_knobs(struct world *world)
{
    struct knobs *knobs = &world->knobs;
    /* The removal of a critical instance ends a rollout too, which would hide a missing timeout. */
    const uint32_t reap_ms =
        draw(world, 3) == 0 ? NEVER_MS : tape_log_between(&world->tape, TAPE_KNOB, 1000, 20000);

    knobs->clients = 0;
    knobs->holders = 0;
    knobs->watchers = 0;
    knobs->announcers = 0;
    knobs->duration_ms += 10000;
    knobs->backup_delay_ms = draw(world, knobs->duration_ms);
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        world->hosts[i].options.reap_critical_after_ms = reap_ms;
    }
}

void sim_apps_open(struct world *world)
{
    struct sim_apps *apps = sim_apps_allocate(world, sizeof(*apps));

    world->apps = apps;
    adjust_knobs(world);
    apps->change_us = tape_log_between(&world->tape, TAPE_KNOB, 700 * MS, 7000 * MS);
    apps->bad_percent = draw(world, 60);
    apps->mishap_per_million = tape_log_between(&world->tape, TAPE_KNOB, 500, 30000);
    apps->ttl_ms = 1500 + draw(world, 2000);
    apps->replica = sm_new();
    for (uint32_t i = 0; i < APPS_COUNT; i++) {
        struct app *app = &apps->apps[i];
        app->number = i;
        (void)snprintf(app->name, sizeof(app->name), "a%c", (char)('0' + i));
        app->states = sim_apps_allocate(world, LOG_MAX * sizeof(*app->states));
        oracle_rollout_open(world, app);
        authors_open(world, app);
        instances_open(world, app);
    }
}

void sim_apps_close(struct world *world)
{
    sm_free(world->apps->replica);
}

void sim_apps_stop(struct world *world)
{
    world->apps->is_stopped = true;
}

/* -- requests -- */

/* These are not taken from world->ops, because the instances must never run out of requests. */
struct app_request *app_request_new(struct world *world, struct app *app,
                                    app_request_function *on_return)
{
    struct app_request *request = sim_apps_allocate(world, sizeof(*request));

    world->apps->requests_count++;
    request->op.number = OPS_MAX + world->apps->requests_count;
    request->op.kind = OP_APP;
    request->op.floor = world->floor;
    request->app = app;
    request->on_return = on_return;
    return request;
}

static void on_timeout(struct world *world, struct host *host, void *context, uint64_t number)
{
    (void)host;
    (void)number;
    op_give_up(world, context);
}

void app_request_send(struct world *world, struct app_request *request, enum http_method method,
                      const char *target_format, ...)
{
    struct op *op = &request->op;
    struct host *host = host_leader(world);
    va_list arguments;

    if (world->apps->is_stopped) {
        return;
    }
    va_start(arguments, target_format);
    (void)vsnprintf(op->target, sizeof(op->target), target_format, arguments);
    va_end(arguments);
    op->request = (struct http_request){
        .method = method,
        .method_name = method == HTTP_GET   ? "GET"
                       : method == HTTP_PUT ? "PUT"
                                            : "DELETE",
        .target = op->target,
        .body = bytes_of(request->body),
    };
    /* After the faults, the other hosts may still be down or no members. */
    if (host == NULL || (!world->is_healing && draw(world, 100) >= world->knobs.leader_percent)) {
        host = &world->hosts[draw(world, world->hosts_count)];
    }
    op_send(world, op, host);
    world_at(world, world->now_us + REQUEST_TIMEOUT_US, on_timeout, NULL, op, 0);
}

void sim_apps_answered(struct op *op, const struct http_response *response)
{
    struct app_request *request = (struct app_request *)op;

    world_tell(sim_world, op->host, "answers %u: %u %s", op->number, response->status,
               request->body);
    if (response->status == 400) {
        world_fail("harness", "%s %s is invalid: %.*s", op->target, request->body,
                   (int)response->body.size, (const char *)response->body.data);
    }
    op->read_index = header_number(response, "X-Consul-Index");
    if (op->request.method == HTTP_GET && (response->status == 200 || response->status == 404)) {
        oracle_version_served(sim_world, request, response);
    }
}

void sim_apps_returned(struct world *world, struct op *op)
{
    const struct app_request *request = (const struct app_request *)op;

    if (op->state == OP_DONE && op->request.method != HTTP_GET && op->read_index > world->floor) {
        world->floor = op->read_index;
    }
    request->on_return(world, request);
}

/* -- the committed log -- */

static void replica_apply(struct sm *replica, const struct rk_frame *frame)
{
    const struct sm_place place = {
        .term = frame->term, .index = frame->index, .time_ms = frame->time_ms};
    struct sm_result result;

    if (frame->type != RAFT_ENTRY_COMMAND) {
        sm_skip(replica, &place);
        return;
    }
    sm_result_init(&result);
    const enum rk_status status = sm_apply(replica, &place, frame->body, &result);
    RK_ASSERT(status == RK_OK);
    sm_result_done(&result);
}

void sim_apps_committed(struct world *world, const struct rk_frame *frame,
                        const struct sm_command *command)
{
    struct sim_apps *apps = world->apps;
    struct sim_heap *before = sim_heap_use(&world->heap);

    replica_apply(apps->replica, frame);
    sm_free(sm_take_discarded(apps->replica));
    struct sm *restored = sm_take_successor(apps->replica);
    if (restored != NULL) {
        sm_free(apps->replica);
        apps->replica = restored;
    }
    const struct sm_root root = sm_view(apps->replica);
    /* O8 then compares every node with the replica, even if all of them have loaded snapshots. */
    world->committed[frame->index].has_digest = true;
    world->committed[frame->index].digest = sm_digest(&root);
    for (uint32_t i = 0; i < APPS_COUNT; i++) {
        oracle_versions_committed(world, &root, &apps->apps[i]);
        oracle_rollout_committed(world, &root, &apps->apps[i], command);
    }
    (void)sim_heap_use(before);
}

void sim_apps_backup_taken(struct world *world)
{
    const struct sm_root root = sm_view(world->apps->replica);

    world->apps->backup_index = root.last_applied;
    for (uint32_t i = 0; i < APPS_COUNT; i++) {
        world->apps->apps[i].backup_hash = versions_hash(&root, &world->apps->apps[i]);
    }
}

bool sim_apps_have_settled(struct world *world)
{
    for (uint32_t i = 0; i < APPS_COUNT; i++) {
        if (!rollout_has_settled(world, &world->apps->apps[i])) {
            return false;
        }
    }
    return true;
}
