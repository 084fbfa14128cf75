/* world.h -- the state and the modules of the rollout simulator. See docs/internals/simulators.md.
 *
 * cluster.c runs the real state machine, merge and planner for one app. Everything else is a model, and sees only what the
 * API shows. oracles.c lists the conditions under which the guarantees hold. */
#ifndef RK_TESTS_SIM_ROLLOUTS_WORLD_H
#define RK_TESTS_SIM_ROLLOUTS_WORLD_H

#include "rollouts/traffic_meter.h"
#include "sim/rollouts/counts.h"
#include "sim/tape.h"
#include "statemachine/apps/rollout.h"

enum {
    TICK_MS = 500,
    HEARTBEAT_MS = 1500,
    TTL_MS = 3000,
    COMMIT_MS_MAX = 1500, /* from a leader's decision to its application */
    DETECTION_MS = TTL_MS + COMMIT_MS_MAX + TICK_MS,
    STOP_MS_MAX = 2000,
    START_MS_MAX = 5000,

    SETTINGS = 5,
    UNRELATED_SETTING = SETTINGS - 1, /* is written only after the faults */
    FLEET_MAX = 50,
    INSTANCES_MAX = 400, /* including the retired ones */
    VALUES_MAX = 4096,
    VERSIONS_MAX = 4096,
};

/* -- settings.c -- */

/* What a value does to a program. The last one in this order prevails in a document. */
enum effect {
    EFFECT_NONE,
    EFFECT_SLOW_START,
    EFFECT_LATE_HANG,
    EFFECT_LATE_CRASH,
    EFFECT_LATE_KILL, /* also kills `app run`, as a memory limit does */
    EFFECT_HANG,
    EFFECT_EXIT,    /* a running program refuses to reload it, and stays healthy */
    EFFECT_INVALID, /* fails --validate */
    EFFECTS,
};

/* What a value does to the other programs, while the database is small. The last one prevails. */
enum sharing {
    SHARING_FAIR,
    SHARING_OVERLOADS,         /* the requests of all instances fail, but their checks pass */
    SHARING_TAKES_CONNECTIONS, /* the checks of all other instances fail */
};

/* A value is an index of world.values, and belongs to one setting. */
struct value {
    enum effect effect;
    uint32_t partner; /* the program exits unless the document also has this value; 0: none */
    bool fails_requests;
    enum sharing sharing;
};

struct document {
    uint32_t values[SETTINGS];
};

uint32_t value_new(enum effect effect);
bool document_has(const struct document *document, uint32_t value);
bool documents_are_equal(const struct document *a, const struct document *b);
enum effect document_effect(const struct document *document);
enum sharing document_sharing(const struct document *document);
bool document_works(const struct document *document);
struct document document_from_json(struct rk_bytes json);
const char *document_json(const struct document *document); /* valid until the next call */
const char *effect_text(enum effect effect);

/* -- the world. A version is an index of world.versions, which unlike its number is unique across restores. 0 is none. -- */

enum phase {
    PHASE_RETIRED,
    PHASE_ABSENT, /* the supervisor starts `app run` at due_ms */
    PHASE_DOWN,   /* `app run` starts the program at due_ms */
    PHASE_STOPPING,
    PHASE_STARTING,
    PHASE_UP, /* a late effect strikes at due_ms */
    PHASE_HUNG,
};

struct report {
    uint32_t applied;
    uint32_t rejected;
    enum sm_app_reason reason;
};

struct offer {
    uint32_t version;
    bool is_stable;
    bool is_candidate;
    bool has_turn; /* the response has the header X-Raftkv-App-Turn */
    bool must_wait;
};

/* The memory of one `app run` process. */
struct wrapper {
    struct offer offer;
    raft_index read_index;
    uint32_t accepted; /* waits for the restart */
    uint32_t fallback;
    uint32_t exited; /* the last version that was rejected for an exit; it is never reloaded */
    bool runs_candidate;
    struct report report;
    bool is_report_due;
    bool was_passing;
    /* The candidate that it has left for want of a leader, until it has told one. */
    uint32_t reverted;
    uint32_t exits_count;
    uint64_t retry_ms; /* of a stable version that it has rejected */
};

struct instance {
    uint32_t index;
    char name[16];
    enum phase phase;
    uint64_t due_ms;
    uint32_t started; /* the version that the program started with */
    uint32_t loaded;  /* the version that the program really uses */
    enum effect effect;
    uint64_t started_ms;
    uint64_t sick_until_ms;
    bool is_starved;  /* another program has all connections of the database */
    uint64_t live_ms; /* the start of `app run`, or the last success of the liveness probe */
    uint64_t heartbeat_ms;
    bool may_be_listed;
    uint32_t cached;
    struct wrapper wrapper;
};

/* What `raftkv app status` shows. */
struct status {
    uint32_t stable;
    uint32_t candidate;
    enum sm_rollout_state state;
    enum sm_rollout_reason reason;
    uint32_t step;
    uint32_t chosen_count;
    bool is_stalled;
    bool has_stepped_back;
};

/* The parameters of a run. */
struct knobs {
    struct sm_app_policy policy;
    uint32_t fleet_count;
    uint32_t start_ms;
    uint32_t stop_ms;
    uint32_t late_ms;     /* from readiness to a late effect */
    uint32_t liveness_ms; /* 0: no liveness probe */
    bool reloads;
    bool has_cache;
    bool deregisters_itself;
    bool keeps_names; /* a stopped instance returns under its name, and is not replaced */
    bool has_slow_log;
};

enum guarantee { AVAILABILITY, EXPOSURE, HOLDING_BACK, EVIDENCE, PROGRESS, GUARANTEES };

