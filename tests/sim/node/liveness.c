#include "sim/node/liveness.h"

#include "base/assert.h"

/* Time advances in ticks. In each one, every member gets a request. */
enum {
    TICKS_PER_TIMEOUT = 4,
    RECOVERY_TICKS = 50, /* for each faulty voter; 5 s with the default election timeout */
    UNREADY_TICKS = 24,  /* how long a node may be ready without serving a read */
    STEADY_TICKS = 16,   /* service without a failure for this long ends the phase */
    PHASE_TICKS_MAX = 2 * RECOVERY_TICKS + UNREADY_TICKS + STEADY_TICKS,
    REQUEST_STEPS = 20, /* a request may take this many mean network and disk delays */
};

enum fault {
    FAULT_NONE,
    FAULT_DEAD,
    FAULT_FROZEN,
    FAULT_UNPLUGGED,
    FAULT_DEAF,
    FAULT_MUTE,
    FAULT_PORT_REFUSES,
    FAULT_PORT_DROPS,
    FAULT_LARGE_LOST,
    FAULT_DISK_STUCK,
    FAULT_LEADER_REFUSES, /* this and the next affect only a follower's link to the leader */
    FAULT_LEADER_CUT,
    FAULTS,
};

static const char *const fault_names[FAULTS] = {
    [FAULT_NONE] = "healthy",
    [FAULT_DEAD] = "dead",
    [FAULT_FROZEN] = "frozen",
    [FAULT_UNPLUGGED] = "unplugged",
    [FAULT_DEAF] = "receiving nothing",
    [FAULT_MUTE] = "sending nothing",
    [FAULT_PORT_REFUSES] = "refusing peer connections",
    [FAULT_PORT_DROPS] = "dropping peer requests",
    [FAULT_LARGE_LOST] = "losing large messages",
    [FAULT_DISK_STUCK] = "stuck on its disk",
    [FAULT_LEADER_REFUSES] = "refused by the leader",
    [FAULT_LEADER_CUT] = "cut off from the leader",
};

struct subject {
    bool is_member;
    bool is_voter;
    enum fault fault;
    raft_term leader_term;    /* of the healthy leader that it knows; 0: it knows none */
    uint64_t leader_since_us; /* when leader_term last changed */
    uint32_t unproven_ticks;  /* for which it has been ready without serving a read */
    const struct op *requests[PHASE_TICKS_MAX]; /* by tick; NULL once the outcome was seen */
};

struct phase {
    struct world *world;
    struct subject subjects[HOSTS_MAX];
    uint32_t tick;
    uint32_t failed_tick; /* of the healthy majority's latest failure */
    uint32_t bound_tick;
    uint64_t tick_us;
    uint64_t request_us; /* the longest time that a request takes without a fault */
    char faults_text[PATH_SIZE];
};

static bool is_healthy_voter(const struct subject *subject)
{
    return subject->is_voter && subject->fault == FAULT_NONE;
}

static uint32_t draw(struct phase *phase, uint32_t bound)
{
    return tape_draw(&phase->world->tape, TAPE_FAULT, bound);
}

/* -- faults -- */

/* Returns how many of the running voters a majority can do without. One that was told to stop is about to leave. */
static uint32_t find_members(struct phase *phase)
{
    struct world *world = phase->world;
    const struct node_context *leader = &host_leader(world)->node->context;
    const uint32_t majority = leader->view.config->voters_count / 2 + 1;
    uint32_t voters = 0;

    for (uint32_t i = 0; i < world->hosts_count; i++) {
        const struct host *host = &world->hosts[i];
        const struct member *member =
            membership_by_name(&leader->membership, host->options.node_id);
        if (member != NULL && host->is_running && atomic_load(&host->node->stop_by_ms) == 0) {
            phase->subjects[i] =
                (struct subject){.is_member = true, .is_voter = !member->is_learner};
            voters += !member->is_learner;
        }
    }
    return voters > majority && !leader->membership.is_joint ? voters - majority : 0;
}

