#include "rollouts/traffic_meter.h"

#include <sys/queue.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "omap/omap.h"
#include "rollouts/amount.h"
#include "rollouts/traffic_group.h"
#include "rollouts/traffic_past.h"

enum {
    FORGET_MS = 60 * 60 * 1000,
    FORGET_COUNT = 2,   /* for each sample, which adds at most one instance */
    HANGING_EXCESS = 3, /* requests in progress, beyond twice the usual number */
};

struct instance_key {
    uint64_t app; /* the key of its app */
    uint64_t name_hash;
};

struct instance {
    TAILQ_ENTRY(instance) by_age;
    TAILQ_ENTRY(instance) in_app;
    struct app *app;
    struct instance_key key;

    struct traffic_sample last; /* without the texts */
    uint64_t received_ms;
    uint64_t used_ms; /* the start of its warm-up; 0 until its first request */
    bool is_counted;  /* its last sample was usable */
    bool is_outlier;
    uint64_t idle_count; /* the latest intervals between rollouts in which only others served */
    struct traffic_past past;
    struct traffic_member member;
    struct traffic_history actives; /* its requests in progress, between rollouts */
    uint64_t active_peak;           /* since they became too many */
};
TAILQ_HEAD(instances, instance);

struct app {
    struct instances instances;
    uint64_t tick;          /* the number of whole intervals in the time of the last sample */
    uint64_t stable_number; /* the version that `usual` describes */
    struct traffic_usual usual;
    uint64_t source_key; /* of the instance that series.source describes */
    /* Of the current candidate. */
    struct traffic_counts unjudged;
    bool follows_success; /* it has served well, or the app was in trouble without it */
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

static struct instance_key key_of(const struct sm_app *app, struct rk_bytes node,
                                  struct rk_bytes id)
{
    const struct omap_entry name = {.key = node, .value = id};

    return (struct instance_key){app->create_index, omap_entry_hash(&name)};
}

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
        (void)omap_delete(&meter->index, KEY(instance->key.app));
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
    const struct instance_key key = key_of(app, sample->node, sample->service_id);
    struct instance *it = index_find(meter, KEY(key));

