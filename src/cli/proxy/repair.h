/* repair.h -- compares the stored registrations with the catalog, and sends again what a cut or a restore has removed.
 *
 * A round lists the machine's instances and checks with each stored token, judges every entry, and then sends those that are
 * due, one at a time. What disappears while the rounds follow each other without a gap was removed on purpose,
 * unless ACLs may have hidden it.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_REPAIR_H
#define RK_CLI_PROXY_REPAIR_H

#include "cli/proxy/errand.h"

struct proxy_repair {
    struct proxy *proxy;
    struct proxy_registrations *store;
    struct proxy_errand errand;
    uint64_t due_ms;
    json_t *
        listings; /* by token: an array of its instances and its checks, incomplete after a refusal */
    void *reading;  /* the iterator of the token whose listings are incomplete, or NULL */
    json_t *queue;  /* the keys that this round has yet to send */
    json_t *sent;   /* the entry of the first of them, while it is under way */
    uint32_t epoch; /* of the store, when that was sent */
};

void proxy_repair_init(struct proxy_repair *repair, struct proxy *proxy);
void proxy_repair_done(struct proxy_repair *repair);
void proxy_repair_tick(struct proxy_repair *repair, uint64_t now_ms);

#endif
