#include "apps/traffic_flow.h"

#include "apps/traffic_group.h"
#include "apps/traffic_score.h"

enum {
    EXPECTED_MIN = 15, /* requests in a period */
    LOAD_PERIODS = 8,  /* over which the load is averaged */
    LOSS_DEVIATIONS = 4,
    PARTIAL_LOSS_PERIODS = 16,
    STUCK_EXCESS = 3, /* requests in progress, beyond twice the usual number */
};

#define SHORT_SHARE  0.7 /* of the expected requests */
#define SILENT_SHARE 0.1
/* A smaller loss of the app's requests cannot be told from a change of the load. */
#define VISIBLE_SHARE 0.1

/* -- measuring -- */

void traffic_rate_learn(struct traffic_rate *rate)
{
    if (rate->span_ms > 0) {
        traffic_history_add(&rate->per_second,
                            1000 * (double)rate->requests / (double)rate->span_ms);
        if (rate->has_active) {
            traffic_history_add(&rate->actives, (double)rate->active);
        }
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

void traffic_rates_add(struct traffic_rates *rates, const struct traffic_rate *rate,
                       bool is_candidate)
{
    struct traffic_rates_sum *sum = is_candidate ? &rates->candidate : &rates->others;
    const double seconds = (double)rate->span_ms / 1000;

    if (rate->span_ms == 0) {
        return;
    }
    const double usual = usual_per_second(rate);
    sum->per_second += (double)rate->requests / seconds;
    sum->usual_per_second += usual;
    if (is_candidate) {
        rates->requests += (double)rate->requests;
        rates->usual_requests += usual * seconds;
        rates->is_stuck |= rate->has_active && rate->active > active_max(rate);
        rates->may_be_busy |= !rate->has_active || rate->active > 0;
    }
}

static double expected_of(const struct traffic_flow *flow)
{
    return flow->usual_requests * flow->stable_load;
}

static bool is_short(const struct traffic_flow *flow)
{
    return flow->requests < SHORT_SHARE * expected_of(flow);
}

/* Follows the app's load for as long as the candidate gets its share. Returns 0 once a shortage is too old to be explained
 * by the load before it. */
static double previous_load_of(const struct traffic_series *series)
{
    uint32_t short_count = 0;

    if (series->flows_count == 0) {
        return 1;
    }
    for (uint32_t i = 0; i < series->flows_count; i++) {
        short_count += is_short(&series->flows[i]);
    }
    const struct traffic_flow *last = &series->flows[series->flows_count - 1];
    if (short_count == TRAFFIC_FLOWS_MAX) {
        return 0;
    }
    return last->previous_load +
           (is_short(last) ? 0 : (last->total_load - last->previous_load) / LOAD_PERIODS);
}

bool traffic_flow_append(struct traffic_series *series, const struct traffic_rates *rates,
                         uint64_t now_ms)
{
    const struct traffic_rates_sum *own = &rates->candidate;
    const struct traffic_rates_sum *others = &rates->others;
    const double previous_load = previous_load_of(series);
    struct traffic_flow flow = {.end_ms = now_ms,
                                .requests = rates->requests,
                                .usual_requests = rates->usual_requests,
                                .is_stuck = rates->is_stuck,
                                .is_vacant = !rates->may_be_busy};

    if (own->usual_per_second <= 0) {
        return false;
    }
    flow.total_load =
        (own->per_second + others->per_second) / (own->usual_per_second + others->usual_per_second);
    flow.previous_load = previous_load > 0 ? previous_load : flow.total_load;
    flow.has_others = others->usual_per_second > 0;
    flow.stable_load =
        flow.has_others ? others->per_second / others->usual_per_second : flow.previous_load;
    if (expected_of(&flow) < EXPECTED_MIN && flow.requests < EXPECTED_MIN) {
        return false;
    }
    if (series->flows_count == TRAFFIC_FLOWS_MAX) {
        series->flows_count--;
        memmove(series->flows, series->flows + 1, series->flows_count * sizeof(flow));
    }
    series->flows[series->flows_count++] = flow;
    return true;
}

/* -- testing -- */

struct run {
    int32_t score;
    uint32_t count;
    uint32_t stuck_count;
    uint32_t vacant_count;
    double requests;
    double expected;
    /* Sums over the periods in which other instances reported. */
    double stable_load;
    double total_load;
    double previous_load;
};

static void run_add(struct run *run, const struct traffic_flow *flow)
{
    run->score += is_short(flow) ? 1 : -1;
    run->count++;
    run->stuck_count += flow->is_stuck;
    run->vacant_count += flow->is_vacant;
    run->requests += flow->requests;
    run->expected += expected_of(flow);
    if (flow->has_others) {
        run->stable_load += flow->stable_load;
        run->total_load += flow->total_load;
        run->previous_load += flow->previous_load;
    }
}

enum finding { NOT_LOST, MAY_BE_LOST, LOST };

/* If the missing requests went to other instances, the total load has stayed the same. If they are lost, that of the
 * other instances has. */
static enum finding finding_of(const struct run *run, const struct sm_app_policy *policy)
{
    const double share = run->requests / run->expected;
    const double gap = run->stable_load - run->total_load;
    const double growth = run->stable_load - run->previous_load;

    if (share >= SHORT_SHARE || 100 * (1 - share) <= (double)policy->error_margin_percent ||
        !traffic_exceeds_chance(run->expected, run->requests, LOSS_DEVIATIONS)) {
        return NOT_LOST;
    }
    if (2 * run->stuck_count > run->count) {
        return LOST;
    }
    if (growth >= gap / 2) {
        return NOT_LOST;
    }
    if (share < SILENT_SHARE && 2 * run->vacant_count <= run->count) {
        return LOST;
    }
    if (gap <= VISIBLE_SHARE * run->stable_load || -growth >= gap / 2) {
        return NOT_LOST;
    }
    return run->count >= PARTIAL_LOSS_PERIODS && growth < gap / 3 ? LOST : MAY_BE_LOST;
}

struct traffic_loss traffic_loss_since(const struct traffic_series *series,
                                       const struct sm_app_policy *policy, uint64_t since_ms)
{
    struct traffic_loss worst = {.score = 0};
    struct run run = {.score = 0};

    for (uint32_t i = series->flows_count;
         i-- > 0 && series->flows[i].end_ms > since_ms && !worst.is_proven;) {
        run_add(&run, &series->flows[i]);
        const enum finding finding = run.score > 0 ? finding_of(&run, policy) : NOT_LOST;
        const bool is_proven = finding == LOST && run.score >= TRAFFIC_FAILING_SCORE;
        if (is_proven || (finding != NOT_LOST && run.score > (int32_t)worst.score)) {
            worst = (struct traffic_loss){.score = (uint32_t)run.score,
                                          .is_proven = is_proven,
                                          .requests_count = (uint64_t)run.requests,
                                          .expected_count = (uint64_t)(run.expected + 0.5)};
        }
    }
    return worst;
}
