/* commands.h -- the rows of command_table.h as an array, and lookups in it.
 *
 * Thread: any.
 */
#ifndef RK_CLI_COMMANDS_H
#define RK_CLI_COMMANDS_H

#include <stdint.h>

#include "cli/cli.h"
#include "cli/flags.h"

enum { COMMAND_WORDS_MAX = 3 };

struct command {
    const char *words[COMMAND_WORDS_MAX + 1]; /* the name; ends with NULL */
    uint32_t operands_min;
    uint32_t operands_max;
    const enum args_flag *flags; /* accepted in addition to the global flags */
    enum cli_exit (*run)(struct cli *cli, const struct args *args);
    const char *operands; /* the synopsis after the name */
    const char *help;
};

extern const struct command commands[];
extern const uint32_t commands_count;

/* Returns the command whose name `words` starts with, or NULL. Here and below, `words` ends with NULL. */
const struct command *command_find(const char *const *words);

/* Returns the number of words in the command's name. */
uint32_t command_words(const struct command *command);

/* Returns the number of leading words that the command's name and `words` have in common. */
uint32_t command_shared(const struct command *command, const char *const *words);

/* Returns the highest command_shared() of all commands. */
uint32_t commands_shared(const char *const *words);

/* Whether commands[i] is the first command whose name starts with its first `depth` + 1 words. */
bool command_introduces(uint32_t i, uint32_t depth);

/* Writes up to `count` words of the name to `ret`, with a space before each. Returns `ret`. */
const char *command_name(const struct command *command, uint32_t count,
                         char ret[COMMAND_NAME_SIZE]);

/* Whether the flag is global or one of the command's own. */
bool command_accepts(const struct command *command, enum args_flag id);

/* Returns the flag's row, with the help, placeholder, default and minimum that apply to this command. */
struct flag command_flag(const struct command *command, enum args_flag id);

/* Stores the defaults of the command's absent flags in `args`. Returns false, with an error in `message`, if a given
 * value is below its minimum. */
RK_MUST_USE bool command_resolve_flags(const struct command *command, struct args *args,
                                       char *message, size_t message_size);

/* An empty name usually comes from an unset variable. Returns the position, from 1, of the first operand that is empty and must
 * not be, or 0. The number of operands must be valid. */
uint32_t command_empty_operand(const struct command *command, const struct args *args);

#endif
