#include "node/propose/clock_guard.h"

#include "base/clock.h"
#include "node/common/command_frame.h"
#include "statemachine/sm.h"
#include "statemachine/versions/timeline.h"
#include "statemachine/versions/versions.h"

enum {
    SKEW_MS_MAX = 2000,
    TRANSIT_MS_MAX = 60000, /* from the member that received a request to the leader */
    LIFETIME_DIVISOR = 10,  /* a small error in a token's lifetime is better than a failed login */
};

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

uint64_t clock_guard_majority_ms(const struct node_context *context, const struct node_peers *peers)
{
    const uint64_t confirmed_ms = member_clocks_confirmed_ms(peers, context);
    const uint64_t dating_ms = member_clocks_wall_ms(peers, context);

    return confirmed_ms == 0 && distance(dating_ms, rk_wall_ms()) >= SKEW_MS_MAX ? dating_ms
                                                                                 : confirmed_ms;
}

/* -- tokens -- */

static bool is_from_wrong_clock(uint64_t time_ms, uint64_t clock_ms, uint64_t majority_ms)
{
    return distance(clock_ms, majority_ms) >= SKEW_MS_MAX &&
           distance(time_ms, clock_ms) < TRANSIT_MS_MAX &&
           distance(time_ms, clock_ms) < distance(time_ms, majority_ms);
}

/* A token that is copied from another cluster keeps its creation time, so an unusual time alone proves nothing. It must
 * also be the time that a wrong clock shows. */
static bool has_wrong_expiry(const struct node_context *context, const struct node_peers *peers,
                             const struct acl_item *token)
{
    const uint64_t created_ms = acl_token_ms(token, ACL_TOKEN_CREATED);
    const uint64_t expires_ms = acl_token_ms(token, ACL_TOKEN_EXPIRES);
    const uint64_t majority_ms = clock_guard_majority_ms(context, peers);
    const uint64_t own_ms = rk_wall_ms();

    if (expires_ms <= created_ms || majority_ms == 0 ||
        distance(created_ms, majority_ms) <= (expires_ms - created_ms) / LIFETIME_DIVISOR) {
        return false;
    }
    bool is_wrong = is_from_wrong_clock(created_ms, own_ms, majority_ms);
    for (uint32_t i = 0; i < peers->count && !is_wrong; i++) {
        const int64_t clock_ms = (int64_t)own_ms + peers->items[i].clock.offset_ms;
        is_wrong = is_from_wrong_clock(created_ms, (uint64_t)clock_ms, majority_ms);
    }
    return is_wrong;
}

static bool stores_acl_object(uint8_t type)
{
    return type == SM_COMMAND_ACL_SET || type == SM_COMMAND_ACL_LOGIN ||
           type == SM_COMMAND_ACL_PUT_BASIC || type == SM_COMMAND_ACL_PUT ||
           type == SM_COMMAND_ACL_PUT_9 || type == SM_COMMAND_ACL_PUT_10;
}

/* -- the key history -- */

/* Returns the time up to which the command may delete versions, or 0. Once the timeline has begun, a step of the clock
 * ages no version. */
static uint64_t history_sweep_ms(const struct node_context *context)
{
    const struct sm_root root = sm_view(context->sm);
    struct timeline timeline;

    /* Any change would begin the timeline at the history's time, which a wrong clock may have left in the future. */
    timeline_read(root.versions.notes, &timeline);
    return root.versions.state.is_enabled && timeline.count == 0 ? root.versions.state.wall_ms : 0;
}

/* -- commands -- */

static const char *deletion_refusal(uint64_t time_ms, uint64_t confirmed_ms)
{
    return time_ms == 0 || time_ms < confirmed_ms + SKEW_MS_MAX
               ? NULL
               : "this write deletes expired data, but the members' clocks disagree";
}

const char *clock_guard_refusal(const struct node_context *context, const struct node_peers *peers,
                                struct rk_bytes command)
{
    const uint8_t type = command_inner_type(command);
    struct acl_item token = {.table = ACL_TOKENS};
    struct sm_command decoded;

    if ((!stores_acl_object(type) && type != SM_COMMAND_VERSIONS_CONFIG) ||
        sm_command_decode(sm_command_unguarded(command), &decoded) != RK_OK) {
        return NULL;
    }
    if (decoded.type == SM_COMMAND_ONCE) {
        return clock_guard_refusal(context, peers, decoded.once.command);
    }
    if (type == SM_COMMAND_VERSIONS_CONFIG) {
        return deletion_refusal(history_sweep_ms(context), clock_guard_majority_ms(context, peers));
    }
    if (decoded.acl.table != ACL_TOKENS || decoded.acl.index != 0 ||
        !acl_record_read(decoded.acl.record, &token)) {
        return NULL;
    }
    if (has_wrong_expiry(context, peers, &token)) {
        return "cannot issue a token that expires: the clock of this node is wrong; use another "
               "node";
    }
    return NULL;
}
