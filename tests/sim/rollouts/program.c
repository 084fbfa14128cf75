/* program.c -- a model of `raftkv app run` (src/cli/app/run) and of the program that it runs. */
#include "base/min.h"
#include "sim/rollouts/world.h"

enum { MIN_UPTIME_MS = 6000, BACKOFF_DOUBLINGS_MAX = 3, RETRY_MS = 20000 };

static bool have_same_settings(uint32_t a, uint32_t b)
{
    return documents_are_equal(&world.versions[a], &world.versions[b]);
}

static enum effect effect_of(uint32_t version)
{
    return document_effect(&world.versions[version]);
}

/* -- requests -- */

static void presence_send(struct instance *it)
{
    struct wrapper *wrapper = &it->wrapper;

    if (world.is_leaderless) {
        return;
    }
    wrapper->is_report_due |= catalog_register(it);
    if (wrapper->reverted != 0) {
        catalog_revert(it);
        wrapper->reverted = 0;
        wrapper->read_index = 0;
    }
    if (!instance_serves(it)) {
        catalog_update(it, false); /* a rejection must not arrive while the check passes */
    }
    if (wrapper->is_report_due) {
        catalog_report(it);
    }
    wrapper->is_report_due = false;
    wrapper->was_passing = instance_serves(it);
    catalog_update(it, wrapper->was_passing);
}

static void rejection_set(struct instance *it, uint32_t version, enum sm_app_reason reason)
{
    it->wrapper.report.rejected = version;
    it->wrapper.report.reason = reason;
    it->wrapper.is_report_due = true;
    it->wrapper.retry_ms = world.now_ms + RETRY_MS;
}

static void reject(struct instance *it, uint32_t version, enum sm_app_reason reason)
{
    if (version == it->wrapper.offer.version) {
        trace("%s: rejects v%u", it->name, version);
        rejection_set(it, version, reason);
        it->wrapper.exited = reason == SM_APP_REASON_EXITED ? version : 0;
    }
}

static void offer_read(struct instance *it)
{
    struct wrapper *wrapper = &it->wrapper;
    const struct offer offer = catalog_offer(it);

    wrapper->read_index = cluster_index();
    if (offer.must_wait) {
        wrapper->is_report_due |= !wrapper->offer.must_wait;
        wrapper->offer.must_wait = true;
        return;
    }
    if (offer.version != wrapper->offer.version) {
        trace("%s: is offered v%u", it->name, offer.version);
        wrapper->accepted = 0;
        wrapper->is_report_due = true;
        if (offer.version != wrapper->report.applied || offer.version == wrapper->report.rejected) {
            rejection_set(it, 0, SM_APP_REASON_NONE);
        }
    }
    wrapper->offer = offer;
}

static bool turn_confirm(struct instance *it)
{
    const struct offer offer = it->wrapper.offer;

    if (!offer.has_turn || offer.is_candidate) {
        return true;
    }
    (void)catalog_register(it);
    catalog_update(it, instance_serves(it));
    catalog_report(it);
    offer_read(it);
    const bool is_confirmed =
        it->wrapper.offer.version == offer.version && !it->wrapper.offer.must_wait;
    world.counts[COUNT_TURN_DENIED] += !is_confirmed;
    return is_confirmed;
}

/* -- the program -- */

static void version_set(struct wrapper *wrapper, uint32_t version)
{
    const bool was_stable = version == wrapper->report.applied && !wrapper->runs_candidate;

    wrapper->is_report_due |= version != wrapper->report.applied;
    wrapper->report.applied = version;
    wrapper->runs_candidate =
        version == wrapper->offer.version && !wrapper->offer.is_stable && !was_stable;
}

static void accepted_apply(struct instance *it)
{
    struct wrapper *wrapper = &it->wrapper;

    if (!wrapper->runs_candidate && it->started == wrapper->report.applied &&
        (wrapper->offer.is_candidate || (wrapper->fallback == 0 && wrapper->exits_count == 0))) {
        wrapper->fallback = it->started;
    }
    version_set(wrapper, wrapper->accepted);
    wrapper->accepted = 0;
    wrapper->exits_count = 0;
}

