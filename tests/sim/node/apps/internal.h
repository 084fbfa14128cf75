/* internal.h -- the state of the app workload and its oracles. */
#ifndef RK_TESTS_SIM_NODE_APPS_INTERNAL_H
#define RK_TESTS_SIM_NODE_APPS_INTERNAL_H

#include "sim/node/apps/apps.h"
#include "statemachine/apps/apps.h"

enum {
    APPS_COUNT = 3,
    PLAIN_APP = 0, /* never has a policy, and is never rolled back */
    INSTANCES_MAX = 8,
    CHECKS_MAX = 2,
    VERSIONS_MAX = 4096,
};

/* What a program does with a version. It is the setting "effect" of the document. */
enum effect {
    EFFECT_NONE,
    EFFECT_REJECTED,
    EFFECT_NEVER_HEALTHY,
    EFFECT_FAILS_LATER,
    EFFECT_FALLS_SILENT,
    EFFECT_FAILS_ON_SOME, /* never healthy on every third instance */
    EFFECTS_COUNT
};

struct known_version {
    const struct app *app;
    struct rk_uuid id;
    uint64_t number;
    uint64_t content; /* hash of the document */
    enum effect effect;
};

struct instance {
    struct app *app;
    uint32_t number;
    char name[8]; /* its catalog node and its service ID */
    uint32_t checks_count;
    bool reloads;   /* stays in discovery while it changes its version */
    bool is_sick;   /* unhealthy on every version */
    uint64_t up_us; /* the process starts at this time; UINT64_MAX: never */
    struct process {
        bool is_registered;
        bool is_reported;
        uint32_t next_check; /* checks_count: the document is read next */
        raft_index index;    /* of its last read */
        const struct known_version *offered;
        const struct known_version *applied;
        const struct known_version *rejected;
        uint64_t healthy_us;
        uint64_t fails_us; /* a delayed effect begins */
    } process;
    bool may_be_in_maintenance;
};

/* An app after one committed entry. */
struct app_state {
    bool exists;
    uint64_t content; /* of the reference merge; 0: the layers cannot be merged */
    const struct known_version *stable;
    raft_index merged_index;
    bool may_hold_back; /* a change was withdrawn, and the layers have not been stable since */
    const struct fleet *fleet;
};

struct app {
    uint32_t number;
    char name[8]; /* also the name of its service */
    uint32_t instances_count;
    struct instance instances[INSTANCES_MAX];
    struct app_state *states; /* [index] */
    uint64_t newest_number;
    const struct known_version *pending;
    uint64_t backup_hash;
};

struct sim_apps {
    struct app apps[APPS_COUNT];
    uint32_t change_us; /* mean time between changes of an app with a policy */
    uint32_t bad_percent;
    uint32_t mishap_per_million; /* for each request of an instance */
    uint32_t ttl_ms;
    bool is_stopped;
    uint32_t requests_count;

    /* Applies the committed log one entry at a time, and never loads a snapshot. */
    struct sm *replica;
    raft_index backup_index;
    uint32_t versions_count;
    struct known_version versions[VERSIONS_MAX];
};

struct app_request;
typedef void app_request_function(struct world *world, const struct app_request *request);

struct app_request {
    struct op op; /* must be first */
    struct app *app;
    struct instance *instance; /* may be NULL */
    app_request_function *on_return;
    bool is_stale;
    const struct known_version *version; /* in the response to a read */
    char body[512];
};

static inline struct rk_bytes bytes_of(const char *text)
{
    return (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)};
}

static inline uint32_t draw(struct world *world, uint32_t bound)
{
    return tape_draw(&world->tape, TAPE_CLIENT, bound);
}

/* apps.c */
void *sim_apps_allocate(struct world *world, size_t size); /* zeroed; freed with the world */
struct app_request *app_request_new(struct world *world, struct app *app,
                                    app_request_function *on_return);
void app_request_send(struct world *world, struct app_request *request, enum http_method method,
                      const char *target_format, ...) __attribute__((format(printf, 4, 5)));

/* authors.c */
void authors_open(struct world *world, struct app *app);

/* instances.c */
void instances_open(struct world *world, struct app *app);

/* reference_merge.c */
uint64_t content_hash(struct rk_bytes document); /* never 0 */
/* Returns the hash of the merged document, or 0 if the layers cannot be merged. */
uint64_t reference_merge(const struct sm_root *root, const struct sm_app_layers *layers);

/* oracle_versions.c */
const struct known_version *version_by_id(const struct world *world, const struct rk_uuid *id);
const struct known_version *version_by_number(const struct world *world, const struct sm_root *root,
                                              const struct app *app, uint64_t number);
uint64_t versions_hash(const struct sm_root *root, const struct app *app);
void oracle_versions_committed(struct world *world, const struct sm_root *root, struct app *app);
void oracle_version_served(struct world *world, struct app_request *request,
                           const struct http_response *response);

/* oracle_rollouts.c */
void oracle_rollout_open(struct world *world, struct app *app);
void oracle_rollout_committed(struct world *world, const struct sm_root *root, struct app *app,
                              const struct sm_command *command);
void oracle_rollout_served(struct world *world, const struct app_request *request);
bool rollout_needs_promotion(const struct app *app);
bool rollout_has_settled(struct world *world, const struct app *app);

#endif
