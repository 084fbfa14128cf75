#include "apps/traffic_meter.h"

#include <sys/queue.h>

#include "apps/traffic_group.h"
#include "base/heap.h"
#include "base/min.h"
#include "omap/omap.h"

enum {
    FORGET_MS = 60 * 60 * 1000,
    FORGET_COUNT = 2, /* for each sample, which adds at most one instance */
    /* Once each stable instance has served so many, chance does not explain a candidate with too few requests. */
    AMPLE_REQUESTS = 3 * TRAFFIC_REQUESTS_MIN,
};

struct instance {
    TAILQ_ENTRY(instance) by_age;
    TAILQ_ENTRY(instance) in_app;
    struct app *app;
    uint64_t key[2]; /* that of its app, and a hash of its name */

    struct traffic_sample last; /* without the names */
    uint64_t received_ms;
    uint64_t used_ms; /* the start of its warm-up; 0 until its first request */
    bool is_counted;  /* its last sample was usable */
    bool
        shares_load; /* it serves at the same time as others, unlike a standby; a rollout does not clear this */
    struct traffic_member member;
};
TAILQ_HEAD(instances, instance);

struct app {
    struct instances instances;
    uint64_t tick; /* the number of whole intervals in the time of the last sample */
    struct traffic_history latencies_us;
    struct traffic_series series;
};

struct traffic_meter {
    struct omap_heap heap;
    /* Pointers to apps and instances. An app's key is its create_index, so a new app of the same name starts empty. */
    struct omap index;
    struct instances by_age; /* the one that has been silent longest is first */
    uint32_t instances_count;
};

/* -- the index -- */

#define KEY(variable) ((struct rk_bytes){(const uint8_t *)&(variable), sizeof(variable)})

static void *index_find(const struct traffic_meter *meter, struct rk_bytes key)
{
    const struct omap_item *item = omap_find(meter->index.root, key);
    struct omap_entry entry;
    void *object = NULL;

    if (item != NULL) {
        omap_item_read(item, &entry);
        memcpy(&object, entry.value.data, sizeof(object));
    }
    return object;
}

static void *index_create(struct traffic_meter *meter, struct rk_bytes key, size_t size)
{
    void *object = rk_heap_zalloc(1, size);

    omap_put(&meter->index, &(struct omap_entry){.key = key, .value = KEY(object)});
    return object;
}

static void instance_forget(struct traffic_meter *meter, struct instance *instance)
{
    TAILQ_REMOVE(&meter->by_age, instance, by_age);
    TAILQ_REMOVE(&instance->app->instances, instance, in_app);
    if (TAILQ_EMPTY(&instance->app->instances)) {
        (void)omap_delete(&meter->index, KEY(instance->key[0]));
        rk_heap_free(instance->app);
    }
    (void)omap_delete(&meter->index, KEY(instance->key));
    (void)omap_heap_reclaim(&meter->heap, UINT64_MAX, UINT32_MAX);
    rk_heap_free(instance);
    meter->instances_count--;
}

static void silent_forget(struct traffic_meter *meter, uint64_t now_ms, uint32_t count)
{
    struct instance *it = TAILQ_FIRST(&meter->by_age);

    for (; count > 0 && it != NULL && it->received_ms + FORGET_MS < now_ms; count--) {
        struct instance *next = TAILQ_NEXT(it, by_age);
        instance_forget(meter, it);
        it = next;
    }
}

/* Returns NULL if the instance is new and the meter is full. */
static struct instance *instance_of(struct traffic_meter *meter, const struct sm_app *app,
                                    const struct traffic_sample *sample)
{
    const struct omap_entry name = {.key = sample->node, .value = sample->service_id};
    const uint64_t key[2] = {app->create_index, omap_entry_hash(&name)};
    struct instance *it = index_find(meter, KEY(key));

    if (it != NULL || meter->instances_count == TRAFFIC_INSTANCES_MAX) {
        return it;
    }
    it = index_create(meter, KEY(key), sizeof(*it));
    memcpy(it->key, key, sizeof(key));
    it->app = index_find(meter, KEY(key[0]));
    if (it->app == NULL) {
        it->app = index_create(meter, KEY(key[0]), sizeof(*it->app));
        TAILQ_INIT(&it->app->instances);
    }
    TAILQ_INSERT_TAIL(&it->app->instances, it, in_app);
    TAILQ_INSERT_TAIL(&meter->by_age, it, by_age);
    meter->instances_count++;
    return it;
}

