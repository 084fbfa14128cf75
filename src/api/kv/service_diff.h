/* service_diff.h -- compares the instances of a service with what one reader was told of them.
 *
 * The registry keeps no history, so each reader has a map of names and versions. A pass merges that map with the
 * instances and updates it. It may stop after any step and go on at a later root: no root is held in between,
 * and each instance is then seen as it was at the start of the pass, or later.
 *
 * The first pass visits all instances. Later passes skip those that have not changed, so their cost depends only
 * on the number of changes. A restore, a snapshot or the maintenance of the whole service causes another full pass.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_KV_SERVICE_DIFF_H
#define RK_API_KV_SERVICE_DIFF_H

#include "api/catalog/catalog_view.h"

enum { SERVICE_DIFF_SIZE_MAX = 128 << 20 }; /* of a map: about 80 bytes and two names an instance */

/* Differs whenever the instance's entry in health/service does. All zero: there is no instance. */
struct service_version {
    raft_index modify_index; /* the greatest of the instance, its node and its checks */
    uint32_t digest; /* of which instance and checks these are: one that goes leaves no index */
    bool is_shown;   /* the reader has it; for the caller to set */
};
/* The digest leaves out checks that were created after `until`. */
struct service_version service_version_of(const struct sm_root *root,
                                          const struct catalog_instance *instance,
                                          raft_index until);

/* Points into itself: not to be copied. */
struct service_diff {
    struct omap_heap heap;
    struct omap known;  /* by NODE 0 ID, which is the order of the instances */
    struct rk_buf last; /* the key of the last step; empty: there was none */
    bool is_full;       /* this pass skips nothing; the caller may set it between passes */
    bool is_next_full;
    uint64_t
        lineage; /* these two at the last root: if they change, any instance may have changed */
    raft_index maintenance_index;
};

void service_diff_init(struct service_diff *diff);
void service_diff_done(struct service_diff *diff);
/* Bytes allocated. */
size_t service_diff_memory(const struct service_diff *diff);

/* Goes through a pass at one root, which stays held meanwhile. Points into itself: not to be copied. */
struct service_cursor {
    struct service_diff *diff;
    const struct sm_root *root;
    raft_index since;
    struct catalog_instances instances;
    bool has_instance;
    uint8_t from[REGISTRY_KEY_SIZE_MAX]; /* the names where it began, which `instances` borrows */

    /* The step, lent until the next one. */
    struct rk_bytes node;
    struct rk_bytes id;         /* empty: a member's own `consul` */
    struct service_version was; /* in the last pass */
    bool exists;
    struct catalog_instance instance; /* if it exists */
};

/* Goes to where the pass stopped. The map must reflect all changes up to `since`. */
void service_cursor_begin(struct service_cursor *cursor, struct service_diff *diff,
                          const struct sm_root *root, struct rk_bytes service, raft_index since);
/* The next instance that may have changed. One that no longer exists is removed from the map. Returns false at the
 * end of the pass. */
bool service_cursor_next(struct service_cursor *cursor);
/* Records the version of the step's instance. Returns false if the map has grown past SERVICE_DIFF_SIZE_MAX. */
RK_MUST_USE bool service_cursor_keep(struct service_cursor *cursor, struct service_version version);

#endif
