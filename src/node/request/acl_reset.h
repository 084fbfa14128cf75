/* acl_reset.h -- the way back into a cluster whose last management token is lost.
 *
 * A second bootstrap is taken only while the file `acl-bootstrap-reset` in the leader's data directory holds the
 * index of the last one. That index is then another, so the file serves once.
 *
 * Thread: the node thread of the leader.
 */
#ifndef RK_NODE_REQUEST_ACL_RESET_H
#define RK_NODE_REQUEST_ACL_RESET_H

#include "options/options.h"
#include "statemachine/sm.h"

/* `frame` is unsealed and holds a bootstrap. True: it is to be proposed, and may have been written anew.
 * False: *ret, which is initialised, says why not. */
bool acl_reset_admits(const struct options *options, const struct sm *sm, struct rk_buf *frame,
                      struct sm_result *ret);

#endif
