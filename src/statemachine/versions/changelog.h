/* changelog.h -- the parts of changelog.c that changes.c shares. Thread: any, on a held root. */
#ifndef RK_STATEMACHINE_VERSIONS_CHANGELOG_H
#define RK_STATEMACHINE_VERSIONS_CHANGELOG_H

#include "statemachine/versions/rows.h"
#include "statemachine/versions/timeline.h"

void changelog_read_author(const struct sm_root *root, const struct undo_record *record,
                           struct sm_author *ret);

/* Returns the cut after which versions are listed. If the time is ambiguous, it is the earliest one. */
struct timeline_cut changelog_since_cut(const struct sm_root *root,
                                        const struct sm_versions_query *query);

/* Sets the bounds of `walk` from the query, and visits the readable records of its prefix. */
void changelog_walk(const struct sm_root *root, const struct sm_versions_query *query,
                    struct omap_newest *walk);

#endif
