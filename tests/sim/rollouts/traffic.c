/* traffic.c -- models values that make requests fail while the program stays healthy, and checks the verdicts on them. */
#include <string.h>

#include "sim/rollouts/world.h"

enum { REQUESTS_PER_TICK = 20, LATENCY_US = 10000 };

static struct {
    bool is_sent;
    struct instance_traffic {
        struct traffic_sample sample;
        uint32_t sound_version; /* with which it serves without errors, or 0 */
        uint64_t sound_since_ms;
        bool has_false_baseline; /* it has reported the stable version while failing with another */
    } instances[INSTANCES_MAX];
    struct version_traffic {
        uint64_t first_ms;
        bool has_failed_requests;
        bool may_look_sound; /* also after a reload that the program has silently refused */
    } versions[VERSIONS_MAX];
} traffic;

void traffic_open(void)
{
    memset(&traffic, 0, sizeof(traffic));
    traffic.is_sent = one_in(TAPE_KNOB, 3);
    if (traffic.is_sent) {
        world.knobs.policy.traffic_interval_ms = TICK_MS;
        world.knobs.policy.warm_up_ms = 1000ULL * draw(TAPE_KNOB, 3);
        world.knobs.policy.min_requests = 200ULL * draw(TAPE_KNOB, 2);
        trace("instances send request counts");
    }
}

bool traffic_is_sent(void)
{
    return traffic.is_sent;
}

uint32_t traffic_value_new(void)
{
    const uint32_t value = value_new(EFFECT_NONE);

    if (traffic.is_sent && one_in(TAPE_CLIENT, 2)) {
        trace("the value %u makes requests fail", value);
        world.values[value].fails_requests = true;
    }
    return value;
}

bool traffic_fails_with(const struct document *document)
{
    for (uint32_t i = 0; i < SETTINGS; i++) {
        if (world.values[document->values[i]].fails_requests) {
            return true;
        }
    }
    return false;
}

static void requests_serve(const struct instance *instance)
{
    const uint32_t applied = instance->wrapper.report.applied;
    const bool fails =
        traffic_fails_with(&world.versions[instance->loaded]) || world.are_requests_failing;
    const uint32_t sound_version = instance_serves(instance) && !fails ? applied : 0;
    struct instance_traffic *it = &traffic.instances[instance->index];
    struct version_traffic *version = &traffic.versions[applied];

    if (it->sound_version != sound_version) {
        it->sound_version = sound_version;
        it->sound_since_ms = world.now_ms;
    }
    if (!instance_serves(instance)) {
        return;
    }
    version->first_ms = version->first_ms > 0 ? version->first_ms : world.now_ms;
    version->has_failed_requests |= fails;
    it->has_false_baseline |=
        fails && applied == world.status.stable && instance->loaded != applied;
    version->may_look_sound |= !fails || it->has_false_baseline;
    it->sample.service_id =
        (struct rk_bytes){(const uint8_t *)instance->name, (uint32_t)strlen(instance->name)};
    it->sample.incarnation = instance->started_ms;
    it->sample.sequence++;
    it->sample.applied = cluster_version_id(applied);
    it->sample.counts.requests += REQUESTS_PER_TICK;
    it->sample.counts.errors += fails ? REQUESTS_PER_TICK / 2 : 0;
    it->sample.counts.time_us += (uint64_t)REQUESTS_PER_TICK * LATENCY_US;
    cluster_count(&it->sample);
}

void traffic_tick(void)
{
    for (uint32_t i = 0; traffic.is_sent && i < world.instances_count; i++) {
        requests_serve(&world.instances[i]);
    }
}

void traffic_on_failure(uint32_t version)
{
    world.counts[COUNT_TRAFFIC]++;
    if (!traffic.versions[version].has_failed_requests) {
        violation(EVIDENCE, "v%u fails by its traffic, but none of its requests failed", version);
    }
}

void traffic_on_pass(const struct status *before)
{
    const struct version_traffic *version = &traffic.versions[before->candidate];

    if (!version->has_failed_requests || version->may_look_sound) {
        return;
    }
    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance_traffic *it = &traffic.instances[i];
        if (it->sound_version == before->stable && it->sound_since_ms <= version->first_ms) {
            violation(EVIDENCE, "v%u passes a step with failing requests, although %s had none",
                      before->candidate, world.instances[i].name);
        }
    }
}