static void inject(struct world *world, struct host *host, enum fault fault, uint32_t leader)
{
    const uint32_t victim = host->number;

    for (uint32_t i = 0; i < world->hosts_count; i++) {
        const bool is_cut = fault == FAULT_UNPLUGGED || (fault == FAULT_LEADER_CUT && i == leader);
        world->is_cut[i][victim] |= is_cut || fault == FAULT_DEAF;
        world->is_cut[victim][i] |= is_cut || fault == FAULT_MUTE;
        world->is_firewalled[i][victim] |= fault == FAULT_PORT_REFUSES;
    }
    world->is_firewalled[victim][leader] |= fault == FAULT_LEADER_REFUSES;
    host->drops_requests = fault == FAULT_PORT_DROPS;
    host->loses_large = fault == FAULT_LARGE_LOST;
    host->is_disk_stuck = fault == FAULT_DISK_STUCK;
    if (fault == FAULT_DEAD) {
        host_crash(host, "killed");
    }
}

static void inject_faults(struct phase *phase, uint32_t count, uint32_t leader)
{
    struct world *world = phase->world;
    size_t size = 0;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t victim = draw(phase, 2) == 0 ? leader : draw(phase, world->hosts_count);
        while (!is_healthy_voter(&phase->subjects[victim])) {
            victim = (victim + 1) % world->hosts_count;
        }
        /* If one link of a leader fails, it rightly stays, with a majority other than the chosen one. */
        const uint32_t kinds = count == 1 && victim != leader ? FAULTS : FAULT_LEADER_REFUSES;
        const enum fault fault = 1 + draw(phase, kinds - 1);
        phase->subjects[victim].fault = fault;
        inject(world, &world->hosts[victim], fault, leader);
        world->counts->lasting_leader_faults += victim == leader;
        world->counts->lasting_follower_faults += victim != leader;
        size += (size_t)snprintf(phase->faults_text + size, sizeof(phase->faults_text) - size,
                                 "%s%s n%u is %s", i > 0 ? " and " : "",
                                 victim == leader ? "leader" : "follower", victim + 1,
                                 fault_names[fault]);
    }
    phase->bound_tick = count * RECOVERY_TICKS;
    world_tell(world, NULL, "-- from now on, %s --", phase->faults_text);
}

/* -- invariants -- */

static void record_failure(struct phase *phase, const struct host *host, uint32_t tick,
                           const char *what)
{
    if (!is_healthy_voter(&phase->subjects[host->number])) {
        return;
    }
    if (tick >= phase->bound_tick) {
        world_fail("O25", "n%u of the healthy majority %s after %u ms; %s", host->number + 1, what,
                   (unsigned)(tick * phase->tick_us / MS), phase->faults_text);
    }
    phase->failed_tick = tick > phase->failed_tick ? tick : phase->failed_tick;
}

static void observe_leader(struct phase *phase, const struct host *host)
{
    struct subject *subject = &phase->subjects[host->number];
    const struct host *leader = host_leader(phase->world);
    const bool is_known = leader != NULL && is_healthy_voter(&phase->subjects[leader->number]) &&
                          host->node->context.view.leader == leader->node->context.id;
    const raft_term term = is_known ? host->node->context.view.hard_state.term : 0;

    if (term != subject->leader_term) {
        subject->leader_term = term;
        subject->leader_since_us = phase->world->now_us;
    }
}

static void check_waiting(struct phase *phase, const struct op *op, uint32_t tick)
{
    const struct subject *subject = &phase->subjects[op->host->number];
    const uint64_t now_us = phase->world->now_us;

    if (now_us - op->since_us <= phase->request_us) {
        return;
    }
    if (is_healthy_voter(subject) && subject->leader_term != 0 &&
        now_us - subject->leader_since_us > phase->request_us) {
        world_fail("O25",
                   "%s %u still waits at n%u, which has known a healthy leader for %u ms; %s",
                   op->request.method_name, op->number, op->host->number + 1,
                   (unsigned)((now_us - subject->leader_since_us) / MS), phase->faults_text);
    }
    record_failure(phase, op->host, tick, "delays requests");
}

