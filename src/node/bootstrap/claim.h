/* claim.h -- a member says that there is a cluster, and what that knows of this node: what comes of it. Pure. */
#ifndef RK_NODE_BOOTSTRAP_CLAIM_H
#define RK_NODE_BOOTSTRAP_CLAIM_H

#include "network/wire.h"
#include "node/common/context.h"

enum claim_verdict {
    CLAIM_SETTLED,   /* nothing: this node's own log is newer than the word of a member that lags */
    CLAIM_WITHDRAWN, /* the cluster had a place for this node, and may have taken it away */
    CLAIM_REFUSED,   /* for `reason`: an operator has to do something */
    CLAIM_UNKNOWN,   /* this node waits to be added */
    CLAIM_MOVED,     /* this node waits until the cluster knows its new address */
    CLAIM_GOES_ON,   /* the cluster has a place for this node, which has claimed it */
    CLAIM_BEGINS,    /* the same, and it asks to be written down there */
};

struct claim {
    enum claim_verdict verdict;
    const char *reason; /* CLAIM_REFUSED: static text */
};

struct claim claim_judge(const struct node_context *context, const struct wire_identity *word);

/* Whether the node may have promised anything under the id that it has, entries or a vote: it cannot take
 * another one then. `kept` is what its disk held at the start; NULL: it was a member then. */
bool claim_is_bound(const struct node_context *context, const struct raft_restored *kept);

#endif
