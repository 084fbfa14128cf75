/* doors_link.c -- the network between hosts: what one posts is delayed, lost, repeated or cut off
 * on its way to the other, and so is the answer. As with HTTP over TCP a request is whole or not
 * there, and who asked learns one of three things: the answer, that nothing was ever sent, or that
 * nobody knows. */
#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "sim/node/world.h"

enum { RESET_US_MAX = 20 * MS, LATE_MS_MAX = 8000, FIREWALL_LOOK_US = 100 * MS };
enum { TRANSIT_LOOK_US = 100 * MS };

struct ready {
    struct rpc *rpc;
    enum rk_status status;
    uint32_t http_status;
    struct rk_buf body;
};

struct link {
    struct link_options options;
    struct host *host;
    struct ready *ready; /* results to be given when the link runs */
    uint32_t ready_first;
    uint32_t ready_count;
    uint32_t ready_capacity;
    struct rpc **posted; /* the requests in flight; their pending events keep them alive */
    uint32_t in_flight;
};

struct link *link_new(const struct link_options *options)
{
    struct link *link = rk_heap_zalloc(1, sizeof(*link));

    link->options = *options;
    link->posted = rk_heap_alloc(options->requests_max * sizeof(link->posted[0]));
    link->host = sim_world->current;
    link->host->link = link;
    return link;
}

void link_free(struct link *link)
{
    if (link == NULL) {
        return;
    }
    for (uint32_t i = link->ready_first; i < link->ready_count; i++) {
        rk_buf_done(&link->ready[i].body);
        rpc_release(link->ready[i].rpc);
    }
    link->host->link = NULL;
    rk_heap_free(link->posted);
    rk_heap_free(link->ready);
    rk_heap_free(link);
}

uint64_t link_deadline_ms(const struct link *link)
{
    return link->ready_count > 0 ? 0 : UINT64_MAX;
}

static bool is_monitor(const struct rpc *rpc)
{
    return strcmp(rpc->path, "/raft/monitor") == 0;
}

static uint32_t position_of(const struct link *link, uint64_t cookie)
{
    uint32_t i = 0;

    while (i < link->in_flight && link->posted[i]->cookie != cookie) {
        i++;
    }
    RK_ASSERT(i < link->in_flight);
    return i;
}

void link_run(struct link *link, uint64_t now_ms)
{
    (void)now_ms;
    for (uint32_t i = 0; i < link->in_flight; i++) {
        struct rpc *rpc = link->posted[i];
        if (rpc->has_progressed && link->options.on_progress != NULL) {
            rpc->has_progressed = false;
            link->options.on_progress(link->options.context, rpc->cookie);
        }
    }
    while (link->ready_first < link->ready_count) {
        struct ready ready = link->ready[link->ready_first];
        link->ready_first++;
        const struct link_result result = {
            .cookie = ready.rpc->cookie,
            .status = ready.status,
            .http_status = ready.http_status,
            .body = rk_buf_bytes(&ready.body),
            .round_trip_us = sim_world->now_us - ready.rpc->posted_us,
            .is_refused = ready.status == RK_NOT_FOUND && ready.rpc->is_refused,
        };
        /* Requests to a former leader may end in the same turn: one that justifies a hint counts. */
        if (is_monitor(ready.rpc) && result.is_refused &&
            (link->host->refused_by == NULL || link->host->refused_by->options.lease_reads)) {
            link->host->refused_by = ready.rpc->to;
        }
        const uint32_t position = position_of(link, result.cookie);
        link->posted[position] = link->posted[--link->in_flight];
        link->options.on_result(link->options.context, &result);
        rk_buf_done(&ready.body);
        rpc_release(ready.rpc);
    }
    link->ready_first = 0;
    link->ready_count = 0;
}

/* -- results -- */

void rpc_release(struct rpc *rpc)
{
    RK_ASSERT(rpc->references > 0);
    rpc->references--;
    if (rpc->references == 0) {
        rk_buf_done(&rpc->body);
        rk_heap_free(rpc);
    }
}

static bool is_wanted(const struct rpc *rpc)
{
    return !rpc->is_over && rpc->from->is_running && rpc->from->life == rpc->from_life;
}

