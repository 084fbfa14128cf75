/* completions.c -- decides in which run of the server each completion is processed.
 *
 * One change can wake every blocking query and stream at once. Their completions go to a backlog, of which each
 * run processes one slice, so that all other requests overtake them. The backlog is grouped by shard, because
 * running a shard costs the same system calls for one connection as for many. It is bounded by the connections. */
#include "base/clock.h"
#include "http/server_internal.h"

enum {
    BATCH_COUNT = 256,
    /* A run reads a request from every client that has one. If it answered fewer, the others would be suspended, which
     * costs a sixth of the rate. */
    SHORT_WAITS_PER_RUN_MAX = 4096,
    /* These bypass the backlog, so that a change with few watchers does not wait behind one with many. */
    LONG_WAITS_PER_RUN_MAX = 16,
    SLICE_COUNT = 128,
    SLICE_SIZE = 2 << 20, /* bytes of response bodies */
    SLICE_US = 3000,      /* for rendering; sending takes place afterwards */
};

void http_server_complete_many(struct http_server *server,
                               const struct http_completion *completions, uint32_t count)
{
    const enum rk_status status = rk_queue_push(server->completions, completions, count);

    RK_ASSERT(status == RK_OK);
}

void http_server_complete(struct http_server *server, struct http_exchange *exchange,
                          void *completion)
{
    const struct http_completion one = {.exchange = exchange, .completion = completion};

    http_server_complete_many(server, &one, 1);
}

static void shard_enqueue(struct http_server *server, struct http_shard *shard)
{
    shard->in_backlog_since_ms = server->now_ms;
    TAILQ_INSERT_TAIL(&server->backlog, shard, in_backlog);
}

static void backlog_add(struct http_server *server, const struct http_completion *completion)
{
    struct http_shard *shard = completion->exchange->connection->shard;

    if (shard->backlog.count == 0) {
        shard_enqueue(server, shard);
    }
    rk_ring_push(&shard->backlog, completion);
}

/* The shards take turns, so that one with frequent changes cannot starve the others. On a saturated thread, runs are long
 * and few, so a slice grows until it serves as many clients as got other responses since the last slice. */
static uint32_t backlog_run_slice(struct http_server *server)
{
    const uint64_t until_us = rk_monotonic_us() + SLICE_US;
    uint32_t count = 0;
    size_t size = 0;
    bool is_full = false;

    while (!is_full && !TAILQ_EMPTY(&server->backlog)) {
        struct http_shard *shard = TAILQ_FIRST(&server->backlog);
        while (!is_full && shard->backlog.count > 0) {
            const struct http_completion *completion = rk_ring_first(&shard->backlog);
            rk_ring_drop_first(&shard->backlog);
            size += http_suspend_complete(server, completion);
            count++;
            is_full =
                size >= SLICE_SIZE || (count >= server->other_responses_count &&
                                       (count >= SLICE_COUNT || rk_monotonic_us() >= until_us));
        }
        shard->has_served_backlog = true;
        TAILQ_REMOVE(&server->backlog, shard, in_backlog);
        if (shard->backlog.count > 0) {
            shard_enqueue(server, shard);
        }
    }
    return count;
}

uint32_t http_completions_run(struct http_server *server)
{
    struct http_completion batch[BATCH_COUNT];
    uint32_t count = BATCH_COUNT;
    uint32_t short_count = 0;
    uint32_t long_count = 0;

    while (count == BATCH_COUNT && short_count < SHORT_WAITS_PER_RUN_MAX) {
        count = rk_queue_pop(server->completions, batch, BATCH_COUNT);
        for (uint32_t i = 0; i < count; i++) {
            const bool is_long = batch[i].exchange->has_long_wait && !batch[i].is_urgent;
            if (is_long && long_count == LONG_WAITS_PER_RUN_MAX) {
                backlog_add(server, &batch[i]);
            } else {
                long_count += is_long;
                short_count += !is_long;
                (void)http_suspend_complete(server, &batch[i]);
            }
        }
    }
    if (!TAILQ_EMPTY(&server->backlog)) {
        long_count += backlog_run_slice(server);
    }
    server->other_responses_count = 0;
    return short_count + long_count;
}
