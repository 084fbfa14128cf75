#include "cli/args.h"

#include <stdio.h>
#include <string.h>

#include "cli/flags.h"

/* There are two --check: that of `service` takes a value, that of `status` none. */
static const struct args_flag_row *flag_find(const struct args *args, const char *name,
                                             size_t name_size)
{
    const bool is_service = args->words_count > 0 && strcmp(args->words[0], "service") == 0;
    const enum args_flag hidden = is_service ? ARGS_CHECK : ARGS_HEALTH_CHECK;
    uint32_t count = 0;
    const struct args_flag_row *rows = args_flag_rows(&count);

    for (uint32_t i = 0; i < count; i++) {
        if (rows[i].id != hidden && strlen(rows[i].name) == name_size &&
            memcmp(rows[i].name, name, name_size) == 0) {
            return &rows[i];
        }
    }
    return NULL;
}

static bool flag_store(const struct args_flag_row *flag, const char *value, struct args *args)
{
    args->given[flag->id] = true;
    if (flag->id == ARGS_TTL) {
        args->ttl = value;
    }
    return flag->type == NULL || flag->type->store(value, (char *)args + flag->field_offset);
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

/* Returns what follows "--", or the name that a short flag stands for, or NULL for an unknown short flag. */
static const char *long_name(const char *argument)
{
    static const char *const short_flags[][2] = {
        {"-i", "ignore-case"}, {"-l", "keys-only"}, {"-m", "message"}};

    for (size_t i = 0; i < sizeof(short_flags) / sizeof(short_flags[0]); i++) {
        if (strcmp(argument, short_flags[i][0]) == 0) {
            return short_flags[i][1];
        }
    }
    return argument[1] == '-' ? argument + 2 : NULL;
}

/* Reads the flag at argv[*at] and moves *at behind it and its value. */
static enum rk_status flag_parse(int argc, char **argv, int *at, struct args *args, char *message,
                                 size_t message_size)
{
    const char *argument = argv[(*at)++];
    const char *name = long_name(argument);

    if (name == NULL) {
        return flag_unknown(argument, message, message_size);
    }
    const size_t name_size = strcspn(name, "=");
    const char *value = name[name_size] == '=' ? name + name_size + 1 : NULL;
    const struct args_flag_row *flag = flag_find(args, name, name_size);

    if (flag == NULL) {
        return flag_unknown(argument, message, message_size);
    }
    if (flag->value == NULL && value != NULL) {
        snprintf(message, message_size, "--%s takes no value", flag->name);
        return RK_INVALID;
    }
    if (flag->value != NULL && value == NULL) {
        if (*at >= argc) {
            snprintf(message, message_size, "--%s needs a value", flag->name);
            return RK_INVALID;
        }
        value = argv[(*at)++];
    }
    if (!flag_store(flag, value, args)) {
        snprintf(message, message_size, "--%s: %.100s is not %s", flag->name,
                 value != NULL ? value : "", flag->type->meant);
        return RK_INVALID;
    }
    return RK_OK;
}

enum rk_status args_parse(int argc, char **argv, struct args *ret, char *message,
                          size_t message_size)
{
    struct args args = {.addr = NULL};
    bool only_words = false;

    for (int at = 1; at < argc;) {
        const char *argument = argv[at];
        const bool is_flag = !only_words && argument[0] == '-' && argument[1] != '\0';
        if (is_flag && strcmp(argument, "--") == 0) {
            only_words = true;
            at++;
        } else if (is_flag && strcmp(argument, "-h") == 0) {
            args.want_help = true;
            at++;
        } else if (is_flag) {
            if (flag_parse(argc, argv, &at, &args, message, message_size) != RK_OK) {
                return RK_INVALID;
            }
        } else if (args.words_count == ARGS_WORDS_MAX) {
            snprintf(message, message_size, "too many arguments");
            return RK_INVALID;
        } else {
            args.words[args.words_count++] = argument;
            args.words_behind += only_words;
            at++;
        }
    }
    *ret = args;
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
    while (*list != ARGS_NONE && !args->given[*list]) {
        list++;
    }
    return *list != ARGS_NONE;
}

enum args_flag args_other_than(const struct args *args, const enum args_flag *list)
{
    for (enum args_flag flag = ARGS_NONE + 1; flag < ARGS_FLAGS_END; flag++) {
        if (args->given[flag] && !args_list_contains(list, flag)) {
            return flag;
        }
    }
    return ARGS_NONE;
}

char **args_command(const struct args *args, uint32_t words_before)
{
    if (args->words_behind == 0 || args->words_count - args->words_behind != words_before) {
        return NULL;
    }
    return (char **)(uintptr_t)&args->words[words_before]; /* exec changes nothing */
}