/* The first line says it all. */
static void tell_message(const struct rpc *rpc, const char *what, const char *status,
                         uint32_t http_status, struct rk_bytes body)
{
    uint32_t size = 0;

    while (size < body.size && body.data[size] != '\n' && size < 300) {
        size++;
    }
    world_tell(sim_world, rpc->from, "%s n%u %s: %s %u %.*s", what,
               rpc->to != NULL ? rpc->to->number + 1 : 0, rpc->path, status, http_status, (int)size,
               (const char *)body.data);
}

static void result(struct rpc *rpc, enum rk_status status, uint32_t http_status,
                   struct rk_bytes body)
{
    if (!is_wanted(rpc)) {
        return;
    }
    rpc->is_over = true;
    if (sim_world->has_messages) {
        tell_message(rpc, "is answered by", rk_status_text(status), http_status, body);
    }
    struct link *link = rpc->from->link;
    const struct place before = host_enter(rpc->from);
    if (link->ready_count == link->ready_capacity) {
        link->ready_capacity = link->ready_capacity > 0 ? 2 * link->ready_capacity : 16;
        link->ready = rk_heap_realloc(link->ready, link->ready_capacity * sizeof(link->ready[0]));
    }
    struct ready *ready = &link->ready[link->ready_count];
    link->ready_count++;
    *ready = (struct ready){.rpc = rpc, .status = status, .http_status = http_status};
    rk_buf_init(&ready->body, RK_PEER_BODY_SIZE_MAX);
    rk_buf_append(&ready->body, body.data, body.size);
    rpc->references++;
    host_leave(before);
    host_wake(rpc->from, 0);
}

/* Of a host that is no more: nobody takes what was on its way to it. */
void sim_link_crash(struct link *link)
{
    for (uint32_t i = link->ready_first; i < link->ready_count; i++) {
        rpc_release(link->ready[i].rpc);
    }
}

struct answer {
    uint32_t http_status;
    struct rk_buf body;
};

static void on_answer(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct rpc *rpc = context;
    struct answer *answer = (struct answer *)(uintptr_t)number;

    (void)world;
    (void)host;
    result(rpc, RK_OK, answer->http_status, rk_buf_bytes(&answer->body));
    rk_buf_done(&answer->body);
    rk_heap_free(answer);
    rpc_release(rpc);
}

static void on_failure(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct rpc *rpc = context;

    (void)world;
    (void)host;
    result(rpc, (enum rk_status)number, 0, (struct rk_bytes){0});
    rpc_release(rpc);
}

static void fail_after(struct rpc *rpc, uint64_t delay_us, enum rk_status status)
{
    rpc->references++;
    world_at(sim_world, sim_world->now_us + delay_us, on_failure, NULL, rpc, status);
}

static void on_timeout(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct rpc *rpc = context;

    if (is_wanted(rpc) && world->now_us < rpc->deadline_us) {
        world_at(world, rpc->deadline_us, on_timeout, NULL, rpc, number);
    } else {
        on_failure(world, host, rpc, number);
    }
}

void link_expire(struct link *link, uint64_t cookie, uint64_t at_ms)
{
    const uint64_t now_ms = host_clock_us(link->host) / MS;

    fail_after(link->posted[position_of(link, cookie)], at_ms > now_ms ? (at_ms - now_ms) * MS : 0,
               RK_UNKNOWN);
}

/* -- the way -- */

uint64_t net_delay_us(struct world *world)
{
    const struct knobs *knobs = &world->knobs;

    if (!world->is_healing && tape_chance(&world->tape, TAPE_NETWORK, knobs->late)) {
        world->counts->requests_late++;
        return (uint64_t)tape_log_between(&world->tape, TAPE_NETWORK, 1, LATE_MS_MAX) * MS;
    }
    return tape_around(&world->tape, TAPE_NETWORK, knobs->delay_us);
}

static uint64_t peer_delay_us(struct world *world, const struct rpc *rpc)
{
    return net_delay_us(world) + hardware_distance_us(rpc->from, rpc->to);
}

static bool is_lost(struct world *world, const struct host *from, const struct host *to)
{
    return world->is_cut[from->number][to->number] ||
           (!world->is_healing && tape_chance(&world->tape, TAPE_NETWORK, world->knobs.loss));
}

