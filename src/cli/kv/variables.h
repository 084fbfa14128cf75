/* variables.h -- converts keys to environment variables for a command.
 *
 * A variable's name is its key without the longest of its prefixes, after --sanitize and --upcase. A key that cannot be
 * converted is skipped, with a single warning for as long as the problem lasts. Values are never printed.
 *
 * Thread: the main one. Memory: variables_done() frees. */
#ifndef RK_CLI_KV_VARIABLES_H
#define RK_CLI_KV_VARIABLES_H

#include <jansson.h>

#include "cli/cli.h"

enum { VARIABLE_SIZE_MAX = (128 << 10) - 1 }; /* Linux's limit for one "NAME=value" */

struct variables {
    FILE *err;
    const struct args *args;
    const char *const *prefixes; /* ends with NULL; a later one overrides an earlier one */
    json_t *by_name;             /* name -> "NAME=value"; NULL before the first listing */
    json_t *warned;              /* key -> its warning in the last listing */
};

void variables_done(struct variables *variables);

/* The bytes that all variables may take together, each with its NUL and its pointer. */
size_t variables_room(void);

/* Replaces the variables with those of a /v1/kv listing. Returns whether anything changed. */
bool variables_take(struct variables *variables, const json_t *entries);

/* Returns a NULL-terminated environment: the variables, plus inherited ones unless --pristine is given.
 * The caller frees the array (rk_heap). The strings are valid until the next variables_take(). */
char **variables_environment(const struct variables *variables);

#endif
