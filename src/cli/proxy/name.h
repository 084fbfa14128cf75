/* name.h -- decides from the notes of PROXY_CHECK whether the proxy's name is this machine's.
 *
 * No function here does I/O. Thread: the main one. */
#ifndef RK_CLI_PROXY_NAME_H
#define RK_CLI_PROXY_NAME_H

#include <stdbool.h>
#include <stdint.h>

#include "cli/boot.h"

enum proxy_name_step {
    PROXY_NAME_RENEW,   /* the check is this machine's */
    PROXY_NAME_REWRITE, /* likewise, but it must get the notes in `sent` */
    PROXY_NAME_CLAIM,   /* the name is free, so register the check with those notes */
    PROXY_NAME_REMOVE,  /* the check is from before a reboot, and its sessions must end */
    PROXY_NAME_YIELD,   /* another machine has the name */
};

/* Zero-initialize it, and set `own` and `has_file`. */
struct proxy_name {
    struct boot_notes own; /* the caller keeps the addresses current */
    bool has_file;         /* the store outlasts the process */
    char seen[BOOT_NOTES_SIZE];
    char sent[BOOT_NOTES_SIZE];
    uint64_t fresh_ms; /* of the last call with `is_fresh` */
    uint64_t taken_ms; /* since when another machine has had the name, or 0 */
    bool
        has_displaced; /* PROXY_NAME_REMOVE was returned, and the machine has yet to get the name */
    uint64_t held_ms;  /* when it was last seen to have it */
};

/* `notes` is "" if there is no check. `is_fresh` is true for the first call, and after a restore.
 * `now_ms` is monotonic, and not 0. */
enum proxy_name_step proxy_name_judge(struct proxy_name *name, const char *notes, bool is_fresh,
                                      uint64_t now_ms);

/* Call when the machine has got the name. Returns whether its last holder was already dead when this proxy first saw it. */
bool proxy_name_gain(struct proxy_name *name);

/* The addresses by which the proxy notices a move. An unknown one is "". */
struct proxy_addresses {
    const char *stored;  /* from which it has registered its instances */
    const char *current; /* from which its requests come now */
    const char *host;    /* that the catalog has for the name */
    bool (*is_local)(const char *address);
};

/* Whose the stored registrations are. The disk of a clone has those of its original. */
enum proxy_name_owner { PROXY_OWNER_UNKNOWN, PROXY_OWNER_SELF, PROXY_OWNER_ORIGINAL };

/* Call after PROXY_NAME_YIELD, with the same notes. */
enum proxy_name_owner proxy_name_owner(const struct proxy_name *name, const char *notes,
                                       const struct proxy_addresses *addresses, uint64_t now_ms);
/* Whether the catalog has the name at another machine's address. */
bool proxy_name_is_elsewhere(const struct proxy_addresses *addresses);
/* Returns the value of PROXY_CLAIM_HEADER, which decides whether the host's instances are those of a predecessor. */
const char *proxy_name_claim(const struct proxy_name *name,
                             const struct proxy_addresses *addresses);
/* Returns the address that the instances have, or NULL if they can keep it although it is not the current one. */
const char *proxy_name_former_address(const struct proxy_addresses *addresses, bool holds_name);

#endif
