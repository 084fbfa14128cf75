#include "node/leader/check_clock.h"

#include "base/log.h"
#include "base/min.h"

enum { STEP_MS_MAX = 2 * CHECK_CLOCK_TICK_MS, SURVEY_SLICE = 1024 };

bool check_clock_is_overloaded(const struct check_clock *clock)
{
    return clock->delay_ms >= CHECK_CLOCK_STALL_MS;
}

void check_clock_advance(struct check_clock *clock, uint64_t real_ms)
{
    const uint64_t passed_ms = real_ms - clock->real_ms;
    const uint64_t step_ms = passed_ms < STEP_MS_MAX ? passed_ms : STEP_MS_MAX;

    clock->real_ms = real_ms;
    clock->now_ms += passed_ms < CHECK_CLOCK_STALL_MS ? step_ms : 0;
    clock->of_instances.now_ms += clock->of_instances.is_halted ? 0 : step_ms;
    clock->of_instances.halted_ms += clock->of_instances.is_halted ? step_ms : 0;
    clock->of_hosts.now_ms += clock->of_hosts.is_halted ? 0 : step_ms;
    clock->outage_ms += clock->is_outage ? step_ms : 0;
    if (passed_ms >= CHECK_CLOCK_STALL_MS) {
        clock->resumed_ms = clock->now_ms;
    } else if (check_clock_is_overloaded(clock)) {
        clock->overload_ms += step_ms;
        clock->term_overload_ms += step_ms;
    }
}

void check_clock_begin_term(struct check_clock *clock, uint64_t outage_ms)
{
    clock->of_instances.term_began_ms = clock->of_instances.now_ms;
    clock->of_hosts.term_began_ms = clock->of_hosts.now_ms;
    clock->term_overload_ms = 0;
    clock->counted_index = UINT64_MAX;
    clock->is_surveying = false;
    clock->survey_due_ms = 0;
    clock->is_network_cleared = false;
    clock->is_outage = false;
    clock->outage_ms = outage_ms;
}

static bool is_many(struct registry_tally tally)
{
    return tally.critical >= CHECK_CLOCK_MANY && tally.critical * 3 > tally.checked;
}

static void update_halt(struct removal_clock *clock, const char *of, struct registry_tally tally,
                        bool is_network_cleared)
{
    const bool is_halted = is_many(tally) && !is_network_cleared;

    if (is_halted != clock->is_halted) {
        rk_log(is_halted ? RK_LOG_WARN : RK_LOG_INFO, "registry",
               is_halted ? "removals_halted" : "removals_resumed", RK_TEXT("of", of),
               RK_U64("critical", tally.critical), RK_U64("checked", tally.checked), RK_END);
    }
    clock->is_halted = is_halted;
}

static void set_outage(struct check_clock *clock, bool is_outage)
{
    clock->is_outage = is_outage;
    clock->outage_ms = is_outage ? clock->outage_ms : 0;
}

static enum outage_age age_of(const struct check_clock *clock)
{
    if (clock->outage_ms >= CHECK_CLOCK_ABANDONED_MS) {
        return OUTAGE_ABANDONED;
    }
    return clock->outage_ms >= CHECK_CLOCK_OUTAGE_MS ? OUTAGE_LONG : OUTAGE_NEW;
}

static raft_index recent_index(const struct check_clock *clock, uint64_t cluster_ms)
{
    const uint64_t ago_ms = rk_min_u64(clock->outage_ms + CHECK_CLOCK_DEPLOYMENT_MS, cluster_ms);

    return age_of(clock) == OUTAGE_ABANDONED
               ? 0
               : registration_times_first_since(&clock->registrations, cluster_ms - ago_ms);
}

void check_clock_count(struct check_clock *clock, const struct registry_root *root,
                       uint64_t cluster_ms)
{
    const raft_index index = omap_total(root->rows).index_max;
    const bool is_counted = index == clock->counted_index && age_of(clock) == clock->surveyed_age;

    if ((is_counted && !clock->is_surveying) || clock->now_ms < clock->survey_due_ms) {
        return;
    }
    const struct registry_tally instances = registry_tally(root, REGISTRY_SERVICE);
    const struct registry_tally hosts = registry_tally(root, REGISTRY_NODE);
    if (!clock->is_surveying) {
        clock->counted_index = index;
        clock->surveyed_age = age_of(clock);
    }
    if (is_many(instances) || is_many(hosts)) {
        if (!clock->is_surveying) {
            clock->survey = (struct outage_survey){.recent_index = recent_index(clock, cluster_ms)};
        }
        clock->survey_due_ms = clock->now_ms + CHECK_CLOCK_TICK_MS;
        clock->is_surveying = !outage_survey_continue(&clock->survey, root, SURVEY_SLICE);
        if (!clock->is_surveying) {
            clock->surveyed = clock->survey.tally;
            set_outage(clock, is_many(clock->survey.tally));
            clock->is_network_cleared =
                !is_many(clock->survey.ordered_tally) ||
                (clock->surveyed_age != OUTAGE_NEW && !is_many(clock->survey.unordered_tally));
        }
    } else {
        clock->is_surveying = false;
        clock->is_network_cleared = false;
        set_outage(clock, false);
    }
    update_halt(&clock->of_instances, "instances", instances, clock->is_network_cleared);
    update_halt(&clock->of_hosts, "hosts", hosts, clock->is_network_cleared);
}

uint64_t check_clock_unreachable_count(const struct check_clock *clock)
{
    return clock->is_outage && (clock->of_instances.is_halted || clock->of_hosts.is_halted)
               ? clock->surveyed.critical
               : 0;
}

const struct removal_clock *check_clock_of_removal(const struct check_clock *clock,
                                                   const struct registry_item *check)
{
    return registry_check_is_of_host(check) ? &clock->of_hosts : &clock->of_instances;
}
