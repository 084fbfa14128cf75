/* body.c -- buffers or discards a request body, and charges its memory to the budget.
 *
 * Memory is charged as the bytes arrive, so a client that only announces a length takes none. */
#include "base/min.h"
#include "http/server_internal.h"

enum {
    SPARE_SIZE_MAX = 4096, /* a larger buffer is not pooled */
    /* A small body, and the log entries that are made from it. */
    SMALL_CHARGE_MAX = 4 * HTTP_SMALL_BODY_SIZE,
};

static uint64_t known_size(const struct http_body *body)
{
    return rk_max_u64(body->announced, body->received);
}

static bool charge(struct http_exchange *exchange, size_t size, bool is_arriving)
{
    struct http_account *account = &exchange->connection->server->account;
    struct http_demand demand = {
        .size = size,
        .is_small = size <= SMALL_CHARGE_MAX && known_size(&exchange->body) <= HTTP_SMALL_BODY_SIZE,
        .is_arriving = is_arriving,
    };

    if (http_account_charge(account, &exchange->body.charge, demand)) {
        return true;
    }
    demand.client = &http_sharing_sender(exchange)->client;
    return http_account_charge(account, &exchange->body.charge, demand);
}

static void charge_lower(struct http_exchange *exchange, size_t size)
{
    const bool fits = charge(exchange, size, false);

    RK_ASSERT(fits);
}

bool http_body_begin(struct http_exchange *exchange)
{
    const struct http_server_options *options = &exchange->connection->server->options;
    struct http_body *body = &exchange->body;
    const bool is_small = !exchange->is_chunked && body->announced <= HTTP_SMALL_BODY_SIZE;
    const size_t limit = is_small || options->body_limit == NULL
                             ? options->body_size_max
                             : options->body_limit(options->context, &exchange->request);

    body->is_ignored = limit == 0;
    body->limit =
        rk_min_u64(body->is_ignored ? HTTP_SMALL_BODY_SIZE : limit, options->body_size_max);
    body->is_denied = !is_small && !body->is_ignored && http_sharing_sender(exchange)->is_denied;
    return body->announced <= HTTP_SMALL_BODY_SIZE || body->announced > body->limit ||
           body->is_denied ||
           http_budget_has_room(options->budget, &http_sharing_sender(exchange)->client,
                                body->announced);
}

static void denied_size_set(struct http_exchange *exchange, size_t size)
{
    struct http_server *server = exchange->connection->server;

    server->denied_bodies_size = server->denied_bodies_size - exchange->body.denied_size + size;
    exchange->body.denied_size = size;
}

/* A follower may not know a new token yet. Keeping a few denied bodies lets that token's first request succeed. */
static bool denied_body_fits(struct http_exchange *exchange, size_t capacity)
{
    struct http_body *body = &exchange->body;

    if (known_size(body) > HTTP_SMALL_BODY_SIZE && !body->is_discarded) {
        denied_size_set(exchange, rk_max_u64(body->announced, capacity));
        if (exchange->connection->server->denied_bodies_size > HTTP_DENIED_BODIES_SIZE) {
            denied_size_set(exchange, 0);
            body->is_discarded = true;
        }
    }
    return !body->is_discarded;
}

bool http_body_append(struct http_exchange *exchange, const char *data, size_t size)
{
    struct http_body *body = &exchange->body;
    struct rk_buf *buf = &body->buf;
    size_t capacity = buf->capacity;

    if (body->received > capacity) {
        capacity = rk_min_u64(rk_max_u64(body->received, 2 * capacity),
                              exchange->is_chunked ? body->limit : body->announced);
    }
    if (known_size(body) > body->limit ||
        (body->is_denied && !denied_body_fits(exchange, capacity))) {
        http_exchange_drop_body(exchange);
        return true;
    }
    if (!charge(exchange, capacity, body->received != body->announced)) {
        return false;
    }
    if (capacity > buf->capacity) {
        buf->size_max = capacity; /* it must not grow beyond the charge */
        rk_buf_reserve(buf, capacity - buf->size);
    }
    rk_buf_append(buf, data, size);
    return true;
}

bool http_body_finish(struct http_exchange *exchange)
{
    static const uint8_t placeholder[] = "discarded";
    const struct http_body *body = &exchange->body;

    if (exchange->request.sink != NULL || body->received <= body->limit) {
        exchange->request.body = rk_buf_bytes(&body->buf);
        return true;
    }
    exchange->request.body =
        (struct rk_bytes){.data = placeholder, .size = sizeof(placeholder) - 1};
    return body->is_ignored &&
           body->received <= exchange->connection->server->options.body_size_max;
}

/* The empty buffer that an exchange brings from the pool is not charged. */
static size_t buffer_size(const struct http_body *body)
{
    return body->buf.size > 0 ? body->buf.capacity : 0;
}

bool http_exchange_charge_copies(struct http_exchange *exchange, size_t size)
{
    return charge(exchange, buffer_size(&exchange->body) + size, false);
}

void http_exchange_drop_body(struct http_exchange *exchange)
{
    struct http_body *body = &exchange->body;

    if (body->charge.size > 0) {
        charge_lower(exchange, body->charge.size - buffer_size(body));
    }
    rk_buf_done(&body->buf);
    exchange->request.body = (struct rk_bytes){.size = 0};
}

void http_body_end(struct http_exchange *exchange)
{
    struct http_body *body = &exchange->body;

    if (body->charge.size > 0) {
        charge_lower(exchange, 0);
    }
    if (body->is_denied) {
        denied_size_set(exchange, 0);
        body->is_denied = false;
        body->is_discarded = false;
    }
    if (body->buf.capacity > SPARE_SIZE_MAX) {
        rk_buf_done(&body->buf);
    }
    rk_buf_reset(&body->buf);
    body->received = 0;
}
