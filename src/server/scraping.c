#include "server/scraping.h"

#include "api/access.h"
#include "api/kv/api_quota.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/min.h"
#include "base/os/busy_poll.h"
#include "encryption/keyring.h"
#include "metrics/metrics.h"
#include "server/dns_denials.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/versions/versions.h"

struct scraping {
    struct scraping_options with;
    struct rk_exporter exporter;
    uint64_t started_wall_ms;
    pthread_mutex_t slot_lock; /* protects the board slot; held briefly */
};

struct scrape {
    struct metrics_reading reading;
    struct node_view view; /* owns the strings in `reading` */
    struct rk_tally answers;
};

static bool leads(const struct node_view *view)
{
    return view->has_leader && view->leader == view->node_id;
}

static void read_health(const struct node_view *view, uint64_t *values)
{
    values[METRIC_READY] = view->is_ready;
    values[METRIC_ALIVE] = view->is_alive;
    values[METRIC_DISK_NEARLY_FULL] = view->is_disk_nearly_full;
    values[METRIC_STATE_QUOTA_USED_BYTES] = view->state_size;
    values[METRIC_STATE_QUOTA_BYTES] = view->state_limit > 0 ? view->state_limit : METRIC_ABSENT;
    values[METRIC_STATE_DIFFERS] = view->differs != 0;
    values[METRIC_FEATURE_LEVEL] = view->feature_level;
    values[METRIC_ENCRYPTION_ENABLED] = keyring_wanted().number != 0;
    values[METRIC_ENCRYPTION_KEY_MISSING] = keyring_state() == ENCRYPTION_KEY_MISSING;
    values[METRIC_CERTIFICATE_EXPIRY_S] =
        view->tls.expires_s > 0 ? (uint64_t)view->tls.expires_s : METRIC_ABSENT;
    values[METRIC_CERTIFICATE_RENEWAL_S] =
        view->tls.renew_s > 0 ? (uint64_t)view->tls.renew_s : METRIC_ABSENT;
}

static void read_raft(const struct node_view *view, uint64_t *values)
{
    values[METRIC_HAS_LEADER] = view->has_leader;
    values[METRIC_IS_LEADER] = leads(view);
    values[METRIC_LEADER_CONTACT_MS] = view->leader_contact_age_ms; /* "never" is METRIC_ABSENT */
    values[METRIC_TERM] = view->term;
    values[METRIC_LAST_INDEX] = view->last_index;
    values[METRIC_DURABLE_INDEX] = view->durable_index;
    values[METRIC_COMMIT_INDEX] = view->commit_index;
    values[METRIC_APPLIED_INDEX] = view->last_applied;
    values[METRIC_MEMBERS] = view->members_count;
    values[METRIC_FAILURE_TOLERANCE] = leads(view) ? view->failure_tolerance : METRIC_ABSENT;
}

static void read_peer(const struct node_view_member *member, struct metrics_peer *peer)
{
    const bool has_responded = member->has_progress;

    peer->name = member->name;
    peer->values[METRIC_PEER_UP] = member->is_alive;
    peer->values[METRIC_PEER_CONTACT_MS] = has_responded ? member->contact_age_ms : METRIC_ABSENT;
    peer->values[METRIC_PEER_MATCH_INDEX] = has_responded ? member->match_index : METRIC_ABSENT;
    peer->values[METRIC_PEER_APPLIED_INDEX] = has_responded ? member->last_applied : METRIC_ABSENT;
    peer->values[METRIC_PEER_SNAPSHOT_BYTES] = member->snapshot_size - member->snapshot_sent;
}

/* A member and its replacement may share a name, but a metric series must not appear twice. */
static bool is_replaced_by_namesake(const struct node_view *view,
                                    const struct node_view_member *member)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (view->members[i].replaces == member->id &&
            strcmp(view->members[i].name, member->name) == 0) {
            return true;
        }
    }
    return false;
}

static void read_members(const struct node_view *view, struct metrics_reading *reading)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct node_view_member *member = &view->members[i];
        reading->values[METRIC_VOTERS] += member->is_voter;
        if (leads(view) && member->id != view->node_id && !is_replaced_by_namesake(view, member)) {
            read_peer(member, &reading->peers[reading->peers_count++]);
        }
    }
}

