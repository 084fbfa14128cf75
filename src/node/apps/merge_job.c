#include "node/apps/merge_job.h"

#include "apps/result.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/min.h"
#include "statemachine/apps/chain.h"
#include "statemachine/apps/freeze.h"

enum {
    ITEMS_SIZE_MAX = RK_COMMAND_SIZE_MAX - 64,
    VERSION_ROWS_SIZE = 512,      /* roughly what a version costs besides its contents */
    QUEUED_MAX = 2 * SM_APPS_MAX, /* the queue also holds apps that have been deleted since */
    REST_BYTES_PER_MS = 512,
    REST_MS_MAX = 250, /* reads of the app wait for its next merge */
};

static const uint8_t no_space[] = "the new version does not fit in max-state-size";

void merge_job_init(struct merge_job *job)
{
    merge_queue_init(&job->queue);
    rk_buf_init(&job->items, ITEMS_SIZE_MAX);
}

void merge_job_reset(struct merge_job *job)
{
    job->seen_index = 0;
    merge_queue_clear(&job->queue);
    rk_buf_done(&job->items);
    merge_job_init(job);
}

/* -- the quota -- */

static uint32_t version_size(const struct sm_app_version *version)
{
    uint32_t size = VERSION_ROWS_SIZE + version->document.size + version->sources.size;

    for (uint32_t i = 0; i < version->layers.count; i++) {
        size += version->layers.items[i].name.size;
    }
    return size;
}

/* Whether the version can be evicted once there is a newer one. */
static bool is_evictable(const struct sm_root *root, const struct sm_app *app,
                         const struct sm_app_version *version)
{
    return sm_app_has_policy(&app->definition)
               ? !sm_app_version_is_in_use(root, app->definition.name, version)
               : sm_app_running_count(root, app->definition.name, &version->id) == 0;
}

/* The target of a rollback once there is a newer version. */
static uint64_t previous_number(const struct sm_root *root, const struct sm_app *app)
{
    return sm_app_has_policy(&app->definition)
               ? sm_app_stable_before(root, app->definition.name, app->stable_number)
               : app->stable_number;
}

struct fit {
    int keep; /* -1: the version does not fit */
    uint64_t growth;
};

/* Chooses how many versions the app keeps, including a new one of `size` bytes. Only the newest two may use the
 * reserve, so that old versions do not take the last room from keys. The previous stable version goes last. */
static struct fit fit_version(const struct merge_job *job, const struct sm_app *app, uint32_t size)
{
    const struct rk_bytes name = app->definition.name;
    const uint64_t spare = job->room - rk_min_u64(job->room, job->reserve);
    uint64_t freed[SM_APP_VERSIONS_MAX + 1] = {0}; /* by the highest `keep` that evicts them */
    struct sm_app_version old = {.number = UINT64_MAX};
    struct fit fit = {.keep = SM_APP_VERSIONS_MAX, .growth = size};
    const uint64_t previous = previous_number(job->root, app);
    uint64_t next_number = 0;

    while (size > spare && sm_app_version_before(job->root, name, old.number, &old)) {
        next_number = next_number > 0 ? next_number : old.number + 1;
        if (is_evictable(job->root, app, &old)) {
            const uint64_t age = old.number == previous ? 0 : next_number - old.number;
            freed[rk_min_u64(age, SM_APP_VERSIONS_MAX)] += version_size(&old);
        }
    }
    for (; fit.keep >= 0; fit.keep--) {
        fit.growth -= rk_min_u64(fit.growth, freed[fit.keep]);
        if (fit.growth <= (fit.keep > 2 ? spare : job->room)) {
            break;
        }
    }
    return fit;
}

/* Charges the item's new version to the room. If it does not fit, changes the item to a fault and returns the size of
 * the version. Otherwise returns 0. */
static uint32_t charge(struct merge_job *job, const struct sm_app *app, struct sm_app_merged *item)
{
    const uint32_t size =
        version_size(&item->version) + item->hold.record.size + item->hold.gate_report.size;
    const struct fit fit = fit_version(job, app, size);

    if (fit.keep < 0) {
        item->change = SM_APP_KEEP_VERSION;
        item->fault = SM_APP_NO_SPACE;
        item->has_hold = false;
        item->fault_detail = (struct rk_bytes){no_space, sizeof(no_space) - 1};
        return size;
    }
    item->keep = (uint8_t)fit.keep;
    job->room -= fit.growth;
    return 0;
}

/* -- finding work -- */

static bool consider(void *context, struct rk_bytes name)
{
    struct merge_job *job = context;
    struct queued_app *queued = merge_queue_find(&job->queue, name);
    struct sm_app app;

    if ((queued != NULL && queued->parked_size == 0) || !sm_app_get(job->root, name, &app)) {
        return true;
    }
    const bool is_stale = sm_app_is_stale(job->root, &app);
    if (queued == NULL && (is_stale || app.fault == SM_APP_NO_SPACE)) {
        merge_queue_add(&job->queue, name);
    } else if (is_stale) {
        merge_queue_unpark(&job->queue, queued);
    }
    return true;
}

