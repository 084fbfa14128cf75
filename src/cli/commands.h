/* commands.h -- the table of raftkv's commands. What runs them, their help and the completion of shells
 * are all made from it.
 *
 * Thread: any; it never changes.
 */
#ifndef RK_CLI_COMMANDS_H
#define RK_CLI_COMMANDS_H

#include <stdint.h>

#include "cli/cli.h"

enum { COMMAND_WORDS_MAX = 3, COMMAND_NAME_SIZE = 40 };

struct command {
    const char *words[COMMAND_WORDS_MAX + 1]; /* NULL behind the last */
    uint32_t operands_min;
    uint32_t operands_max;
    const enum args_flag *flags; /* those that it accepts */
    enum cli_exit (*run)(struct cli *cli, const struct args *args);
    const char *operands; /* for people */
    const char *help;
};

extern const struct command commands[];
extern const uint32_t commands_count;

/* How many words name it. */
uint32_t command_words(const struct command *command);

/* How many of its first words are those of `words`, which ends with NULL. */
uint32_t command_shared(const struct command *command, const char *const *words);

/* Whether commands[i] is the first to have its word number `depth` behind the words before that. */
bool command_introduces(uint32_t i, uint32_t depth);

/* Its first `count` words at most, each behind a blank. Returns `ret`. */
const char *command_name(const struct command *command, uint32_t count,
                         char ret[COMMAND_NAME_SIZE]);

#endif
