/* announcers.c -- clients that register, update, deregister and look up instances of one service, sending
 * each request to a random node. Lookups are checked against the committed log. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "sim/node/oracles.h"

enum { PATIENCE_US = 4000 * MS, PAUSE_US = 300 * MS };

static event_function on_step;

static void step_later(struct world *world, struct announcer *announcer)
{
    world_at(world, world->now_us + 1 + tape_draw(&world->tape, TAPE_CLIENT, PAUSE_US), on_step,
             NULL, announcer, 0);
}

/* Builds the request. The port is set to the operation's number, to identify the write. */
static void fill(struct op *op, bool is_out)
{
    const uint32_t number = op->announcer->number;
    const bool is_read = op->kind == OP_SERVICES;

    (void)snprintf(op->target, sizeof(op->target), "/v1/catalog/%s",
                   is_read  ? "service/s"
                   : is_out ? "deregister"
                            : "register");
    if (is_out) {
        (void)snprintf(op->body, sizeof(op->body), "{\"Node\":\"h%u\",\"ServiceID\":\"s\"}",
                       number);
    } else if (!is_read) {
        (void)snprintf(
            op->body, sizeof(op->body),
            "{\"Node\":\"h%u\",\"Address\":\"h\",\"Service\":{\"Service\":\"s\",\"Port\":"
            "%u}}",
            number, op->number);
    }
    op->request = (struct http_request){
        .method = is_read ? HTTP_GET : HTTP_PUT,
        .method_name = is_read ? "GET" : "PUT",
        .target = op->target,
        .body = {.data = (const uint8_t *)op->body, .size = (uint32_t)strlen(op->body)},
    };
}

static void on_step(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct announcer *announcer = context;
    const uint32_t dice = tape_draw(&world->tape, TAPE_CLIENT, 6);
    struct op *op = world->is_quiet ? NULL : op_new(world, dice < 3 ? OP_SERVICES : OP_REGISTER);

    (void)host;
    (void)number;
    if (op == NULL) {
        return;
    }
    op->announcer = announcer;
    fill(op, dice == 5);
    op_send_anywhere(world, op, PATIENCE_US);
}

void announcer_returned(struct world *world, const struct op *op)
{
    world->counts->services_announced += op->state == OP_DONE && op->kind == OP_REGISTER;
    world->counts->services_looked_for += op->state == OP_DONE && op->kind == OP_SERVICES;
    step_later(world, op->announcer);
}

void announcers_open(struct world *world)
{
    for (uint32_t i = 0; i < world->knobs.announcers; i++) {
        world->announcers[i] = (struct announcer){.number = i};
        step_later(world, &world->announcers[i]);
    }
}

/* -- model of the committed log -- */

static uint32_t port_of(const struct registry_registration *registration)
{
    struct registry_record service;
    const bool is_legal =
        registry_record_read(REGISTRY_SERVICE, registration->service_record, &service);

    RK_ASSERT(is_legal);
    return (uint32_t)registry_number(&service, REGISTRY_SERVICE_PORT);
}

void oracle_announced(struct world *world, raft_index index, const struct sm_command *command)
{
    const bool is_in =
        command->type == SM_COMMAND_REGISTER || command->type == SM_COMMAND_REGISTER_DISPLACING;

    if (!is_in && command->type != SM_COMMAND_DEREGISTER &&
        command->type != SM_COMMAND_CATALOG_DEREGISTER) {
        return;
    }
    const struct rk_bytes node = is_in ? command->registration.node : command->deregister.node;
    if (*node.data == 'b') {
        return; /* beaters.c checks this catalog node */
    }
    RK_ASSERT(node.size == 2 && node.data[0] == 'h');
    if (world->announcements_count == ANNOUNCEMENTS_MAX) {
        world_fail("harness", "more than %u services are registered", (unsigned)ANNOUNCEMENTS_MAX);
    }
    world->announcements[world->announcements_count++] =
        (struct announcement){.index = index,
                              .announcer = (uint32_t)(node.data[1] - '0'),
                              .port = is_in ? port_of(&command->registration) : 0};
}

/* Returns the announcer's registered port as of `index`, or 0 if it had none. */
static uint32_t port_at(const struct world *world, uint32_t announcer, raft_index index)
{
    uint32_t port = 0;

    for (uint32_t i = 0; i < world->announcements_count; i++) {
        const struct announcement *one = &world->announcements[i];
        if (one->announcer == announcer && one->index <= index) {
            port = one->port;
        }
    }
    return port;
}

static uint32_t port_shown(uint32_t announcer, struct rk_bytes body)
{
    static const char port[] = "\"ServicePort\":";
    char node[32];

    (void)snprintf(node, sizeof(node), "\"Node\":\"h%u\"", announcer);
    const uint8_t *at = memmem(body.data, body.size, node, strlen(node));
    if (at == NULL) {
        return 0;
    }
    at = memmem(at, body.size - (size_t)(at - body.data), port, sizeof(port) - 1);
    RK_ASSERT(at != NULL);
    return (uint32_t)strtoul((const char *)at + sizeof(port) - 1, NULL, 10);
}

/* Returns the log index of a write, or the applied index at which a read was served. */
static raft_index witness_of(const struct op *op, const struct http_response *response)
{
    if (op->kind == OP_REGISTER) {
        return header_number(response, "X-Consul-Index");
    }
    const struct sm_root *root = root_acquire(op->host->board, GATEWAY_SLOTS_PER_LOOP);
    const raft_index index = root->last_applied;
    root_release(op->host->board, GATEWAY_SLOTS_PER_LOOP);
    return index;
}

void oracle_announcer_answered(struct op *op, const struct http_response *response)
{
    const struct world *world = sim_world;
    const uint32_t announcer = op->announcer->number;

    if (op->claimed != OP_DONE) {
        return;
    }
    op->witness = witness_of(op, response);
    const uint32_t expected = port_at(world, announcer, op->witness);
    if (op->witness > world->committed_last || op->witness < op->floor) {
        world_fail("O13", "operation %u on services saw entry %" PRIu64, op->number, op->witness);
    }
    const uint32_t found = op->kind == OP_SERVICES
                               ? port_shown(announcer, rk_buf_bytes(&response->body))
                           : strstr(op->target, "deregister") != NULL ? 0
                                                                      : op->number;
    if (found != expected) {
        world_fail("linearizability",
                   "operation %u at %" PRIu64 " has h%u at port %u, the log at %u", op->number,
                   op->witness, announcer, found, expected);
    }
}