struct traffic_meter *traffic_meter_new(void)
{
    struct traffic_meter *meter = rk_heap_zalloc(1, sizeof(*meter));

    omap_heap_init(&meter->heap, 1);
    omap_init(&meter->index, &meter->heap);
    TAILQ_INIT(&meter->by_age);
    return meter;
}

void traffic_meter_free(struct traffic_meter *meter)
{
    silent_forget(meter, UINT64_MAX, UINT32_MAX);
    omap_clear(&meter->index);
    omap_heap_done(&meter->heap);
    rk_heap_free(meter);
}

const struct traffic_series *traffic_meter_series(const struct traffic_meter *meter,
                                                  const struct sm_app *app)
{
    static const struct traffic_series empty;
    const struct app *found = index_find(meter, KEY(app->create_index));

    return found != NULL ? &found->series : &empty;
}

/* -- intervals -- */

enum role { ROLE_STABLE, ROLE_CANDIDATE, ROLE_OTHER, ROLES_COUNT };

static bool runs(const struct instance *instance, const struct rk_uuid *id)
{
    return memcmp(&instance->last.applied, id, sizeof(*id)) == 0;
}

static enum role role_of(const struct instance *instance, const struct traffic_subject *subject)
{
    if (sm_rollout_is_active(subject->rollout) && runs(instance, &subject->rollout->id)) {
        return ROLE_CANDIDATE;
    }
    return runs(instance, &subject->stable_id) ? ROLE_STABLE : ROLE_OTHER;
}

static void series_append(struct traffic_series *series, const struct traffic_interval *interval)
{
    if (series->intervals_count == TRAFFIC_INTERVALS_MAX) {
        series->intervals_count--;
        memmove(series->intervals, series->intervals + 1,
                series->intervals_count * sizeof(*interval));
    }
    series->intervals[series->intervals_count++] = *interval;
}

/* Baselines stand still during a rollout, because the stable instances that they refer to become fewer. */
static void baselines_learn(struct app *app, const struct traffic_subject *subject,
                            const struct traffic_group *stable)
{
    const struct sm_traffic_group typical = traffic_group_typical(stable);

    traffic_history_add(&app->latencies_us, typical.latency_us);
    for (struct instance *it = TAILQ_FIRST(&app->instances); it != NULL;
         it = TAILQ_NEXT(it, in_app)) {
        if (role_of(it, subject) == ROLE_STABLE) {
            traffic_member_learn(&it->member, &typical);
            it->shares_load &= !it->is_counted || it->member.counts.requests > 0;
        }
    }
}

/* An interval with too few requests stays open, so light traffic and slow heartbeats are judged too, only later. */
static void interval_end(struct app *app, const struct traffic_subject *subject)
{
    const struct sm_app_policy *policy = &subject->app->definition.policy;
    struct traffic_group groups[ROLES_COUNT] = {{.members_count = 0}};
    const struct traffic_group *stable = &groups[ROLE_STABLE];
    uint64_t counted[ROLES_COUNT] = {0};
    uint32_t serving_count = 0;
    bool expects_requests = false;
    struct instance *it = NULL;

    for (it = TAILQ_FIRST(&app->instances); it != NULL; it = TAILQ_NEXT(it, in_app)) {
        const enum role role = role_of(it, subject);
        const bool is_counted =
            it->is_counted && traffic_is_recent(policy, it->received_ms, subject->now_ms);
        traffic_group_add(&groups[role], &it->member);
        counted[role] += is_counted;
        serving_count += it->member.counts.requests > 0;
        expects_requests |= role == ROLE_CANDIDATE && is_counted && it->shares_load;
    }
    app->series.has_lost_requests = expects_requests &&
                                    groups[ROLE_CANDIDATE].requests_count < TRAFFIC_REQUESTS_MIN &&
                                    stable->requests_count > AMPLE_REQUESTS * counted[ROLE_STABLE];
    if (sm_rollout_is_active(subject->rollout)) {
        struct traffic_interval interval = traffic_groups_compare(&groups[ROLE_CANDIDATE], stable);
        if (!traffic_is_comparable(&interval) && counted[ROLE_CANDIDATE] > 0 &&
            counted[ROLE_STABLE] > 0) {
            return;
        }
        interval.end_ms = subject->now_ms;
        series_append(&app->series, &interval);
    } else if (stable->members_count > 1) {
        if (stable->requests_count < TRAFFIC_REQUESTS_MIN * counted[ROLE_STABLE]) {
            return;
        }
        baselines_learn(app, subject, stable);
    } else if (counted[ROLE_STABLE] > 1) {
        return;
    }
    for (it = TAILQ_FIRST(&app->instances); it != NULL; it = TAILQ_NEXT(it, in_app)) {
        it->shares_load |= serving_count > 1 && it->member.counts.requests > 0;
        it->member.counts = (struct traffic_counts){.requests = 0};
    }
}

