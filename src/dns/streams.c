#include "dns/streams.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/heap.h"
#include "dns/deferred.h"

enum {
    LENGTH_SIZE = 2,
    STEPS_MAX = 8, /* reads and responses before yielding to other connections */
};

void dns_streams_init(struct dns_streams *streams, int epoll, struct dns_resolver *resolver)
{
    streams->epoll = epoll;
    streams->resolver = resolver;
    for (uint32_t i = 0; i < DNS_STREAMS_MAX; i++) {
        streams->items[i].socket = -1;
    }
}

static void stream_close(struct dns_stream *stream)
{
    if (stream->socket >= 0) {
        (void)close(stream->socket);
        rk_heap_free(stream->out);
        *stream = (struct dns_stream){.socket = -1};
    }
}

void dns_streams_close(struct dns_streams *streams)
{
    for (uint32_t i = 0; i < DNS_STREAMS_MAX; i++) {
        stream_close(&streams->items[i]);
    }
}

/* Returns a free slot, or else the connection with the earliest deadline. */
static struct dns_stream *place_find(struct dns_streams *streams)
{
    struct dns_stream *first = &streams->items[0];

    for (uint32_t i = 0; i < DNS_STREAMS_MAX; i++) {
        if (streams->items[i].socket < 0) {
            return &streams->items[i];
        }
        if (streams->items[i].deadline_ms < first->deadline_ms) {
            first = &streams->items[i];
        }
    }
    return first;
}

/* Registers or re-arms the socket. In both cases, epoll reports it as soon as it is writable. */
static bool watch(const struct dns_streams *streams, const struct dns_stream *stream, int operation)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                                .data = {.u32 = stream->tag}};

    return epoll_ctl(streams->epoll, operation, stream->socket, &event) == 0;
}

void dns_streams_add(struct dns_streams *streams, int socket, uint32_t tag, uint64_t now_ms)
{
    struct dns_stream *stream = place_find(streams);
    struct sockaddr_storage peer = {.ss_family = AF_UNSPEC};
    socklen_t peer_size = sizeof(peer);

    stream_close(stream);
    (void)getpeername(socket, (struct sockaddr *)&peer, &peer_size);
    dns_address_of_peer(&peer, stream->client);
    stream->socket = socket;
    stream->connection = ++streams->connections_count;
    stream->tag = tag + (uint32_t)(stream - streams->items);
    stream->deadline_ms = now_ms + DNS_STREAM_TIMEOUT_MS;
    if (!watch(streams, stream, EPOLL_CTL_ADD)) {
        stream_close(stream);
    }
}

/* ---- serving a connection ---- */

/* Sends pending output. Returns false if the connection has failed. */
static bool flush(struct dns_stream *stream)
{
    while (stream->out_sent < stream->out_size) {
        const ssize_t sent = send(stream->socket, stream->out + stream->out_sent,
                                  stream->out_size - stream->out_sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0) {
            return errno == EAGAIN || errno == EINTR;
        }
        stream->out_sent += (uint32_t)sent;
    }
    rk_heap_free(stream->out);
    stream->out = NULL;
    stream->out_size = 0;
    stream->out_sent = 0;
    return true;
}

static uint32_t question_size(const struct dns_stream *stream)
{
    return stream->in_size < LENGTH_SIZE ? 0 : (uint32_t)(stream->in[0] << 8 | stream->in[1]);
}

static bool has_question(const struct dns_stream *stream)
{
    return stream->in_size >= LENGTH_SIZE && stream->in_size >= LENGTH_SIZE + question_size(stream);
}

static void response_queue(struct dns_stream *stream, struct rk_bytes response)
{
    stream->out = rk_heap_realloc(stream->out, stream->out_size + LENGTH_SIZE + response.size);
    stream->out[stream->out_size++] = (uint8_t)(response.size >> 8);
    stream->out[stream->out_size++] = (uint8_t)response.size;
    rk_bytes_copy(stream->out + stream->out_size, response);
    stream->out_size += response.size;
}

