/* log_cut.h -- the log that a snapshot stands for is cut away: the core says up to where, and the disk does it
 * slice by slice, with pauses for the writes. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_LOG_CUT_H
#define RK_NODE_SNAPSHOT_LOG_CUT_H

#include "node/common/context.h"
#include "node/log/disk_work.h"
#include "snapshots/work.h"

struct node;

enum {
    LOG_CUT_SLICE_US = 1500, /* a slice aims to stay below */
    LOG_CUT_ENTRIES_MAX = 1024,
    LOG_CUT_ASK_MS = 1000, /* between two questions to the core */
};

/* The entry before the log's first on disk, as far as heard, and its chain. */
struct log_base {
    struct raft_entry_id id;
    uint64_t chain;
};

struct log_cut {
    struct log_base base;
    raft_index wanted; /* the log may begin there, for all that this node knows */
    uint64_t ask_ms;   /* the core is not asked again before */
    bool is_cutting;   /* a slice is with the disk */
    uint32_t slice_entries;
    uint64_t slice_due_ms; /* the next one; not before */
};

/* At start: what is on disk. */
void log_cut_open(struct log_cut *cut, const struct log_bounds *bounds);
/* A snapshot has taken the place of the log. */
void log_cut_replaced(struct log_cut *cut, const struct log_base *base);

/* `newest` counts now: the log may go, but for what trails. */
void log_cut_begin(struct log_cut *cut, const struct node_context *context,
                   const struct snap_info *newest, struct node *node);
/* `newest` NULL: there is no snapshot. */
void log_cut_turn(struct log_cut *cut, const struct node_context *context,
                  const struct snap_info *newest, struct node *node);
/* A DISK_COMPACT has come back. */
void log_cut_done(struct log_cut *cut, const struct node_context *context,
                  const struct disk_job *job, struct node *node);
uint64_t log_cut_deadline_ms(const struct log_cut *cut, const struct node_context *context);

/* Entries that one peer may hold back in the log: it is sent a snapshot, or is behind. */
uint64_t log_cut_lag_max(const struct node_context *context);

#endif
