/* occupant.h -- the process that answers at a member's recorded address, which alone speaks for that member.
 * bootstrap/copy_check.h sends the checks. Thread: the node thread. */
#ifndef RK_NODE_PEER_OCCUPANT_H
#define RK_NODE_PEER_OCCUPANT_H

#include "node/common/context.h"

/* Which process a check finds at this node's own address. */
enum occupant_report {
    OCCUPANT_FINDS_NONE,
    OCCUPANT_FINDS_THIS,
    OCCUPANT_FINDS_OTHER,
    OCCUPANT_REPORTS
};

struct occupant {
    uint64_t process;  /* the last that answered; 0: none yet */
    uint64_t checks;   /* finished so far, one at a time */
    uint64_t failures; /* consecutive checks without an answer */
    bool is_answering; /* the member answered the latest check */
    bool is_check_wanted;
    bool is_check_in_flight;
    uint64_t check_allowed_ms;
    enum occupant_report report; /* from its latest response */
    /* The first of the occupant's own checks that began after this process started; 0: not known yet. */
    uint64_t first_fresh_check;
};

/* Records the end of a check. `process` is ignored unless the member has answered. */
void occupant_checked(struct occupant *occupant, bool has_answered, uint64_t process);

/* Whether `process` is the one that last answered at the address. If it is not, the member may have restarted, so
 * another check becomes due. */
bool occupant_recognizes(struct occupant *occupant, uint64_t process);

/* Returns why `process` gets no vote in the member's name, or NULL. */
const char *occupant_vote_refusal(struct occupant *occupant, const struct node_context *context,
                                  uint64_t process);

#endif
