/* instances.c -- programs that register, read their app, report versions and send TTL updates, one request at a time.
 * Apart from what a version does to them, they crash, shut down, fall sick and go into maintenance. */
#include <inttypes.h>

#include "sim/node/apps/internal.h"

enum { RETRY_US = 100 * MS, WAIT_MS = 400, START_US = 600 * MS, DOWN_US = 6000 * MS };

static event_function on_step;

/* -- responses -- */

static void on_response(struct world *world, const struct app_request *request)
{
    struct instance *instance = request->instance;
    const uint32_t pause_us = draw(world, request->op.state == OP_DONE ? 20 * MS : 2 * RETRY_US);
    const uint64_t from_us = instance->up_us > world->now_us ? instance->up_us : world->now_us;

    if (request->op.http_status == 404 && request->op.request.method == HTTP_PUT) {
        instance->process.is_registered = false;
    }
    if (instance->up_us != UINT64_MAX) {
        world_at(world, from_us + 1 + pause_us, on_step, NULL, instance, 0);
    }
}

static void on_registered(struct world *world, const struct app_request *request)
{
    request->instance->process.is_registered = request->op.state == OP_DONE;
    request->instance->process.is_reported = false;
    on_response(world, request);
}

static void on_reported(struct world *world, const struct app_request *request)
{
    request->instance->process.is_reported = request->op.state == OP_DONE;
    on_response(world, request);
}

static void on_maintenance_ended(struct world *world, const struct app_request *request)
{
    request->instance->may_be_in_maintenance = request->op.state != OP_DONE;
    on_response(world, request);
}

static void start_offered(struct world *world, struct process *process)
{
    process->applied = process->offered;
    process->offered = NULL;
    process->is_reported = false;
    process->healthy_us = world->now_us + draw(world, START_US);
    process->fails_us = process->healthy_us + draw(world, 3 * START_US);
}

static void on_drained(struct world *world, const struct app_request *request)
{
    start_offered(world, &request->instance->process);
    on_response(world, request);
}

static void offer(struct world *world, struct instance *instance,
                  const struct known_version *version)
{
    struct process *process = &instance->process;
    const struct known_version *rejected = version->effect == EFFECT_REJECTED ? version : NULL;

    if (process->rejected != rejected) {
        process->rejected = rejected;
        process->is_reported = false;
    }
    if (rejected == NULL && version != process->applied) {
        process->offered = version;
        if (instance->reloads) {
            start_offered(world, process);
        }
    }
}

static void on_read(struct world *world, const struct app_request *request)
{
    struct process *process = &request->instance->process;

    if (request->op.state == OP_DONE) {
        process->index = request->op.read_index;
        offer(world, request->instance, request->version);
    }
    /* A restore or a delayed request can replace the report, so it is repeated now and then. */
    if (draw(world, 8) == 0) {
        process->is_reported = false;
    }
    on_response(world, request);
}

/* -- requests -- */

static void send_registration(struct world *world, struct app_request *request)
{
    const struct instance *instance = request->instance;
    char checks[128] = "";

    for (uint32_t i = 0; i < instance->checks_count; i++) {
        const size_t size = strlen(checks);
        (void)snprintf(checks + size, sizeof(checks) - size,
                       "%s{\"CheckID\":\"c%u\",\"TTL\":\"%ums\"}", i > 0 ? "," : "", i,
                       world->apps->ttl_ms);
    }
    (void)snprintf(request->body, sizeof(request->body),
                   "{\"Name\":\"%s\",\"ID\":\"%s\",\"Checks\":[%s]}", instance->app->name,
                   instance->name, checks);
    request->on_return = on_registered;
    app_request_send(world, request, HTTP_PUT, "/v1/agent/service/register?node=%s",
                     instance->name);
}

static void send_report(struct world *world, struct app_request *request)
{
    const struct instance *instance = request->instance;
    const struct process *process = &instance->process;
    char applied[RK_UUID_TEXT_SIZE] = "";
    char rejected[RK_UUID_TEXT_SIZE] = "";

    if (process->applied != NULL) {
        rk_uuid_format(&process->applied->id, applied);
    }
    if (process->rejected != NULL) {
        rk_uuid_format(&process->rejected->id, rejected);
    }
    (void)snprintf(request->body, sizeof(request->body),
                   "{\"Node\":\"%s\",\"Instance\":\"%s\",\"Applied\":\"%s\",\"Rejected\":\"%s\","
                   "\"Reason\":\"%s\"}",
                   instance->name, instance->name, applied, rejected,
                   process->rejected != NULL ? "invalid" : "");
    request->on_return = on_reported;
    app_request_send(world, request, HTTP_PUT, "/v1/apps/report/%s", instance->app->name);
}

static void send_update(struct world *world, struct app_request *request, uint32_t check,
                        bool passes)
{
    app_request_send(world, request, HTTP_PUT, "/v1/agent/check/%s/c%u?node=%s",
                     passes ? "pass" : "fail", check, request->instance->name);
}

