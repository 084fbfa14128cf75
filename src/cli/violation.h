/* violation.h -- prints the server's response to a value that violates a schema.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_VIOLATION_H
#define RK_CLI_VIOLATION_H

#include <stdio.h>

#include "cli/client.h"

/* Prints the key, the position and the rule of a 422 response. `what` is the name of the command.
 * Returns false, and prints nothing, for any other response. */
bool violation_report(FILE *err, const char *what, const struct client_response *response);

#endif
