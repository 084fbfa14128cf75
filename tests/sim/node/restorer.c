/* restorer.c -- whoever takes a backup, once, and brings it back, perhaps more than once and at any node, while
 * all others go on. In the end, when nothing breaks any more, it must come back however long it takes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/backup_file.h"
#include "base/assert.h"
#include "sim/node/oracles.h"

enum {
    LOOK_US = 200 * MS,
    RETRY_US = 500 * MS,
    ASKED_PER_MILLION = 50000,
    BACKUP_SIZE_MAX = 1 << 20
};

/* -- a backup -- */

/* Of a state that the oracles know: the newest. A delay that is over and not forgotten yet would come back
 * for a moment. */
static bool is_known(const struct world *world, const struct sm_root *root)
{
    return root->last_applied > 0 && root->last_applied == world->committed_last &&
           (world->lock_delay_ms == 0 || world->lock_delay_ms > world->time_ms);
}

static void write_backup(struct world *world, const struct sm_root *root)
{
    struct backup_model *backup = &world->restorer.backup;
    const struct backup_about about = {.id = {.index = root->last_applied}, .node = "n1"};
    struct backup_writer *writer = backup_writer_new(root, &about);
    size_t size = 0;

    backup->bytes = malloc(BACKUP_SIZE_MAX);
    RK_ASSERT(backup->bytes != NULL);
    do {
        size = backup_write(writer, backup->bytes + backup->size, BACKUP_SIZE_MAX - backup->size);
        backup->size += size;
        RK_ASSERT(backup->size < BACKUP_SIZE_MAX);
    } while (size > 0);
    backup_writer_free(writer);
}

static void take_backup(struct world *world, struct host *host)
{
    const struct place before = host_enter(host);
    const struct sm_root *root = root_acquire(host->board, GATEWAY_SLOTS_PER_LOOP);

    if (is_known(world, root)) {
        world_tell(world, host, "gives a backup of entry %llu",
                   (unsigned long long)root->last_applied);
        write_backup(world, root);
        oracle_backup_taken(world);
    }
    root_release(host->board, GATEWAY_SLOTS_PER_LOOP);
    host_leave(before);
}

/* -- brought back -- */

static void ask(struct world *world, struct host *host)
{
    struct restorer *restorer = &world->restorer;
    struct op *op = op_new(world, OP_RESTORE);

    if (op == NULL) {
        return;
    }
    (void)snprintf(op->target, sizeof(op->target), "/v1/snapshot");
    op->request =
        (struct http_request){.method = HTTP_PUT, .method_name = "PUT", .target = op->target};
    restorer->op = op;
    op_send(world, op, host);
}

static void answered_done(struct world *world, struct op *op, raft_index index)
{
    op->state = OP_DONE;
    if (index <= op->floor || index > world->committed_last ||
        world->committed[index].restored == NULL) {
        world_fail("O13", "restore %u was acknowledged at %llu, where none ended", op->number,
                   (unsigned long long)index);
    }
    world->floor = index > world->floor ? index : world->floor;
}

/* "Not done" holds for ever: the oracle of its end looks at what was answered. */
void restorer_answered(struct world *world, struct op *op, const struct http_response *response)
{
    struct restorer *restorer = &world->restorer;
    const char *outcome = response != NULL ? header_text(response, "X-Raftkv-Outcome") : "";

    world_tell(world, op->host, "answers %u: %u %s", op->number,
               response != NULL ? response->status : 0, outcome);
    if (response != NULL && response->status == 200) {
        answered_done(world, op, header_number(response, "X-Consul-Index"));
    } else if (response == NULL || strcmp(outcome, "unknown") == 0) {
        op->state = OP_UNKNOWN;
        restorer->is_unsure = true;
    } else {
        op->state = OP_NOT_DONE;
        world->counts->restores_refused++;
    }
}

/* -- when -- */

static void on_look(struct world *world, struct host *nobody, void *context, uint64_t number)
{
    struct host *host = &world->hosts[tape_draw(&world->tape, TAPE_MEMBER, world->hosts_count)];

    (void)nobody;
    (void)context;
    (void)number;
    if (world->is_healing) {
        return;
    }
    world_at(world, world->now_us + LOOK_US, on_look, NULL, NULL, 0);
    if (!host->is_running || world->is_client_cut[host->number] || restorer_is_busy(world)) {
        return;
    }
    if (world->restorer.backup.bytes == NULL) {
        take_backup(world, host);
    } else if (tape_chance(&world->tape, TAPE_MEMBER, ASKED_PER_MILLION)) {
        ask(world, host);
    }
}

void restorer_open(struct world *world)
{
    if (world->knobs.has_restores) {
        world_at(world, 1000 * MS, on_look, NULL, NULL, 0);
    }
}

void restorer_close(struct world *world)
{
    free(world->restorer.backup.bytes);
    for (raft_index i = 1; i <= world->committed_last; i++) {
        free(world->committed[i].restored);
    }
}

/* Until then no write is taken: a leader waits for a while for who does not go on. */
bool restorer_is_busy(const struct world *world)
{
    const struct host *leader = host_leader((struct world *)(uintptr_t)world);
    const struct op *op = world->restorer.op;

    return (op != NULL && op->state == OP_OPEN) ||
           (leader != NULL &&
            restore_gate_is_closed(&leader->node->proposals.restore_gate, &leader->node->context));
}

/* -- in the end -- */

/* What a restore writes must be readable by all, and all are asked. */
bool restorer_may_prove(struct world *world)
{
    const struct host *leader = host_leader(world);

    if (!world->knobs.has_restores || leader == NULL) {
        return false;
    }
    const struct membership *members = &leader->node->context.membership;
    for (uint32_t i = 0; i < members->members_count; i++) {
        const struct host *host = host_by_address(world, members->members[i].peer_address);
        if (host == NULL || !host->is_running || host->is_wiped) {
            return false;
        }
    }
    return true;
}

bool restorer_has_proved(struct world *world)
{
    struct restorer *restorer = &world->restorer;
    struct host *leader = host_leader(world);

    if (restorer->proof != NULL && restorer->proof->state == OP_DONE) {
        return true;
    }
    if (leader == NULL || restorer_is_busy(world) || world->now_us < restorer->retry_us) {
        return false;
    }
    restorer->retry_us = world->now_us + RETRY_US;
    if (restorer->backup.bytes == NULL) {
        take_backup(world, leader);
    } else {
        ask(world, leader);
        restorer->proof = restorer->op;
    }
    return false;
}