static void read_figures(const struct rk_meters *meters, uint64_t *values)
{
    static const enum metric metrics[RK_FIGURES] = {
        [RK_FIGURE_WATCHERS] = METRIC_WATCHERS,
        [RK_FIGURE_DELAY_MS] = METRIC_DELAY_MS,
        [RK_FIGURE_SNAPSHOT_INDEX] = METRIC_SNAPSHOT_INDEX,
        [RK_FIGURE_DISK_FREE_BYTES] = METRIC_DISK_FREE_BYTES,
        [RK_FIGURE_DISK_LIMIT_BYTES] = METRIC_DISK_LIMIT_BYTES,
        [RK_FIGURE_LEADER_CHANGES] = METRIC_LEADER_CHANGES,
        [RK_FIGURE_CHECKS_PASSING] = METRIC_CHECKS_PASSING,
        [RK_FIGURE_CHECKS_WARNING] = METRIC_CHECKS_WARNING,
        [RK_FIGURE_CHECKS_CRITICAL] = METRIC_CHECKS_CRITICAL,
        [RK_FIGURE_PROBES_PASSING] = METRIC_PROBES_PASSING,
        [RK_FIGURE_PROBES_WARNING] = METRIC_PROBES_WARNING,
        [RK_FIGURE_PROBES_CRITICAL] = METRIC_PROBES_CRITICAL,
        [RK_FIGURE_CACHE_HITS] = METRIC_CACHE_HITS,
        [RK_FIGURE_CACHE_MISSES] = METRIC_CACHE_MISSES,
        [RK_FIGURE_CACHE_BYTES] = METRIC_CACHE_BYTES,
        [RK_FIGURE_APPS_BROKEN] = METRIC_APPS_BROKEN,
        [RK_FIGURE_APPS_STALLED] = METRIC_APPS_STALLED,
        [RK_FIGURE_ROLLOUTS_RUNNING] = METRIC_ROLLOUTS_RUNNING,
        [RK_FIGURE_ROLLOUTS_WAITING] = METRIC_ROLLOUTS_WAITING,
        [RK_FIGURE_ROLLOUTS_PAUSED] = METRIC_ROLLOUTS_PAUSED,
        [RK_FIGURE_ROLLOUTS_FAILED] = METRIC_ROLLOUTS_FAILED,
        [RK_FIGURE_ROLLOUTS_STUCK] = METRIC_ROLLOUTS_STUCK,
        [RK_FIGURE_SERVICES_DOWN] = METRIC_SERVICES_DOWN,
    };

    for (uint32_t i = 0; i < RK_FIGURES; i++) {
        values[metrics[i]] = atomic_load_explicit(&meters->figures[i], memory_order_relaxed);
    }
    if (values[METRIC_DISK_LIMIT_BYTES] == 0) {
        values[METRIC_DISK_LIMIT_BYTES] = METRIC_ABSENT;
        values[METRIC_DISK_FREE_BYTES] = METRIC_ABSENT;
    }
}

/* The permission to read metrics does not cover the names of apps and services. */
static void read_names(const struct rk_meters *all, const struct api_access *access,
                       struct metrics_reading *shown)
{
    for (uint32_t i = 0; i < all->app_alerts.count; i++) {
        if (access_shows(access, ACL_APP, rk_bytes_of(all->app_alerts.items[i].name))) {
            shown->app_alerts.items[shown->app_alerts.count++] = all->app_alerts.items[i];
        }
    }
    for (uint32_t i = 0; i < all->services.count; i++) {
        if (access_shows(access, ACL_SERVICE, rk_bytes_of(all->services.items[i].name))) {
            shown->services.items[shown->services.count++] = all->services.items[i];
        }
    }
}

static void read_busy_poll(uint64_t *values)
{
    const struct rk_busy_poll_totals totals = rk_busy_poll_totals();

    values[METRIC_POLL_SPENT_US] = totals.spent_us;
    values[METRIC_POLL_WORK_SLEEPING] = totals.trials.sleeping_work;
    values[METRIC_POLL_WORK_POLLING] = totals.trials.polling_work;
    values[METRIC_POLL_TRIALS_WON] = totals.trials.won_count;
    values[METRIC_POLL_TRIALS_LOST] = totals.trials.lost_count;
}

