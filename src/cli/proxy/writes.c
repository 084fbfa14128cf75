#include "cli/proxy/writes.h"

#include "base/clock.h"
#include "cli/proxy/relay_internal.h"
#include "http/caller.h"

enum {
    /* Some clients close at once, and still expect their write to be applied. */
    CLOSED_WAIT_MS = 250,
    KERNEL_TICKS_MS = 20, /* the error of a socket's times */
    BUFFERED_SIZE_MAX = 16384,
    PRESENCE_WAIT_MS = 4000,
};

/* A session needs the proxy's check, which a restore may just have removed. A registration needs to know whether the name is free. */
static bool awaits_presence(const struct relay *relay, uint64_t now_ms)
{
    const struct proxy *proxy = relay->proxy;

    return proxy->name != NULL && now_ms < relay->began_ms + PRESENCE_WAIT_MS &&
           (proxy_request_has_path(&relay->request, "/v1/session/create")
                ? proxy->confirmed_ms < relay->began_ms
                : relay->request.takes_node && now_ms >= proxy->present_until_ms);
}

enum proxy_write_step proxy_write_decide(const struct relay *relay, struct proxy_write_holds holds,
                                         uint64_t now_ms)
{
    const bool is_late = relay->is_overtaken || now_ms >= relay->began_ms + CLOSED_WAIT_MS;
    const bool is_behind =
        relay->request.is_ttl_update ? holds.holds_ttl_updates : holds.holds_writes;

    if (relay->member != NULL) {
        return PROXY_WRITE_WAIT;
    }
    if (relay->may_be_applied) {
        return PROXY_WRITE_SEND;
    }
    if (relay->is_abandoned && (relay->is_delayed || (relay->is_closed && is_late))) {
        return PROXY_WRITE_DROP;
    }
    return is_behind || awaits_presence(relay, now_ms) ? PROXY_WRITE_HOLD : PROXY_WRITE_SEND;
}

void proxy_write_holds_add(struct proxy_write_holds *holds, const struct relay *relay,
                           uint64_t now_ms)
{
    /* By then, the write is either in the leader's log or will be refused. */
    const bool is_expired = relay->member != NULL && relay->request.own_key[0] != '\0' &&
                            now_ms >= relay->deadline_ms + WRITE_KEY_MARGIN_MS;

    if (!relay->is_answered && !is_expired &&
        (relay->is_delayed || relay->is_abandoned || relay->exchange == NULL)) {
        holds->holds_writes = true;
        holds->holds_ttl_updates |= relay->request.takes_node;
    }
}

/* The end of a large body arrives only while the proxy reads it, so its time says nothing. */
static bool may_be_overtaken(const struct relay *relay, uint64_t overtaker_ms)
{
    const uint64_t now_ms = rk_monotonic_ms(); /* first, in case the proxy stalls here */
    const uint64_t age_ms = http_caller_silence_ms(http_exchange_socket(relay->exchange));

    return overtaker_ms != 0 && (relay->request.http->body.size > BUFFERED_SIZE_MAX ||
                                 overtaker_ms + age_ms + KERNEL_TICKS_MS >= now_ms);
}

static void close_notice(struct relay *relay)
{
    if (relay->is_abandoned && !relay->is_closed && relay->member == NULL) {
        relay->is_closed = !http_caller_has_socket(http_exchange_socket(relay->exchange));
    }
}

/* A hangup must be known before a write that followed it is sent. Once a whole turn of the loop has found no input, all that
 * is read later has also arrived later. */
static void arrivals_examine(struct proxy *proxy)
{
    uint64_t *overtaker_ms = &proxy->overtaker_ms;
    struct http_server *server = NULL;
    bool has_arrivals = false;

    for (struct relay *at = TAILQ_FIRST(&proxy->writes); at != NULL; at = TAILQ_NEXT(at, order)) {
        server = at->exchange != NULL ? http_exchange_server(at->exchange) : server;
        if (at->is_examined || at->exchange == NULL) {
            continue;
        }
        if (!has_arrivals) {
            http_server_report_hangups(server);
        }
        has_arrivals = at->is_examined = true;
        close_notice(at);
        at->is_overtaken = at->is_closed && may_be_overtaken(at, *overtaker_ms);
        *overtaker_ms = at->is_closed ? *overtaker_ms : at->began_ms;
    }
    if (server != NULL && *overtaker_ms != 0 && http_server_is_quiet(server) && !has_arrivals) {
        *overtaker_ms = 0;
    }
}

static void write_advance(struct relay *relay, struct proxy_write_holds holds, uint64_t now_ms)
{
    const bool is_ready = relay->proxy->members.current->health == PROXY_READY;

    close_notice(relay);
    const enum proxy_write_step step = proxy_write_decide(relay, holds, now_ms);
    relay->is_delayed |= !is_ready; /* only now, because the last probe may be out of date */
    relay->is_held = step == PROXY_WRITE_HOLD;
    if (step == PROXY_WRITE_DROP) {
        relay_drop(relay);
    } else if (relay->is_held && is_ready) {
        relay->served_ms = now_ms;
    } else if (step != PROXY_WRITE_WAIT) {
        relay_advance(relay, now_ms);
    }
}

void proxy_writes_advance(struct proxy *proxy, uint64_t now_ms)
{
    struct proxy_write_holds holds = {.holds_writes = false};

    arrivals_examine(proxy);
    for (struct relay *at = TAILQ_FIRST(&proxy->writes); at != NULL; at = TAILQ_NEXT(at, order)) {
        if (!at->is_answered) {
            write_advance(at, holds, now_ms);
        }
        proxy_write_holds_add(&holds, at, now_ms);
    }
}

/* Repeating the older request would take the place from the newer one, and end it when the client closes the older one. */
static bool is_superseded(const struct relay *relay)
{
    for (const struct relay *newer = LIST_FIRST(&relay->proxy->relays); newer != relay;
         newer = LIST_NEXT(newer, link)) {
        if (newer->request.is_queued && !newer->is_answered &&
            strcmp(newer->request.place, relay->request.place) == 0) {
            return true;
        }
    }
    return false;
}

enum proxy_write_step proxy_queued_acquire_decide(const struct relay *relay, uint64_t now_ms)
{
    struct proxy_write_holds holds = {.holds_writes = false};

    if (relay->may_be_applied) {
        const bool is_over = now_ms >= relay->began_ms + relay->request.wait_ms + PROXY_PATIENCE_MS;
        return is_over || is_superseded(relay) ? PROXY_WRITE_DROP : PROXY_WRITE_SEND;
    }
    for (const struct relay *at = TAILQ_FIRST(&relay->proxy->writes);
         at != NULL && at->began_ms <= relay->began_ms; at = TAILQ_NEXT(at, order)) {
        proxy_write_holds_add(&holds, at, now_ms);
    }
    return holds.holds_writes ? PROXY_WRITE_HOLD : PROXY_WRITE_SEND;
}

bool proxy_writes_change_registrations(const struct proxy *proxy)
{
    for (struct relay *at = TAILQ_FIRST(&proxy->writes); at != NULL; at = TAILQ_NEXT(at, order)) {
        if (!at->is_answered && at->request.takes_node && !at->request.is_ttl_update) {
            return true;
        }
    }
    return false;
}
