/* digests.c -- see digests.h. What one side does not have any more, or not yet, is no difference. */
#include "node/peer/digests.h"

#include "raft/quorum.h"

/* -- those that are kept -- */

static uint32_t place_of(raft_index index)
{
    return (uint32_t)(index / NODE_CHECK_EVERY % NODE_CHECK_MARKS);
}

void digests_applied(struct digests *digests, const struct sm *sm, raft_index index)
{
    if (index % NODE_CHECK_EVERY == 0) {
        digests->marks[place_of(index)] =
            (struct check_mark){.index = index, .digest = sm_digest_now(sm)};
        digests->newest = index;
    }
}

const struct check_mark *digests_find(const struct digests *digests, raft_index index)
{
    const struct check_mark *mark = &digests->marks[place_of(index)];

    return index > 0 && mark->index == index ? mark : NULL;
}

/* -- who is wrong -- */

/* Whose digest is being counted. */
struct side {
    const struct digest_said *said;
    uint32_t count;
    uint64_t digest;
};

/* NULL: it has not said. */
static const struct digest_said *said_by(const struct digest_said *said, uint32_t count,
                                         raft_node_id id)
{
    for (uint32_t i = 0; i < count; i++) {
        if (said[i].id == id && said[i].is_known) {
            return &said[i];
        }
    }
    return NULL;
}

static uint64_t is_on_side(const void *context, raft_node_id voter)
{
    const struct side *side = context;
    const struct digest_said *said = said_by(side->said, side->count, voter);

    return said != NULL && said->digest == side->digest ? 1 : 0;
}

/* What a quorum has; NULL: none agrees. */
static const struct digest_said *find_truth(const struct raft_config *config,
                                            const struct digest_said *said, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct side side = {.said = said, .count = count, .digest = said[i].digest};
        if (said[i].is_known && quorum_reached(config, is_on_side, &side) == 1) {
            return &said[i];
        }
    }
    return NULL;
}

void digests_judge(const struct raft_config *config, raft_node_id own, struct digest_said *said,
                   uint32_t count)
{
    const struct digest_said *truth = find_truth(config, said, count);
    const struct digest_said *measure = truth != NULL ? truth : said_by(said, count, own);

    for (uint32_t i = 0; i < count; i++) {
        const bool differs =
            said[i].is_known && measure != NULL && said[i].digest != measure->digest;
        said[i].verdict = !differs ? VERDICT_NONE : truth != NULL ? VERDICT_WRONG : VERDICT_OPEN;
    }
}