struct world {
    struct tape *tape;
    bool is_traced;
    uint64_t now_ms;
    uint64_t killed_ms; /* when an instance was last killed */
    /* When the leader last chose an instance whose death it could not know yet. */
    uint64_t chose_dead_ms;
    struct knobs knobs;
    bool has_policy;
    bool is_frozen;
    bool is_leaderless; /* no request reaches the cluster */
    bool is_database_small;
    bool is_starvation_fatal; /* a program without a connection dies unreported, and cannot start */
    const struct instance *database_holder;
    bool are_requests_failing;
    struct status status;
    struct document keys;
    struct value values[VALUES_MAX];
    uint32_t values_count;
    struct document versions[VERSIONS_MAX];
    uint32_t versions_count;
    struct instance instances[INSTANCES_MAX];
    uint32_t instances_count;
    uint64_t counts[COUNTS];
    char violations[GUARANTEES][160]; /* the first of each guarantee */
};
extern struct world world;

static inline bool instance_is_alive(const struct instance *instance)
{
    return instance->phase >= PHASE_DOWN;
}

static inline bool instance_serves(const struct instance *instance)
{
    return instance->phase == PHASE_UP && instance->sick_until_ms == 0 && !instance->is_starved;
}

/* The longest time that a step with one instance needs for its verdict. */
static inline uint64_t round_ms(void)
{
    return world.knobs.policy.ready_timeout_ms + world.knobs.policy.bake_ms;
}

/* -- world.c -- */

void world_begin(struct tape *tape, bool is_traced);
uint32_t draw(enum tape_lane lane, uint32_t bound);
bool one_in(enum tape_lane lane, uint32_t count);
/* Whether this step or a later one is a pause. */
bool has_pause_from(uint32_t step);
void trace(const char *format, ...) __attribute__((format(printf, 1, 2)));
void violation(enum guarantee guarantee, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* -- run.c -- */

/* Leaves its results in `world`. */
void run(struct tape *tape, bool is_traced);
void run_tick(void);
/* Lets time pass with an operator who answers pauses and stalls. A timeout is a violation. */
bool run_await(bool (*is_reached)(void), enum guarantee guarantee, const char *goal);

/* -- incidents.c -- */

void incident_play(void);

/* -- database.c -- */

void database_tick(void);

/* -- cluster.c -- */

void cluster_open(void);
void cluster_close(void);
void cluster_tick(void);
raft_index cluster_index(void);
const struct sm_root *cluster_root(void); /* valid until the next command */
struct sm_app cluster_app(void);
bool cluster_apply(struct sm_command command);
struct rk_uuid cluster_version_id(uint32_t version);
uint32_t cluster_version(uint64_t number);
void cluster_define(bool has_policy);
void cluster_write(struct document keys);
bool cluster_control(enum sm_app_action action, uint64_t number, bool is_hurried);
void cluster_freeze(bool is_frozen);
/* Writes the value, and makes it stable at once. */
void cluster_hotfix(uint32_t setting, uint32_t value);
void cluster_count(const struct traffic_sample *sample);
void cluster_elect(void);
void cluster_blind(void);
void cluster_reload(void);
void cluster_back_up(void);
void cluster_restore(void);

/* -- catalog.c -- */

/* Registers the instance unless it is listed, and returns whether it did. */
bool catalog_register(struct instance *instance);
void catalog_deregister(const struct instance *instance);
void catalog_update(struct instance *instance, bool is_passing);
void catalog_report(const struct instance *instance);
/* Sends the heartbeat that reports a revert. */
void catalog_revert(const struct instance *instance);
uint64_t catalog_revert_after_ms(const struct instance *instance);
struct offer catalog_offer(const struct instance *instance);
void catalog_expire(struct instance *instance);

/* -- program.c -- */

void program_boot(struct instance *instance);
void program_tick(struct instance *instance);
void program_exit(struct instance *instance);
void program_revert(struct instance *instance);
void program_hang(struct instance *instance);

/* -- supervisor.c -- */

void supervisor_open(void);
void supervisor_tick(void);
void supervisor_stop(struct instance *instance, bool is_orderly);
void supervisor_scale(uint32_t count);
void supervisor_redeploy(void);
bool supervisor_is_deploying(void);
uint32_t supervisor_fleet_count(void);

/* -- traffic.c -- */

void traffic_open(void);
bool traffic_is_sent(void);
void traffic_tick(void);
uint32_t traffic_value_new(void); /* one that no health check objects to */
bool traffic_fails_with(const struct document *document);
void traffic_on_pass(const struct status *before);
void traffic_on_failure(uint32_t version);

/* -- events.c -- */

void events_open(void);
void events_tick(void);
void events_write(uint32_t setting, enum effect effect);
/* The value stops working, and the programs that use it exit. */
void events_revoke(uint32_t value, enum effect effect);

/* -- oracles.c -- */

void oracles_open(void);
void oracles_tick(void);
/* These precede the change of the instance. */
void oracles_on_switch(const struct instance *instance, uint32_t version);
void oracles_on_trouble(const struct instance *instance);
void oracles_on_stop(const struct instance *instance, bool is_orderly);
/* These follow the change of the instance or of world.status. */
void oracles_on_accept(const struct instance *instance, uint32_t version);
void oracles_on_load(const struct instance *instance);
void oracles_on_write(const struct document *before);
void oracles_on_merge(const struct status *before, const struct document *keys);
void oracles_on_plan(const struct status *before);
void oracles_on_control(const struct status *before, enum sm_app_action action, bool is_hurried);
void oracles_on_freeze(void);
void oracles_on_hotfix(const struct status *before, uint32_t setting, uint32_t value);
void oracles_on_backup(void);
void oracles_on_restore(void);

#endif