/* Simulated values are short, so "large" is scaled down: about half of the writes exceed it, counting the
 * bytes after a message's header line. */
static bool is_filtered(const struct rpc *rpc)
{
    enum { LARGE_PAYLOAD_SIZE = 128 };

    if (rpc->to->drops_requests) {
        return true;
    }
    if ((!rpc->from->loses_large && !rpc->to->loses_large) || rpc->body.size == 0) {
        return false;
    }
    const uint8_t *payload = memchr(rpc->body.data, '\n', rpc->body.size);
    return payload != NULL && rpc->body.data + rpc->body.size - payload > LARGE_PAYLOAD_SIZE;
}

void rpc_answer(struct rpc *rpc, uint32_t http_status, struct rk_bytes body)
{
    struct world *world = sim_world;

    if (!is_wanted(rpc)) {
        return;
    }
    if (is_lost(world, rpc->to, rpc->from)) {
        world->counts->answers_lost++;
        return; /* its time-out tells */
    }
    struct sim_heap *before = sim_heap_use(&world->heap);
    struct answer *answer = rk_heap_alloc(sizeof(*answer));
    answer->http_status = http_status;
    rk_buf_init(&answer->body, RK_PEER_BODY_SIZE_MAX);
    rk_buf_append(&answer->body, body.data, body.size);
    (void)sim_heap_use(before);
    rpc->references++;
    world_at(world, world->now_us + peer_delay_us(world, rpc), on_answer, NULL, rpc,
             (uint64_t)(uintptr_t)answer);
}

/* The process at the other end is gone: its kernel may still say so. */
void rpc_reset(struct rpc *rpc)
{
    if (is_wanted(rpc) && tape_draw(&sim_world->tape, TAPE_NETWORK, 4) != 3) {
        fail_after(rpc, tape_draw(&sim_world->tape, TAPE_NETWORK, RESET_US_MAX), RK_UNKNOWN);
    }
}

static void on_request(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct rpc *rpc = context;
    struct host *to = rpc->to;

    (void)world;
    (void)host;
    if (to->is_running) {
        const bool is_by_leader =
            strcmp(rpc->path, "/raft/append") == 0 || strcmp(rpc->path, "/raft/snapshot") == 0;
        to->has_heard = to->has_heard || is_by_leader;
        sim_server_request(to->peer_server, rpc, number != 0);
        host_wake(to, 0);
    } else if (number == 0 && is_wanted(rpc)) {
        /* Nobody listens: a new connection is refused, an old one turns out to be dead. */
        rpc->is_refused = !rpc->is_sent;
        fail_after(rpc, peer_delay_us(world, rpc), rpc->is_sent ? RK_UNKNOWN : RK_NOT_FOUND);
    }
    rpc_release(rpc);
}

/* The core's own messages may come twice; what is not idempotent is never sent again by anybody. */
static bool may_repeat(const struct rpc *rpc)
{
    return strcmp(rpc->path, "/raft/append") == 0 || strcmp(rpc->path, "/raft/vote") == 0 ||
           strcmp(rpc->path, "/raft/identity") == 0 || strcmp(rpc->path, "/raft/snapshot") == 0 ||
           strcmp(rpc->path, "/raft/timeout-now") == 0;
}

static void send_once(struct world *world, struct rpc *rpc, enum link_class class, bool is_repeat)
{
    uint64_t at_us = world->now_us + peer_delay_us(world, rpc);
    uint64_t *ordered_us = &world->ordered_us[rpc->from->number][rpc->to->number][class];

    if (world->knobs.is_ordered) {
        at_us = at_us > *ordered_us ? at_us : *ordered_us;
        *ordered_us = at_us;
    }
    if (strcmp(rpc->path, "/raft/timeout-now") == 0) {
        world->timeout_now_us = rk_max_u64(world->timeout_now_us, at_us);
    }
    rpc->references++;
    world_at(world, at_us, on_request, NULL, rpc, is_repeat);
}

/* -- thin links -- */

