/* catalog_checks.h -- the checks that determine an instance's health: its own and its node's.
 *
 * A member's `serfHealth` check tracks its raftkvd process. It is ignored for an instance that has its own
 * check, so that restarting a member does not take services down.
 *
 * Thread: any. Results borrow from the root, which must stay held. */
#ifndef RK_API_CATALOG_CATALOG_CHECKS_H
#define RK_API_CATALOG_CATALOG_CHECKS_H

#include "api/catalog/catalog_view.h"

/* Iterates over the checks that are listed with an instance. Self-referential: do not copy. */
struct catalog_checks {
    const struct sm_root *root;
    const struct catalog_instance *instance;
    struct registry_walk walk;
    struct catalog_own own;
    enum { CHECKS_OF_MEMBER, CHECKS_OF_NODE, CHECKS_OF_SERVICE } stage;
};
void catalog_checks_begin(struct catalog_checks *checks, const struct sm_root *root,
                          const struct catalog_instance *instance);
/* Sets *ret_service to the check's instance, or NULL for a node check. Returns false at the end. */
bool catalog_checks_next(struct catalog_checks *checks, struct registry_item *ret,
                         const struct registry_item **ret_service);

/* Returns the worst enum registry_status of the checks, or passing if there are none. */
uint64_t catalog_instance_status(const struct sm_root *root,
                                 const struct catalog_instance *instance);

#endif
