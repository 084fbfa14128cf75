/* check_silence.h -- how long a TTL check went without an update under earlier leaders.
 *
 * Most TTL updates are not logged, so a new leader does not know when the last one arrived. Two rules let
 * every member derive a lower bound of a check's silence from the log:
 *
 *   - A leader acknowledges an update from memory only if its term already has an entry for that check.
 *   - While some check has no such entry, the leader logs how long it has been accepting updates
 *     (SM_COMMAND_TTL_CLOCK). Time without a leader is therefore never counted.
 *
 * So a check was silent for all the logged time of the terms that began after its last entry. Older versions
 * do not follow the first rule, but none of them can lead once the log has an SM_COMMAND_TTL_CLOCK.
 *
 * This is not replicated state. A member that skips entries by loading a snapshot starts counting again with
 * the next term, which can only delay an expiry.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_CHECK_SILENCE_H
#define RK_NODE_LEADER_CHECK_SILENCE_H

#include "registry/read.h"

enum { CHECK_SILENCE_TERMS_MAX = 4096 }; /* older terms are forgotten */

struct silence_term {
    raft_index first_index;
    uint64_t elapsed_ms;
};

/* Points into itself and must not be copied. */
struct check_silence {
    struct raft_entry_id applied;
    raft_index first_index; /* the first entry of applied.term that this member has applied */
    bool is_term_complete;  /* no entry of applied.term was skipped */

    struct omap_heap heap;
    struct omap logged;        /* by check key; modify_index is the check's last entry */
    struct registry_key sweep; /* the key that was last examined for removal */

    struct silence_term terms[CHECK_SILENCE_TERMS_MAX]; /* a ring */
    uint64_t terms_count;                               /* ever added */
};

void check_silence_open(struct check_silence *silence); /* zeroed */
void check_silence_close(struct check_silence *silence);

/* Must be called for every applied entry, before the three functions that describe what the entry did. */
void check_silence_applied(struct check_silence *silence, struct raft_entry_id id);
/* The entry restarted the check's TTL. */
void check_silence_restarted(struct check_silence *silence, const struct registry_root *root,
                             const struct registry_item *check);
/* The entry is an SM_COMMAND_TTL_CLOCK. */
void check_silence_elapsed(struct check_silence *silence, uint64_t elapsed_ms);
/* The entry replaced the state with a backup. */
void check_silence_forget(struct check_silence *silence);

/* Whether an applied entry of `term` has changed the check or restarted its TTL. */
bool check_silence_is_logged(const struct check_silence *silence, const struct registry_item *check,
                             raft_term term);
/* The check's silence in the terms before `term`. It is 0 until an entry of `term` has been applied, because
 * the entries that are still to be applied may include an update. */
uint64_t check_silence_ms(const struct check_silence *silence, const struct registry_item *check,
                          raft_term term);

#endif