    if (it != NULL || meter->instances_count == TRAFFIC_INSTANCES_MAX) {
        return it;
    }
    it = index_create(meter, KEY(key), sizeof(*it));
    it->key = key;
    it->app = index_find(meter, KEY(key.app));
    if (it->app == NULL) {
        it->app = index_create(meter, KEY(key.app), sizeof(*it->app));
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

bool traffic_meter_is_outlier(const struct traffic_meter *meter, const struct sm_app *app,
                              const struct registry_item *instance)
{
    const struct instance_key key = key_of(app, instance->node, instance->id);
    const struct instance *it = index_find(meter, KEY(key));

    return it != NULL && it->is_outlier;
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

/* The open interval of an app. */
struct census {
    struct traffic_group groups[ROLES_COUNT];
    /* Numbers of instances. */
    uint32_t counted[ROLES_COUNT];
    uint32_t serving[ROLES_COUNT];
    uint32_t harmed[ROLES_COUNT];
};

static void census_take(struct app *app, const struct traffic_subject *subject, struct census *ret)
{
    const struct sm_app_policy *policy = &subject->app->definition.policy;
    const bool is_active = sm_rollout_is_active(subject->rollout);
    const struct sm_traffic_group usual =
        is_active ? app->series.usual : traffic_usual_typical(&app->usual);

    for (struct instance *it = TAILQ_FIRST(&app->instances); it != NULL;
         it = TAILQ_NEXT(it, in_app)) {
        const enum role role = role_of(it, subject);
        const struct sm_traffic_group own = traffic_counts_summarize(&it->member.counts, false);
        if (is_active && role == ROLE_STABLE && it->is_outlier && traffic_fails(&own)) {
            continue;
        }
        it->member.past = traffic_past_counts(&it->past, subject->now_ms);
        traffic_group_add(&ret->groups[role], &it->member);
        ret->counted[role] +=
            it->is_counted && traffic_is_recent(policy, it->received_ms, subject->now_ms);
        ret->serving[role] += own.requests_count > 0;
        ret->harmed[role] += role == ROLE_STABLE ? traffic_is_harmed(&own, &usual)
                                                 : traffic_harms_candidate(&own, &usual, policy);
    }
}

/* Returns false if there were too few requests to tell. The comparison judges trouble that only the candidate has. */
static bool harm_note(struct traffic_harm *harm, const struct census *census, bool is_new_outage,
                      uint64_t now_ms)
{
    const uint32_t *harmed = census->harmed;
    const bool is_harmed =
        is_new_outage ||
        (is_much_of(harmed[ROLE_STABLE], census->serving[ROLE_STABLE]) &&
         is_much_of(harmed[ROLE_STABLE] + harmed[ROLE_CANDIDATE],
                    census->serving[ROLE_STABLE] + census->serving[ROLE_CANDIDATE]));

    if (census->groups[ROLE_STABLE].requests_count + census->groups[ROLE_CANDIDATE].requests_count <
        TRAFFIC_REQUESTS_MIN) {
        return false;
    }
    harm->intervals_count = is_harmed ? harm->intervals_count + 1 : 0;
    harm->last_ms = now_ms;
    return true;
}

/* Ends an interval between rollouts, or returns false. The baselines of instances stand still during a rollout, because the
 * stable instances that they refer to become fewer. */
static bool baselines_learn(struct app *app, const struct traffic_subject *subject,
                            const struct census *census)
{
    const struct traffic_group *stable = &census->groups[ROLE_STABLE];
    const uint64_t counted = census->counted[ROLE_STABLE];
    const bool is_shared = stable->members_count > 1;

    if (stable->requests_count <
        counted * (is_shared || counted == 1 ? TRAFFIC_REQUESTS_MIN : TRAFFIC_AMPLE_REQUESTS)) {
        return false;
    }
    if (!harm_note(&app->series.harm, census, false, subject->now_ms)) {
        return true;
    }
    const struct sm_traffic_group typical = traffic_group_typical(stable);
    traffic_usual_add(&app->usual, &typical);
    for (struct instance *it = TAILQ_FIRST(&app->instances); it != NULL;
         it = TAILQ_NEXT(it, in_app)) {
        const struct sm_traffic_group own = traffic_counts_summarize(&it->member.counts, false);
        it->idle_count = it->is_counted && own.requests_count == 0 ? it->idle_count + 1 : 0;
        it->is_outlier = census->harmed[ROLE_STABLE] < census->serving[ROLE_STABLE] &&
                         (it->idle_count >= TRAFFIC_HISTORY_MIN || traffic_fails(&own));
        if (it->last.has_active) {
            traffic_history_add(&it->actives, (double)rk_min_u64(it->last.active, UINT32_MAX));
        }
        if (is_shared && role_of(it, subject) == ROLE_STABLE) {
            traffic_member_learn(&it->member, &typical);
        }
    }
    return true;
}

/* Whether there are no stable instances that count requests, or only standbys. */
static bool lacks_stable(const struct traffic_series *series, const struct traffic_subject *subject,
                         const struct census *census)
{
    const uint64_t count = census->groups[ROLE_STABLE].requests_count;

    return count < TRAFFIC_REQUESTS_MIN &&
           (census->counted[ROLE_STABLE] == 0 ||
            (series->stable_counted_ms > 0 &&
             !traffic_is_recent(&subject->app->definition.policy, series->stable_ms,
                                subject->now_ms)));
}

/* The usual traffic follows the stable instances for as long as they are well, because a rollout may last for hours. */
static void comparison_note(struct app *app, const struct traffic_interval *interval)
{
    struct traffic_series *series = &app->series;

    if (!interval->is_against_usual && !traffic_is_harmed(&interval->stable, &series->usual)) {
        traffic_usual_add(&app->usual, &interval->stable);
    }
    if (series->usual.requests_count == 0) {
        series->usual = traffic_usual_typical(&app->usual);
    }
    app->follows_success |= !traffic_is_harmed(&interval->candidate, &series->usual);
    app->unjudged = (struct traffic_counts){.requests = 0};
    series->unjudged = (struct sm_traffic_group){.requests_count = 0};
}

/* Ends an interval of a rollout, or returns false. */
static bool versions_compare(struct app *app, const struct traffic_subject *subject,
                             const struct census *census)
{
    const struct traffic_group *candidate = &census->groups[ROLE_CANDIDATE];
    const struct traffic_group *stable = &census->groups[ROLE_STABLE];
    const uint32_t *counted = census->counted;
    struct traffic_series *series = &app->series;
    struct traffic_interval interval;

    if (series->usual.requests_count > 0 && counted[ROLE_CANDIDATE] > 0 &&
        lacks_stable(series, subject, census)) {
        const struct sm_traffic_group latest = traffic_usual_typical(&app->usual);
        const struct sm_traffic_group usual = traffic_worse_of(&series->usual, &latest);
        interval = traffic_group_compare_usual(candidate, &usual);
    } else {
        interval = traffic_groups_compare(candidate, stable);
    }
    if (!traffic_is_comparable(&interval) && counted[ROLE_CANDIDATE] > 0 &&
        (counted[ROLE_STABLE] > 0 || interval.is_against_usual)) {
        return false;
    }
    app->follows_success |= !sm_rollout_is_in_first_step(subject->rollout) ||
                            (series->unjudged.requests_count >= TRAFFIC_AMPLE_REQUESTS &&
                             !traffic_is_harmed(&series->unjudged, &series->usual));
    interval.is_new_outage = interval.is_against_usual && app->follows_success &&
                             traffic_harms_candidate(&interval.candidate, &interval.stable,
                                                     &subject->app->definition.policy);
    if (!harm_note(&series->harm, census, interval.is_new_outage, subject->now_ms) &&
        counted[ROLE_STABLE] > 0) {
        return false;
    }
    interval.end_ms = subject->now_ms;
    series_append(series, &interval);
    if (traffic_is_comparable(&interval)) {
        comparison_note(app, &interval);
    }
    return true;
}

/* An interval with too few requests stays open, so light traffic and slow heartbeats are judged too, only later. */
static void interval_end(struct app *app, const struct traffic_subject *subject)
{
    struct census census = {.counted = {0}};

    census_take(app, subject, &census);
    app->series.is_unvisited =
        census.counted[ROLE_CANDIDATE] > 0 &&
        census.groups[ROLE_CANDIDATE].requests_count < TRAFFIC_REQUESTS_MIN &&
        census.groups[ROLE_STABLE].requests_count >
            (uint64_t)TRAFFIC_AMPLE_REQUESTS * census.counted[ROLE_STABLE];
    if (!(sm_rollout_is_active(subject->rollout) ? versions_compare(app, subject, &census)
                                                 : baselines_learn(app, subject, &census))) {
        return;
    }
    for (struct instance *it = TAILQ_FIRST(&app->instances); it != NULL;
         it = TAILQ_NEXT(it, in_app)) {
        it->member.counts = (struct traffic_counts){.requests = 0};
    }
}

/* -- rollouts -- */

/* What a promoted version did as a candidate is the baseline of a change that follows it at once. */
static void stable_follow(struct app *app, uint64_t stable_number)
{
    const struct traffic_series *series = &app->series;

    app->stable_number = stable_number;
    if (series->number != stable_number) {
        return;
    }
    app->usual = (struct traffic_usual){.requests.added_count = 0};
    for (uint32_t i = 0; i < series->intervals_count; i++) {
        if (series->intervals[i].candidate.requests_count >= TRAFFIC_REQUESTS_MIN) {
            traffic_usual_add(&app->usual, &series->intervals[i].candidate);
        }
    }
}

static void series_begin(struct app *app, const struct traffic_subject *subject)
{
    const struct sm_traffic_group *stored = &subject->rollout->traffic.usual;
    /* A new leader has seen neither the traffic before the rollout nor the candidate's first requests. */
    const bool is_inherited =
        stored->requests_count > 0 && !traffic_history_is_known(&app->usual.requests);

    for (uint32_t i = 0; is_inherited && i < TRAFFIC_HISTORY_MIN; i++) {
        traffic_usual_add(&app->usual, stored);
    }
    app->series = (struct traffic_series){.number = subject->rollout->number,
                                          .usual = traffic_usual_typical(&app->usual),
                                          .harm = app->series.harm,
                                          .source = app->series.source};
    app->unjudged = (struct traffic_counts){.requests = 0};
    app->follows_success = is_inherited || app->series.harm.intervals_count > 0;
}

static void app_advance(struct app *app, const struct traffic_subject *subject)
{
    const uint64_t tick = subject->now_ms / subject->app->definition.policy.traffic_interval_ms;
    const bool is_active = sm_rollout_is_active(subject->rollout);

    if (app->stable_number != subject->app->stable_number) {
        stable_follow(app, subject->app->stable_number);
    }
    if (is_active && app->series.number != subject->rollout->number) {
        series_begin(app, subject);
        interval_end(app, subject); /* it may have been open for long */
    } else if (tick != app->tick) {
        interval_end(app, subject);
    }
    app->tick = tick;
    app->series.received_ms = subject->now_ms;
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
           runs(it, &sample->applied) && sample->source != SM_TRAFFIC_SOURCE_PROBLEM &&
           it->last.source != SM_TRAFFIC_SOURCE_PROBLEM &&
           sample->counts.requests >= last->requests &&
           sample->counts.requests - last->requests <= UINT32_MAX &&
           sample->counts.errors >= last->errors && sample->counts.time_us >= last->time_us;
}

static void counts_add(struct traffic_counts *sum, const struct traffic_counts *counts)
{
    sum->requests += counts->requests;
    sum->errors += counts->errors;
    sum->declined += counts->declined;
    sum->time_us += counts->time_us;
}

/* Once far more requests than usual are in progress, any further ones hang. All of them do if none is completed. */
static uint64_t hung_count(struct instance *it, const struct traffic_sample *sample,
                           uint64_t completed_count)
{
    if (!sample->has_active || !traffic_history_is_known(&it->actives)) {
        return 0;
    }
    const uint64_t active = rk_min_u64(sample->active, UINT32_MAX);
    const uint64_t usual_max =
        (uint64_t)(2 * traffic_history_typical(&it->actives)) + HANGING_EXCESS;
    const uint64_t known = rk_max_u64(usual_max, it->active_peak);

    it->active_peak = active > usual_max ? rk_max_u64(active, known) : 0;
    return active > usual_max && completed_count == 0 ? active : active - rk_min_u64(active, known);
}

/* Returns the requests since the last sample. Those that hang count as errors. */
static struct traffic_counts growth_of(struct instance *it, const struct traffic_sample *sample)
{
    const struct traffic_counts *last = &it->last.counts;
    const struct traffic_counts *now = &sample->counts;
    const uint64_t count = now->requests - last->requests;
    const uint64_t errors = rk_min_u64(now->errors - last->errors, count);
    const uint64_t declined = now->declined - rk_min_u64(last->declined, now->declined);
    const uint64_t hung = hung_count(it, sample, count);

    return (struct traffic_counts){.requests = count + hung,
                                   .errors = errors + hung,
                                   .time_us = now->time_us - last->time_us,
                                   .declined = rk_min_u64(declined, count - errors)};
}

/* Adds the requests since the last sample to the open interval if they are usable. Returns how many were completed, even if not. */
static uint64_t requests_add(struct instance *it, const struct traffic_subject *subject,
                             const struct traffic_sample *sample)
{
    const struct sm_app_policy *policy = &subject->app->definition.policy;

    /* Whether a client counts declined requests can change with the feature level, or with its first series. */
    it->member.has_declined = sample->has_declined && it->last.has_declined;
    if (!is_continuous(it, sample)) {
        it->member.counts = (struct traffic_counts){.requests = 0};
        it->active_peak = 0;
        it->used_ms = 0;
        it->is_counted = false;
        return 0;
    }
    const uint64_t count = sample->counts.requests - it->last.counts.requests;
    struct traffic_counts growth = growth_of(it, sample);
    growth.declined = it->member.has_declined ? growth.declined : 0;
    counts_add(&it->past.later, &growth);
    if (role_of(it, subject) == ROLE_CANDIDATE) {
        counts_add(&it->app->unjudged, &growth);
        it->app->series.unjudged =
            traffic_counts_summarize(&it->app->unjudged, it->member.has_declined);
    }
    if (it->used_ms == 0 && growth.requests > 0) {
        it->used_ms = it->received_ms;
    }
    it->is_counted = (it->used_ms == 0 || it->received_ms >= it->used_ms + policy->warm_up_ms) &&
                     traffic_is_recent(policy, it->received_ms, subject->now_ms);
    if (it->is_counted) {
        counts_add(&it->member.counts, &growth);
    }
    return count;
}

static void source_note(const struct instance *it, const struct traffic_subject *subject,
                        const struct traffic_sample *sample)
{
    struct traffic_source *source = &it->app->series.source;

    if (sample->source > source->state || it->app->source_key == it->key.name_hash ||
        !traffic_is_recent(&subject->app->definition.policy, source->received_ms,
                           subject->now_ms)) {
        it->app->source_key = it->key.name_hash;
        source->state = sample->source;
        source->received_ms = subject->now_ms;
        RK_ASSERT(sample->source_text.size < sizeof(source->text));
        rk_bytes_copy(source->text, sample->source_text);
        source->text[sample->source_text.size] = '\0';
    }
}

void traffic_meter_add(struct traffic_meter *meter, const struct traffic_subject *subject,
                       const struct traffic_sample *sample)
{
    silent_forget(meter, subject->now_ms, FORGET_COUNT);
    struct instance *it = instance_of(meter, subject->app, sample);
    if (it == NULL || is_late(sample, &it->last)) {
        return;
    }
    struct traffic_series *series = &it->app->series;
    app_advance(it->app, subject);
    source_note(it, subject, sample);
    if (it->last.source == SM_TRAFFIC_SOURCE_PROBLEM && role_of(it, subject) == ROLE_CANDIDATE) {
        series->unreadable_ms = 0;
    }
    const uint64_t count = requests_add(it, subject, sample);
    it->last = *sample;
    it->last.node = it->last.service_id = it->last.source_text = (struct rk_bytes){.size = 0};
    it->received_ms = subject->now_ms;
    TAILQ_REMOVE(&meter->by_age, it, by_age);
    TAILQ_INSERT_TAIL(&meter->by_age, it, by_age);

    const enum role role = role_of(it, subject);
    if (sample->source != SM_TRAFFIC_SOURCE_PROBLEM) {
        traffic_past_begin(&it->past, subject, &sample->counts, role == ROLE_CANDIDATE);
    }
    if (role == ROLE_CANDIDATE && it->is_counted) {
        series->requests_count += count;
        series->counted_ms = subject->now_ms;
        series->candidate_ms = count > 0 ? subject->now_ms : series->candidate_ms;
    } else if (role == ROLE_CANDIDATE && sample->source == SM_TRAFFIC_SOURCE_PROBLEM) {
        series->unreadable_ms = subject->now_ms;
    } else if (role == ROLE_CANDIDATE) {
        series->warming_ms = subject->now_ms;
    } else if (role == ROLE_STABLE && it->is_counted) {
        series->stable_counted_ms = subject->now_ms;
        series->stable_ms = count > 0 ? subject->now_ms : series->stable_ms;
    }
}
