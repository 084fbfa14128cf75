/* catalog_checks.h -- what an instance is judged by: its own checks, and those of its node.
 *
 * `serfHealth` is the check of each member's process. An instance on it that has a check of its own is judged
 * by that: a member that is restarted takes no service down.
 *
 * Thread: any, on a root that somebody holds; what is lent lives as long.
 */
#ifndef RK_API_CATALOG_CATALOG_CHECKS_H
#define RK_API_CATALOG_CATALOG_CHECKS_H

#include "api/catalog/catalog_view.h"

/* All checks that are shown with an instance, one after the other. Points into itself: not to be copied. */
struct catalog_checks {
    const struct sm_root *root;
    const struct catalog_instance *instance;
    struct registry_walk walk;
    struct catalog_own own;
    enum { CHECKS_OF_MEMBER, CHECKS_OF_NODE, CHECKS_OF_SERVICE } stage;
};
void catalog_checks_begin(struct catalog_checks *checks, const struct sm_root *root,
                          const struct catalog_instance *instance);
/* *ret_service: whose check it is; NULL: the node's. False: there are no more. */
bool catalog_checks_next(struct catalog_checks *checks, struct registry_item *ret,
                         const struct registry_item **ret_service);

/* enum registry_status: the worst of them, passing without any. */
uint64_t catalog_instance_status(const struct sm_root *root,
                                 const struct catalog_instance *instance);

#endif
