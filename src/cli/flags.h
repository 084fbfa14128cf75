/* flags.h -- the table of raftkv's flags: what each takes, where that goes, and its line of help.
 *
 * Thread: any; it never changes.
 */
#ifndef RK_CLI_FLAGS_H
#define RK_CLI_FLAGS_H

#include "cli/args.h"

struct flag_type {
    /* Writes the value into its field of struct args. False: it is none of this type. */
    bool (*store)(const char *value, void *field);
    const char *meant; /* for people: "x is not ..." */
};

struct args_flag_row {
    const char *name;
    const char *value;            /* what it takes, for people; NULL: nothing */
    enum args_flag id;            /* ARGS_NONE: a global flag */
    const struct flag_type *type; /* NULL: nothing is stored */
    size_t field_offset;
    const char *help;
};

const struct args_flag_row *args_flag_rows(uint32_t *ret_count);

/* The name of a single flag, without its dashes. */
const char *args_flag_name(enum args_flag id);

#endif
