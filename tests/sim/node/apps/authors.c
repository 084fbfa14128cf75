/* authors.c -- for each app, a client that defines it, writes its layers, operates its rollouts, and reads it directly
 * after each change. The values come from small sets, so that changes often return to stable or failed content. */
#include "sim/node/apps/internal.h"

#define DRAW_FROM(world, list) ((list)[draw(world, sizeof(list) / sizeof((list)[0]))])

enum { BUSY_US = 200 * MS };

static void draw_policy(struct world *world, char *text, size_t size)
{
    static const char *const step_lists[] = {"\"1\",\"50%\",\"100%\"", "\"1\",\"100%\"",
                                             "\"2\",\"pause\",\"100%\"",
                                             "\"25%\",\"pause\",\"75%\",\"100%\"", "\"100%\""};
    static const char *const amounts[] = {"5%", "25%", "50%", "1", "2"};
    const char *steps = DRAW_FROM(world, step_lists);
    const char *failures = DRAW_FROM(world, amounts);
    const char *unavailable = DRAW_FROM(world, amounts);
    const uint32_t bake_ms = 250 * draw(world, 6);
    const uint32_t timeout_s = 2 + draw(world, 3);

    (void)snprintf(text, size,
                   "{\"Steps\":[%s],\"Bake\":\"%ums\",\"ReadyTimeout\":\"%us\","
                   "\"MaxFailures\":\"%s\",\"MaxUnavailable\":\"%s\"}",
                   steps, bake_ms, timeout_s, failures, unavailable);
}

static void define(struct world *world, struct app_request *request)
{
    const char *name = request->app->name;
    const char *shared = "{\"Name\":\"shared.json\",\"Optional\":true}";
    const bool is_shared_first = draw(world, 4) != 0;
    char own[128];
    char policy[192] = "null";

    (void)snprintf(own, sizeof(own), "{\"Name\":\"%s.yaml\"},{\"Name\":\"%s/\",\"Optional\":true}",
                   name, name);
    if (request->app->number != PLAIN_APP && draw(world, 12) != 0) {
        draw_policy(world, policy, sizeof(policy));
    }
    (void)snprintf(request->body, sizeof(request->body), "{\"Layers\":[%s,%s],\"Policy\":%s}",
                   is_shared_first ? shared : own, is_shared_first ? own : shared, policy);
    app_request_send(world, request, HTTP_PUT, "/v1/apps/definition/%s", name);
}

/* A first version is stable at once, so it is seldom bad. Otherwise few runs would have healthy instances. */
static uint32_t draw_effect(struct world *world, const struct app *app)
{
    if (draw(world, app->newest_number == 0 ? 400 : 100) >= world->apps->bad_percent) {
        return EFFECT_NONE;
    }
    return draw(world, 4) == 0 ? EFFECT_FAILS_ON_SOME : 1 + draw(world, EFFECTS_COUNT - 1);
}

static void write_file(struct world *world, struct app_request *request)
{
    static const char *const settings[] = {"\"db\":{\"pool\":2,\"url\":null}",
                                           "\"db\":null,\"hosts\":[3]", "\"db\":7"};
    const char *setting = DRAW_FROM(world, settings);
    const uint32_t effect = draw_effect(world, request->app);
    const bool is_truncated = draw(world, 20) == 0;

    (void)snprintf(request->body, sizeof(request->body), "{\"effect\":%u,%s%s", effect, setting,
                   is_truncated ? "" : "}");
    app_request_send(world, request, HTTP_PUT, "/v1/kv/%s.yaml", request->app->name);
}

static void write_shared(struct world *world, struct app_request *request)
{
    (void)snprintf(request->body, sizeof(request->body),
                   "{\"hosts\":[1,null],\"db\":{\"url\":\"u\",\"pool\":%u,\"tls\":true}}",
                   draw(world, 3));
    app_request_send(world, request, HTTP_PUT, "/v1/kv/shared.json");
}

/* No version may contain only half of this transaction. */
static void write_folder(struct world *world, struct app_request *request)
{
    const char *name = request->app->name;
    const uint32_t digit = draw(world, 6); /* "dnZ0" to "dnZ5" are ASCII text in base64 */

    (void)snprintf(request->body, sizeof(request->body),
                   "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"%s/db/url\",\"Value\":\"dnZ%u\"}},"
                   "{\"KV\":{\"Verb\":\"set\",\"Key\":\"%s/user\",\"Value\":\"dnZ%u\"}}]",
                   name, digit, name, digit);
    app_request_send(world, request, HTTP_PUT, "/v1/txn");
}

static void delete_something(struct world *world, struct app_request *request)
{
    static const char *const suffixes[] = {".yaml?strict=false", "/?recurse&strict=false", "/user",
                                           "?recurse&strict=false"};
    const char *name = request->app->name;

    if (draw(world, 5) == 0) {
        app_request_send(world, request, HTTP_DELETE, "/v1/apps/definition/%s", name);
    } else {
        app_request_send(world, request, HTTP_DELETE, "/v1/kv/%s%s", name,
                         DRAW_FROM(world, suffixes));
    }
}

static void operate(struct world *world, struct app_request *request)
{
    static const char *const actions[] = {"promote", "abort", "retry", "retry", "rollback"};
    const char *action = DRAW_FROM(world, actions);
    const bool is_all = action == actions[0] && draw(world, 2) == 0;

    app_request_send(world, request, HTTP_PUT, "/v1/apps/%s/%s%s", action, request->app->name,
                     is_all ? "?all" : "");
}

static event_function on_change;

static void change_later(struct world *world, struct app *app)
{
    const bool is_busy = app->number == PLAIN_APP || world->is_healing ||
                         app->states[world->committed_last].content == 0;
    const uint32_t mean_us = is_busy ? BUSY_US : world->apps->change_us;

    world_at(world, world->now_us + 1 + draw(world, 2 * mean_us), on_change, NULL, app, 0);
}

static void on_read(struct world *world, const struct app_request *request)
{
    change_later(world, request->app);
}

static void on_changed(struct world *world, const struct app_request *change)
{
    struct app_request *request = app_request_new(world, change->app, on_read);

    request->is_stale = draw(world, 8) == 0;
    app_request_send(world, request, HTTP_GET, "/v1/app/%s%s", request->app->name,
                     request->is_stale ? "?stale" : "");
}

static void on_change(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct app *app = context;
    struct app_request *request = app_request_new(world, app, on_changed);
    const uint32_t dice = draw(world, 20);

    (void)host;
    (void)number;
    if (rollout_needs_promotion(app) && draw(world, 2) == 0) {
        app_request_send(world, request, HTTP_PUT, "/v1/apps/promote/%s", app->name);
    } else if (world->is_healing) {
        change_later(world, app);
    } else if (!app->states[world->committed_last].exists || dice == 0) {
        define(world, request);
    } else if (dice == 1) {
        delete_something(world, request);
    } else if (dice < 11) {
        write_file(world, request);
    } else if (dice < 13 || app->number == PLAIN_APP) {
        write_folder(world, request);
    } else if (dice < 15) {
        write_shared(world, request);
    } else {
        operate(world, request);
    }
}

void authors_open(struct world *world, struct app *app)
{
    change_later(world, app);
}
