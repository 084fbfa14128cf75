#include "rollouts/traffic_flow.h"

#include "rollouts/traffic_group.h"
#include "rollouts/traffic_score.h"

enum {
    EXPECTED_MIN = 15,      /* requests in a period */
    LOAD_PERIODS = 16,      /* over which the load is averaged */
    SHORT_PERIODS = 4,      /* over which a shortage stops that average */
    SHORT_PERIODS_MAX = 48, /* after which the load from before a shortage is too old */
    STALE_MS = 10000,       /* for which a client may repeat the same counts, with room to spare */
    LOSS_DEVIATIONS = 4,
    PARTIAL_LOSS_PERIODS = 16,
    STUCK_EXCESS = 3, /* requests in progress, beyond twice the usual number */
};

#define SHORT_SHARE  0.7 /* of the expected requests */
#define SILENT_SHARE 0.1
/* A smaller loss of the app's requests cannot be told from a change of the load. The first holds a step, and the second fails it. */
#define VISIBLE_SHARE 0.1
#define PROVING_SHARE 0.12
/* The drop of the total load must match the missing requests. A much larger one has another cause, which may explain all of it. */
#define DROP_FACTOR_MIN 0.85
#define DROP_FACTOR_MAX 1.75

/* -- measuring -- */

void traffic_rate_learn(struct traffic_rate *rate, uint64_t interval_ms)
{
    if (rate->span_ms <= interval_ms / 2 || (rate->requests == 0 && rate->span_ms < STALE_MS)) {
        return;
    }
    traffic_history_add(&rate->per_second, 1000 * (double)rate->requests / (double)rate->span_ms);
    if (rate->has_active) {
        traffic_history_add(&rate->actives, (double)rate->active);
    }
    rate->requests = 0;
    rate->span_ms = 0;
}

/* Counts that arrive late make one period short and the next one long, which only a mean evens out. The first period
 * may include a lull. An instance that was drained just before the rollout is not expected to serve. */
static double usual_per_second(const struct traffic_rate *rate)
{
    const double mean = traffic_history_mean(&rate->per_second, 1);

    return traffic_history_latest(&rate->per_second) > SILENT_SHARE * mean ? mean : 0;
}

static uint64_t active_max(const struct traffic_rate *rate)
{
    return traffic_history_is_known(&rate->actives)
               ? (uint64_t)(2 * traffic_history_typical(&rate->actives)) + STUCK_EXCESS
               : UINT64_MAX;
}

uint64_t traffic_rate_note_active(struct traffic_rate *rate, uint64_t active)
{
    const uint64_t usual_max = active_max(rate);
    const uint64_t limit = usual_max > rate->active_peak ? usual_max : rate->active_peak;

    rate->active = active;
    if (active <= usual_max) {
        rate->active_peak = 0;
    } else if (active > limit) {
        rate->active_peak = active;
        return active - limit;
    }
    return 0;
}

bool traffic_rate_is_busy(const struct traffic_rate *rate, uint64_t silence_ms)
{
    return usual_per_second(rate) * (double)silence_ms / 1000 >= EXPECTED_MIN;
}

/* A quiet program may have long polls or streams open. */
bool traffic_rate_is_blocked(const struct traffic_rate *rate, uint64_t silence_ms)
{
    const uint64_t usual_max =
        traffic_history_is_known(&rate->actives) ? active_max(rate) : STUCK_EXCESS;

    return rate->has_active &&
           rate->active > (traffic_rate_is_busy(rate, silence_ms) ? 0 : usual_max);
}

static void volume_add(struct traffic_volume *sum, struct traffic_volume volume)
{
    sum->requests += volume.requests;
    sum->usual_requests += volume.usual_requests;
}

void traffic_flow_add(struct traffic_flow *flow, const struct traffic_rate *rate, bool is_candidate)
{
    const double usual = usual_per_second(rate) * (double)rate->span_ms / 1000;

    if (usual <= 0) {
        flow->extra_requests += (double)rate->requests;
        return;
    }
    volume_add(is_candidate ? &flow->candidate : &flow->others,
               (struct traffic_volume){(double)rate->requests, usual});
    if (is_candidate) {
        flow->is_stuck |= rate->has_active && rate->active > active_max(rate);
        flow->may_be_busy |= !rate->has_active || rate->active > 0;
    }
}

static double stable_load_of(const struct traffic_flow *flow)
{
    return flow->others.usual_requests > 0 ? flow->others.requests / flow->others.usual_requests
                                           : flow->previous_load;
}

static double total_load_of(const struct traffic_flow *flow)
{
    return (flow->candidate.requests + flow->others.requests + flow->extra_requests) /
           (flow->candidate.usual_requests + flow->others.usual_requests);
}

static double expected_of(const struct traffic_flow *flow)
{
    return flow->candidate.usual_requests * stable_load_of(flow);
}

/* The requests that the candidate is short of, as a load of the whole app. */
static double gap_of(const struct traffic_flow *flow)
{
    return (expected_of(flow) - flow->candidate.requests) /
           (flow->candidate.usual_requests + flow->others.usual_requests);
}

static bool is_short(const struct traffic_flow *flow)
{
    return flow->candidate.requests < SHORT_SHARE * expected_of(flow);
}

