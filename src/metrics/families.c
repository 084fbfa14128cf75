#include "metrics/families.h"

#include <stdio.h>

struct walk {
    const struct metrics_reading *reading;
    const struct metrics_format *format;
    struct metrics_family family; /* the current family */
};

static void begin(struct walk *walk, struct metrics_family family)
{
    walk->family = family;
    if (walk->format->family != NULL) {
        walk->format->family(walk->format->context, &family);
    }
}

static void add(const struct walk *walk, struct metrics_series series)
{
    if (series.value != METRIC_ABSENT) {
        walk->format->series(walk->format->context, &walk->family, &series);
    }
}

static void walk_info(struct walk *walk)
{
    const struct metrics_reading *reading = walk->reading;

    begin(walk, (struct metrics_family){"raftkv_node_info", METRICS_GAUGE, METRICS_WHOLE,
                                        "The node's name and version."});
    add(walk, (struct metrics_series){
                  .labels = {{"node", reading->node}, {"version", reading->version}}, .value = 1});
}

static void walk_values(struct walk *walk)
{
    for (uint32_t i = 0; i < METRICS_COUNT; i++) {
        const struct metrics_row *row = &metrics_rows[i];
        if (row->family.name != NULL) {
            begin(walk, row->family);
        }
        add(walk,
            (struct metrics_series){.labels = {row->label}, .value = walk->reading->values[i]});
    }
}

/* Scrape configurations often attach the labels `app` and `version` to the target, which would displace ours. */
static void walk_apps(struct walk *walk)
{
    char version[24];

    begin(
        walk,
        (struct metrics_family){
            "raftkv_app_attention", METRICS_GAUGE, METRICS_WHOLE,
            "1 for each app that is broken or stalled, or whose rollout has failed or is stuck."});
    for (uint32_t i = 0; i < walk->reading->app_alerts.count; i++) {
        const struct rk_app_alert *app = &walk->reading->app_alerts.items[i];
        (void)snprintf(version, sizeof(version), "%llu", (unsigned long long)app->version);
        add(walk,
            (struct metrics_series){.labels = {{"app_name", app->name},
                                               {"state", app->state},
                                               {app->version != 0 ? "app_version" : NULL, version}},
                                    .value = 1});
    }
}

static void walk_services(struct walk *walk)
{
    static const char *const words[RK_HEALTHS] = {"passing", "warning", "critical", "maintenance"};
    const struct rk_services *all = &walk->reading->services;

    begin(walk, (struct metrics_family){"raftkv_service_health", METRICS_GAUGE, METRICS_WHOLE,
                                        "Number of instances of each service, by status."});
    for (const struct rk_service_health *it = all->items; it < all->items + all->count; it++) {
        for (uint32_t i = 0; i < RK_HEALTHS; i++) {
            const uint64_t value = i == 0 || it->counts[i] > 0 ? it->counts[i] : METRIC_ABSENT;
            add(walk, (struct metrics_series){{{"service_name", it->name}, {"status", words[i]}},
                                              .value = value});
        }
    }
    begin(walk, (struct metrics_family){"raftkv_service_down", METRICS_GAUGE, METRICS_WHOLE,
                                        "1 for each service that has no healthy instance."});
    for (const struct rk_service_health *it = all->items; it < all->items + all->count; it++) {
        add(walk, (struct metrics_series){.labels = {{"service_name", it->name}},
                                          .value = it->is_down ? 1 : METRIC_ABSENT});
    }
}

static void walk_quotas(struct walk *walk)
{
    static const char *const rows[QUOTA_METRICS_COUNT][2] = {
        [METRIC_FOLDER_BYTES] = {"raftkv_folder_bytes", "Size of each folder that has a quota."},
        [METRIC_FOLDER_LIMIT_BYTES] = {"raftkv_folder_limit_bytes",
                                       "The size that the folder's quota allows."},
        [METRIC_FOLDER_KEYS] = {"raftkv_folder_keys",
                                "Number of keys in each folder that has a quota."},
        [METRIC_FOLDER_LIMIT_KEYS] = {"raftkv_folder_limit_keys",
                                      "The number of keys that the folder's quota allows."},
    };

    for (uint32_t i = 0; i < QUOTA_METRICS_COUNT; i++) {
        begin(walk, (struct metrics_family){rows[i][0], METRICS_GAUGE, METRICS_WHOLE, rows[i][1]});
        for (uint32_t j = 0; j < walk->reading->quotas_count; j++) {
            const struct metrics_quota *quota = &walk->reading->quotas[j];
            add(walk, (struct metrics_series){.labels = {{"prefix", quota->prefix}},
                                              .value = quota->values[i]});
        }
    }
}

