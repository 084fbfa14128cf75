/* growth.h -- predicts how a command changes the size of the state (size.h).
 *
 * Each kind of command reports the rows that it would write and remove. Only the leader uses the prediction
 * (node/propose/quota.h), so the rules may differ between versions.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_GROWTH_H
#define RK_STATEMACHINE_GROWTH_H

#include "statemachine/command.h"
#include "statemachine/tables.h"

/* A lock's value of up to this size, such as the holder's name, is treated as part of the lock. */
enum { SM_LOCK_VALUE_SIZE = 1024 };

/* Consul's clients set these flags on the key that lists the holders of a semaphore. */
#define SM_SEMAPHORE_FLAGS UINT64_C(0xe0f69a2baa414de0)

enum sm_usage {
    SM_USAGE_DATA,
    SM_USAGE_NEW_LOCK, /* locks on keys that were never locked, and semaphores */
    SM_USAGE_HANDOVER, /* sessions, and locks on keys that were locked before */
    SM_USAGE_SERVICE,  /* nodes, instances, checks, maintenance, and the tokens of logins */
    SM_USAGES_COUNT,
};

struct sm_balance {
    int64_t bytes[SM_USAGES_COUNT]; /* added minus freed */
    bool writes;                    /* it stores a row */
    bool frees;                     /* it removes or shortens a row */
};

/* Returns the bytes that a valid encoded command adds, without subtracting those that it frees in other rows. */
uint64_t sm_size_growth(const struct sm_root *root, struct rk_bytes command);
/* Returns its net effect, which takes longer to compute. An idempotency record counts only for the data that a
 * transaction reads into it, because clients send idempotency keys with deletions too. */
struct sm_balance sm_size_balance(const struct sm_root *root, struct rk_bytes command);

/* -- for sm_command_kind.measure -- */

struct sm_growth {
    const struct sm_root *root;
    /* Size of the command, as an estimate for a record that is built from it. */
    uint32_t encoded_size;
    uint64_t added;
    uint64_t read;            /* bytes that a transaction reads */
    struct sm_ledger *ledger; /* NULL: removals are ignored */
};

/* For the commands that must always work in a full cluster, such as deletions and renewals. */
void sm_measure_nothing(struct sm_growth *growth, const struct sm_command *command);

/* Report changes in the order in which the command makes them. A row may be reported repeatedly. */
void sm_growth_write(struct sm_growth *growth, enum sm_image_type table, struct rk_bytes key,
                     uint32_t value_size);
void sm_growth_put(struct sm_growth *growth, const struct sm_command_put *put);
void sm_growth_delete(struct sm_growth *growth, struct rk_bytes key);
void sm_growth_op(struct sm_growth *growth, const struct sm_kv_op *op);
void sm_growth_register(struct sm_growth *growth, enum registry_kind kind, struct rk_bytes node,
                        struct rk_bytes id, uint32_t record_size);
/* Includes the instances and checks that belong to the item. */
void sm_growth_deregister(struct sm_growth *growth, enum registry_kind kind, struct rk_bytes node,
                          struct rk_bytes id);

#endif
