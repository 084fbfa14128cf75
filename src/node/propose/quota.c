#include "node/propose/quota.h"

#include <stdio.h>

#include "base/log.h"
#include "base/min.h"
#include "base/text/typed.h"
#include "statemachine/growth.h"
#include "statemachine/size.h"
#include "statemachine/versions/versions.h"

enum {
    /* With this much room left, an overestimate is harmless and saves a lookup for each write. */
    AMPLE_BYTES = 64 << 20,
    RESTORE_LOCKS_DIVISOR = 8, /* see quota_restore_refusal() */
    RESERVE_DIVISOR = 16,
    /* The value of a new lock may later grow to SM_LOCK_VALUE_SIZE, which is less than this multiple of its size. */
    NEW_LOCK_WEIGHT = 8,
    REARM_PERCENT = 90, /* a state that hovers at the limit is logged once */
};

/* -- the limit -- */

/* Members that have not reported a limit do not count. */
static struct wire_quota smallest_limit(const struct node_context *context,
                                        const struct node_peers *peers)
{
    const struct wire_quota own = {.limit = context->options->max_state_size,
                                   .member = context->id};
    struct wire_quota smallest = {.limit = 0};

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const struct member *member = &context->membership.members[i];
        const struct peer *peer = peers_find(peers, member->id);
        const uint64_t limit = peer != NULL ? peer->max_state_size : own.limit;
        if (member->is_voter && limit > 0 && (smallest.limit == 0 || limit < smallest.limit)) {
            smallest = (struct wire_quota){.limit = limit, .member = member->id};
        }
    }
    return smallest.limit > 0 ? smallest : own;
}

static void update_limit(struct node_context *context, const struct node_peers *peers)
{
    const struct wire_quota smallest = smallest_limit(context, peers);

    if (smallest.limit != context->state_limit || smallest.member != context->state_limit_member) {
        context->state_limit = smallest.limit;
        context->state_limit_member = smallest.member;
        context->is_status_stale = true;
    }
}

uint64_t quota_history_reserve(const struct node_context *context)
{
    return context->state_limit / RESERVE_DIVISOR;
}

uint64_t quota_room(const struct node_context *context)
{
    return context->state_limit - rk_min_u64(context->state_limit, context->data_size);
}

/* The bytes that locks may use beyond the limit. It allows for the last write, which overshoots the limit. */
static uint64_t lock_reserve(const struct node_context *context)
{
    const uint64_t share = context->state_limit / RESERVE_DIVISOR;

    return share > RK_COMMAND_SIZE_MAX ? share : RK_COMMAND_SIZE_MAX;
}

/* -- the size -- */

static void update_size(struct node_quota *quota, struct node_context *context)
{
    if (quota->measured_index != context->last_applied) {
        const struct sm_root root = sm_view(context->sm);
        quota->measured_index = context->last_applied;
        context->data_size = sm_size(&root);
        quota->history_size = sm_versions_usage(&root).size;
    }
}

static void log_change(struct node_quota *quota, struct node_context *context)
{
    const uint64_t percent = quota->is_reported ? REARM_PERCENT : 100;
    const bool is_full = context->data_size * 100 >= context->state_limit * percent;

    if (context->state_limit > 0 && is_full != quota->is_reported) {
        quota->is_reported = is_full;
        rk_log(RK_LOG_WARN, "quota", is_full ? "state_full" : "state_has_room",
               RK_U64("size_bytes", context->state_size),
               RK_U64("limit_bytes", context->state_limit), RK_END);
    }
}

void quota_turn(struct node_quota *quota, struct node_context *context,
                const struct node_peers *peers)
{
    update_limit(context, peers);
    update_size(quota, context);
    /* While the history is within its reserve, it must not make the reported size reach the limit. */
    context->state_size =
        context->data_size + (quota->history_size > quota_history_reserve(context)
                                  ? quota->history_size
                                  : rk_min_u64(quota->history_size, quota_room(context) / 2));
    log_change(quota, context);
}

/* -- admission -- */

/* Services, sessions and tokens have a reserve beyond that of the locks, which no key can use. It makes up for the room that keys
 * have taken, so it is closed if the state would exceed the limit even without keys. */
static bool fits_service_reserve(const struct node_context *context, const struct sm_root *root,
                                 uint64_t size)
{
    const uint64_t limit = context->state_limit;

    return size <= limit + lock_reserve(context) + limit / RESERVE_DIVISOR &&
           size <= limit + omap_total(root->kv).size;
}