static void load(struct instance *it, const char *verb)
{
    it->loaded = it->wrapper.report.applied;
    it->effect = effect_of(it->loaded);
    trace("%s: %s v%u", it->name, verb, it->loaded);
    oracles_on_load(it);
}

static void start(struct instance *it)
{
    if (it->wrapper.accepted != 0) {
        accepted_apply(it);
    }
    it->phase = PHASE_STARTING;
    load(it, "starts");
    it->started = it->loaded;
    it->started_ms = world.now_ms;
    it->due_ms = world.now_ms + (it->effect == EFFECT_SLOW_START
                                     ? START_MS_MAX
                                     : world.knobs.start_ms + draw(TAPE_CLOCK, 2) * TICK_MS);
    world.counts[COUNT_SLOW_START] += it->effect == EFFECT_SLOW_START;
}

void program_hang(struct instance *instance)
{
    trace("%s: hangs", instance->name);
    oracles_on_trouble(instance);
    instance->phase = PHASE_HUNG;
    instance->due_ms = UINT64_MAX;
}

void program_exit(struct instance *instance)
{
    struct wrapper *wrapper = &instance->wrapper;
    const uint32_t current = wrapper->report.applied;
    const bool is_early = world.now_ms < instance->started_ms + MIN_UPTIME_MS;

    trace("%s: exits", instance->name);
    oracles_on_trouble(instance);
    wrapper->exits_count = is_early ? wrapper->exits_count + 1 : 1;
    instance->phase = PHASE_DOWN;
    instance->due_ms = world.now_ms + ((uint64_t)TICK_MS << rk_min_u64(wrapper->exits_count - 1,
                                                                       BACKOFF_DOUBLINGS_MAX));
    if (wrapper->runs_candidate ||
        (wrapper->fallback != 0 && !have_same_settings(current, wrapper->fallback))) {
        reject(instance, current, SM_APP_REASON_EXITED);
        if (wrapper->fallback != 0) {
            world.counts[COUNT_FALLBACK]++;
            version_set(wrapper, wrapper->fallback);
        }
    } else if (is_early) {
        wrapper->retry_ms = 0; /* the fallback fails too */
    }
}

/* The program has read its settings. */
static void come_up(struct instance *it)
{
    if (it->effect >= EFFECT_EXIT) {
        program_exit(it);
    } else if (it->effect == EFFECT_HANG) {
        program_hang(it);
    } else {
        trace("%s: is up", it->name);
        it->phase = PHASE_UP;
        it->due_ms =
            it->effect >= EFFECT_LATE_HANG ? world.now_ms + world.knobs.late_ms : UINT64_MAX;
    }
}

static void reload(struct instance *it)
{
    accepted_apply(it);
    if (effect_of(it->wrapper.report.applied) == EFFECT_EXIT) {
        trace("%s: silently refuses to reload v%u", it->name, it->wrapper.report.applied);
        world.counts[COUNT_REFUSED_RELOAD]++;
        return;
    }
    world.counts[COUNT_RELOAD]++;
    load(it, "reloads");
    come_up(it);
}

static void stop(struct instance *it)
{
    trace("%s: stops for v%u", it->name, it->wrapper.accepted);
    oracles_on_accept(it, it->wrapper.accepted);
    it->phase = PHASE_STOPPING;
    it->due_ms = world.now_ms + world.knobs.stop_ms;
    presence_send(it);
    if (world.knobs.deregisters_itself && !world.is_leaderless) {
        trace("%s: is deregistered by its program", it->name);
        world.counts[COUNT_SELF_DEREGISTRATION]++;
        catalog_deregister(it);
    }
}

static void phase_end(struct instance *it)
{
    if (it->phase == PHASE_DOWN || it->phase == PHASE_STOPPING) {
        start(it);
    } else if (it->phase == PHASE_STARTING) {
        come_up(it);
    } else if (it->effect == EFFECT_LATE_HANG) {
        program_hang(it);
    } else if (it->effect == EFFECT_LATE_CRASH) {
        world.counts[COUNT_LATE_CRASH]++;
        program_exit(it);
    } else {
        supervisor_stop(it, false);
    }
}

