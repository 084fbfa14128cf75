/* nodesim.h -- runs complete production nodes (src/node, gateway, wire format, Raft core and state
 * machine) in one thread, on virtual clocks, networks and disks.
 *
 * Fakes replace the lowest layers at link time: http_server, link and disk_thread (doors_http.c,
 * doors_link.c, doors_disk.c), and clock, randomness, heap, queues and logging (doors_base.c). Everything
 * above them is the code that raftkvd runs.
 *
 * Each run draws its own fault rates (swarm testing). Clients and an operator send requests while hosts
 * crash, stall, are partitioned and lose disks. Then a quorum is healed and must make progress. All random
 * choices come from the tape (sim/tape.h), so the seed determines the run. */
#ifndef RK_TESTS_SIM_NODE_NODESIM_H
#define RK_TESTS_SIM_NODE_NODESIM_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define NODESIM_COUNTS(X)       \
    X(turns)                    \
    X(elections)                \
    X(commits)                  \
    X(truncations)              \
    X(crashes)                  \
    X(storage_errors)           \
    X(orderly_stops)            \
    X(torn_transactions)        \
    X(logs_cut_short)           \
    X(wipes)                    \
    X(majorities_wiped)         \
    X(lone_nodes_wiped)         \
    X(pauses)                   \
    X(partitions)               \
    X(lasting_leader_faults)    \
    X(lasting_follower_faults)  \
    X(true_hints)               \
    X(false_hints)              \
    X(full_disks)               \
    X(slow_disk_runs)           \
    X(distant_runs)             \
    X(thin_link_runs)           \
    X(disk_stalls)              \
    X(requests_lost)            \
    X(requests_late)            \
    X(requests_repeated)        \
    X(answers_lost)             \
    X(writes_done)              \
    X(writes_not_done)          \
    X(writes_unknown)           \
    X(unknown_that_committed)   \
    X(unknown_that_did_not)     \
    X(cas_that_failed)          \
    X(writes_repeated)          \
    X(repeated_and_done_once)   \
    X(reads_done)               \
    X(stale_reads)              \
    X(forwarded_writes)         \
    X(read_indexes_asked)       \
    X(transfers)                \
    X(members_added)            \
    X(members_removed)          \
    X(members_replaced)         \
    X(members_promoted)         \
    X(recovered_logs)           \
    X(snapshots_taken)          \
    X(snapshots_refused)        \
    X(torn_snapshots)           \
    X(snapshot_pieces)          \
    X(snapshots_received)       \
    X(snapshots_installed)      \
    X(snapshots_at_start)       \
    X(logs_given_up)            \
    X(snapshots_damaged)        \
    X(snapshots_lost)           \
    X(txns_done)                \
    X(txns_that_failed)         \
    X(locks_taken)              \
    X(queue_hand_overs)         \
    X(queue_places_taken_over)  \
    X(queue_places_left)        \
    X(queue_locks_given_back)   \
    X(queue_gaps)               \
    X(quota_writes)             \
    X(quota_refusals)           \
    X(sessions_expired)         \
    X(keys_expired)             \
    X(restores)                 \
    X(restores_refused)         \
    X(waits_woken)              \
    X(waits_ended)              \
    X(watches)                  \
    X(events_watched)           \
    X(listings_watched)         \
    X(watches_reset)            \
    X(watches_cut)              \
    X(heartbeats_without_entry) \
    X(checks_expired)           \
    X(services_announced)       \
    X(services_looked_for)      \
    X(history_reads)            \
    X(history_reads_refused)    \
    X(history_across_terms)     \
    X(history_from_snapshots)   \
    X(history_after_restores)   \
    X(log_leaders)              \
    X(log_outages)              \
    X(sqlite_runs)

#define NODESIM_APP_COUNTS(X) \
    X(numbers_with_new_id)    \
    X(versions_created)       \
    X(merges_by_next_leader)  \
    X(apps_restored)          \
    X(versions_served)        \
    X(served_while_broken)    \
    X(served_from_snapshots)  \
    X(reads_of_fresh_writes)  \
    X(rollouts_succeeded)     \
    X(rollouts_waiting)       \
    X(rollouts_aborted)       \
    X(rollouts_rolled_back)   \
    X(rollouts_paused)        \
    X(rollouts_suspended)     \
    X(rollouts_reverted)      \
    X(rollouts_restored)      \
    X(failed_by_rejection)    \
    X(failed_by_timeout)      \
    X(failed_by_check)        \
    X(failed_by_silence)      \
    X(chosen_shut_down)       \
    X(merges_held_back)       \
    X(rollouts_replaced)      \
    X(rollouts_retried)       \
    X(candidates_served)      \
    X(candidates_withheld)    \
    X(restarts_at_limit)      \
    X(paced_moves_to_stable)  \
    X(steps_passed)           \
    X(steps_interrupted)      \
    X(failures_tolerated)

/* Coverage counters: how often each situation occurred in a batch of runs. */
struct nodesim_counts {
#define NODESIM_COUNT(name) uint64_t name;
    NODESIM_COUNTS(NODESIM_COUNT)
    NODESIM_APP_COUNTS(NODESIM_COUNT)
#undef NODESIM_COUNT
    uint64_t virtual_ms;
    uint64_t formations_stuck;
    uint64_t schedules_of_200; /* runs with at least 200 client operations */
};

enum nodesim_hardware {
    NODESIM_ANY, /* the seed decides */
    NODESIM_FAST,
    NODESIM_SLOW,
};

struct nodesim_options {
    uint64_t seed;
    enum nodesim_hardware hardware; /* always fast with has_apps */
    FILE *trace;                    /* receives the trace; may be NULL */
    bool is_hashed;
    bool has_apps;     /* run the workload of apps/apps.h */
    bool has_messages; /* also trace every message between nodes */
};

/* Runs one seed and adds to *counts. Returns the hash of the trace, or a constant if none was requested. A
 * violation prints the seed and the oracle on stderr and exits with status 1. */
uint64_t nodesim_run(const struct nodesim_options *options, struct nodesim_counts *counts);

#endif
