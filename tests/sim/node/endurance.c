#include "sim/node/endurance.h"

#include <inttypes.h>

#include "base/min.h"

/* Bounds are in steps. A step is a quarter of an election timeout, plus the slowest sync and round trip. */
enum {
    POLLS_PER_STEP = 4,
    ELECTION_STEPS = 100,
    HANDOVER_STEPS = 12,        /* the votes and the first commit take 7 syncs and 3 round trips */
    HANDOVER_SYNC_MS_MAX = 500, /* the votes must fit in the time limit of a stop */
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

    HEAVY_SIZE = COMPACTION_SLICE_BYTES / 2,
    HEAVY_PER_SYNC = 5,
    HEAVY_WRITES = 400,
    HEAVY_SNAPSHOT_ENTRIES = 10,
    HEAVY_BACKLOG_SYNCS = 46, /* the log may hold the writes of this many syncs */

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

/* Whether the running followers whose syncs take `sync_us` are a majority of the voters. */
static bool has_majority_with(const struct host *leader, uint32_t sync_us)
{
    const struct world *world = leader->world;
    const struct node_context *context = &leader->node->context;
    uint32_t count = 0;

    for (uint32_t i = 0; i < world->hosts_count; i++) {
        const struct host *host = &world->hosts[i];
        const struct member *member =
            membership_by_name(&context->membership, host->options.node_id);
        count += host != leader && host->is_running && member != NULL && member->is_voter &&
                 host->hardware.sync_us == sync_us;
    }
    return count > context->view.config->voters_count / 2;
}

/* A leader with a slow disk may leave its role to a majority with fast ones. */
static bool may_yield(const struct host *leader)
{
    return leader->is_running && leader->hardware.sync_us > 0 && has_majority_with(leader, 0);
}

static bool has_equal_disks(const struct world *world)
{
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        if (world->hosts[i].hardware.sync_us != world->hardware.worst.sync_us) {
            return false;
        }
    }
    return true;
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

static const struct host *find_no_successor(struct phase *phase)
{
    const struct host *leader = host_leader(phase->world);
    const bool has_successor = leader != NULL && leader->term_seen > phase->term &&
                               leader->node->context.view.is_term_committed;

    return has_successor ? NULL : &phase->world->hosts[0];
}

/* A handover needs one election, unless the stopping leader's vote is needed or a fast node times out on slow ones.
 * If a sync outlasts the election timeout, the restarted leader may depose its successor before the first commit. */
static void stop_leader(struct phase *phase)
{
    struct world *world = phase->world;
    struct host *leader = host_leader(world);
    const uint32_t sync_us = leader->hardware.sync_us;

    phase->term = leader->term_seen;
    host_stop(leader);
    if (has_equal_disks(world) && has_majority_with(leader, sync_us) &&
        sync_us <= rk_min_u64(world->knobs.election_ms, HANDOVER_SYNC_MS_MAX) * MS) {
        await(phase, find_no_successor, HANDOVER_STEPS * phase->step_us, "O26",
              "sees no successor of the stopped leader");
    }
}

static void restart_leader(struct phase *phase)
{
    struct world *world = phase->world;

    world_tell(world, NULL, "-- the leader restarts --");
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        world->hosts[i].store_fails_at = 0; /* an idle disk may not have met its fault yet */
    }
    if (draw(phase, 2) == 0) {
        stop_leader(phase);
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

static void send_write(struct phase *phase, struct op *op, struct host *host, uint32_t size)
{
    static uint8_t zeros[RK_VALUE_SIZE_MAX];

    *op = (struct op){.kind = OP_LOAD, .client = CLIENTS_MAX, .target = "/v1/kv/" ENDURANCE_KEY};
    op->request = (struct http_request){
        .method = HTTP_PUT,
        .method_name = "PUT",
        .target = op->target,
        .body = {.data = zeros, .size = size},
    };
    phase->writes_total++;
    op_send(phase->world, op, host);
}

static void send_writes(struct phase *phase, struct host *host, uint32_t count, uint32_t size)
{
    /* Leave room for the leader's own proposals. */
    phase->writes_count = (uint32_t)rk_min_u64(count, phase->world->knobs.max_pending / 2);
    for (uint32_t i = 0; i < phase->writes_count; i++) {
        send_write(phase, &phase->writes[i], host, size);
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

static void check_logs(const struct phase *phase, uint32_t entries_max, const char *load)
{
    const struct host *host = phase->has_yielded ? NULL : find_log_above(phase, entries_max);

    if (host != NULL) {
        world_fail("O27", "the log of n%u exceeds %u entries under %s writes", host->number + 1,
                   entries_max, load);
    }
}

static void set_snapshot_interval(struct world *world, uint32_t entries)
{
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        world->hosts[i].options.snapshot_entries = entries;
        world->hosts[i].options.trailing_entries = TRAILING_ENTRIES;
    }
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
    const uint32_t writers = (uint32_t)rk_min_u64(WRITERS, world->knobs.max_pending / 2);
    const uint32_t interval = SNAPSHOT_ENTRIES * writers / WRITERS;
    const uint32_t entries_max = interval + TRAILING_ENTRIES + (BACKLOG_ROUNDS * writers);

    world_tell(world, NULL, "-- steady writes --");
    world->knobs.piece_size = UINT32_MAX;
    set_snapshot_interval(world, interval);
    for (uint32_t round = 0; round < ROUNDS && !phase->has_yielded; round++) {
        send_writes(phase, draw_member(phase), writers, SMALL_SIZE);
        elapse(phase, (ROUND_STEPS * phase->step_us) + link_us);
        await(phase, find_unanswered, WRITE_STEPS * phase->step_us, "O26", "still holds a write");
        if (round >= BACKLOG_ROUNDS) {
            check_logs(phase, entries_max, "steady");
        }
    }
    await(phase, find_lagging, WRITE_STEPS * phase->step_us, "O26", "lacks small writes");
}

/* Heavy writes cost much CPU time, so they run only where equally slow disks are the bottleneck. */
static bool suits_heavy_writes(const struct phase *phase)
{
    const struct world *world = phase->world;

    return has_equal_disks(world) && world->hardware.worst.sync_us >= phase->step_us / 2 &&
           world->hardware.worst.distance_us == 0 && phase->writes_count == WRITERS;
}

/* The log gains more than a minimal slice of compaction during each sync, and the disk has no pause to catch up in. */
static void write_heavily(struct phase *phase)
{
    struct world *world = phase->world;
    const uint32_t entries_max =
        HEAVY_SNAPSHOT_ENTRIES + TRAILING_ENTRIES + (HEAVY_BACKLOG_SYNCS * HEAVY_PER_SYNC);

    world_tell(world, NULL, "-- heavy writes --");
    set_snapshot_interval(world, HEAVY_SNAPSHOT_ENTRIES);
    for (uint32_t i = 0; i < HEAVY_WRITES && !phase->has_yielded; i++) {
        struct op *op = &phase->writes[i % WRITERS];
        if (op->claimed != OP_OPEN) {
            send_write(phase, op, phase->leader, HEAVY_SIZE);
        }
        elapse(phase, world->hardware.worst.sync_us / HEAVY_PER_SYNC);
        if (i >= HEAVY_WRITES / 2) {
            check_logs(phase, entries_max, "heavy");
        }
    }
    await(phase, find_lagging, WRITE_STEPS * phase->step_us, "O26", "lacks heavy writes");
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
    } else if (suits_heavy_writes(phase)) {
        write_heavily(phase);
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
