/* service_diff.h -- compares a service's instances with those that one client has been sent.
 *
 * The registry keeps no history, so each client has a map from instance to version. A pass merges that map
 * with the current instances and updates it. A pass may pause after any step, holding no root, and resume
 * at a later root. Each instance is then seen in a state no older than the start of the pass.
 *
 * The first pass visits all instances. Later passes skip unchanged ones, so their cost depends only on the
 * number of changes. A restore, a snapshot or service-wide maintenance causes another full pass.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_SERVICE_DIFF_H
#define RK_API_KV_SERVICE_DIFF_H

#include "api/catalog/catalog_view.h"

enum { SERVICE_DIFF_SIZE_MAX = 128 << 20 }; /* per map; an instance uses 80 bytes + 2 names */

/* Changes whenever the instance's health/service entry does. All zeros means that the instance does not
 * exist. */
struct service_version {
    raft_index modify_index; /* the maximum over the instance, its node and its checks */
    uint32_t digest;         /* identifies the instance and its checks, to detect deletions */
    bool is_shown;           /* the client has this instance; set by the caller */
};
/* The digest leaves out checks that were created after `until`. */
struct service_version service_version_of(const struct sm_root *root,
                                          const struct catalog_instance *instance,
                                          raft_index until);

/* Self-referential: do not copy. */
struct service_diff {
    struct omap_heap heap;
    struct omap known;  /* keyed by node, NUL, ID, so it sorts like the instances */
    struct rk_buf last; /* the key of the last step; empty: there was none */
    bool is_full;       /* this pass skips nothing; the caller may set it between passes */
    bool is_next_full;
    uint64_t lineage; /* a change of this or the next field forces a full pass */
    raft_index maintenance_index;
};

void service_diff_init(struct service_diff *diff);
void service_diff_done(struct service_diff *diff);
/* Bytes allocated. */
size_t service_diff_memory(const struct service_diff *diff);

/* Runs a pass at one root, which must stay held. Self-referential: do not copy. */
struct service_cursor {
    struct service_diff *diff;
    const struct sm_root *root;
    raft_index since;
    struct catalog_instances instances;
    bool has_instance;
    uint8_t from[REGISTRY_KEY_SIZE_MAX]; /* the start position, which `instances` borrows */

    /* The current instance, valid until the next step. */
    struct rk_bytes node;
    struct rk_bytes id;         /* empty for a member's built-in `consul` instance */
    struct service_version was; /* the version in the previous pass */
    bool exists;
    struct catalog_instance instance; /* valid if `exists` */
};

/* Resumes the pass where it stopped. The map must reflect all changes up to `since`. */
void service_cursor_begin(struct service_cursor *cursor, struct service_diff *diff,
                          const struct sm_root *root, struct rk_bytes service, raft_index since);
/* The next instance that may have changed. One that no longer exists is removed from the map. Returns false at the
 * end of the pass. */
bool service_cursor_next(struct service_cursor *cursor);
/* Records the version of the step's instance. Returns false if the map has grown past SERVICE_DIFF_SIZE_MAX. */
RK_MUST_USE bool service_cursor_keep(struct service_cursor *cursor, struct service_version version);

#endif