/* Credits each request with its share of the elapsed time, and removes those that are complete or abandoned. */
static void transit_advance(struct world *world, struct thin_link *thin)
{
    const uint64_t share_us =
        thin->count > 0 ? (world->now_us - thin->updated_us) / thin->count : 0;
    struct rpc **place = &thin->first;

    thin->updated_us = world->now_us;
    while (*place != NULL) {
        struct rpc *rpc = *place;
        if (!world->is_cut[rpc->from->number][rpc->to->number]) {
            rpc->left_us -= rk_min_u64(rpc->left_us, share_us);
        }
        if (rpc->left_us > 0 && is_wanted(rpc)) {
            place = &rpc->next_in_transit;
            continue;
        }
        if (rpc->left_us == 0) {
            send_once(world, rpc, rpc->class, false);
        }
        *place = rpc->next_in_transit;
        thin->count--;
        rpc_release(rpc);
    }
}

static event_function on_transit;

static void transit_schedule(struct world *world, struct thin_link *thin)
{
    uint64_t wait_us = TRANSIT_LOOK_US;

    for (const struct rpc *rpc = thin->first; rpc != NULL; rpc = rpc->next_in_transit) {
        if (!world->is_cut[rpc->from->number][rpc->to->number]) {
            wait_us = rk_min_u64(wait_us, rpc->left_us * thin->count);
        }
    }
    thin->generation++;
    if (thin->count > 0) {
        world_at(world, world->now_us + wait_us, on_transit, NULL, thin, thin->generation);
    }
}

static void on_transit(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct thin_link *thin = context;

    (void)host;
    if (number == thin->generation) {
        transit_advance(world, thin);
        transit_schedule(world, thin);
    }
}

static void note_progress(struct world *world, struct rpc *rpc)
{
    const struct link *link = rpc->from->link;

    for (uint32_t i = 0; i < link->in_flight; i++) {
        struct rpc *later = link->posted[i];
        if (later->to == rpc->to && later->class == rpc->class &&
            later->posted_us >= rpc->posted_us) {
            later->deadline_us = world->now_us + later->timeout_us;
        }
    }
    rpc->measured_left_us = rpc->left_us;
    rpc->has_progressed = rpc->left_us > 0;
    host_wake(rpc->from, 0);
}

/* As in network/link_curl.c, the first measurement is only a baseline. */
static void on_measure(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct rpc *rpc = context;
    const uint64_t progress_us =
        (uint64_t)LINK_PROGRESS_BYTES * hardware_byte_us(rpc->from, rpc->to);
    struct thin_link *thin = &world->thin_links[rpc->from->number][rpc->to->number];

    on_transit(world, host, thin, thin->generation);
    if (rpc->measured_left_us == 0) {
        rpc->measured_left_us = rpc->left_us;
    }
    if (is_wanted(rpc) && rpc->measured_left_us >= rpc->left_us + progress_us) {
        note_progress(world, rpc);
    }
    if (is_wanted(rpc) && rpc->left_us > 0) {
        world_at(world, world->now_us + LINK_PROGRESS_MS * MS, on_measure, NULL, rpc, number);
    } else {
        rpc_release(rpc);
    }
}

static void transit_begin(struct world *world, struct rpc *rpc)
{
    struct thin_link *thin = &world->thin_links[rpc->from->number][rpc->to->number];
    struct rpc **place = &thin->first;

    transit_advance(world, thin);
    while (*place != NULL) {
        place = &(*place)->next_in_transit;
    }
    *place = rpc;
    thin->count++;
    rpc->references++;
    rpc->left_us = (uint64_t)rpc->body.size * hardware_byte_us(rpc->from, rpc->to);
    transit_schedule(world, thin);
    rpc->references++;
    world_at(world, world->now_us + LINK_PROGRESS_MS * MS, on_measure, NULL, rpc, 0);
}

/* -- sending -- */

/* A firewall also resets a connection that was opened before it. */
static void on_firewall_look(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct rpc *rpc = context;

    (void)host;
    (void)number;
    if (is_wanted(rpc) && !world->is_firewalled[rpc->from->number][rpc->to->number]) {
        world_at(world, world->now_us + FIREWALL_LOOK_US, on_firewall_look, NULL, rpc, 0);
        return;
    }
    result(rpc, RK_UNKNOWN, 0, (struct rk_bytes){0});
    rpc_release(rpc);
}

