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

/* The properties of a flag in particular commands. A member that is NULL keeps the flag's own. */
struct flag_use {
    const char *commands; /* names of commands or groups, such as "kv export, tls" */
    const char *help;
    const char *placeholder;
    const char *default_value;
    const char *minimum;
    bool ignores_zero;
};

struct flag {
    const char *name;             /* without the dashes */
    char letter;                  /* the short form, or 0 */
    const char *placeholder;      /* stands for the value in the help; NULL if there is no value */
    const struct flag_type *type; /* NULL if the flag has no field */
    size_t field_offset;
    const enum args_flag *conflicts; /* may be NULL */
    const char *help;
    const char *default_value;   /* may be NULL */
    const char *minimum;         /* may be NULL */
    bool ignores_zero;           /* a value of 0 is the same as omitting the flag */
    const struct flag_use *uses; /* NULL, or ends with an entry whose `commands` is NULL */
};

/* Indexed by enum args_flag, from ARGS_FIRST on. */
extern const struct flag flag_table[ARGS_FLAGS_END];

/* Returns the minimum of the row, otherwise that of its type, or NULL if there is none. */
const char *flag_minimum(const struct flag *flag);

enum { FLAG_HELP_SIZE = 512 };

/* Returns the help, with the row's default and minimum in its first sentence. The result may point to `buffer`. */
const char *flag_help(const struct flag *flag, char buffer[FLAG_HELP_SIZE]);

#endif
