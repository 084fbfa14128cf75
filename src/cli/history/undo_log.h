/* undo_log.h -- tracks the transactions of an import, a copy or a sync, and reports how to undo them.
 *
 * Call undo_log_expect() for each change, undo_log_warn() before the confirmation, undo_log_send() for each transaction,
 * and then undo_log_finish(). From the first transaction on, a termination signal is delayed until undo_log_finish() has
 * printed its report, but only by a few seconds.
 *
 * Thread: the main one. Memory: undo_log_done() frees.
 */
#ifndef RK_CLI_HISTORY_UNDO_LOG_H
#define RK_CLI_HISTORY_UNDO_LOG_H

#include "cli/history/undo_command.h"
#include "cli/signals.h"

struct undo_log {
    const struct cli *cli;
    struct undo_command command;
    uint64_t total;       /* writes, including those that change nothing */
    uint64_t written;     /* writes that are known to be applied */
    uint64_t in_doubt;    /* further writes, whose outcome is unknown */
    uint64_t first_index; /* of the first transaction, or 0 */
    json_t *changes;      /* the position among the writes of each key that changes */
    bool lacks_changes;   /* set by the caller if it cannot name all of them */
    bool may_be_silent;   /* set by the caller: after a success, only a terminal gets the revert */
    json_t *history;      /* the settings of the history, or NULL if they are unknown */
    bool has_no_history;
    uint64_t size;           /* estimated bytes that the changes add to the history */
    uint64_t excluded_count; /* changes under prefixes that the history excludes */
    struct signals signals;
    int abort_pipe[2];    /* readable once a signal has waited too long; 0 before the first write */
    uint64_t abort_at_ms; /* 0 until a signal is noticed */
};

/* Reads the state of the history. `scope` is borrowed, and is the folder of all writes or their only key. */
void undo_log_init(struct undo_log *log, const struct cli *cli, const struct args *args,
                   const char *scope, uint64_t total);
void undo_log_done(struct undo_log *log);

/* Records that the write at `position` changes a key, whose value has `old_size` bytes. */
void undo_log_expect(struct undo_log *log, struct rk_bytes key, uint64_t position,
                     uint32_t old_size);
/* Records that a later write gives the key its old value again. */
void undo_log_cancel(struct undo_log *log, struct rk_bytes key);
/* Whether the history may be able to hold the changes that are expected so far. */
bool undo_log_fits(const struct undo_log *log);
/* Warns if the history cannot hold the old values. */
void undo_log_warn(const struct undo_log *log);

/* Sends a transaction with the next `count` writes, as call_send() does. */
bool undo_log_send(struct undo_log *log, struct call *call, uint32_t count);
/* Whether a signal is pending, so that no further transaction may be sent. */
bool undo_log_is_interrupted(const struct undo_log *log);

/* Reports an interruption, what a revert would miss or also undo, and the revert. The revert goes to `out` unless that is NULL
 * or a signal is pending, and all else to cli->err. A pending signal then ends the process. */
void undo_log_finish(struct undo_log *log, FILE *out);

#endif
