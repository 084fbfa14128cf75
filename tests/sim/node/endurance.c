#include "sim/node/endurance.h"

#include <inttypes.h>

#include "base/min.h"

/* Bounds are in steps. A step is a quarter of an election timeout, plus the slowest sync and round trip. */
enum {
    POLLS_PER_STEP = 4,
    ELECTION_STEPS = 100,
    YIELDS_MAX = 2,
    WRITE_STEPS = 40,
    IDLE_STEPS = 100,
    SILENT_STEPS = 20,

    WRITERS = 32,
    ROUNDS = 64,
    ROUND_STEPS = 2,
    BACKLOG_ROUNDS = 24, /* the log may hold the writes of this many rounds */
    SNAPSHOT_ENTRIES = 200,
    TRAILING_ENTRIES = 20,
    SMALL_SIZE = 8,
    MESSAGE_SIZE = 512, /* a generous size of a small write between peers */

    LARGE_WRITERS = 12,
    LARGE_US = 8000 * MS, /* the time that all large values need on the thinnest link */
    LARGE_TRANSFERS = 4,  /* the bound, as a multiple of that time */
};

struct phase {
    struct world *world;
    uint64_t step_us;
    struct host *leader; /* NULL while leadership may change */
    raft_term term;
    bool has_yielded; /* the leader has rightly stepped down, so the stages begin again */
    struct op writes[WRITERS];
    uint32_t writes_count;
    uint32_t writes_total;
};

/* Returns NULL if the condition holds, and otherwise a host that violates it. */
typedef const struct host *condition(struct phase *phase);

static uint32_t draw(struct phase *phase, uint32_t bound)
{
    return tape_draw(&phase->world->tape, TAPE_FAULT, bound);
}

static bool is_member(const struct host *leader, const struct host *host)
{
    return host->is_running &&
           membership_by_name(&leader->node->context.membership, host->options.node_id) != NULL;
}

/* A leader with a slow disk may leave its role to a majority with fast ones. */
static bool may_yield(const struct host *leader)
{
    const struct world *world = leader->world;
    uint32_t fast = 0;

    if (!leader->is_running || leader->hardware.sync_us == 0) {
        return false;
    }
    const struct node_context *context = &leader->node->context;
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        const struct host *host = &world->hosts[i];
        const struct member *member =
            membership_by_name(&context->membership, host->options.node_id);
        fast +=
            host->is_running && member != NULL && member->is_voter && host->hardware.sync_us == 0;
    }
    return fast > context->view.config->voters_count / 2;
}

static void elapse(struct phase *phase, uint64_t duration_us)
{
    const struct host *leader = phase->leader;

    run_until(phase->world, phase->world->now_us + duration_us);
    if (leader == NULL) {
        faults_mend(phase->world);
    } else if (!host_is_leader(leader) || leader->term_seen != phase->term) {
        if (!may_yield(leader)) {
            world_fail("O26", "n%u loses its leadership without a fault", leader->number + 1);
        }
        phase->has_yielded = true;
    }
}

static void await(struct phase *phase, condition *find, uint64_t bound_us, const char *oracle,
                  const char *what)
{
    const uint64_t until_us = phase->world->now_us + bound_us;

    while (!phase->has_yielded) {
        const struct host *host = find(phase);
        if (host == NULL) {
            return;
        }
        if (phase->world->now_us >= until_us) {
            world_fail(oracle, "n%u %s after %" PRIu64 " ms", host->number + 1, what,
                       bound_us / MS);
        }
        elapse(phase, phase->step_us / POLLS_PER_STEP);
    }
}

/* -- elections -- */

static const struct host *find_lagging(struct phase *phase)
{
    struct world *world = phase->world;
    const struct host *leader = host_leader(world);

    if (leader == NULL || world->ops_open > 0 || !leader->node->context.view.is_term_committed) {
        return &world->hosts[0];
    }
    const struct node_context *leading = &leader->node->context;
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        const struct host *host = &world->hosts[i];
        if (is_member(leader, host) &&
            (atomic_load(&host->node->stop_by_ms) != 0 ||
             host->node->context.view.leader != leading->id ||
             host->durable.last != leading->view.last.index ||
             host->node->context.last_applied != leading->view.last.index)) {
            return host;
        }
    }
    return NULL;
}

