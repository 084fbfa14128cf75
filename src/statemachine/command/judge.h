/* judge.h -- whether a token may have a command done, in the state as it is.
 *
 * Asked where a request comes in, so that what is refused costs no entry, and again where it is applied: by
 * then the token may be gone, or an ID may stand for another's service. What is released may not change.
 *
 * Thread: any, on a root that somebody holds; sm_admits() the node thread.
 */
#ifndef RK_STATEMACHINE_COMMAND_JUDGE_H
#define RK_STATEMACHINE_COMMAND_JUDGE_H

#include "acl/rights.h"
#include "statemachine/command.h"
#include "statemachine/result.h"

struct sm_judge {
    const struct acl_rights *rights;
    const struct sm_root *root;
    struct rk_buf *why;                               /* a refusal is appended: the text of a 403 */
    const struct registry_registration *registration; /* NULL but while its parts are judged */
};

/* False also for what the cluster alone proposes. */
bool sm_judge_command(const struct sm_judge *judge, const struct sm_command *command);
bool sm_judge_name(const struct sm_judge *judge, enum acl_resource resource, struct rk_bytes name,
                   enum acl_level level);
/* Of a name that was found by the ID `asked`: who may not read it is told that ID in its place. */
bool sm_judge_found(const struct sm_judge *judge, enum acl_resource resource, struct rk_bytes name,
                    struct rk_bytes asked, enum acl_level level);
/* A write to an ID that stands for nothing is for those who may write something of its kind. */
bool sm_judge_unknown(const struct sm_judge *judge, enum acl_resource resource, struct rk_bytes id);

/* Takes the keys that may not be read out of a transaction's result, and sets its is_filtered, which only
 * members of older versions use. */
void sm_judge_result(const struct acl_rights *rights, struct sm_result *result);
/* sm_kv_cursor_next() of the keys that may be read. */
bool sm_judge_next_key(const struct acl_rights *rights, struct sm_kv_cursor *cursor,
                       struct sm_kv_entry *ret);

/* judge_registry.c: the parts of sm_judge_command() that concern nodes, instances and checks. */
bool sm_judge_registration(const struct sm_judge *judge, const struct registry_registration *it);
bool sm_judge_registered(const struct sm_judge *judge, enum registry_kind kind,
                         struct rk_bytes node, struct rk_bytes id);
bool sm_judge_deregistration(const struct sm_judge *judge, const struct sm_command_deregister *it);
bool sm_judge_registry_op(const struct sm_judge *judge, const struct sm_kv_op *op);

/* command_guarded.c: the verdict that applying it now would give. False: *ret, initialised, is SM_DENIED. */
struct sm;
bool sm_admits(const struct sm *sm, const struct sm_command_guarded *guarded,
               struct sm_result *ret);

#endif
