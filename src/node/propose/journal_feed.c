#include "node/propose/journal_feed.h"

#include <string.h>

#include "base/min.h"
#include "node/log/log.h"

enum {
    OUTAGES_SIZE_MAX = 4 << 20,
    EVENT_SIZE_MAX = 32 << 10,
    BATCH_COUNT_MAX = 256,
    PAUSE_MS = 100, /* so a flapping service causes at most ten entries a second */
    CLOCK_PERIOD_MS = 1000,
    CLOCK_LAG_MS = 2000,
};
_Static_assert((int)BATCH_COUNT_MAX < (int)JOURNAL_ENTRY_EVENTS_MAX,
               "no event of a batch is dropped");

void journal_feed_open(struct journal_feed *feed, struct proposals *proposals)
{
    *feed = (struct journal_feed){.proposals = proposals};
    rk_buf_init(&feed->outages, OUTAGES_SIZE_MAX);
}

void journal_feed_close(struct journal_feed *feed)
{
    rk_buf_done(&feed->outages);
}

static uint64_t wall_ms(const struct proposals *proposals)
{
    return member_clocks_wall_ms(proposals->peers, proposals->context);
}

/* -- the queue -- */

static struct rk_reader waiting(const struct journal_feed *feed)
{
    return (struct rk_reader){
        .rest = {.data = feed->outages.size > 0 ? feed->outages.data + feed->outages_offset : NULL,
                 .size = (uint32_t)(feed->outages.size - feed->outages_offset)}};
}

static void queue_keep(struct journal_feed *feed, struct rk_bytes rest)
{
    feed->outages_offset = feed->outages.size - rest.size;
    if (feed->outages_offset > rest.size) {
        memmove(feed->outages.data, rest.data, rest.size);
        feed->outages.size = rest.size;
        feed->outages_offset = 0;
    }
}

/* A new service is healthy without having been down, and its registration must not cost a second entry. */
static bool is_no_return(const struct journal_feed *feed, const struct journal_event *event)
{
    const struct node_context *context = feed->proposals->context;

    return event->action == JOURNAL_SERVICE_UP && !context_is_in_flight(context, feed->proposed) &&
           !journal_is_down(sm_view(context->sm).journal, JOURNAL_RING_SERVICE, event->name);
}

void journal_feed_outage(void *context, const struct journal_event *event)
{
    struct journal_feed *feed = context;

    if (context_is_below_serving_level(feed->proposals->context) ||
        (feed->outages.size == 0 && is_no_return(feed, event))) {
        return;
    }
    if (feed->outages.size + EVENT_SIZE_MAX > OUTAGES_SIZE_MAX) {
        feed->overflow_index = event->numbers[1];
    } else {
        journal_event_write(&feed->outages, event);
    }
}

static void queue_prune(struct journal_feed *feed)
{
    const raft_index judged_index =
        journal_state_get(sm_view(feed->proposals->context->sm).journal).judged_index;

    for (struct rk_reader in = waiting(feed); in.rest.size > 0; in = waiting(feed)) {
        const struct journal_event event = journal_event_read(&in);
        if (event.numbers[1] > judged_index && !is_no_return(feed, &event)) {
            return;
        }
        queue_keep(feed, in.rest);
    }
    feed->overflow_index = feed->overflow_index > judged_index ? feed->overflow_index : 0;
}

/* -- entries -- */

void journal_feed_propose(struct proposals *proposals, const struct journal_event *event)
{
    struct sm_command command = {.type = SM_COMMAND_JOURNAL, .journal.wall_ms = wall_ms(proposals)};
    struct rk_buf events;

    rk_buf_init(&events, EVENT_SIZE_MAX);
    journal_event_write(&events, event);
    command.journal.events = rk_buf_bytes(&events);
    if (!context_is_below_serving_level(proposals->context)) {
        (void)proposals_add_own(proposals, &command);
    }
    rk_buf_done(&events);
}

static void propose(struct journal_feed *feed, raft_index judged_index)
{
    const struct node_context *context = feed->proposals->context;
    const struct member *self = membership_by_id(&context->membership, context->id);
    const raft_term term = context->view.hard_state.term;
    struct rk_reader in = waiting(feed);
    struct rk_buf events;

    rk_buf_init(&events, RK_COMMAND_SIZE_MAX);
    for (uint32_t i = 0; i < BATCH_COUNT_MAX && in.rest.size > 0; i++) {
        const struct journal_event event = journal_event_read(&in);
        journal_event_write(&events, &event);
    }
    if (feed->announced_term != term && self != NULL) {
        journal_event_write(&events, &(struct journal_event){.action = JOURNAL_LEADER_ELECTED,
                                                             .name = rk_bytes_of(self->name),
                                                             .numbers = {term}});
    }
    const struct sm_command command = {
        .type = SM_COMMAND_JOURNAL,
        .journal = {.wall_ms = wall_ms(feed->proposals),
                    .judged_index = in.rest.size == 0 ? judged_index : 0,
                    .lacks_outages = in.rest.size == 0 && feed->overflow_index != 0,
                    .events = rk_buf_bytes(&events)}};
    feed->proposed = proposals_add_own(feed->proposals, &command);
    /* Nobody waits for a mere announcement, so the first outage of a term need not wait either. */
    if (feed->proposed.index == 0 || feed->outages.size > 0) {
        feed->pause_until_ms = context->now_ms + PAUSE_MS;
    }
    if (feed->proposed.index != 0) {
        feed->announced_term = term;
        feed->overflow_index = command.journal.lacks_outages ? 0 : feed->overflow_index;
        queue_keep(feed, in.rest);
    }
    rk_buf_done(&events);
}

static bool may_propose(const struct journal_feed *feed)
{
    const struct node_context *context = feed->proposals->context;

    return context_may_propose(context, feed->proposed) &&
           context_has_applied_earlier_terms(context);
}

uint64_t journal_feed_deadline_ms(const struct journal_feed *feed)
{
    const bool has_news = feed->outages.size > 0 || feed->overflow_index != 0 ||
                          feed->announced_term != feed->proposals->context->view.hard_state.term;

    return has_news && may_propose(feed) ? feed->pause_until_ms : UINT64_MAX;
}

/* Cluster time does not follow a step of the wall clock. */
static bool is_clock_off(struct journal_feed *feed)
{
    const struct node_context *context = feed->proposals->context;

    if (context->now_ms < feed->clock_due_ms || !may_propose(feed)) {
        return false;
    }
    feed->clock_due_ms = context->now_ms + CLOCK_PERIOD_MS;
    const struct journal_state state = journal_state_get(sm_view(context->sm).journal);
    const uint64_t journal_ms = journal_wall_ms(
        &state, cluster_time_ms(&feed->proposals->consensus->log->time, context->now_ms));
    const uint64_t own_ms = wall_ms(feed->proposals);
    return rk_max_u64(journal_ms, own_ms) - rk_min_u64(journal_ms, own_ms) > CLOCK_LAG_MS;
}

void journal_feed_turn(struct journal_feed *feed, raft_index judged_index)
{
    if (feed->outages.size > 0 || feed->overflow_index != 0) {
        queue_prune(feed);
    }
    if (feed->proposals->context->now_ms >= journal_feed_deadline_ms(feed) || is_clock_off(feed)) {
        propose(feed, judged_index);
    }
}
