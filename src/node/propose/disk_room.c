#include "node/propose/disk_room.h"

#include "base/min.h"
#include "node/common/command_frame.h"
#include "node/peer/member_health.h"
#include "raft/quorum.h"
#include "statemachine/growth.h"

enum { LOCK_COMMAND_SIZE_MAX = 4096 };

struct voters {
    const struct node_context *context;
    const struct node_peers *peers;
};

static enum disk_room room_of(uint8_t disk)
{
    switch (disk) {
    case WIRE_DISK_UNKNOWN: /* it has not responded to a heartbeat yet */
    case WIRE_DISK_HAS_ROOM:
        return DISK_ROOM_ALL;
    case WIRE_DISK_TAKES_UPKEEP:
        return DISK_ROOM_UPKEEP;
    case WIRE_DISK_TAKES_DELETIONS:
        return DISK_ROOM_DELETIONS;
    default:
        return DISK_ROOM_NONE;
    }
}

/* A voter that is down cannot make up for one that exits. */
static uint64_t room_of_voter(const void *context, raft_node_id id)
{
    const struct voters *voters = context;
    const struct peer *peer = peers_find(voters->peers, id);

    if (!member_is_reachable(voters->context, id)) {
        return DISK_ROOM_NONE;
    }
    return peer != NULL ? room_of(peer->disk) : DISK_ROOM_ALL;
}

static uint64_t room_of_quorum(const struct voters *voters)
{
    struct raft_config config;

    membership_to_raft(&voters->context->membership, &config);
    return quorum_reached(&config, room_of_voter, voters);
}

enum disk_room disk_room_available(const struct node_log *log, const struct node_peers *peers)
{
    const enum disk_room own =
        log->is_nearly_full ? room_of((uint8_t)node_log_disk(log)) : DISK_ROOM_ALL;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct peer *peer = &peers->items[i];
        if (peer->disk >= WIRE_DISK_NEARLY_FULL && member_is_reachable(log->context, peer->id)) {
            const struct voters voters = {.context = log->context, .peers = peers};
            return (enum disk_room)rk_min_u64(own, room_of_quorum(&voters));
        }
    }
    return own;
}

static bool only_deletes(const struct sm *sm, struct rk_bytes command)
{
    const struct sm_root root = sm_view(sm);
    const struct sm_balance balance = sm_size_balance(&root, command);

    return balance.frees && !balance.writes;
}

/* A client must be able to learn the outcome of an earlier write. */
static bool is_repeat(const struct sm *sm, struct rk_bytes command)
{
    const struct sm_root root = sm_view(sm);
    struct sm_command decoded;

    return sm_command_decode(sm_command_unguarded(command), &decoded) == RK_OK &&
           decoded.type == SM_COMMAND_ONCE && sm_once_is_recorded(&root, decoded.once.token);
}

enum disk_room disk_room_needed(const struct sm *sm, struct rk_bytes command)
{
    const uint8_t type = command_inner_type(command);

    switch (type) {
    case SM_COMMAND_KV_DELETE:
    case SM_COMMAND_KV_DELETE_PREFIX:
    case SM_COMMAND_KV_FORGET:
    case SM_COMMAND_VERSIONS_CONFIG:
    case SM_COMMAND_VERSIONS_TRIM:
    case SM_COMMAND_FEATURE_LEVEL: /* deletions may wait for these two */
    case SM_COMMAND_RESTORE_END:
        return DISK_ROOM_DELETIONS;
    case SM_COMMAND_SESSION_CREATE:
    case SM_COMMAND_SESSION_CREATE_TIED:
    case SM_COMMAND_SESSION_CREATE_REMOTE:
    case SM_COMMAND_SESSION_RENEW:
    case SM_COMMAND_SESSION_PAUSE:
    case SM_COMMAND_SESSION_DESTROY:
    case SM_COMMAND_QUEUE_JOIN:
    case SM_COMMAND_QUEUE_LEAVE:
    case SM_COMMAND_EXPIRE:
    case SM_COMMAND_EXPIRE_KEYS:
    case SM_COMMAND_JOURNAL:
    case SM_COMMAND_NODE_SET:
    case SM_COMMAND_NODE_CLEAR:
    case SM_COMMAND_CHECK_SET:
    case SM_COMMAND_CHECK_REPORT:
    case SM_COMMAND_TTL_CLOCK:
    case SM_COMMAND_REMOVAL_CLOCK:
    case SM_COMMAND_APP_HEARTBEAT:
    case SM_COMMAND_DEREGISTER:
    case SM_COMMAND_DEREGISTER_IF:
    case SM_COMMAND_CATALOG_DEREGISTER:
    case SM_COMMAND_ACL_LOGIN:
    case SM_COMMAND_ACL_DELETE:
    case SM_COMMAND_ACL_REMOVE:
    case SM_COMMAND_ACL_PURGE:
        return DISK_ROOM_UPKEEP;
    default:
        break;
    }
    if (only_deletes(sm, command)) {
        return DISK_ROOM_DELETIONS;
    }
    const bool is_lock = type == SM_COMMAND_KV_OP && command.size <= LOCK_COMMAND_SIZE_MAX;
    return is_lock || is_repeat(sm, command) ? DISK_ROOM_UPKEEP : DISK_ROOM_ALL;
}
