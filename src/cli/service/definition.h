/* definition.h -- converts the text of a Consul configuration file to registration requests.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SERVICE_DEFINITION_H
#define RK_CLI_SERVICE_DEFINITION_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"

enum { DEFINITION_MESSAGE_SIZE = 1024 };

/* Each definition is the body of an agent registration request, with these additions:
 *  - "ID" of a service and "CheckID" of a check are always set.
 *  - "Token", if present, is the ACL token for the request.
 *  - "Source" is "FILE:LINE". */
struct definitions {
    json_t *services; /* an array */
    json_t *checks;   /* an array of the checks that are defined outside a service */
};

void definitions_init(struct definitions *definitions);
void definitions_done(struct definitions *definitions);

/* Appends the definitions in `text`, and reports ignored input with warning_print(). `path` is only used in
 * messages. On failure, returns false and writes "FILE:LINE: REASON", which may contain control bytes, to `error`. */
bool definitions_parse(struct definitions *definitions, const char *path, struct rk_bytes text,
                       char error[DEFINITION_MESSAGE_SIZE]);

#endif