static void walk_peers(struct walk *walk)
{
    for (uint32_t i = 0; i < PEER_METRICS_COUNT; i++) {
        begin(walk, metrics_peer_rows[i].family);
        for (uint32_t j = 0; j < walk->reading->peers_count; j++) {
            const struct metrics_peer *peer = &walk->reading->peers[j];
            add(walk, (struct metrics_series){.labels = {{"peer", peer->name}},
                                              .value = peer->values[i]});
        }
    }
}

static void walk_answers(struct walk *walk)
{
    char code[12];

    begin(walk,
          (struct metrics_family){"raftkv_http_requests_total", METRICS_COUNTER, METRICS_WHOLE,
                                  "Client requests that received a response."});
    for (uint32_t i = 0; i < walk->reading->answers_count; i++) {
        const struct metrics_answers *one = &walk->reading->answers[i];
        (void)snprintf(code, sizeof(code), "%u", one->status);
        add(walk, (struct metrics_series){
                      .labels = {{"method", one->method}, {"route", one->route}, {"code", code}},
                      .value = one->count});
    }
}

static void add_thread(const struct walk *walk, const char *name, uint32_t meter)
{
    add(walk, (struct metrics_series){.labels = {{"thread", name}},
                                      .value = walk->reading->meters.busy_us[meter]});
}

static void walk_threads(struct walk *walk)
{
    char name[16];

    begin(walk, (struct metrics_family){"raftkv_thread_busy_seconds_total", METRICS_COUNTER,
                                        METRICS_MICRO, "Time that each thread spent working."});
    add_thread(walk, "node", RK_METER_NODE);
    add_thread(walk, "disk", RK_METER_DISK);
    for (uint32_t i = 0; i < walk->reading->http_loops_count; i++) {
        (void)snprintf(name, sizeof(name), "http-%u", i + 1);
        add_thread(walk, name, RK_METER_HTTP + i);
    }
}

static void walk_stages(struct walk *walk)
{
    begin(walk,
          (struct metrics_family){"raftkv_stage_duration_seconds", METRICS_HISTOGRAM, METRICS_MICRO,
                                  "Duration of each stage of request processing."});
    for (uint32_t i = 0; i < RK_MEASURES; i++) {
        if (rk_measures[i].is_time) {
            add(walk, (struct metrics_series){.labels = {{"stage", rk_measures[i].name}},
                                              .histogram = &walk->reading->meters.measures[i]});
        }
    }
}

/* Each size histogram is a separate family, because their units differ. */
static void walk_sizes(struct walk *walk)
{
    char name[64];
    char help[160];

    for (uint32_t i = 0; i < RK_MEASURES; i++) {
        const struct rk_measure *measure = &rk_measures[i];
        if (!measure->is_time) {
            (void)snprintf(name, sizeof(name), "raftkv_%s", measure->name);
            (void)snprintf(help, sizeof(help), "For each %s, the number of %s.", measure->per,
                           measure->text);
            begin(walk, (struct metrics_family){name, METRICS_HISTOGRAM, METRICS_WHOLE, help});
            add(walk, (struct metrics_series){.histogram = &walk->reading->meters.measures[i]});
        }
    }
    walk->family = (struct metrics_family){.name = NULL}; /* `name` and `help` go out of scope */
}

void metrics_walk(const struct metrics_reading *reading, const struct metrics_format *format)
{
    struct walk walk = {.reading = reading, .format = format};

    walk_info(&walk);
    walk_values(&walk);
    walk_apps(&walk);
    walk_services(&walk);
    walk_quotas(&walk);
    walk_peers(&walk);
    walk_answers(&walk);
    walk_threads(&walk);
    walk_stages(&walk);
    walk_sizes(&walk);
}
