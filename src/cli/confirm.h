/* confirm.h -- asks the user to confirm a change before a command makes it.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_CONFIRM_H
#define RK_CLI_CONFIRM_H

#include "cli/cli.h"

/* Whether standard input is a terminal, so that a user can respond. */
bool confirm_is_possible(const struct cli *cli);

/* Returns true at once with --yes. Otherwise prints `question` and " [y/N] " to cli->err and reads the response
 * from the terminal. Returns false, with the reason on cli->err, if the user declines or there is no terminal.
 * `question` must be safe to print. */
RK_MUST_USE bool confirm_ask(const struct cli *cli, const struct args *args, const char *question);

#endif
