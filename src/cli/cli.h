/* cli.h -- the commands of raftkv: what each takes, and one function that runs them.
 *
 * Exit status: 0 done, 1 the server said no or nobody answered (its words on `err`), 2 usage, 3 a migration,
 * export or check that left or found differences, 75 a lock that was not to be had in time.
 * Thread: the main one.
 */
#ifndef RK_CLI_CLI_H
#define RK_CLI_CLI_H

#include <stdio.h>

#include "cli/args.h"
#include "cli/client.h"
#include "cli/command_table.h"

enum cli_exit { CLI_DONE = 0, CLI_REFUSED = 1, CLI_USAGE = 2, CLI_INCOMPLETE = 3, CLI_BUSY = 75 };

struct cli {
    FILE *in;
    FILE *out;
    FILE *err;
    struct nodes nodes; /* whom it may ask */
    struct credentials credentials;
    int signal; /* that ended what was done; main() ends by it too; 0: none */
};

/* Runs the command line. `addr` is RAFTKV_ADDR or NULL; streams are borrowed. */
enum cli_exit cli_run(struct cli *cli, const char *addr, int argc, char **argv);

/* Says on cli->err how the command that `args` names is used. Returns CLI_USAGE. */
enum cli_exit cli_usage(const struct cli *cli, const struct args *args);

/* Says on cli->err why `response` is not what was asked for; `what` is the command and its object.
 * Returns CLI_REFUSED. */
enum cli_exit cli_refused(const struct cli *cli, const char *what,
                          const struct client_response *response);

/* Warns on cli->err if the listing in `response` may lack entries for want of rights. */
void cli_omission_tell(const struct cli *cli, const char *what,
                       const struct client_response *response);

/* The commands; the first words of `args` are their names. Those that run a command return its status. */
#define COMMAND_PROTOTYPE(word, second, least, most, takes, function, operands, help) \
    enum cli_exit function(struct cli *cli, const struct args *args);
COMMANDS(COMMAND_PROTOTYPE)
#undef COMMAND_PROTOTYPE

#endif
