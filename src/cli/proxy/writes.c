#include "cli/proxy/writes.h"

#include "cli/proxy/relay_internal.h"

enum {
    HALF_CLOSE_MS = 250, /* some clients close their side at once, and still expect a response */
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

static void write_advance(struct relay *relay, bool is_behind, uint64_t now_ms)
{
    const bool is_ready = relay->proxy->members.current->health == PROXY_READY;

    relay->is_delayed |= !is_ready;
    if (relay->member != NULL) {
        return;
    }
    if (relay->is_abandoned && !relay->may_be_applied &&
        (relay->is_delayed || now_ms >= relay->began_ms + HALF_CLOSE_MS)) {
        relay_drop(relay);
        return;
    }
    relay->is_held = !relay->may_be_applied && (is_behind || awaits_presence(relay, now_ms));
    if (relay->is_held && is_ready) {
        relay->served_ms = now_ms;
    } else {
        relay_advance(relay, now_ms);
    }
}

void proxy_writes_advance(struct proxy *proxy, uint64_t now_ms)
{
    bool holds_writes = false;
    bool holds_ttl_updates = false; /* a check must not expire because of a key */

    for (struct relay *at = TAILQ_FIRST(&proxy->writes); at != NULL; at = TAILQ_NEXT(at, order)) {
        if (!at->is_answered) {
            write_advance(at, at->request.is_ttl_update ? holds_ttl_updates : holds_writes, now_ms);
        }
        if (!at->is_answered && (at->is_delayed || at->is_abandoned || at->exchange == NULL)) {
            holds_writes = true;
            holds_ttl_updates |= at->request.takes_node;
        }
    }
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