static void send_maintenance(struct world *world, struct app_request *request, bool is_enabled)
{
    const char *name = request->instance->name;

    request->instance->may_be_in_maintenance = true;
    request->on_return = is_enabled ? on_response : on_maintenance_ended;
    app_request_send(world, request, HTTP_PUT, "/v1/agent/service/maintenance/%s?node=%s&enable=%s",
                     name, name, is_enabled ? "true" : "false");
}

static void send_read(struct world *world, struct app_request *request)
{
    const struct instance *instance = request->instance;

    request->on_return = on_read;
    app_request_send(
        world, request, HTTP_GET, "/v1/app/%s?instance=%s&node=%s&index=%" PRIu64 "&wait=%dms",
        instance->app->name, instance->name, instance->name, instance->process.index, WAIT_MS);
}

/* -- behavior -- */

static bool suffers(const struct world *world, const struct process *process, enum effect effect)
{
    const bool is_delayed = effect == EFFECT_FAILS_LATER || effect == EFFECT_FALLS_SILENT;

    return process->applied != NULL && process->applied->effect == effect &&
           (!is_delayed || world->now_us >= process->fails_us);
}

static bool is_healthy(const struct world *world, const struct instance *instance)
{
    const struct process *process = &instance->process;

    return process->applied != NULL && !instance->is_sick &&
           (instance->reloads || world->now_us >= process->healthy_us) &&
           !suffers(world, process, EFFECT_NEVER_HEALTHY) &&
           !suffers(world, process, EFFECT_FAILS_LATER) &&
           !(suffers(world, process, EFFECT_FAILS_ON_SOME) && instance->number % 3 == 2);
}

static void have_mishap(struct world *world, struct app_request *request)
{
    struct instance *instance = request->instance;
    enum { MAINTENANCE, SICKNESS, CRASH, SHUTDOWN, REMOVAL, MISHAPS_COUNT };
    const uint32_t mishap = draw(world, MISHAPS_COUNT);

    if (mishap == MAINTENANCE) {
        send_maintenance(world, request, true);
        return;
    }
    instance->is_sick = mishap == SICKNESS;
    if (mishap == CRASH || mishap == SHUTDOWN) {
        world_tell(world, NULL, "%s exits", instance->name);
        instance->process = (struct process){.is_registered = false};
        instance->up_us = draw(world, 6) == 0 ? UINT64_MAX : world->now_us + draw(world, DOWN_US);
    }
    if (mishap == SHUTDOWN || mishap == REMOVAL) { /* after a removal, it keeps running */
        app_request_send(world, request, HTTP_PUT, "/v1/agent/service/deregister/%s?node=%s",
                         instance->name, instance->name);
    } else {
        on_response(world, request);
    }
}

static void on_step(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct instance *instance = context;
    struct process *process = &instance->process;
    struct app_request *request = app_request_new(world, instance->app, on_response);

    (void)host;
    (void)number;
    request->instance = instance;
    if (!process->is_registered) {
        send_registration(world, request);
    } else if (!world->is_healing &&
               tape_chance(&world->tape, TAPE_CLIENT, world->apps->mishap_per_million)) {
        have_mishap(world, request);
    } else if (instance->may_be_in_maintenance && draw(world, 10) == 0) {
        send_maintenance(world, request, false);
    } else if (process->offered != NULL) {
        request->on_return = on_drained;
        send_update(world, request, 0, false);
    } else if (!process->is_reported && (process->applied != NULL || process->rejected != NULL)) {
        send_report(world, request);
    } else if (process->next_check < instance->checks_count &&
               !suffers(world, process, EFFECT_FALLS_SILENT)) {
        /* Only one of the checks notices a problem. */
        const uint32_t check = process->next_check++;
        const bool notices = check == instance->number / 2 % instance->checks_count;
        send_update(world, request, check, !notices || is_healthy(world, instance));
    } else {
        process->next_check = 0;
        send_read(world, request);
    }
}

void instances_open(struct world *world, struct app *app)
{
    static const uint32_t counts_min[APPS_COUNT] = {0, 3, 0};
    static const uint32_t counts_max[APPS_COUNT] = {1, INSTANCES_MAX, 3};

    app->instances_count =
        tape_between(&world->tape, TAPE_KNOB, counts_min[app->number], counts_max[app->number]);
    for (uint32_t i = 0; i < app->instances_count; i++) {
        struct instance *instance = &app->instances[i];
        instance->app = app;
        instance->number = i;
        (void)snprintf(instance->name, sizeof(instance->name), "%.2si%c", app->name,
                       (char)('0' + i));
        instance->checks_count = draw(world, 16) == 0 ? 0 : 1 + draw(world, CHECKS_MAX);
        instance->reloads = instance->checks_count == 0 || draw(world, 3) == 0;
        instance->up_us = draw(world, DOWN_US / 2);
        world_at(world, instance->up_us, on_step, NULL, instance, 0);
    }
}
