/* args.h -- the parsed command line of raftkv: words, and flags that may appear anywhere between them.
 *
 * flag_table.h defines the flags, and command_table.h lists the flags and operands of each command.
 * Thread: the main one. Memory: everything is borrowed from argv.
 */
#ifndef RK_CLI_ARGS_H
#define RK_CLI_ARGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apps/render.h"
#include "base/net/network.h"
#include "base/status.h"
#include "cli/flag_table.h"
#include "cli/point.h"

enum {
    ARGS_WORDS_MAX = 1024, /* the words may include the command line of a child process */
    ARGS_REPEATS_MAX = 64,
    ARGS_MESSAGE_SIZE_MAX = 1024,
};

#define ARGS_ID_OF(id, ...) ARGS_##id,
enum args_flag {
    ARGS_NONE, /* ends a list of flags */

    /* These two are properties of a command, not flags that a user can give. */
    ARGS_NO_TOKEN, /* sends no token, because its output may be redirected to the token file */
    ARGS_OFFLINE,  /* contacts no node, and so needs no credentials */

    COMMAND_FLAGS(ARGS_ID_OF, ARGS_ID_OF) GLOBAL_FLAGS(ARGS_ID_OF, ARGS_ID_OF) ARGS_FLAGS_END,

    ARGS_FIRST = ARGS_OFFLINE + 1,
    ARGS_FIRST_GLOBAL = ARGS_ADDR,
};

/* A list of flags that ends with ARGS_NONE. */
#define ARGS_LIST(...) ((const enum args_flag[]){__VA_ARGS__, ARGS_NONE})

/* The values of a flag that may be given several times. */
struct args_list {
    const char *values[ARGS_REPEATS_MAX];
    uint32_t count;
};

#define ARGS_TYPEDEF(type, c_type, ...) typedef c_type args_type_##type;
FLAG_TYPES(ARGS_TYPEDEF)
#define ARGS_NO_FIELD(...)
#define ARGS_FIELD(id, name, placeholder, type, field, ...) args_type_##type field;

struct args {
    /* The last value of each flag as it was typed: "" for a switch, NULL if the flag is absent. */
    const char *given[ARGS_FLAGS_END];
    enum args_flag order[ARGS_WORDS_MAX]; /* the flags in the order in which they were typed */
    uint32_t order_count;
    const char *words[ARGS_WORDS_MAX + 1]; /* ends with NULL */
    uint32_t words_count;
    uint32_t words_behind; /* the number of words after "--" */
    /* The field of an absent flag is zero or NULL, unless command_resolve_flags() has stored a default. */
    COMMAND_FLAGS(ARGS_NO_FIELD, ARGS_FIELD)
    GLOBAL_FLAGS(ARGS_NO_FIELD, ARGS_FIELD)
};

/* Parses argv[1..]. "-" and negative numbers are words, and so is everything after "--".
 * Errors: RK_INVALID. `message` then describes the error, and `ret` holds the words before it. */
RK_MUST_USE enum rk_status args_parse(int argc, char **argv, struct args *ret, char *message,
                                      size_t message_size);

bool args_list_contains(const enum args_flag *list, enum args_flag flag);

/* Whether any flag of the list was given. */
bool args_has_any(const struct args *args, const enum args_flag *list);
#define args_has(args, ...) args_has_any(args, ARGS_LIST(__VA_ARGS__))

/* Returns a flag that was given but is neither global nor in the list, or ARGS_NONE. */
enum args_flag args_other_than(const struct args *args, const enum args_flag *list);
#define args_has_only(args, ...) (args_other_than(args, ARGS_LIST(__VA_ARGS__)) == ARGS_NONE)
#define args_has_none(args)      args_has_only(args, ARGS_NONE)

/* Returns an operand of a command whose name has two words, or "" if the operand is missing. */
const char *args_operand(const struct args *args, uint32_t position);

/* Returns the NULL-terminated command line after "--", or NULL unless exactly `words_before` words precede it. */
char **args_command(const struct args *args, uint32_t words_before);

#endif
