#include "network/link_channel.h"

#include "base/assert.h"
#include "base/clock.h"

/* To one peer, and kept in all. A leader has at most max-inflight (64) appends under way to each
 * peer; votes, heartbeats and reads are few, and of a snapshot one piece is on its way. */
static const struct {
    long host_connections_max;
    long connections_max;
} class_limits[LINK_CLASSES] = {
    [LINK_CONTROL] = {.host_connections_max = 8, .connections_max = 128},
    [LINK_BULK] = {.host_connections_max = 64, .connections_max = 512},
    [LINK_SNAPSHOT] = {.host_connections_max = 1, .connections_max = 16},
};

static int on_socket(CURL *easy, curl_socket_t socket, int what, void *context,
                     void *socket_context)
{
    (void)socket_context;
    const struct link_channel *channel = context;

    if (what != CURL_POLL_REMOVE) {
        channel->on_use(easy, socket);
    }
    return link_sockets_watch(channel->sockets, socket, what, channel->class);
}

static int on_timer(CURLM *multi, long timeout_ms, void *context)
{
    (void)multi;
    struct link_channel *channel = context;

    if (timeout_ms < 0) {
        channel->timer_at_ms = UINT64_MAX;
    } else if (timeout_ms == 0) {
        channel->timer_at_ms = 0;
    } else {
        channel->timer_at_ms = rk_monotonic_ms() + (uint64_t)timeout_ms;
    }
    return 0;
}

void link_channel_act(struct link_channel *channel, curl_socket_t socket, int events)
{
    int running;
    const CURLMcode code = curl_multi_socket_action(channel->multi, socket, events, &running);

    RK_ASSERT(code == CURLM_OK);
}

/* curl tells a deadline once. Should it have come up a fraction of a millisecond early, nothing
 * happens and it is not told again: so it is asked for. */
void link_channel_run_timer(struct link_channel *channel)
{
    long timeout_ms;

    channel->timer_at_ms = UINT64_MAX;
    link_channel_act(channel, CURL_SOCKET_TIMEOUT, 0);
    if (channel->timer_at_ms == UINT64_MAX) {
        const CURLMcode code = curl_multi_timeout(channel->multi, &timeout_ms);
        RK_ASSERT(code == CURLM_OK);
        (void)on_timer(channel->multi, timeout_ms, channel);
    }
}

/* All classes together stay within `connections_max`. */
static long connections_share(uint32_t connections_max, enum link_class class)
{
    static const uint32_t eighths[LINK_CLASSES] = {
        [LINK_CONTROL] = 3, [LINK_BULK] = 4, [LINK_SNAPSHOT] = 1};

    return (long)(connections_max * eighths[class] / 8); /* 0: any number */
}

void link_channel_open(struct link_channel *channel, enum link_class class,
                       struct link_sockets *sockets, uint32_t connections_max)
{
    channel->class = class;
    channel->sockets = sockets;
    channel->timer_at_ms = UINT64_MAX;
    channel->multi = curl_multi_init();
    RK_ASSERT(channel->multi != NULL);
    CURLM *multi = channel->multi;
    const CURLMcode codes[] = {
        curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, on_socket),
        curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, channel),
        curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, on_timer),
        curl_multi_setopt(multi, CURLMOPT_TIMERDATA, channel),
        curl_multi_setopt(multi, CURLMOPT_PIPELINING, CURLPIPE_NOTHING),
        curl_multi_setopt(multi, CURLMOPT_MAX_HOST_CONNECTIONS,
                          class_limits[class].host_connections_max),
        curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, class_limits[class].connections_max),
        curl_multi_setopt(multi, CURLMOPT_MAX_TOTAL_CONNECTIONS,
                          connections_share(connections_max, class)),
    };
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        RK_ASSERT(codes[i] == CURLM_OK);
    }
}
