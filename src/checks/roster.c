#include "checks/roster.h"

#include "registry/report.h"

/* The last step of splitmix64. */
static uint64_t mix(uint64_t value)
{
    value = (value ^ (value >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    value = (value ^ (value >> 27)) * UINT64_C(0x94d049bb133111eb);
    return value ^ (value >> 31);
}

uint64_t roster_hash(uint64_t hash, struct rk_bytes bytes)
{
    for (uint32_t i = 0; i < bytes.size; i++) {
        hash = (hash ^ bytes.data[i]) * UINT64_C(0x100000001b3);
    }
    return mix(hash + bytes.size + 1);
}

uint64_t roster_check_hash(struct rk_bytes node, struct rk_bytes id)
{
    return roster_hash(roster_hash(0, node), id);
}

/* The leader records a doubt under the name of a member that has stopped responding (node/leader/health.h). */
static bool has_withdrawn(const struct sm_root *root, struct rk_bytes member, struct rk_bytes self)
{
    return rk_bytes_compare(member, self) != 0 &&
           registry_doubt_index(&root->registry, member) != 0;
}

void roster_read(struct roster *roster, const struct sm_root *root, struct rk_bytes self)
{
    struct sm_node node = {.name = {.data = NULL, .size = 0}};

    *roster = (struct roster){.self = roster_hash(0, self)};
    while (roster->count < RAFT_MEMBERS_MAX && sm_node_next(root, node.name, &node)) {
        if (node.status == SM_CHECK_PASSING && !has_withdrawn(root, node.name, self)) {
            const uint64_t member = roster_hash(0, node.name);
            roster->members[roster->count++] = member;
            roster->digest = mix(roster->digest + member);
        }
    }
}

bool roster_has(const struct roster *roster, uint64_t member)
{
    for (uint32_t i = 0; i < roster->count; i++) {
        if (roster->members[i] == member) {
            return true;
        }
    }
    return false;
}

static bool precedes(uint64_t member, uint64_t other, uint64_t check)
{
    return other == 0 || mix(member ^ check) > mix(other ^ check);
}

struct roster_pair roster_pair(const struct roster *roster, uint64_t check)
{
    struct roster_pair pair = {.owner = 0, .confirmer = 0};

    for (uint32_t i = 0; i < roster->count; i++) {
        const uint64_t member = roster->members[i];
        if (precedes(member, pair.owner, check)) {
            pair = (struct roster_pair){.owner = member, .confirmer = pair.owner};
        } else if (precedes(member, pair.confirmer, check)) {
            pair.confirmer = member;
        }
    }
    return pair;
}

enum roster_duty roster_duty(const struct roster *roster, uint64_t check)
{
    const struct roster_pair pair = roster_pair(roster, check);

    if (pair.owner == roster->self) {
        return ROSTER_OWNS;
    }
    return pair.confirmer == roster->self ? ROSTER_CONFIRMS : ROSTER_NONE;
}
