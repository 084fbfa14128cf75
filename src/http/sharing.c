#include "http/sharing.h"

#include <string.h>
#include <sys/socket.h>

#include "base/min.h"
#include "http/server_internal.h"

enum {
    RESERVED_MAX = 64,
    MARGIN_DIVISOR = 32,
    EXAMINED_PER_RUN_MAX = 128, /* more than a run accepts */
    NEWEST_SPARED_COUNT = 8,    /* pending connections whose request is probably on its way */
};

void http_sharing_init(struct http_sharing *sharing, uint32_t connections_max)
{
    sharing->reserved_count = (uint32_t)rk_min_u64(connections_max / 8, RESERVED_MAX);
    sharing->admitted = ledger_new("connections", connections_max - sharing->reserved_count);
    sharing->pending = ledger_new("silent-connections", connections_max);
    sharing->connections_max = connections_max;
}

void http_sharing_limit(struct http_sharing *sharing, uint32_t connections_max)
{
    ledger_resize(sharing->admitted, connections_max - sharing->reserved_count);
    ledger_resize(sharing->pending, connections_max);
    sharing->connections_max = connections_max;
}

void http_sharing_done(struct http_sharing *sharing)
{
    ledger_free(sharing->admitted);
    ledger_free(sharing->pending);
}

static struct ledger_client address_of(const struct http_connection *connection)
{
    struct ledger_client client = {.has_token = false};

    memcpy(client.address, connection->peer, sizeof(client.address));
    return client;
}

const struct http_sender *http_sharing_sender(struct http_exchange *exchange)
{
    const struct http_server_options *options = &exchange->connection->server->options;

    if (!exchange->has_sender) {
        exchange->has_sender = true;
        exchange->sender = (struct http_sender){.client = address_of(exchange->connection)};
        if (options->identify != NULL) {
            options->identify(options->context, &exchange->request, &exchange->sender);
        }
    }
    return &exchange->sender;
}

/* ---- admission ---- */

void http_sharing_enter(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    const struct ledger_client client = address_of(connection);

    if (server->options.sharing != NULL) {
        ledger_force(server->options.sharing->pending, &connection->hold, &client, 1);
        TAILQ_INSERT_TAIL(&server->pending, connection, in_sharing);
        server->pending_count++;
    }
}

void http_sharing_leave(struct http_connection *connection)
{
    struct http_server *server = connection->server;

    if (connection->is_admitted) {
        ledger_lower(server->options.sharing->admitted, &connection->hold, 0);
        TAILQ_REMOVE(&server->admitted, connection, in_sharing);
        connection->is_admitted = false;
    } else if (connection->hold.amount > 0) {
        ledger_lower(server->options.sharing->pending, &connection->hold, 0);
        TAILQ_REMOVE(&server->pending, connection, in_sharing);
        server->pending_count--;
    }
}

bool http_sharing_admit(struct http_exchange *exchange, bool has_body)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;

    if (server->options.sharing == NULL || (connection->is_admitted && !server->is_crowded)) {
        return true;
    }
    const struct ledger_client *client = &http_sharing_sender(exchange)->client;
    if (connection->is_admitted && ledger_is_owner(&connection->hold, client)) {
        return true;
    }
    http_sharing_leave(connection);
    if (ledger_raise(server->options.sharing->admitted, &connection->hold, client, 1)) {
        connection->is_admitted = true;
        TAILQ_INSERT_TAIL(&server->admitted, connection, in_sharing);
        return true;
    }
    http_sharing_enter(connection);
    connection->is_surplus = true;
    connection->skips_linger = !has_body;
    return client->lane == LEDGER_ESSENTIAL;
}

void http_sharing_reassign(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;

    if (!connection->is_admitted) {
        return;
    }
    struct ledger *ledger = connection->server->options.sharing->admitted;
    const struct ledger_client *client = &http_sharing_sender(exchange)->client;
    if (!ledger_is_owner(&connection->hold, client)) {
        ledger_lower(ledger, &connection->hold, 0);
        ledger_force(ledger, &connection->hold, client, 1);
    }
}

