#include "node/peer/formation.h"

#include <string.h>

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/frame.h"

enum { ID_BITS = 53 }; /* the largest integers that all JSON parsers represent exactly */

static uint64_t text_hash(uint64_t seed, const char *text)
{
    const uint32_t size = (uint32_t)strlen(text);
    const struct rk_frame hashed = {
        .term = size,
        .index = rk_crc32c(0, text, size),
        .time_ms = rk_crc32c(UINT32_MAX, text, size),
    };

    return rk_frame_chain(seed, &hashed);
}

/* A sum of one hash per node, so that the order does not matter. */
uint64_t formation_of(const struct options *options)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; options->join[0] == '\0' && i < options->initial_cluster_count; i++) {
        sum += text_hash(text_hash(1, options->initial_cluster[i].name),
                         options->initial_cluster[i].address);
    }
    return sum;
}

raft_node_id formation_id(uint64_t formation, const char *name)
{
    const raft_node_id id = text_hash(formation, name) & ((UINT64_C(1) << ID_BITS) - 1);

    return id != 0 ? id : 1;
}

void formation_members(const struct options *options, struct membership *ret)
{
    const uint64_t formation = formation_of(options);

    *ret = (struct membership){.election_timeout_ms = options->election_timeout_ms};
    for (uint32_t i = 0; i < options->initial_cluster_count; i++) {
        const struct options_peer *peer = &options->initial_cluster[i];
        struct member member = {.id = formation_id(formation, peer->name), .is_voter = true};
        memcpy(member.name, peer->name, sizeof(member.name));
        memcpy(member.peer_address, peer->address, sizeof(member.peer_address));
        const enum rk_status status = membership_add(ret, &member);
        RK_ASSERT(status == RK_OK); /* the options have been validated */
    }
}

void formation_config(const struct options *options, struct raft_config *ret)
{
    struct membership members;

    formation_members(options, &members);
    membership_to_raft(&members, ret);
}