struct descent {
    struct merge_job *job;
    uint32_t depth;
};

static bool consider_with_successors(void *context, struct rk_bytes name)
{
    const struct descent *at = context;
    struct descent next = {.job = at->job, .depth = at->depth + 1};

    return consider(at->job, name) &&
           (at->depth == SM_APP_CHAIN_MAX ||
            sm_apps_visit_successors(at->job->root, name, consider_with_successors, &next));
}

static void retry_parked(struct merge_job *job)
{
    struct sm_app app;

    for (struct queued_app *it = TAILQ_FIRST(&job->queue.parked), *next; it != NULL; it = next) {
        next = TAILQ_NEXT(it, in_list);
        if (!sm_app_get(job->root, it->name, &app) ||
            fit_version(job, &app, it->parked_size).keep >= 0) {
            merge_queue_unpark(&job->queue, it);
        }
    }
}

/* Each version holds the whole document. A client that writes many keys one by one would otherwise keep all members busy
 * with versions that are outdated when they are stored. */
static void rest_overtaken(struct merge_job *job)
{
    struct rk_bytes items = rk_buf_bytes(&job->items);
    struct sm_app_merged item;
    struct sm_app app;

    while (sm_app_merged_next(&items, &item)) {
        if (item.change == SM_APP_NEW_VERSION && item.version.document.size >= REST_BYTES_PER_MS &&
            merge_queue_find(&job->queue, item.name) == NULL &&
            sm_app_get(job->root, item.name, &app) && sm_app_is_stale(job->root, &app)) {
            const uint64_t rest_ms =
                rk_min_u64(item.version.document.size / REST_BYTES_PER_MS, REST_MS_MAX);
            merge_queue_add_resting(&job->queue, item.name, job->now_ms + rest_ms);
        }
    }
}

static void find_work(struct merge_job *job)
{
    if (job->queue.count > QUEUED_MAX) {
        merge_job_reset(job);
    }
    job->wake_ms = merge_queue_wake(&job->queue, job->now_ms);
    if (job->retries_parked) {
        retry_parked(job);
    }
    /* If the state machine ignored an item, its app was modified after the merge and is still stale. */
    (void)sm_apps_visit_modified(job->root, job->seen_index, consider_with_successors,
                                 &(struct descent){.job = job});
    if (sm_apps_deletion_index(job->root) > job->seen_index) {
        (void)sm_apps_visit_successors(job->root, (struct rk_bytes){.size = 0}, consider, job);
    }
    if (sm_freezes_index(job->root) > job->seen_index) {
        (void)sm_apps_visit_held(job->root, consider, job);
    }
    (void)sm_apps_visit_changed(job->root, job->seen_index, consider, job);
    job->seen_index = job->root->last_applied;
}

/* -- merging -- */

/* Returns false if the result must wait for the next batch. */
static bool merge_app(struct merge_job *job, struct queued_app *queued, const struct sm_app *app)
{
    const struct rk_uuid id = rk_random_uuid();
    struct app_merge merge;
    struct sm_app_merged item;
    uint32_t parked_size = 0;

    app_merge(job->root, &app->definition, &merge);
    app_result_make(job->root, app, &merge, &id, job->wall_ms, &item);
    if (item.change == SM_APP_NEW_VERSION) {
        parked_size = charge(job, app, &item);
    }
    const bool fits = job->items.size + sm_app_merged_size(&item) <= ITEMS_SIZE_MAX;
    if (fits) {
        if (item.fault != app->fault || sm_app_is_stale(job->root, app)) {
            sm_app_merged_append(&item, &job->items);
        }
        merge_queue_finish(&job->queue, queued, parked_size);
    }
    app_merge_done(&merge);
    return fits;
}

void merge_job_run(struct merge_job *job)
{
    struct sm_app app;

    rest_overtaken(job);
    rk_buf_reset(&job->items);
    find_work(job);
    const uint64_t until_ms = rk_monotonic_ms() + MERGE_BATCH_MS;
    for (uint32_t i = 0; i < MERGE_BATCH_APPS && job->items.size < MERGE_BATCH_SIZE; i++) {
        struct queued_app *queued = merge_queue_next(&job->queue);
        if (queued == NULL) {
            return;
        }
        if (!sm_app_get(job->root, queued->name, &app)) {
            merge_queue_finish(&job->queue, queued, 0);
        } else if (!merge_app(job, queued, &app) || rk_monotonic_ms() >= until_ms) {
            return;
        }
    }
}