static void restart_leader(struct phase *phase)
{
    struct world *world = phase->world;

    world_tell(world, NULL, "-- the leader restarts --");
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        world->hosts[i].store_fails_at = 0; /* an idle disk may not have met its fault yet */
    }
    if (draw(phase, 2) == 0) {
        host_stop(host_leader(world));
    } else {
        host_crash(host_leader(world), "killed");
    }
}

static void await_leader(struct phase *phase)
{
    phase->leader = NULL;
    phase->has_yielded = false;
    await(phase, find_lagging, ELECTION_STEPS * phase->step_us, "O26", "follows no new leader");
    phase->leader = host_leader(phase->world);
    phase->term = phase->leader->term_seen;
    phase->writes_total = 0;
    phase->world->loads_committed = 0;
}

/* -- writes -- */

static struct host *draw_member(struct phase *phase)
{
    struct host *host = &phase->world->hosts[draw(phase, phase->world->hosts_count)];

    return is_member(phase->leader, host) ? host : phase->leader;
}

/* The large writes are a backlog of several seconds, so they may be refused, or time out at a follower. */
static const struct host *find_unanswered(struct phase *phase)
{
    const struct host *found = NULL;

    for (uint32_t i = 0; i < phase->writes_count; i++) {
        struct op *op = &phase->writes[i];
        if (op->claimed != OP_OPEN && op->claimed != OP_DONE &&
            op->request.body.size == SMALL_SIZE) {
            world_fail("O26", "n%u fails a small write with status %u", op->host->number + 1,
                       op->http_status);
        }
        if (op->claimed == OP_NOT_DONE) {
            op->claimed = OP_OPEN;
            op_send(phase->world, op, op->host);
        }
        found = op->claimed == OP_OPEN ? op->host : found;
    }
    return found;
}

static void send_writes(struct phase *phase, struct host *host, uint32_t count, uint32_t size)
{
    static uint8_t zeros[RK_VALUE_SIZE_MAX];

    /* Leave room for the leader's own proposals. */
    phase->writes_count = (uint32_t)rk_min_u64(count, phase->world->knobs.max_pending / 2);
    phase->writes_total += phase->writes_count;
    for (uint32_t i = 0; i < phase->writes_count; i++) {
        struct op *op = &phase->writes[i];
        *op =
            (struct op){.kind = OP_LOAD, .client = CLIENTS_MAX, .target = "/v1/kv/" ENDURANCE_KEY};
        op->request = (struct http_request){
            .method = HTTP_PUT,
            .method_name = "PUT",
            .target = op->target,
            .body = {.data = zeros, .size = size},
        };
        op_send(phase->world, op, host);
    }
}

static const struct host *find_log_above(const struct phase *phase, uint64_t entries_max)
{
    for (uint32_t i = 0; i < phase->world->hosts_count; i++) {
        const struct host *host = &phase->world->hosts[i];
        if (is_member(phase->leader, host) &&
            host->store->bounds.last.index - host->store->bounds.base.index > entries_max) {
            return host;
        }
    }
    return NULL;
}

/* A node takes no snapshot for a while after its disk was full. */
static const struct host *find_postponing(struct phase *phase)
{
    for (uint32_t i = 0; i < phase->world->hosts_count; i++) {
        const struct host *host = &phase->world->hosts[i];
        if (host->is_running && host->node->snaps.create.retry_ms > host_clock_us(host) / MS) {
            return host;
        }
    }
    return NULL;
}

