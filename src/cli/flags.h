/* flags.h -- the rows of flag_table.h as an array, for the parser, the help and shell completion.
 *
 * Thread: any.
 */
#ifndef RK_CLI_FLAGS_H
#define RK_CLI_FLAGS_H

#include "cli/args.h"

struct flag_type {
    /* Parses `value` into its field of struct args. Returns false if the value is invalid. */
    bool (*store)(const char *value, void *field);
    const char *expected; /* completes the error message "VALUE is not ..." */
};

/* The help of a flag in particular commands. */
struct flag_use {
    const char *commands; /* names of commands or groups, such as "kv export, tls" */
    const char *help;
    const char *placeholder; /* replaces the flag's placeholder unless it is NULL */
};

struct flag {
    const char *name;             /* without the dashes */
    char letter;                  /* the short form, or 0 */
    const char *placeholder;      /* stands for the value in the help; NULL if there is no value */
    const struct flag_type *type; /* NULL if the flag has no field */
    size_t field_offset;
    const enum args_flag *conflicts; /* may be NULL */
    const char *help;
    const struct flag_use *uses; /* NULL, or ends with an entry whose `commands` is NULL */
};

/* Indexed by enum args_flag, from ARGS_FIRST on. */
extern const struct flag flag_table[ARGS_FLAGS_END];

#endif
