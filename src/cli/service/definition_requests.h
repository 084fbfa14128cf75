/* definition_requests.h -- raftkv service register --file and raftkv service deregister --file.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SERVICE_DEFINITION_REQUESTS_H
#define RK_CLI_SERVICE_DEFINITION_REQUESTS_H

#include "cli/cli.h"

enum definition_action { DEFINITION_REGISTER, DEFINITION_DEREGISTER };

/* Loads the files and sends one request for each definition. Sends nothing if a file is invalid. A rejected
 * definition does not stop the others, but an unavailable cluster does. */
enum cli_exit definition_requests_run(struct cli *cli, const struct args *args,
                                      enum definition_action action);

#endif