/* The rounds are paced for the slowest member, because a leader rightly keeps the entries that a follower lacks. */
static void write_steadily(struct phase *phase)
{
    struct world *world = phase->world;
    const uint64_t link_us = (uint64_t)WRITERS * MESSAGE_SIZE * world->hardware.worst.byte_us;
    const uint32_t entries_max = SNAPSHOT_ENTRIES + TRAILING_ENTRIES + (BACKLOG_ROUNDS * WRITERS);

    world_tell(world, NULL, "-- steady writes --");
    world->knobs.piece_size = UINT32_MAX;
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        world->hosts[i].options.snapshot_entries = SNAPSHOT_ENTRIES;
        world->hosts[i].options.trailing_entries = TRAILING_ENTRIES;
    }
    for (uint32_t round = 0; round < ROUNDS || phase->writes_total <= SNAPSHOT_ENTRIES; round++) {
        send_writes(phase, draw_member(phase), WRITERS, SMALL_SIZE);
        elapse(phase, (ROUND_STEPS * phase->step_us) + link_us);
        await(phase, find_unanswered, WRITE_STEPS * phase->step_us, "O26", "still holds a write");
        if (phase->has_yielded) {
            return;
        }
        const struct host *host = find_log_above(phase, entries_max);
        if (round >= BACKLOG_ROUNDS && host != NULL) {
            world_fail("O27", "the log of n%u exceeds %u entries under steady writes",
                       host->number + 1, entries_max);
        }
    }
    await(phase, find_lagging, WRITE_STEPS * phase->step_us, "O26", "lacks small writes");
}

static void write_large_values(struct phase *phase)
{
    const uint32_t size = LARGE_US / phase->world->hardware.worst.byte_us / LARGE_WRITERS;
    const uint64_t bound_us =
        ((uint64_t)LARGE_TRANSFERS * LARGE_US) + (WRITE_STEPS * phase->step_us);

    world_tell(phase->world, NULL, "-- writes of %u bytes --", size);
    send_writes(phase, draw_member(phase), LARGE_WRITERS, size);
    await(phase, find_unanswered, bound_us, "O26", "still holds a large write");
    await(phase, find_lagging, bound_us, "O26", "lacks large writes");
    if (!phase->has_yielded && phase->world->loads_committed != phase->writes_total) {
        world_fail("O26", "%u of %u writes are committed", phase->world->loads_committed,
                   phase->writes_total);
    }
}

/* -- idling -- */

static const struct host *find_uncompacted(struct phase *phase)
{
    return find_log_above(phase, SNAPSHOT_ENTRIES + TRAILING_ENTRIES);
}

static const struct host *find_syncing(struct phase *phase)
{
    const struct world *world = phase->world;

    for (uint32_t i = 0; i < world->hosts_count; i++) {
        if (world->hosts[i].synced_us + (SILENT_STEPS * phase->step_us) > world->now_us) {
            return &world->hosts[i];
        }
    }
    return NULL;
}

static void play_stages(struct phase *phase)
{
    await_leader(phase);
    await(phase, find_postponing, (uint64_t)2 * SNAPSHOT_CREATE_RETRY_MS * MS, "O27",
          "still postpones snapshots");
    write_steadily(phase);
    if (!phase->has_yielded && phase->world->hardware.worst.byte_us > 0) {
        write_large_values(phase);
    }
    world_tell(phase->world, NULL, "-- no more writes --");
    await(phase, find_uncompacted, IDLE_STEPS * phase->step_us, "O27", "has not compacted its log");
    await(phase, find_syncing, IDLE_STEPS * phase->step_us, "O27", "still syncs");
}

void endurance_play(struct world *world)
{
    struct phase phase = {
        .world = world,
        .step_us = ((uint64_t)world->knobs.election_ms * MS / 4) + hardware_step_us(world),
    };

    restart_leader(&phase);
    for (uint32_t yields = 0; yields <= YIELDS_MAX; yields++) {
        play_stages(&phase);
        if (!phase.has_yielded) {
            return;
        }
    }
    world_fail("O26", "leadership keeps passing to members with slow disks");
}
