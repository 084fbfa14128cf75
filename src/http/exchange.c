#include "http/exchange.h"

#include "base/assert.h"
#include "base/heap.h"
#include "http/server_internal.h"

enum {
    SPARES_MAX = 256,
    SPARE_TARGET_SIZE_MAX = 1024,
};

static void exchange_free(struct http_exchange *exchange)
{
    rk_buf_done(&exchange->target);
    rk_buf_done(&exchange->body.buf);
    rk_heap_free(exchange);
}

void http_exchange_pool_done(struct http_exchange_pool *pool)
{
    while (pool->spares != NULL) {
        struct http_exchange *exchange = pool->spares;
        pool->spares = exchange->next_spare;
        exchange_free(exchange);
    }
}

static struct http_exchange *exchange_new(void)
{
    struct http_exchange *exchange = rk_heap_zalloc(1, sizeof *exchange);

    rk_buf_init(&exchange->target, RK_TARGET_SIZE_MAX + 1);
    return exchange;
}

struct http_exchange *http_exchange_take(struct http_exchange_pool *pool,
                                         struct http_connection *connection)
{
    struct http_exchange *exchange = pool->spares;

    RK_ASSERT(connection->exchange == NULL);
    if (exchange == NULL) {
        exchange = exchange_new();
    } else {
        pool->spares = exchange->next_spare;
        pool->spares_count--;
    }
    exchange->connection = connection;
    connection->exchange = exchange;
    return exchange;
}

void http_exchange_put_back(struct http_exchange_pool *pool, struct http_exchange *exchange)
{
    RK_ASSERT(exchange->answer == NULL);
    http_body_end(exchange);
    exchange->connection->exchange = NULL;
    if (pool->spares_count == SPARES_MAX) {
        exchange_free(exchange);
        return;
    }
    if (exchange->target.capacity > SPARE_TARGET_SIZE_MAX) {
        rk_buf_done(&exchange->target);
    }
    rk_buf_reset(&exchange->target);
    exchange->connection = NULL;
    exchange->state = EXCHANGE_HEAD;
    exchange->was_handed = false;
    exchange->refusal_code = ERROR_NONE;
    exchange->is_stream = false;
    exchange->has_long_wait = false;
    exchange->was_deferred = false;
    exchange->has_sender = false;
    exchange->user = NULL;
    exchange->next_spare = pool->spares;
    pool->spares = exchange;
    pool->spares_count++;
}

uint32_t http_exchange_stalled_ms(const struct http_exchange *exchange)
{
    return http_watch_unsent_ms(&exchange->connection->watch);
}
