/* restorer.c -- a client that takes one backup and restores it, possibly repeatedly and at any node, while
 * other clients keep running. After the faults stop, a restore must eventually succeed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/backup_file.h"
#include "base/assert.h"
#include "sim/node/apps/apps.h"
#include "sim/node/oracles.h"

enum {
    LOOK_US = 200 * MS,
    RETRY_US = 500 * MS,
    ASKED_PER_MILLION = 50000,
    BACKUP_SIZE_MAX = 1 << 20
};

/* -- taking a backup -- */

/* True if `root` is the latest committed state, which the oracles model. A state with an expired but still
 * stored lock delay is excluded, because a restore would briefly revive the delay. */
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
        if (world->apps != NULL) {
            sim_apps_backup_taken(world);
        }
    }
    root_release(host->board, GATEWAY_SLOTS_PER_LOOP);
    host_leave(before);
}

/* -- restoring -- */

static void ask(struct world *world, struct host *host)
{
    struct restorer *restorer = &world->restorer;
    struct op *op = op_new(world, OP_RESTORE);

    if (op == NULL) {
        return;
    }
    (void)snprintf(op->target, sizeof(op->target), "/v1/snapshot?undo=false");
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

/* Records the outcome. oracles_restore.c verifies that a "not done" restore never completes. */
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

/* -- scheduling -- */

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
        world_at(world, (uint64_t)(1000 + world->knobs.backup_delay_ms) * MS, on_look, NULL, NULL,
                 0);
    }
}

void restorer_close(struct world *world)
{
    free(world->restorer.backup.bytes);
    for (raft_index i = 1; i <= world->committed_last; i++) {
        free(world->committed[i].restored);
    }
}

/* Writes are rejected during a restore, and until the leader times out an abandoned one. */
bool restorer_is_busy(const struct world *world)
{
    const struct host *leader = host_leader((struct world *)(uintptr_t)world);
    const struct op *op = world->restorer.op;

    return (op != NULL && op->state == OP_OPEN) ||
           (leader != NULL &&
            restore_gate_is_closed(&leader->node->proposals.restore_gate, &leader->node->context));
}

/* -- liveness check -- */

/* A restore needs all members to be running, since each must confirm that it can read the entries. */
bool restorer_may_prove(struct world *world)
{
    const struct host *leader = host_leader(world);

    if (!world->knobs.has_restores || leader == NULL) {
        return false;
    }
    const struct membership *members = &leader->node->context.membership;
    for (uint32_t i = 0; i < members->members_count; i++) {
        const struct host *host = host_at_address(world, members->members[i].peer_address);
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