/* The maps store their counts, so no scan is needed. */
static uint64_t overdue_freezes_count(const struct sm_root *root)
{
    enum { OVERDUE_MS = 4 * 60 * 60 * 1000 };
    struct sm_freeze freeze = {.cause.index = 0};
    uint64_t count = 0;

    while (sm_freeze_next(root, &freeze)) {
        count += freeze.duration_ms == 0 && freeze.cause.wall_ms + OVERDUE_MS < rk_wall_ms();
    }
    return count;
}

static void read_root(const struct sm_root *root, uint64_t *values)
{
    const struct rk_bytes all = {.data = (const uint8_t *)"", .size = 0};
    const struct registry_counts counts = registry_counts(&root->registry);
    const struct sm_versions_usage history = sm_versions_usage(root);

    values[METRIC_HISTORY_BYTES] = history.size;
    values[METRIC_HISTORY_LIMIT_BYTES] = root->versions.state.is_enabled ? history.limit : 0;
    values[METRIC_HISTORY_VERSIONS] = history.count;
    values[METRIC_HISTORY_EVICTIONS] = history.evictions;
    values[METRIC_KEYS] = sm_kv_count(root, all);
    values[METRIC_LOCKS] = omap_prefix_total(root->locks, all).count;
    values[METRIC_SESSIONS] = omap_prefix_total(root->sessions, all).count;
    values[METRIC_HOSTS] = counts.nodes;
    values[METRIC_SERVICES] = counts.services;
    values[METRIC_INSTANCES] = counts.instances;
    values[METRIC_APPS] = sm_apps_count(root);
    values[METRIC_APP_FREEZES] = sm_freezes_count(root);
    values[METRIC_APP_FREEZES_OVERDUE] = overdue_freezes_count(root);
}

_Static_assert((int)METRICS_QUOTAS_MAX == SM_QUOTAS_MAX &&
                   (int)METRICS_PREFIX_SIZE > QUOTA_PREFIX_SIZE_MAX,
               "a reading has room for every quota");

static void read_quotas(const struct sm_root *root, const struct api_access *access,
                        struct metrics_reading *reading)
{
    struct sm_quota quota = {.max_size = 0};

    while (reading->quotas_count < METRICS_QUOTAS_MAX &&
           sm_quota_next(root->registry.rows, &quota)) {
        if (api_quota_shows_use(access, quota.prefix)) {
            const struct omap_total total = omap_prefix_total(root->kv, quota.prefix);
            struct metrics_quota *it = &reading->quotas[reading->quotas_count++];
            rk_bytes_copy(it->prefix, quota.prefix);
            it->values[METRIC_FOLDER_BYTES] = total.size;
            it->values[METRIC_FOLDER_KEYS] = total.count;
            it->values[METRIC_FOLDER_LIMIT_BYTES] =
                quota.max_size > 0 ? quota.max_size : METRIC_ABSENT;
            it->values[METRIC_FOLDER_LIMIT_KEYS] =
                quota.max_keys > 0 ? quota.max_keys : METRIC_ABSENT;
        }
    }
}

static void read_state(struct scraping *scraping, const struct api_access *access,
                       struct metrics_reading *reading)
{
    uint64_t *values = reading->values;

    (void)pthread_mutex_lock(&scraping->slot_lock);
    const struct sm_root *root = root_acquire(scraping->with.board, scraping->with.slot);
    read_root(root, values);
    read_quotas(root, access, reading);
    root_release(scraping->with.board, scraping->with.slot);
    (void)pthread_mutex_unlock(&scraping->slot_lock);
    values[METRIC_STATE_BYTES] = node_state_bytes(scraping->with.node);
}

