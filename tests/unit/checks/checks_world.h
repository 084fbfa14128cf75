/* checks_world.h -- check runners of up to three members that share one catalog, in virtual time. Probes
 * are fake: port N responds as world.targets[N] specifies. Check N is "cN", of instance "cN" at port N of
 * node "h". */
#ifndef RK_TESTS_UNIT_CHECKS_CHECKS_WORLD_H
#define RK_TESTS_UNIT_CHECKS_CHECKS_WORLD_H

#include "checks/runner.h"
#include "registry/check.h"
#include "support/registrations.h"
#include "support/run.h"

enum {
    MEMBERS_MAX = 3,
    TARGETS_MAX = 400,
    PROBES_MAX = 64,
    SECOND = 1000,
    MINUTE = 60 * SECOND,
    HOUR = 60 * MINUTE,
    CONFIRM_WAIT_MS = 25 * SECOND,
};

/* A zeroed target responds and passes. */
struct world_target {
    enum probe_connection connection;
    enum registry_status status;
    const char *output;
    uint64_t delay_ms; /* between accepting a connection and answering */
    uint32_t runs;
    uint32_t runners;   /* a bit for each member that has probed it */
    uint64_t probed_ms; /* this and the next two fields describe the last probe */
    uint64_t timeout_ms;
    char request[128]; /* "TARGET from ORIGIN on HOST" */
};

struct world_member {
    char name[4];
    struct runner *runner;
    bool is_unready;
    bool is_paused;
    bool is_cut_off; /* no target responds to this member */
    uint32_t turns;
    uint64_t due_ms;
    struct rk_buf report; /* the report in flight */
    uint32_t probes_count;
    struct world_probe {
        void *cookie;
        uint64_t ends_ms;
        struct probe_result result;
    } probes[PROBES_MAX];
};

extern struct world {
    uint64_t now_ms;
    raft_index index;
    raft_index restored_index;
    struct omap_heap heap;
    struct omap catalog;
    struct registry registry;
    struct sm_apps_root apps;
    const char *address;          /* address of the node "h" */
    const char *instance_address; /* of later registrations, or NULL */
    const char *host_check;       /* their value of the Meta key for the host check, or NULL */
    bool is_host;                 /* "h" gets a serfHealth */
    bool loses_reports;
    uint32_t entries;   /* reports that were committed */
    uint32_t criticals; /* critical results in those reports */
    uint32_t members_count;
    struct world_member members[MEMBERS_MAX];
    struct world_target targets[TARGETS_MAX];
} world;

/* Zeroed: a TCP check without an interval. */
struct world_check {
    enum registry_status status;
    uint64_t interval_ms;
    uint64_t timeout_ms;
    uint32_t successes;
    uint32_t warning;
    uint32_t critical;
    bool is_of_node;
    bool is_of_catalog; /* with the output "registered" */
    bool replaces_status;
    uint8_t tag; /* record field to set instead of TCP */
    struct rk_bytes text;
};

/* Frees the world after each test of `tcase`. */
void world_fixture_add(TCase *tcase);
void world_start(uint32_t members_count);
void world_run(uint64_t ms);
/* Runs until the target has had `count` more probes and their immediate results are reported. */
void world_run_probes(uint32_t number, uint32_t count);

void member_set_alive(uint32_t number, bool is_alive);
void member_restart(uint32_t number);
/* Records that the member cannot reach any of its check targets, as an older release would report it. */
void member_doubt_all(uint32_t number);
uint32_t doubts_count(void);

/* If `check` is NULL, registers only the instance. */
void world_register(uint32_t number, const struct world_check *check);
#define REGISTER(number, ...) world_register(number, &(struct world_check){__VA_ARGS__})
/* Registers checks 0 .. count - 1 and runs until they pass. */
void world_fill(uint32_t count, uint64_t interval_ms);
void world_deregister(uint32_t number);
void targets_set(uint32_t count, enum probe_connection connection);

/* Returns "STATUS: OUTPUT" of a check, valid until the next call. */
const char *shown(const char *id);
uint32_t count_with(enum registry_status status);

#endif
