/* cli.h -- the entry point of raftkv, and the state and error reporting that its commands share.
 *
 * help.c explains the exit statuses.
 * Thread: the main one.
 */
#ifndef RK_CLI_CLI_H
#define RK_CLI_CLI_H

#include <stdio.h>

#include "cli/args.h"
#include "cli/client.h"
#include "cli/command_table.h"

enum cli_exit { CLI_DONE = 0, CLI_REFUSED = 1, CLI_USAGE = 2, CLI_INCOMPLETE = 3, CLI_BUSY = 75 };

enum { COMMAND_NAME_SIZE = 40 };

struct cli {
    FILE *in;
    FILE *out;
    FILE *err;
    char what[COMMAND_NAME_SIZE]; /* the name of the command, for messages */
    bool json;                    /* print responses as JSON */
    bool shows_secrets;           /* do not mask secret values */
    bool uses_default_addr;       /* neither --addr nor RAFTKV_ADDR is set */
    struct nodes nodes;           /* the nodes to contact */
    struct credentials credentials;
    int signal; /* the signal that ended the command, or 0; main() raises it again */
};

/* Runs the command line. `addr` is RAFTKV_ADDR or NULL; streams are borrowed. */
enum cli_exit cli_run(struct cli *cli, const char *addr, int argc, char **argv);

/* Prints the command's synopsis on cli->err. Returns CLI_USAGE. */
enum cli_exit cli_usage(const struct cli *cli, const struct args *args);

/* Prints "raftkv: COMMAND: MESSAGE" and a newline on cli->err, in one write and without truncation. COMMAND is
 * cli->what. For warnings and notices, and for errors in functions that return no exit status. */
void cli_note(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Prints an error as cli_note() does. Returns `status`. */
RK_MUST_USE enum cli_exit cli_fail(const struct cli *cli, enum cli_exit status, const char *format,
                                   ...) __attribute__((format(printf, 3, 4)));

/* Reports a failed request on cli->err, with `what` as the prefix of the message.
 * Returns CLI_REFUSED. */
enum cli_exit cli_refused(const struct cli *cli, const char *what,
                          const struct client_response *response);

/* Warns on cli->err if the listing in `response` may lack entries that the token may not read. */
void cli_omission_tell(const struct cli *cli, const char *what,
                       const struct client_response *response);

/* The commands. args->words starts with the command's name. A command that runs a child returns the child's status. */
#define COMMAND_PROTOTYPE(word, second, least, most, takes, function, operands, help) \
    enum cli_exit function(struct cli *cli, const struct args *args);
COMMANDS(COMMAND_PROTOTYPE)
#undef COMMAND_PROTOTYPE

#endif