static void check_requests(struct phase *phase, const struct host *host)
{
    struct subject *subject = &phase->subjects[host->number];

    for (uint32_t tick = 0; tick < phase->tick; tick++) {
        const struct op *op = subject->requests[tick];
        if (op == NULL) {
            continue;
        }
        if (op->state == OP_OPEN) {
            check_waiting(phase, op, tick);
            continue;
        }
        subject->requests[tick] = NULL;
        if (op->state != OP_DONE) {
            record_failure(phase, host, tick, "fails requests");
        } else if (op_is_read(op)) {
            subject->unproven_ticks = 0;
        }
    }
}

static void check_readiness(struct phase *phase, struct host *host)
{
    struct subject *subject = &phase->subjects[host->number];
    struct node_view view;
    const struct place before = host_enter(host);

    node_view_copy(host->node, &view); /* as /readyz does */
    host_leave(before);
    subject->unproven_ticks = view.is_ready ? subject->unproven_ticks + 1 : 0;
    if (!view.is_ready) {
        world_tell(phase->world, host, "is not ready: %s", view.not_ready_reason);
        record_failure(phase, host, phase->tick, "is not ready");
    } else if (subject->unproven_ticks > UNREADY_TICKS) {
        world_fail("O25", "n%u stays ready, but has served no read for %u ms; %s", host->number + 1,
                   (unsigned)(UNREADY_TICKS * phase->tick_us / MS), phase->faults_text);
    }
}

/* -- the phase -- */

/* Reads alternate with writes, of which every other one has an idempotency key. */
static void send_request(struct phase *phase, struct host *host)
{
    const uint32_t turn = phase->tick + host->number;
    struct op *op = op_new(phase->world, turn % 2 == 0 ? OP_GET : OP_PUT);

    RK_ASSERT(op != NULL);
    op->has_token = turn % 4 == 1;
    phase->subjects[host->number].requests[phase->tick] = op;
    client_probe(phase->world, op, host);
}

static void play_tick(struct phase *phase)
{
    struct world *world = phase->world;

    for (uint32_t i = 0; i < world->hosts_count; i++) {
        struct host *host = &world->hosts[i];
        if (phase->subjects[i].fault == FAULT_FROZEN) {
            host->paused_until_us = world->now_us + 2 * phase->tick_us;
        } else if (phase->subjects[i].is_member && host->is_running) {
            observe_leader(phase, host);
            check_requests(phase, host);
            check_readiness(phase, host);
            send_request(phase, host);
        }
    }
    /* The faults begin while the first requests are in flight. */
    run_until(world, world->now_us + (phase->tick > 0 ? phase->tick_us
                                                      : draw(phase, 4 * world->knobs.delay_us)));
    phase->tick++;
}

static bool has_verdict(const struct phase *phase)
{
    for (uint32_t i = 0; i < phase->world->hosts_count; i++) {
        if (phase->subjects[i].unproven_ticks > TICKS_PER_TIMEOUT) {
            return false;
        }
    }
    return phase->tick > phase->failed_tick + STEADY_TICKS;
}

void liveness_play(struct world *world)
{
    const struct knobs *knobs = &world->knobs;
    const uint64_t timeout_us = (uint64_t)knobs->election_ms * MS;
    const uint64_t step_us = knobs->delay_us + knobs->disk_us + knobs->turn_us;
    struct phase phase = {.world = world,
                          .bound_tick = RECOVERY_TICKS,
                          .tick_us = timeout_us / TICKS_PER_TIMEOUT,
                          .request_us = timeout_us / 2 + REQUEST_STEPS * step_us};
    const uint32_t spare = find_members(&phase);
    const uint32_t leader = host_leader(world)->number;

    if (spare == 0 || world->ops_count + PHASE_TICKS_MAX * world->hosts_count > OPS_MAX) {
        return;
    }
    play_tick(&phase);
    inject_faults(&phase, spare > 1 ? 1 + draw(&phase, 2) : 1, leader);
    while (phase.tick < PHASE_TICKS_MAX && !has_verdict(&phase)) {
        play_tick(&phase);
    }
}
