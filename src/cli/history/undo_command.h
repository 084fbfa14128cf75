/* undo_command.h -- the `kv revert` command that undoes a write, and what that command would do.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_UNDO_COMMAND_H
#define RK_CLI_HISTORY_UNDO_COMMAND_H

#include "cli/call.h"
#include "cli/preview/key_plan.h"

struct undo_command {
    const char *key; /* or the folder, which is "" for the whole store */
    bool is_folder;
    uint64_t to_index; /* before the write */
    bool needs_batches;
    bool breaks_app;  /* the write has repaired an app, so the revert needs --no-strict */
    const char *addr; /* the value of --addr, or NULL */
};

typedef void undo_visit(void *context, struct rk_bytes key, bool is_skipped);

/* Reads the plan of the revert through `call`, and visits each planned change. Sets undo->needs_batches if the plan is too
 * large for one write, and undo->breaks_app. Returns false after a failure, and reports nothing. */
bool undo_command_plan(struct call *call, struct undo_command *undo, undo_visit *visit,
                       void *context);

/* Adds the Changes of a revert's plan, except for the skipped ones. */
void undo_changes_add(struct key_plan *plan, const json_t *changes, uint64_t to_index);

/* Returns how many keys the revert would restore. The history lacks the old values of locks, of keys with a TTL and of excluded
 * keys. Returns 0 if it is disabled or cannot be read. */
uint32_t undo_command_count(const struct cli *cli, struct undo_command *undo);

/* Prints `raftkv kv revert ...` for a shell, and a newline. */
void undo_command_print(const struct undo_command *undo, FILE *file);

#endif