/* The network can delay a refusal beyond the request's timeout, which then ends the attempt to connect. */
static void connection_fail(struct world *world, struct rpc *rpc, bool is_refused)
{
    const uint64_t delay_us = net_delay_us(world);

    rpc->is_refused = is_refused && delay_us <= rpc->timeout_us;
    fail_after(rpc, rk_min_u64(delay_us, rpc->timeout_us), RK_NOT_FOUND);
}

static void send(struct world *world, struct rpc *rpc, enum link_class class, uint64_t timeout_us)
{
    /* An old connection, or a new one? With a new one nothing leaves before the other end is there. */
    rpc->is_sent = tape_draw(&world->tape, TAPE_NETWORK, 4) != 3;
    /* A host that is down has closed the old ones, although the first retry may race with that. */
    if (is_monitor(rpc) && rpc->to != NULL && !rpc->to->is_running) {
        rpc->is_sent = !rpc->is_sent;
    }
    if (rpc->to == NULL || world->is_firewalled[rpc->from->number][rpc->to->number]) {
        connection_fail(world, rpc, rpc->to != NULL);
        return;
    }
    if (is_monitor(rpc)) {
        rpc->references++;
        world_at(world, world->now_us + FIREWALL_LOOK_US, on_firewall_look, NULL, rpc, 0);
    }
    if (is_filtered(rpc) || is_lost(world, rpc->from, rpc->to)) {
        world->counts->requests_lost++;
        const bool is_connecting = !rpc->is_sent && rpc->connect_timeout_us < timeout_us;
        fail_after(rpc, is_connecting ? rpc->connect_timeout_us : timeout_us,
                   rpc->is_sent ? RK_UNKNOWN : RK_NOT_FOUND);
        return;
    }
    if (class != LINK_CONTROL && hardware_byte_us(rpc->from, rpc->to) > 0) {
        transit_begin(world, rpc);
    } else {
        send_once(world, rpc, class, false);
    }
    if (!world->is_healing && may_repeat(rpc) &&
        tape_chance(&world->tape, TAPE_NETWORK, world->knobs.repeat)) {
        world->counts->requests_repeated++;
        send_once(world, rpc, class, true);
    }
    rpc->references++;
    world_at(world, rpc->deadline_us, on_timeout, NULL, rpc, RK_UNKNOWN);
}

enum rk_status link_post(struct link *link, enum link_class class, const char *address,
                         const char *path, struct rk_buf *body, uint32_t timeout_ms,
                         uint64_t cookie)
{
    struct world *world = sim_world;

    if (link->in_flight >= link->options.requests_max) {
        rk_buf_done(body);
        return RK_BUSY;
    }
    struct sim_heap *before = sim_heap_use(&world->heap);
    struct rpc *rpc = rk_heap_zalloc(1, sizeof(*rpc));
    rk_buf_init(&rpc->body, RK_PEER_BODY_SIZE_MAX);
    rk_buf_append(&rpc->body, body->data, body->size);
    (void)sim_heap_use(before);
    rk_buf_done(body);
    link->posted[link->in_flight++] = rpc;
    memcpy(rpc->path, path, strlen(path) + 1);
    rpc->from = link->host;
    rpc->from_life = link->host->life;
    rpc->to = host_at_address(world, address);
    rpc->cookie = cookie;
    rpc->connect_timeout_us = (uint64_t)link->options.connect_timeout_ms * MS;
    rpc->posted_us = world->now_us;
    rpc->class = class;
    rpc->timeout_us = (uint64_t)timeout_ms * MS;
    rpc->deadline_us = world->now_us + rpc->timeout_us;
    rpc->references = 1;
    world->counts->forwarded_writes += strcmp(path, "/raft/forward") == 0;
    world->counts->read_indexes_asked += strcmp(path, "/raft/read-index") == 0;
    if (world->has_messages) {
        tell_message(rpc, "asks", "", 0, rk_buf_bytes(&rpc->body));
    }
    send(world, rpc, class, rpc->timeout_us);
    rpc_release(rpc);
    return RK_OK;
}
