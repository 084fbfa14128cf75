#include "registry/outage.h"

#include "base/min.h"

enum health {
    HEALTH_UNKNOWN, /* it has no check, and neither has its host */
    HEALTH_PASSING,
    HEALTH_RESPONDING, /* critical, but its machine can be reached */
    HEALTH_SILENT,
};

struct verdict {
    enum health health;
    raft_index silent_index; /* log index at which the instance became silent */
};

static struct verdict host_verdict(const struct registry_root *root, struct rk_bytes node)
{
    struct registry_item check;

    if (!registry_host_check_get(root, node, &check)) {
        return (struct verdict){.health = HEALTH_UNKNOWN};
    }
    if (registry_check_status(&check) == REGISTRY_CRITICAL) {
        return (struct verdict){.health = HEALTH_SILENT, .silent_index = check.modify_index};
    }
    /* serfHealth also passes for a host that has never answered, so look for an answer in the output. */
    const bool has_answered =
        registry_output_read(registry_check_output(&check.record)).has_answered;
    return (struct verdict){.health = has_answered ? HEALTH_PASSING : HEALTH_UNKNOWN};
}

static struct verdict check_verdict(const struct registry_item *check, struct verdict host)
{
    if (registry_check_status(check) != REGISTRY_CRITICAL) {
        return (struct verdict){.health = HEALTH_PASSING};
    }
    const struct registry_output output =
        registry_output_read(registry_check_output(&check->record));
    /* Nobody probes a machine with local checks, so an answer in its serfHealth is an old one. */
    const bool has_answered = host.health == HEALTH_PASSING &&
                              registry_text(&check->record, REGISTRY_CHECK_LOCAL_TO).size == 0;
    const bool is_silent = registry_check_connects(&check->record)
                               ? output.cause == REGISTRY_CAUSE_SILENT
                               : output.mentions_expiry && !has_answered;
    return (struct verdict){.health = is_silent ? HEALTH_SILENT : HEALTH_RESPONDING,
                            .silent_index = check->modify_index};
}

/* Returns the worst health among the instance's checks and its host. */
static struct verdict instance_verdict(const struct registry_root *root,
                                       const struct registry_item *instance)
{
    const struct verdict host = host_verdict(root, instance->node);
    struct verdict worst = host;
    struct registry_walk walk;
    struct registry_item check;

    registry_walk_checks(&walk, root, instance->node, instance->id);
    while (registry_walk_next(&walk, &check)) {
        const struct verdict verdict = check_verdict(&check, host);
        if (registry_check_is_vital(&check) && !registry_check_is_declined(&check.record) &&
            verdict.health > worst.health) {
            worst = verdict;
        }
    }
    return worst;
}

bool outage_is_silent(const struct registry_root *root, const struct registry_item *instance)
{
    return instance_verdict(root, instance).health == HEALTH_SILENT;
}

/* --- the survey --- */

static struct rk_bytes name_bytes(const struct outage_name *name)
{
    return (struct rk_bytes){.data = name->bytes, .size = name->size};
}

static void name_set(struct outage_name *name, struct rk_bytes bytes)
{
    rk_bytes_copy(name->bytes, bytes);
    name->size = bytes.size;
}

static void instance_count(struct outage_service *service, const struct registry_item *instance,
                           struct verdict verdict)
{
    const bool is_silent = verdict.health == HEALTH_SILENT;
    const bool passes = verdict.health == HEALTH_PASSING;

    if (service->is_second_pass) {
        service->recent_count += is_silent && verdict.silent_index >= service->newest_silent;
        service->replacements_count += passes && instance->create_index > service->newest_silent;
        service->older_count += is_silent && instance->create_index < service->oldest_passing;
        service->passing_count += passes;
        return;
    }
    service->tally.checked += verdict.health != HEALTH_UNKNOWN;
    service->tally.critical += is_silent;
    if (is_silent && instance->create_index > service->newest_silent) {
        service->newest_silent = instance->create_index;
    }
    if (passes &&
        (service->oldest_passing == 0 || instance->create_index < service->oldest_passing)) {
        service->oldest_passing = instance->create_index;
    }
}

/* Returns false at the end of the pass. */
static bool service_step(struct outage_survey *survey, const struct registry_root *root)
{
    struct outage_service *service = &survey->service;
    struct registry_walk walk;
    struct registry_item instance;

    registry_walk_service(&walk, root, name_bytes(&survey->name));
    registry_walk_service_seek(&walk, name_bytes(&service->node), name_bytes(&service->id));
    if (!registry_walk_next(&walk, &instance)) {
        return false;
    }
    instance_count(service, &instance, instance_verdict(root, &instance));
    service->new_count += service->is_second_pass && instance.create_index >= survey->recent_index;
    name_set(&service->node, instance.node);
    name_set(&service->id, instance.id);
    return true;
}

static bool is_replaced(const struct outage_service *service)
{
    const bool has_survivor = service->passing_count > service->replacements_count;

    return service->replacements_count > 0 &&
           (has_survivor ? 1 : 2) * service->replacements_count >= service->recent_count;
}

static void tally_add(struct registry_tally *sum, struct registry_tally tally, uint64_t left_out)
{
    sum->checked += tally.checked - left_out;
    sum->critical += tally.critical - left_out;
}

static void service_add(struct outage_survey *survey, const struct outage_service *service)
{
    const uint64_t deployed_count = rk_min_u64(service->passing_count, service->new_count);
    const bool is_deployed = deployed_count > 0 && 2 * deployed_count >= service->recent_count;
    const bool are_older_replaced =
        is_deployed && 2 * service->older_count > service->tally.critical;

    if (is_replaced(service)) {
        return;
    }
    tally_add(&survey->tally, service->tally, 0);
    tally_add(&survey->ordered_tally, service->tally,
              are_older_replaced ? service->older_count : 0);
    if (!is_deployed) {
        tally_add(&survey->unordered_tally, service->tally, 0);
    }
}

/* Returns false after the last service. */
static bool pass_end(struct outage_survey *survey, const struct registry_root *root)
{
    struct outage_service *service = &survey->service;
    struct rk_bytes next;

    if (!service->is_second_pass && service->tally.critical > 0) {
        service->is_second_pass = true;
        service->node.size = 0;
        service->id.size = 0;
        return true;
    }
    service_add(survey, service);
    *service = (struct outage_service){.is_second_pass = false};
    if (!registry_service_next(root, name_bytes(&survey->name), &next)) {
        return false;
    }
    name_set(&survey->name, next);
    return true;
}

bool outage_survey_continue(struct outage_survey *survey, const struct registry_root *root,
                            uint32_t max)
{
    for (uint32_t i = 0; i < max; i++) {
        if ((survey->name.size == 0 || !service_step(survey, root)) && !pass_end(survey, root)) {
            return true;
        }
    }
    return false;
}
