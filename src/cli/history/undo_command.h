/* undo_command.h -- tells the user which revert undoes a write, but only if it would.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_UNDO_COMMAND_H
#define RK_CLI_HISTORY_UNDO_COMMAND_H

#include "cli/cli.h"

struct undo_command {
    const char *key; /* or the folder */
    bool is_folder;
    uint64_t to_index; /* before the write */
};

/* Returns how many keys the revert would restore. The history lacks the old values of locks, of keys with a TTL and of excluded
 * keys. Returns 0 if it is disabled or cannot be read. */
uint32_t undo_command_count(const struct cli *cli, const struct undo_command *undo);

/* Prints `raftkv kv revert ...` for a shell, without a newline. */
void undo_command_print(const struct undo_command *undo, FILE *file);

#endif