/* -- the event loop -- */

static void switch_begin(struct instance *it, uint32_t version)
{
    if (it->phase >= PHASE_STARTING && !turn_confirm(it)) {
        return;
    }
    if (instance_serves(it)) {
        oracles_on_switch(it, version);
    }
    it->wrapper.accepted = version;
    if (instance_serves(it) && world.knobs.reloads && version != it->wrapper.exited) {
        reload(it);
    } else if (it->phase == PHASE_DOWN) {
        start(it);
    } else if (it->phase != PHASE_STOPPING) {
        stop(it);
    }
}

static void offer_follow(struct instance *it)
{
    struct wrapper *wrapper = &it->wrapper;
    const uint32_t version = wrapper->offer.version;

    if (version == wrapper->report.rejected && !wrapper->offer.is_candidate &&
        wrapper->report.reason == SM_APP_REASON_EXITED && world.now_ms >= wrapper->retry_ms) {
        trace("%s: takes back its rejection of v%u", it->name, version);
        world.counts[COUNT_STABLE_RETRY]++;
        rejection_set(it, 0, SM_APP_REASON_NONE);
    }
    if (wrapper->offer.must_wait || version == wrapper->report.rejected ||
        version == wrapper->accepted) {
        return;
    }
    if (have_same_settings(version, wrapper->report.applied)) {
        version_set(wrapper, version);
    } else if (effect_of(version) == EFFECT_INVALID) {
        oracles_on_trouble(it);
        reject(it, version, SM_APP_REASON_INVALID);
    } else {
        switch_begin(it, version);
    }
}

void program_revert(struct instance *instance)
{
    struct wrapper *wrapper = &instance->wrapper;

    trace("%s: has no leader, and leaves v%u", instance->name, wrapper->offer.version);
    wrapper->reverted = wrapper->offer.version;
    wrapper->offer = (struct offer){.version = world.status.stable, .is_stable = true};
}

void program_tick(struct instance *instance)
{
    struct wrapper *wrapper = &instance->wrapper;

    if (wrapper->read_index != cluster_index() && !world.is_leaderless && wrapper->reverted == 0) {
        offer_read(instance);
    }
    offer_follow(instance);
    if (instance->sick_until_ms != 0 && world.now_ms >= instance->sick_until_ms) {
        trace("%s: is no longer sick", instance->name);
        instance->sick_until_ms = 0;
    }
    instance->is_starved = world.database_holder != NULL && world.database_holder != instance;
    if (world.now_ms >= instance->due_ms) {
        phase_end(instance);
    }
    if (instance_serves(instance) && !wrapper->runs_candidate &&
        have_same_settings(instance->started, wrapper->report.applied) &&
        world.now_ms >= instance->started_ms + MIN_UPTIME_MS) {
        wrapper->fallback = wrapper->report.applied;
        instance->cached = world.knobs.has_cache ? wrapper->fallback : 0;
    }
    if (instance_is_alive(instance) &&
        (wrapper->is_report_due || wrapper->was_passing != instance_serves(instance) ||
         world.now_ms >= instance->heartbeat_ms + HEARTBEAT_MS)) {
        presence_send(instance);
    }
}

/* A new process starts with the stable version. If it is assigned a candidate, its predecessor has died with that one. */
void program_boot(struct instance *instance)
{
    struct wrapper *wrapper = &instance->wrapper;
    const uint32_t stable = world.status.stable;
    const uint32_t first = effect_of(stable) == EFFECT_INVALID ? instance->cached : stable;

    if (first == 0) {
        return;
    }
    *wrapper = (struct wrapper){.offer = catalog_offer(instance), .fallback = instance->cached};
    if (wrapper->offer.is_candidate) {
        reject(instance, wrapper->offer.version, SM_APP_REASON_EXITED);
    }
    instance->live_ms = world.now_ms;
    version_set(wrapper, first);
    start(instance);
    presence_send(instance);
}
