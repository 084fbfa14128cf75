/* own_name.h -- decides whether a command must give up the name of the machine's proxy, and use the address instead.
 *
 * "A machine's address and its name" in docs/reference/services.md has the same rules as a table. No function here does I/O.
 * Thread: any. */
#ifndef RK_CLI_OWN_NAME_H
#define RK_CLI_OWN_NAME_H

#include "cli/boot.h"

/* Whose PROXY_CHECK the catalog has under the name. */
enum own_name_holder {
    OWN_NAME_HOLDER_SELF, /* this boot's; the local proxy need not be asked */
    OWN_NAME_HOLDER_NONE,
    OWN_NAME_HOLDER_HERE, /* another boot's at this address: a reboot, or the command is in a container */
    OWN_NAME_HOLDER_ELSEWHERE,
};

/* What the local proxy reports about the name. */
enum own_name_verdict {
    OWN_NAME_NO_PROXY,
    OWN_NAME_PENDING, /* it has yet to decide, or is slow to respond */
    OWN_NAME_TAKEN,
    OWN_NAME_FREE, /* it does not object, and may have another name or none */
};

struct own_name_facts {
    enum own_name_holder holder;
    enum own_name_verdict verdict;
    bool is_given;  /* the name is from RAFTKV_PROXY_NODE, and may be meant for another address */
    bool was_taken; /* the previous result in this process */
};

/* `notes` is "" if there is no check. `source` is this machine's address as the members see it. If they have reported
 * none, the machine counts as the holder. */
enum own_name_holder own_name_holder_of(struct boot boot, const char *notes, const char *source);

bool own_name_is_taken(struct own_name_facts facts);

#endif
