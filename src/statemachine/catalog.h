/* catalog.h -- the replicated table of cluster members, with each one's address and serfHealth status. The
 * service catalog that clients write is in src/registry.
 *
 * The leader updates the table from the membership and its contact with followers, but not on every missed
 * heartbeat, which would release locks needlessly. Rows are keyed by node name. The row with the empty
 * name holds the indexes of the last changes, so that they survive deletions.
 *
 * Thread: any. */
#ifndef RK_STATEMACHINE_CATALOG_H
#define RK_STATEMACHINE_CATALOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "omap/omap.h"
#include "raft/types.h"
#include "statemachine/query.h"

enum {
    NODE_RECORD_FIXED_SIZE = 16,
    NODE_RECORD_SIZE_MAX = NODE_RECORD_FIXED_SIZE + RK_ADDRESS_SIZE_MAX,
};

struct node_record {
    enum sm_check_status status;
    raft_node_id id;
    struct rk_bytes address; /* peer host:port; 0 .. RK_ADDRESS_SIZE_MAX bytes */
};

/* Appends the encoding; asserts the limits above. */
void sm_node_record_encode(const struct node_record *record, struct rk_buf *buf);
/* The address points into `bytes`. Errors: RK_CORRUPT; *ret is then untouched. */
RK_MUST_USE enum rk_status sm_node_record_decode(struct rk_bytes bytes, struct node_record *ret);

/* Returns the member's address for use in the registry, or empty bytes if it is unknown or too long. */
struct rk_bytes sm_node_registry_address(const struct sm_node *node);

/* Validates an entry of this table from a snapshot. */
bool sm_catalog_entry_is_legal(const struct omap_entry *entry);

#endif
