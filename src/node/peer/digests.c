#include "node/peer/digests.h"

#include "raft/quorum.h"

/* -- history -- */

static uint32_t slot_of(raft_index index)
{
    return (uint32_t)(index / NODE_CHECK_EVERY % NODE_CHECK_MARKS);
}

void digests_applied(struct digests *digests, const struct sm *sm, raft_index index)
{
    if (index % NODE_CHECK_EVERY == 0) {
        digests->marks[slot_of(index)] =
            (struct check_mark){.index = index, .digest = sm_digest_now(sm)};
        digests->newest = index;
    }
}

const struct check_mark *digests_find(const struct digests *digests, raft_index index)
{
    const struct check_mark *mark = &digests->marks[slot_of(index)];

    return index > 0 && mark->index == index ? mark : NULL;
}

/* -- comparison -- */

/* The digest whose supporters are being counted. */
struct tally {
    const struct digest_report *reports;
    uint32_t count;
    uint64_t digest;
};

/* Returns NULL if the member's digest is unknown. */
static const struct digest_report *find_report(const struct digest_report *reports, uint32_t count,
                                               raft_node_id id)
{
    for (uint32_t i = 0; i < count; i++) {
        if (reports[i].id == id && reports[i].is_known) {
            return &reports[i];
        }
    }
    return NULL;
}

static uint64_t agrees(const void *context, raft_node_id voter)
{
    const struct tally *tally = context;
    const struct digest_report *report = find_report(tally->reports, tally->count, voter);

    return report != NULL && report->digest == tally->digest ? 1 : 0;
}

/* Returns a report with the digest on which a quorum agrees, or NULL. */
static const struct digest_report *find_quorum(const struct raft_config *config,
                                               const struct digest_report *reports, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct tally tally = {
            .reports = reports, .count = count, .digest = reports[i].digest};
        if (reports[i].is_known && quorum_reached(config, agrees, &tally) == 1) {
            return &reports[i];
        }
    }
    return NULL;
}

void digests_compare(const struct raft_config *config, raft_node_id own,
                     struct digest_report *reports, uint32_t count)
{
    const struct digest_report *agreed = find_quorum(config, reports, count);
    const struct digest_report *reference =
        agreed != NULL ? agreed : find_report(reports, count, own);

    for (uint32_t i = 0; i < count; i++) {
        const bool differs =
            reports[i].is_known && reference != NULL && reports[i].digest != reference->digest;
        reports[i].verdict = !differs         ? VERDICT_NONE
                             : agreed != NULL ? VERDICT_DIVERGED
                                              : VERDICT_UNDECIDED;
    }
}
