/* check_silence.h -- how long a check went without a TTL update, or was failing, under earlier leaders.
 *
 * Most TTL updates are not logged, so a new leader does not know when the last one arrived. Two rules let
 * every member derive a lower bound of a check's silence from the log:
 *
 *   - A leader acknowledges an update from memory only if its term already has an entry for that check.
 *   - While some check has no such entry, the leader logs how long it has been accepting updates
 *     (SM_COMMAND_TTL_CLOCK). Time without a leader is therefore never counted.
 *
 * So a check was silent for all the logged time of the terms that began after its last entry.
 *
 * The time to an instance's removal is continued in the same way. While a check has been failing since an earlier
 * term, the leader logs SM_COMMAND_REMOVAL_CLOCK instead, which adds the time during which removals were not halted.
 *
 * This is not replicated state. A member that skips entries by loading a snapshot starts counting again with
 * the next term, which can only delay an expiry or a removal.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_CHECK_SILENCE_H
#define RK_NODE_LEADER_CHECK_SILENCE_H

#include "registry/read.h"
#include "statemachine/command.h"

enum { CHECK_SILENCE_TERMS_MAX = 4096 }; /* older terms are forgotten */

struct silence_term {
    raft_index first_index;
    uint64_t elapsed_ms;
    uint64_t instances_ms; /* on the removal clocks */
    uint64_t hosts_ms;
};

/* Points into itself and must not be copied. */
struct check_silence {
    struct raft_entry_id applied;
    raft_index first_index; /* the first entry of applied.term that this member has applied */
    bool is_term_complete;  /* no entry of applied.term was skipped */

    struct omap_heap heap;
    /* Keyed by check. modify_index: the last log entry that restarted the TTL. create_index: the entry at
     * which the check began to fail, valid while `flags` equals the check's own modify_index. */
    struct omap logged;
    struct registry_key sweep; /* the key that was last examined for removal */

    struct silence_term terms[CHECK_SILENCE_TERMS_MAX]; /* a ring */
    uint64_t terms_count;                               /* total number of terms ever added */
    uint64_t outage_ms; /* from the latest SM_COMMAND_REMOVAL_CLOCK */
};

void check_silence_open(struct check_silence *silence); /* must be zeroed */
void check_silence_close(struct check_silence *silence);

/* Must be called for every applied entry, before the functions that describe what the entry did. */
void check_silence_applied(struct check_silence *silence, struct raft_entry_id id);
/* Records that the applied entry restarted the check's TTL. */
void check_silence_restarted(struct check_silence *silence, const struct registry_root *root,
                             const struct registry_item *check);
/* Records that the check is failing after the applied entry. If the check was already failing at modify
 * index `seen_index`, the failure keeps its start. A registration passes 0, which starts a new failure. */
void check_silence_failed(struct check_silence *silence, const struct registry_root *root,
                          const struct registry_item *check, raft_index seen_index);
/* Records an applied SM_COMMAND_REMOVAL_CLOCK. */
void check_silence_removal_clock(struct check_silence *silence,
                                 const struct sm_command_removal_clock *clock);
/* Records an applied SM_COMMAND_TTL_CLOCK. */
void check_silence_elapsed(struct check_silence *silence, uint64_t elapsed_ms);
/* Call this when the applied entry has replaced the state with a backup. */
void check_silence_forget(struct check_silence *silence);

/* Whether an applied entry of `term` has changed the check or restarted its TTL. */
bool check_silence_is_logged(const struct check_silence *silence, const struct registry_item *check,
                             raft_term term);
/* How long the check went without a TTL update in the terms before `term`. Returns 0 until an entry of
 * `term` has been applied, because the unapplied entries may include an update. */
uint64_t check_silence_ms(const struct check_silence *silence, const struct registry_item *check,
                          raft_term term);

/* Whether a failing check has been failing since before the term of the last applied entry. */
bool check_silence_failed_earlier(const struct check_silence *silence,
                                  const struct registry_item *check);
/* How long the check was failing in the terms before `term`, measured on its removal clock. Like
 * check_silence_ms(), returns 0 until an entry of `term` has been applied. */
uint64_t check_silence_failing_ms(const struct check_silence *silence,
                                  const struct registry_item *check, raft_term term);

#endif
