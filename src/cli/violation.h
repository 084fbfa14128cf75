/* violation.h -- prints the server's response to a value that violates a schema.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_VIOLATION_H
#define RK_CLI_VIOLATION_H

#include <jansson.h>
#include <stdio.h>

#include "cli/client.h"

/* Returns the violation in a 422 response, which the caller releases, or NULL for any other response. */
json_t *violation_parse(const struct client_response *response);

/* Prints the key, the position and the rule on one line. */
void violation_print(FILE *file, const json_t *violation);

/* Prints the violation in a 422 response. `what` is the name of the command.
 * Returns false, and prints nothing, for any other response. */
bool violation_report(FILE *err, const char *what, const struct client_response *response);

#endif