/* ---- making room ---- */

static bool owner_holds_too_much(const struct http_connection *connection, uint64_t used)
{
    return !share_admits(
        (struct share){.capacity = connection->server->options.sharing->connections_max,
                       .used = used,
                       .held = ledger_held_by_owner(&connection->hold)},
        0);
}

static uint64_t open_count(const struct http_sharing *sharing)
{
    return ledger_used(sharing->admitted) + ledger_used(sharing->pending);
}

/* The owner of the socket sees the end of the stream, and closes the connection in its usual way. */
static void evict(struct http_connection *connection)
{
    http_sharing_leave(connection);
    (void)shutdown(connection->watch.socket, SHUT_RDWR);
}

/* While handshakes are queued, clients may be slow because the node is. */
static bool is_silent(const struct http_connection *connection)
{
    const struct http_watch *watch = &connection->watch;

    return (watch->phase == HTTP_PHASE_HEADERS || watch->phase == HTTP_PHASE_BODY) &&
           (connection->secure == NULL ||
            http_reaper_first(&connection->server->reaper, HTTP_PHASE_QUEUED) == NULL) &&
           !http_watch_has_input(watch);
}

/* Takes the oldest first, and keeps half of the reserve free for connections that have yet to be accepted. */
static void evict_pending(struct http_server *server)
{
    const struct http_sharing *sharing = server->options.sharing;
    struct http_connection *next = TAILQ_FIRST(&server->pending);
    uint32_t left_count = server->pending_count;

    for (uint32_t i = 0; i < EXAMINED_PER_RUN_MAX && next != NULL; i++, left_count--) {
        struct http_connection *connection = next;
        next = TAILQ_NEXT(connection, in_sharing);
        if (!owner_holds_too_much(connection, open_count(sharing) + sharing->reserved_count / 2)) {
            continue;
        }
        if (connection->watch.phase == HTTP_PHASE_LINGER) {
            evict(connection);
        } else if (left_count > NEWEST_SPARED_COUNT && is_silent(connection)) {
            ledger_record_shortage(sharing->pending);
            evict(connection);
        }
    }
}

static bool is_waiting(const struct http_connection *connection)
{
    const enum http_phase phase = connection->watch.phase;

    return connection->is_blocking || ((phase == HTTP_PHASE_IDLE || phase == HTTP_PHASE_BODY) &&
                                       !http_watch_has_input(&connection->watch));
}

/* A margin counts as free here. A client is therefore refused well before it loses anything, and small ones never do. The
 * whole reserve of a small node would be too wide a margin: no client could hold enough to lose a connection. */
static void evict_admitted(struct http_server *server)
{
    struct ledger *ledger = server->options.sharing->admitted;
    const uint64_t reserved = server->options.sharing->reserved_count;
    const uint64_t margin =
        rk_min_u64(reserved, 1 + server->options.sharing->connections_max / MARGIN_DIVISOR);

    for (uint32_t i = 0; i < EXAMINED_PER_RUN_MAX && !TAILQ_EMPTY(&server->admitted); i++) {
        struct http_connection *connection = TAILQ_FIRST(&server->admitted);
        TAILQ_REMOVE(&server->admitted, connection, in_sharing);
        TAILQ_INSERT_TAIL(&server->admitted, connection, in_sharing);
        if (owner_holds_too_much(connection, ledger_used(ledger) + reserved - margin) &&
            is_waiting(connection)) {
            ledger_record_shortage(ledger);
            evict(connection);
        }
    }
}

void http_sharing_make_room(struct http_server *server)
{
    const struct http_sharing *sharing = server->options.sharing;

    if (sharing == NULL) {
        return;
    }
    const uint64_t used = open_count(sharing);
    const struct share all = {.capacity = sharing->connections_max, .used = used, .held = used};
    server->is_crowded = !share_admits(all, sharing->reserved_count + 1);
    if (server->is_crowded) {
        evict_pending(server);
        evict_admitted(server);
    }
}
