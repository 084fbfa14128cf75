/* timeline.h -- tracks the steps of the history's clock, and converts times to positions.
 *
 * Below SM_TIMELINE_LEVEL the history's clock never goes back. From that level on it follows the leader's clock, and
 * each change that cluster time does not account for is stored as a step. The steps divide the history into segments.
 * Times are ordered like positions within a segment, but not across segments.
 *
 * The first step marks where tracking began. The clock may have made unknown forward steps before it.
 *
 * A forward step at the start of a term may be downtime. Every other step is a jump. To convert a time to a position, a
 * node searches every segment that contains the time, also by the clocks before and after its jumps. The time is
 * ambiguous if the results differ for the requested keys, or if it precedes a jump that a full timeline has dropped.
 *
 * Thread: timeline_advance() the node thread; the others any, on a held root.
 */
#ifndef RK_STATEMACHINE_VERSIONS_TIMELINE_H
#define RK_STATEMACHINE_VERSIONS_TIMELINE_H

#include "statemachine/versions/store.h"

/* These affect the replicated state and must not change. */
enum {
    TIMELINE_STEP_MS_MIN = 1000, /* a smaller deviation of the clock is not a step */
    TIMELINE_STEPS_MAX = 32,
};

struct timeline_step {
    uint64_t position; /* the first position whose time comes from the new clock */
    uint64_t from_ms;  /* SM_WALL_MS_MAX: the times before this step are in no known order */
    uint64_t to_ms;
    bool is_jump; /* false: the step may be a period in which the cluster was down */
};

struct timeline {
    struct timeline_step steps[TIMELINE_STEPS_MAX];
    uint32_t count;
};

void timeline_read(const struct omap_node *notes, struct timeline *ret);

/* Sets the history's clock to the time of the current entry, and records a step if there is one. */
void timeline_advance(struct sm_versions *versions, uint64_t wall_ms);
/* Discards all steps. The next timeline_advance() begins tracking again. */
void timeline_reset(struct sm_versions *versions);

/* Converts a write's time to the current clock by applying all later steps. The history's clock minus the
 * result is how long the cluster has run since the write. */
uint64_t timeline_present_ms(const struct timeline *timeline, uint64_t position, uint64_t wall_ms);

/* Divides the history into the writes up to a time and the later ones. */
struct timeline_cut {
    uint64_t start; /* first position of the segment that contains the time */
    uint64_t end;   /* exclusive */
    uint64_t wall_ms;
    /* Timestamps in the segment that are later than this are unreliable. */
    uint64_t trusted_until_ms;
};

static inline bool timeline_cut_includes(const struct timeline_cut *cut, uint64_t position,
                                         uint64_t wall_ms)
{
    return position < cut->start || (position < cut->end && wall_ms <= cut->wall_ms);
}

enum { TIMELINE_CUTS_MAX = 4 * (TIMELINE_STEPS_MAX + 1) };

/* Finds every place in the history that the time may refer to, and returns their number, which is at least 1. The
 * first cut is in the earliest segment. */
uint32_t timeline_cuts(const struct sm_versions_root *versions, uint64_t wall_ms,
                       struct timeline_cut ret[TIMELINE_CUTS_MAX]);

#endif
