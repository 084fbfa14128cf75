#include "node/peer/member_clocks.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/min.h"
#include "node/peer/member_health.h"
#include "node/peer/peers.h"
#include "raft/quorum.h"
#include "statemachine/command.h"

enum {
    DIFFER_MS = 2000,
    AGREE_MS = 1000,          /* below DIFFER_MS, so that the warning does not flap */
    ROUND_TRIP_MS_MAX = 1000, /* a reading is off by up to half of its round trip */
    INTERVAL_MS = 50,         /* reads can cause thousands of heartbeats a second */
    WINDOW_MS = 2000,
    WINDOW_COUNT_MIN = 8,
};

static int64_t magnitude(int64_t ms)
{
    return ms < 0 ? -ms : ms;
}

static bool is_recent(const struct node_context *context, struct clock_reading reading)
{
    return reading.taken_ms != 0 &&
           context->now_ms < reading.taken_ms + context->options->election_timeout_ms;
}

/* Whether a majority of the voters, not counting this node, have about the time of `reading`. */
static bool has_majority(const struct node_peers *peers, const struct node_context *context,
                         struct clock_reading reading)
{
    /* Jitter must not break up a majority again and again, because each change of the time costs a log entry. */
    const int64_t limit_ms = is_recent(context, peers->majority_clock) ? DIFFER_MS : AGREE_MS;
    uint32_t voters_count = 0;
    uint32_t agreeing_count = 0;

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const struct member *member = &context->membership.members[i];
        const struct peer *peer = peers_find(peers, member->id);
        voters_count += member->is_voter;
        agreeing_count += member->is_voter && peer != NULL &&
                          is_recent(context, peer->clock.reading) &&
                          magnitude(peer->clock.reading.base_ms - reading.base_ms) < limit_ms;
    }
    return 2 * agreeing_count > voters_count;
}

static struct clock_reading find_majority(const struct node_peers *peers,
                                          const struct node_context *context)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        const struct clock_reading reading = peers->items[i].clock.reading;
        if (is_recent(context, reading) && has_majority(peers, context, reading)) {
            return reading;
        }
    }
    return (struct clock_reading){.taken_ms = 0};
}

static void report_offset(struct node_context *context, struct peer *peer, int64_t offset_ms)
{
    const bool differed = peer->clock.offset_ms != 0;
    const bool differs = magnitude(offset_ms) >= (differed ? AGREE_MS : DIFFER_MS);

    if (differs && !differed) {
        rk_log(RK_LOG_WARN, "peer", "clock_differs", RK_TEXT("peer", peer->name),
               RK_U64(offset_ms > 0 ? "ahead_ms" : "behind_ms", (uint64_t)magnitude(offset_ms)),
               RK_END);
    } else if (differed && !differs) {
        rk_log(RK_LOG_INFO, "peer", "clock_agrees", RK_TEXT("peer", peer->name), RK_END);
    }
    peer->clock.offset_ms = differs ? offset_ms : 0;
    context->is_status_stale |= differs || differed;
}

static void measure_round_trip(struct member_clock *clock, uint64_t sent_ms, uint64_t now_ms)
{
    struct round_trips *window = &clock->window;

    if (window->count++ == 0) {
        window->began_ms = now_ms;
        window->fastest_ms = UINT64_MAX;
    }
    window->fastest_ms = rk_min_u64(window->fastest_ms, now_ms - sent_ms);
    if (window->count >= WINDOW_COUNT_MIN && now_ms >= window->began_ms + WINDOW_MS) {
        clock->round_trip_ms = window->fastest_ms;
        window->count = 0;
    }
    clock->round_trip_ms = rk_min_u64(clock->round_trip_ms, now_ms - sent_ms);
}

uint64_t member_clock_distance_ms(const struct member_clock *clock)
{
    enum { SAMPLES_MIN = 4 };

    return clock->window.count >= SAMPLES_MIN ? clock->window.fastest_ms : clock->round_trip_ms;
}

void member_clocks_on_response(struct node_peers *peers, struct node_context *context,
                               struct peer *peer, uint64_t sent_ms, uint64_t wall_ms)
{
    const uint64_t taken_ms = peer->clock.reading.taken_ms;

    measure_round_trip(&peer->clock, sent_ms, context->now_ms);
    if (wall_ms == 0 || wall_ms > SM_WALL_MS_MAX / 2 ||
        (taken_ms != 0 && context->now_ms < taken_ms + INTERVAL_MS)) {
        return;
    }
    /* The monotonic clock is read last, so that a pause of this process counts towards the round trip. */
    const uint64_t own_ms = rk_wall_ms();
    const uint64_t now_ms = rk_monotonic_ms();
    if (now_ms - sent_ms > ROUND_TRIP_MS_MAX) {
        return;
    }
    const int64_t theirs_ms = (int64_t)(wall_ms + (now_ms - sent_ms) / 2);
    peer->clock.reading =
        (struct clock_reading){.base_ms = theirs_ms - (int64_t)now_ms, .taken_ms = now_ms};
    peers->majority_clock = find_majority(peers, context);
    report_offset(context, peer, theirs_ms - (int64_t)own_ms);
}

uint64_t member_clocks_wall_ms(const struct node_peers *peers, const struct node_context *context)
{
    const uint64_t own_ms = rk_wall_ms();
    const int64_t majority_ms = peers->majority_clock.base_ms + (int64_t)context->now_ms;

    return is_recent(context, peers->majority_clock) && majority_ms > 0 &&
                   magnitude(majority_ms - (int64_t)own_ms) >= DIFFER_MS
               ? (uint64_t)majority_ms
               : own_ms;
}

struct comparison {
    const struct node_peers *peers;
    const struct node_context *context;
    uint64_t own_ms;
};

/* Returns the voter's current time, or 0 if it is unknown or differs from this node's. */
static uint64_t agreeing_time_ms(const void *argument, raft_node_id voter)
{
    const struct comparison *it = argument;
    const struct peer *peer = peers_find(it->peers, voter);

    if (voter == it->context->id) {
        return it->own_ms;
    }
    if (peer == NULL || !is_recent(it->context, peer->clock.reading)) {
        return 0;
    }
    const int64_t theirs_ms = peer->clock.reading.base_ms + (int64_t)it->context->now_ms;
    return theirs_ms > 0 && magnitude(theirs_ms - (int64_t)it->own_ms) < DIFFER_MS
               ? (uint64_t)theirs_ms
               : 0;
}

uint64_t member_clocks_confirmed_ms(const struct node_peers *peers,
                                    const struct node_context *context)
{
    const struct comparison it = {.peers = peers, .context = context, .own_ms = rk_wall_ms()};

    return rk_min_u64(it.own_ms, quorum_reached(context->view.config, agreeing_time_ms, &it));
}

const struct peer *member_clocks_furthest(const struct node_peers *peers,
                                          const struct node_context *context)
{
    const struct peer *furthest = NULL;
    int64_t furthest_ms = 0;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct peer *peer = &peers->items[i];
        if (magnitude(peer->clock.offset_ms) > furthest_ms &&
            member_is_reachable(context, peer->id)) {
            furthest = peer;
            furthest_ms = magnitude(peer->clock.offset_ms);
        }
    }
    return furthest;
}
