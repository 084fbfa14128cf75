#include "cli/args.h"

#include <stdio.h>
#include <string.h>

#include "cli/commands.h"

/* Whether a command that agrees with the words so far accepts the flag. */
static bool is_expected(const struct args *args, enum args_flag id)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        const uint32_t shared = command_shared(&commands[i], args->words);
        if ((shared == args->words_count || shared == command_words(&commands[i])) &&
            command_accepts(&commands[i], id)) {
            return true;
        }
    }
    return false;
}

/* Flags of different commands can share a name: the --check of `service run` takes a value, and that of `status` none. */
static enum args_flag flag_find(const struct args *args, const char *argument)
{
    enum args_flag first = ARGS_NONE;
    const char *name = argument + 2;
    const size_t name_size = strcspn(name, "=");

    for (enum args_flag id = ARGS_FIRST; id < ARGS_FLAGS_END; id++) {
        const struct flag *flag = &flag_table[id];
        const bool matches =
            argument[1] == '-'
                ? strlen(flag->name) == name_size && memcmp(flag->name, name, name_size) == 0
                : argument[1] == flag->letter && argument[2] == '\0';
        if (matches && is_expected(args, id)) {
            return id;
        }
        first = matches && first == ARGS_NONE ? id : first;
    }
    return first;
}

/* Without its value, which may be a secret: -token=... */
static enum rk_status flag_unknown(const char *argument, char *message, size_t message_size)
{
    const size_t size = strcspn(argument, "=");

    snprintf(message, message_size,
             "unknown flag %.*s (put arguments that begin with a dash after --)",
             size < 100 ? (int)size : 100, argument);
    return RK_INVALID;
}

/* An empty value clears these, or switches off a default from the environment. For any other flag, it comes from an unset
 * variable. */
static bool may_be_empty(enum args_flag id)
{
    return args_list_contains(ARGS_LIST(ARGS_CA, ARGS_CERT, ARGS_KEY, ARGS_DESCRIPTION,
                                        ARGS_DISPLAY_NAME, ARGS_MAX_TOKEN_TTL, ARGS_MESSAGE,
                                        ARGS_POINTER, ARGS_SELECTOR, ARGS_START_AFTER, ARGS_TAGS,
                                        ARGS_TOKEN),
                              id);
}

/* Reads the flag at argv[*at] and moves *at behind it and its value. */
static enum rk_status flag_parse(int argc, char **argv, int *at, struct args *args, char *message,
                                 size_t message_size)
{
    const char *argument = argv[(*at)++];
    const char *equals = strchr(argument, '=');
    const char *value = equals != NULL ? equals + 1 : NULL;
    const enum args_flag id = flag_find(args, argument);
    const struct flag *flag = &flag_table[id];

    if (id == ARGS_NONE) {
        return flag_unknown(argument, message, message_size);
    }
    if (flag->placeholder == NULL && value != NULL) {
        snprintf(message, message_size, "--%s takes no value", flag->name);
        return RK_INVALID;
    }
    if (flag->placeholder != NULL && value == NULL) {
        if (*at >= argc) {
            snprintf(message, message_size, "--%s needs a value", flag->name);
            return RK_INVALID;
        }
        value = argv[(*at)++];
    }
    if (args->order_count == ARGS_WORDS_MAX) {
        snprintf(message, message_size, "too many flags");
        return RK_INVALID;
    }
    args->order[args->order_count++] = id;
    args->given[id] = value != NULL ? value : "";
    if (flag->type != NULL && !flag->type->store(value, (char *)args + flag->field_offset)) {
        snprintf(message, message_size, "--%s: %.100s is not %s", flag->name, args->given[id],
                 flag->type->expected);
        return RK_INVALID;
    }
    if (value != NULL && *value == '\0' && !may_be_empty(id)) {
        snprintf(message, message_size, "--%s is empty", flag->name);
        return RK_INVALID;
    }
    return RK_OK;
}

/* "-" names standard input. No flag begins with a digit or a period, so a negative number needs no "--". */
static bool is_word(const char *dashed)
{
    return dashed[1] == '\0' || strchr("0123456789.", dashed[1]) != NULL;
}

enum rk_status args_parse(int argc, char **argv, struct args *ret, char *message,
                          size_t message_size)
{
    bool only_words = false;

    *ret = (struct args){.addr = NULL};
    for (int at = 1; at < argc;) {
        const char *argument = argv[at];
        const bool is_flag = !only_words && argument[0] == '-' && !is_word(argument);
        if (is_flag && strcmp(argument, "--") == 0) {
            only_words = true;
            at++;
        } else if (is_flag) {
            if (flag_parse(argc, argv, &at, ret, message, message_size) != RK_OK) {
                return RK_INVALID;
            }
        } else if (ret->words_count == ARGS_WORDS_MAX) {
            snprintf(message, message_size, "too many arguments");
            return RK_INVALID;
        } else {
            ret->words[ret->words_count++] = argument;
            ret->words_behind += only_words;
            at++;
        }
    }
    return RK_OK;
}

bool args_list_contains(const enum args_flag *list, enum args_flag flag)
{
    while (*list != ARGS_NONE && *list != flag) {
        list++;
    }
    return *list != ARGS_NONE;
}

bool args_has_any(const struct args *args, const enum args_flag *list)
{
    while (*list != ARGS_NONE && args->given[*list] == NULL) {
        list++;
    }
    return *list != ARGS_NONE;
}

enum args_flag args_other_than(const struct args *args, const enum args_flag *list)
{
    for (enum args_flag flag = ARGS_FIRST; flag < ARGS_FIRST_GLOBAL; flag++) {
        if (args->given[flag] != NULL && !args_list_contains(list, flag)) {
            return flag;
        }
    }
    return ARGS_NONE;
}

const char *args_operand(const struct args *args, uint32_t position)
{
    return position + 2 < args->words_count ? args->words[position + 2] : "";
}

char **args_command(const struct args *args, uint32_t words_before)
{
    if (args->words_behind == 0 || args->words_count - args->words_behind != words_before) {
        return NULL;
    }
    return (char **)(uintptr_t)&args->words[words_before]; /* exec changes nothing */
}
