/* copy_check.h -- finds out whether this process is a copy of a member, such as a clone of its virtual machine.
 *
 * A copy has the member's name and incarnation, but each process draws its own ID. Once a second, a member asks
 * which process answers at each recorded address, including its own. This has three results:
 *
 * - A voter knows which candidates are the real members before an election begins (peer/occupant.h).
 * - A process that finds another at its own address knows that it is a copy. It does not campaign before this
 *   check has ended once.
 * - Each response says which process its sender finds at the requester's address. That reveals a copy whose
 *   own address leads back to itself, for example through its hosts file.
 *
 * Silence proves nothing: it neither makes a process a copy nor clears one.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_COPY_CHECK_H
#define RK_NODE_BOOTSTRAP_COPY_CHECK_H

#include "node/bootstrap/bootstrap.h"

enum { COPY_CHECK_INTERVAL_MS = 1000 };

/* Sends the checks that are due. */
void copy_check_turn(struct bootstrap *bootstrap);
uint64_t copy_check_deadline_ms(const struct bootstrap *bootstrap); /* UINT64_MAX: none */

/* Handles the response to an OUTGOING_COPY_CHECK, or its failure. */
void copy_check_response(struct bootstrap *bootstrap, const struct outgoing *outgoing,
                         const struct link_result *result);

#endif