/* -- samples -- */

static bool is_late(const struct traffic_sample *sample, const struct traffic_sample *last)
{
    return sample->incarnation == last->incarnation && sample->sequence <= last->sequence;
}

/* Whether the same process has served the same version since the last sample. */
static bool is_continuous(const struct instance *it, const struct traffic_sample *sample)
{
    const struct traffic_counts *last = &it->last.counts;

    return it->received_ms > 0 && sample->incarnation == it->last.incarnation &&
           runs(it, &sample->applied) && sample->counts.requests >= last->requests &&
           sample->counts.requests - last->requests <= UINT32_MAX &&
           sample->counts.errors >= last->errors && sample->counts.time_us >= last->time_us;
}

/* Adds the requests since the last sample to the open interval if they are usable, and returns their number. */
static uint64_t requests_add(struct instance *it, const struct traffic_subject *subject,
                             const struct traffic_sample *sample)
{
    const struct sm_app_policy *policy = &subject->app->definition.policy;
    struct traffic_counts *sum = &it->member.counts;

    if (!is_continuous(it, sample)) {
        *sum = (struct traffic_counts){.requests = 0};
        it->used_ms = 0;
        it->is_counted = false;
        return 0;
    }
    const uint64_t count = sample->counts.requests - it->last.counts.requests;
    if (it->used_ms == 0 && count > 0) {
        it->used_ms = it->received_ms;
    }
    it->is_counted = (it->used_ms == 0 || it->received_ms >= it->used_ms + policy->warm_up_ms) &&
                     traffic_is_recent(policy, it->received_ms, subject->now_ms);
    if (!it->is_counted) {
        return 0;
    }
    sum->requests += count;
    sum->errors += rk_min_u64(sample->counts.errors - it->last.counts.errors, count);
    sum->time_us += sample->counts.time_us - it->last.counts.time_us;
    return count;
}

static void app_advance(struct app *app, const struct traffic_subject *subject)
{
    const uint64_t tick = subject->now_ms / subject->app->definition.policy.traffic_interval_ms;

    if (sm_rollout_is_active(subject->rollout) && app->series.number != subject->rollout->number) {
        app->series = (struct traffic_series){
            .number = subject->rollout->number,
            .usual.latency_us = (uint32_t)traffic_history_typical(&app->latencies_us)};
        interval_end(app, subject); /* it may have been open for long */
    } else if (tick != app->tick) {
        interval_end(app, subject);
    }
    app->tick = tick;
    app->series.received_ms = subject->now_ms;
}

void traffic_meter_add(struct traffic_meter *meter, const struct traffic_subject *subject,
                       const struct traffic_sample *sample)
{
    silent_forget(meter, subject->now_ms, FORGET_COUNT);
    struct instance *it = instance_of(meter, subject->app, sample);
    if (it == NULL || is_late(sample, &it->last)) {
        return;
    }
    app_advance(it->app, subject);
    const uint64_t count = requests_add(it, subject, sample);
    it->last = *sample;
    it->last.node = it->last.service_id = (struct rk_bytes){.size = 0};
    it->received_ms = subject->now_ms;
    TAILQ_REMOVE(&meter->by_age, it, by_age);
    TAILQ_INSERT_TAIL(&meter->by_age, it, by_age);

    struct traffic_series *series = &it->app->series;
    const enum role role = role_of(it, subject);
    if (role == ROLE_CANDIDATE && it->is_counted) {
        series->requests_count += count;
        series->counted_ms = subject->now_ms;
    } else if (role == ROLE_CANDIDATE) {
        series->warming_ms = subject->now_ms;
    } else if (role == ROLE_STABLE && it->is_counted) {
        series->stable_counted_ms = subject->now_ms;
        series->stable_ms = count > 0 ? subject->now_ms : series->stable_ms;
    }
}