/* Whether a full state of `used` bytes accepts a command whose net size change is `balance`. */
static bool fits(const struct node_context *context, const struct sm_root *root, uint64_t used,
                 uint64_t pending_growth, const struct sm_balance *balance)
{
    const int64_t services = balance->bytes[SM_USAGE_SERVICE];
    const int64_t data = balance->bytes[SM_USAGE_DATA] + services;
    const int64_t new_locks = balance->bytes[SM_USAGE_NEW_LOCK];
    const int64_t total = data + new_locks + balance->bytes[SM_USAGE_HANDOVER];
    const uint64_t added = total > 0 ? (uint64_t)total : 0;

    if (balance->bytes[SM_USAGE_DATA] <= 0 && new_locks <= 0 &&
        fits_service_reserve(context, root, used + added)) {
        return true;
    }
    if (used + added <= context->state_limit + lock_reserve(context)) {
        return added == 0 || data <= 0;
    }
    /* Far above the limit (for example after it was lowered), only existing locks may use the reserve. */
    return data + (new_locks > 0 ? NEW_LOCK_WEIGHT : 1) * new_locks <= 0 &&
           (added == 0 || sm_size_of_locks(root) + pending_growth + added <= lock_reserve(context));
}

static enum rk_status admit_when_full(const struct node_quota *quota,
                                      const struct node_context *context, uint64_t pending_growth,
                                      struct rk_bytes command, struct quota_charge *charge)
{
    const struct sm_root root = sm_view(context->sm);
    /* Idempotency records expire and have a limit of their own, so they do not take from the reserve. */
    const uint64_t used = context->data_size + pending_growth -
                          sm_size_weight(SM_IMAGE_TOKENS) * omap_total(root.tokens).size;
    /* An unapplied exchange may already free the rows that this command counts on freeing. Wait for it if
     * more than half of the reserve would be used. */
    const bool must_wait = pending_growth > 0 && context_is_in_flight(context, quota->exchange) &&
                           used + charge->growth > context->state_limit + lock_reserve(context) / 2;

    if (charge->growth == 0 && !must_wait) {
        return RK_OK;
    }
    const struct sm_balance balance = sm_size_balance(&root, command);
    if (must_wait && balance.writes) {
        return RK_NOT_LEADER;
    }
    charge->is_exchange = charge->growth > 0 && balance.frees;
    return fits(context, &root, used, pending_growth, &balance) ? RK_OK : RK_QUOTA;
}

enum rk_status quota_admit(struct node_quota *quota, struct node_context *context,
                           uint64_t pending_growth, struct rk_bytes command,
                           struct quota_charge *ret)
{
    static const struct sm_root empty;

    *ret = (struct quota_charge){.growth = 0};
    if (context->state_limit == 0) {
        return RK_OK;
    }
    update_size(quota, context);
    const uint64_t used = context->data_size + pending_growth;
    const struct sm_root root =
        used + AMPLE_BYTES < context->state_limit ? empty : sm_view(context->sm);
    ret->growth = sm_size_growth(&root, command);
    /* After a restart, most of the state may still be in the log. */
    if (ret->growth > 0 && !context_has_applied_earlier_terms(context)) {
        return RK_NOT_LEADER;
    }
    return used < context->state_limit
               ? RK_OK
               : admit_when_full(quota, context, pending_growth, command, ret);
}

const char *quota_reason(struct node_quota *quota, const struct node_context *context)
{
    char limit[RK_SIZE_TEXT_SIZE];

    (void)snprintf(quota->reason, sizeof(quota->reason),
                   "%s (%s): delete data (see `raftkv kv du`), or raise the limit on every voter",
                   rk_status_text(RK_QUOTA), rk_size_text(context->state_limit, limit));
    return quota->reason;
}

const char *quota_restore_refusal(struct node_quota *quota, const struct node_context *context,
                                  uint64_t size)
{
    const uint64_t limit = context->state_limit;
    /* A full state has used the reserves of locks and services. The former is out of proportion to a very small limit. */
    const uint64_t margin =
        rk_min_u64(lock_reserve(context), limit / RESTORE_LOCKS_DIVISOR) + limit / RESERVE_DIVISOR;
    char texts[2][RK_SIZE_TEXT_SIZE];

    if (limit == 0 || size <= limit + margin) {
        return NULL;
    }
    (void)snprintf(quota->reason, sizeof(quota->reason),
                   "its state of %s exceeds max-state-size (%s)", rk_size_text(size, texts[0]),
                   rk_size_text(limit, texts[1]));
    return quota->reason;
}
