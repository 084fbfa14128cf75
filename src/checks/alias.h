/* alias.h -- alias checks, which mirror the worst status of a node, or of an instance and its node.
 *
 * Thread: any, while a reference to the state root is held. */
#ifndef RK_CHECKS_ALIAS_H
#define RK_CHECKS_ALIAS_H

#include "statemachine/query.h"

/* Returns the status, critical if the target does not exist. Appends as much output as fits, in whole
 * characters. */
enum registry_status alias_evaluate(const struct sm_root *root, const struct registry_item *alias,
                                    struct rk_buf *output);

#endif