/* The connection may have been closed in the meantime, and another one may have its place. */
static void deliver(struct dns_client *client, struct rk_bytes response)
{
    struct dns_streams *streams = client->transport;

    for (uint32_t i = 0; i < DNS_STREAMS_MAX; i++) {
        struct dns_stream *stream = &streams->items[i];
        if (stream->connection != client->connection) {
            continue;
        }
        stream->deferred_count--;
        response_queue(stream, response);
        if (!watch(streams, stream, EPOLL_CTL_MOD)) {
            stream_close(stream);
        }
    }
}

/* Answers or defers the first buffered message. Returns false if it is not a query. */
static bool answer(struct dns_streams *streams, struct dns_stream *stream, uint64_t now_ms)
{
    const uint32_t size = question_size(stream);
    const struct rk_bytes question = {.data = stream->in + LENGTH_SIZE, .size = size};
    const struct dns_catalog *catalog = streams->resolver->catalog;
    const struct dns_client client = {
        .deliver = deliver, .transport = streams, .connection = stream->connection};
    uint8_t response[DNS_MESSAGE_SIZE_MAX];

    memcpy(streams->resolver->client, stream->client, RK_IP_SIZE);
    streams->resolver->is_ready = catalog->hold(catalog->context);
    const uint32_t out_size = dns_resolve(streams->resolver, question, false, response);
    catalog->release(catalog->context);
    if (dns_defer(streams->resolver, question, false, &client, now_ms)) {
        stream->deferred_count++;
    } else {
        response_queue(stream, (struct rk_bytes){response, out_size});
    }
    stream->in_size -= LENGTH_SIZE + size;
    memmove(stream->in, stream->in + LENGTH_SIZE + size, stream->in_size);
    return out_size > 0;
}

/* Reads no input while a response is unsent. Returns false if the connection must be closed. */
static bool stream_run(struct dns_streams *streams, struct dns_stream *stream, uint64_t now_ms)
{
    for (uint32_t step = 0; flush(stream); step++) {
        if (stream->out != NULL || stream->deferred_count == DNS_STREAM_DEFERRED_MAX) {
            return true;
        }
        if (step == STEPS_MAX) {
            return watch(streams, stream, EPOLL_CTL_MOD);
        }
        if (has_question(stream)) {
            stream->deadline_ms = now_ms + DNS_STREAM_TIMEOUT_MS;
            if (!answer(streams, stream, now_ms)) {
                return false;
            }
            continue;
        }
        if (question_size(stream) > DNS_QUESTION_SIZE_MAX) {
            return false;
        }
        const ssize_t got = recv(stream->socket, stream->in + stream->in_size,
                                 sizeof(stream->in) - stream->in_size, MSG_DONTWAIT);
        if (got <= 0) {
            return got == 0 ? stream->deferred_count > 0 : errno == EAGAIN || errno == EINTR;
        }
        stream->in_size += (uint32_t)got;
    }
    return false;
}

void dns_streams_run(struct dns_streams *streams, uint32_t number, uint64_t now_ms)
{
    struct dns_stream *stream = &streams->items[number];

    if (stream->socket >= 0 && !stream_run(streams, stream, now_ms)) {
        stream_close(stream);
    }
}

void dns_streams_expire(struct dns_streams *streams, uint64_t now_ms)
{
    for (uint32_t i = 0; i < DNS_STREAMS_MAX; i++) {
        if (streams->items[i].socket >= 0 && streams->items[i].deadline_ms <= now_ms) {
            stream_close(&streams->items[i]);
        }
    }
}

uint64_t dns_streams_deadline_ms(const struct dns_streams *streams)
{
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < DNS_STREAMS_MAX; i++) {
        if (streams->items[i].socket >= 0 && streams->items[i].deadline_ms < deadline_ms) {
            deadline_ms = streams->items[i].deadline_ms;
        }
    }
    return deadline_ms;
}