/* Consecutive flows. Their counts are added up before any is divided, which evens out late and bunched reports. */
struct run {
    struct traffic_flow sum; /* with the means of their previous loads and gaps */
    int32_t score;
    uint32_t count;
    uint32_t stuck_count;
    uint32_t busy_count;
};

static void run_add(struct run *run, const struct traffic_flow *flow)
{
    run->score += is_short(flow) ? 1 : -1;
    run->count++;
    run->stuck_count += flow->is_stuck;
    run->busy_count += flow->may_be_busy;
    volume_add(&run->sum.candidate, flow->candidate);
    volume_add(&run->sum.others, flow->others);
    run->sum.extra_requests += flow->extra_requests;
    run->sum.previous_load += (flow->previous_load - run->sum.previous_load) / run->count;
    run->sum.previous_gap += (flow->previous_gap - run->sum.previous_gap) / run->count;
}

static bool is_in_shortage(const struct traffic_series *series)
{
    struct run run = {.score = 0};

    for (uint32_t i = series->flows_count; i-- > 0 && run.count < SHORT_PERIODS;) {
        run_add(&run, &series->flows[i]);
        if (is_short(&run.sum)) {
            return true;
        }
    }
    return false;
}

/* Follows the app's load, except while a shortage is being tested. */
static void previous_advance(struct traffic_series *series, struct traffic_flow *flow)
{
    const struct traffic_flow *last = &series->flows[series->flows_count - 1];

    series->short_count = is_in_shortage(series) ? series->short_count + 1 : 0;
    if (series->short_count == 0 || series->short_count > SHORT_PERIODS_MAX) {
        const double gap = series->short_count > 0 ? gap_of(last) : 0;
        flow->previous_load += (total_load_of(last) - flow->previous_load) / LOAD_PERIODS;
        flow->previous_gap += (gap - flow->previous_gap) / LOAD_PERIODS;
    }
}

bool traffic_flow_append(struct traffic_series *series, struct traffic_flow flow)
{
    flow.previous_load = 1;
    if (series->flows_count > 0) {
        flow.previous_load = series->flows[series->flows_count - 1].previous_load;
        flow.previous_gap = series->flows[series->flows_count - 1].previous_gap;
    }
    if (flow.candidate.usual_requests <= 0 ||
        (expected_of(&flow) < EXPECTED_MIN && flow.candidate.requests < EXPECTED_MIN)) {
        return false;
    }
    if (series->flows_count > 0) {
        previous_advance(series, &flow);
    }
    if (series->flows_count == TRAFFIC_FLOWS_MAX) {
        series->flows_count--;
        memmove(series->flows, series->flows + 1, series->flows_count * sizeof(flow));
    }
    series->flows[series->flows_count++] = flow;
    return true;
}

/* -- testing -- */

enum finding { NOT_LOST, MAY_BE_LOST, LOST };

/* If the missing requests went to other instances, the total load has stayed the same. If they are lost, that of the
 * other instances has, and the total has dropped by the gap between the two. */
static enum finding finding_of(const struct run *run, const struct sm_app_policy *policy)
{
    const struct traffic_flow *sum = &run->sum;
    const double due = expected_of(sum);
    const double requests = sum->candidate.requests;

    if (!is_short(sum) || 100 * (due - requests) <= due * (double)policy->error_margin_percent ||
        !traffic_exceeds_chance(due, requests, LOSS_DEVIATIONS)) {
        return NOT_LOST;
    }
    if (2 * run->stuck_count > run->count) {
        return LOST;
    }
    const double gap = gap_of(sum) - sum->previous_gap;
    const double drop = sum->previous_load - total_load_of(sum);
    if (sum->others.usual_requests <= 0 || drop <= gap / 3) {
        return NOT_LOST;
    }
    if (requests < SILENT_SHARE * due && 2 * run->busy_count >= run->count &&
        drop > gap_of(sum) / 2) {
        return LOST;
    }
    if (gap <= VISIBLE_SHARE * stable_load_of(sum)) {
        return NOT_LOST;
    }
    const bool matches = drop > DROP_FACTOR_MIN * gap && drop < DROP_FACTOR_MAX * gap;
    return matches && run->count >= PARTIAL_LOSS_PERIODS &&
                   drop > PROVING_SHARE * sum->previous_load
               ? LOST
               : MAY_BE_LOST;
}

struct traffic_loss traffic_loss_since(const struct traffic_series *series,
                                       const struct sm_app_policy *policy, uint64_t since_ms)
{
    struct traffic_loss worst = {.score = 0};
    struct run run = {.score = 0};

    if (series->short_count > SHORT_PERIODS_MAX) {
        return worst;
    }
    for (uint32_t i = series->flows_count;
         i-- > 0 && series->flows[i].end_ms > since_ms && !worst.is_proven;) {
        run_add(&run, &series->flows[i]);
        const enum finding finding = run.score > 0 ? finding_of(&run, policy) : NOT_LOST;
        const bool is_proven = finding == LOST && run.score >= TRAFFIC_FAILING_SCORE;
        if (is_proven || (finding != NOT_LOST && run.score > (int32_t)worst.score)) {
            worst =
                (struct traffic_loss){.score = (uint32_t)run.score,
                                      .is_proven = is_proven,
                                      .requests_count = (uint64_t)run.sum.candidate.requests,
                                      .expected_count = (uint64_t)(expected_of(&run.sum) + 0.5)};
        }
    }
    return worst;
}
