/* variables.h -- keys as the environment of a command.
 *
 * A variable is named as its key is behind the prefix, changed by --sanitize and --upcase. A key that cannot be
 * one is left out and named in a warning, once for as long as that is so. Values are never shown.
 *
 * Thread: the main one. Memory: variables_done() frees.
 */
#ifndef RK_CLI_KV_VARIABLES_H
#define RK_CLI_KV_VARIABLES_H

#include <jansson.h>

#include "cli/cli.h"

struct variables {
    FILE *err;
    const struct args *args;
    size_t prefix_size;
    json_t *by_name; /* "NAME=value" of each; NULL: none were taken yet */
    json_t *warned;  /* by key, what was wrong with it in the last listing */
};

void variables_done(struct variables *variables);

/* Replaces them by those of a listing of /v1/kv. Returns whether any is otherwise than before. */
bool variables_take(struct variables *variables, const json_t *entries);

/* They and, unless --pristine, the other variables of this program, with NULL at the end. The array is the
 * caller's (rk_heap); its texts are lent until the next variables_take(). */
char **variables_environment(const struct variables *variables);

#endif