static void read_server(const struct scraping *scraping, uint64_t *values)
{
    const struct http_server_counts counts = http_loops_counts(scraping->with.loops);
    const struct dns_denials_totals denials = dns_denials_totals();

    values[METRIC_CONNECTIONS] = counts.connections;
    values[METRIC_CONNECTIONS_MAX] = counts.connections_max;
    values[METRIC_BODY_BYTES] = counts.body_bytes;
    values[METRIC_BODY_BYTES_MAX] = counts.body_bytes_max;
    values[METRIC_PENDING_WRITES_MAX] = scraping->with.options->max_pending_writes;
    values[METRIC_REFUSED] = counts.refused;
    values[METRIC_TIMED_OUT] = counts.reaped;
    values[METRIC_DNS_DENIED] = denials.count;
    values[METRIC_DNS_DENIED_MS] = denials.latest_ms;
    values[METRIC_BACKUP_SENT_MS] =
        rk_max_u64(gateway_backup_sent_ms(scraping->with.gateway),
                   node_meters(scraping->with.node)->upkeep.backup_stored_ms);
    values[METRIC_LOG_WARNINGS] = rk_log_count(RK_LOG_WARN);
    values[METRIC_LOG_ERRORS] = rk_log_count(RK_LOG_ERROR);
    values[METRIC_LOG_LOST] = rk_log_lost_count();
    values[METRIC_STARTED_MS] = scraping->started_wall_ms;
}

/* The labels come from the table of routes, never from a request. */
static struct metrics_answers answers_of(const struct rk_tally_cell *cell)
{
    const struct api_route *route = cell->thing;

    return (struct metrics_answers){
        .method = route != NULL ? route_method_name(route->method) : "other",
        .route = route != NULL ? route->path : "other",
        .status = cell->code,
        .count = cell->count,
    };
}

static void read_meters(struct rk_meters *meters, struct rk_tally *sum,
                        struct metrics_reading *reading)
{
    reading->http_loops_count = meters->http_count;
    rk_meters_read(meters, rk_monotonic_us(), false, &reading->meters);
    for (uint32_t i = 0; i < meters->http_count; i++) {
        rk_tally_collect(rk_meter_of(meters, RK_METER_HTTP, i)->answers, sum);
    }
    for (uint32_t i = 0; i <= RK_TALLY_PAIRS_MAX; i++) {
        if (sum->cells[i].count > 0) {
            reading->answers[reading->answers_count++] = answers_of(&sum->cells[i]);
        }
    }
}

static struct scrape *scrape_new(struct scraping *scraping, const struct api_access *access)
{
    struct scrape *scrape = rk_heap_zalloc(1, sizeof(*scrape));
    struct metrics_reading *reading = &scrape->reading;
    struct rk_meters *meters = node_meters(scraping->with.node);

    node_view_copy(scraping->with.node, &scrape->view);
    reading->node = scraping->with.options->node_id;
    reading->version = PACKAGE_VERSION;
    reading->wall_ms = rk_wall_ms();
    read_health(&scrape->view, reading->values);
    read_raft(&scrape->view, reading->values);
    read_members(&scrape->view, reading);
    read_busy_poll(reading->values);
    rk_meters_lock(meters);
    read_figures(meters, reading->values);
    read_names(meters, access, reading);
    rk_meters_unlock(meters);
    read_meters(meters, &scrape->answers, reading);
    read_state(scraping, access, reading);
    read_server(scraping, reading->values);
    metrics_read_process(reading->values);
    return scrape;
}

static void write_text(void *scraping, const void *access, struct rk_buf *buf)
{
    struct scrape *scrape = scrape_new(scraping, access);

    metrics_write_prometheus(&scrape->reading, buf);
    rk_heap_free(scrape);
}

static void write_json(void *scraping, const void *access, struct rk_json *json)
{
    struct scrape *scrape = scrape_new(scraping, access);

    metrics_write_consul(&scrape->reading, json);
    rk_heap_free(scrape);
}

struct scraping *scraping_new(const struct scraping_options *with)
{
    struct scraping *scraping = rk_heap_zalloc(1, sizeof(*scraping));
    struct rk_meters *meters = node_meters(with->node);

    scraping->with = *with;
    scraping->exporter = (struct rk_exporter){scraping, write_text, write_json};
    scraping->started_wall_ms = rk_wall_ms() - (rk_monotonic_us() - meters->started_us) / 1000;
    (void)pthread_mutex_init(&scraping->slot_lock, NULL);
    meters->exporter = &scraping->exporter;
    return scraping;
}

void scraping_free(struct scraping *scraping)
{
    if (scraping != NULL) {
        node_meters(scraping->with.node)->exporter = NULL;
        (void)pthread_mutex_destroy(&scraping->slot_lock);
        rk_heap_free(scraping);
    }
}
