/* flags.c -- the command line: --key value, --key=value, and the few flags without a value; -h is --help. */
#include <string.h>

#include "base/assert.h"
#include "options/load.h"
#include "options/table.h"

/* A parsed flag: --name, --name=value or --name value. */
struct flag {
    const char *name;
    size_t name_size;
    const char *value; /* NULL: none */
};

static bool flag_takes_value(const struct flag *flag)
{
    return (flag->name_size == strlen("config") && memcmp(flag->name, "config", 6) == 0) ||
           options_row_find(flag->name, flag->name_size) != NULL;
}

static bool flag_is(const struct flag *flag, const char *name)
{
    return flag->name_size == strlen(name) && memcmp(flag->name, name, flag->name_size) == 0;
}

/* Validates a flag that takes no value, or reports an unknown flag. */
static enum rk_status bare_check(const struct options_loading *loading, const char *argument,
                                 const struct flag *flag)
{
    static const char *const others[] = {"config", "check-config", "dev", "help", "version", NULL};
    char name[64];
    char why[256];

    for (size_t i = 1; others[i] != NULL; i++) {
        if (flag_is(flag, others[i])) {
            return flag->value == NULL ? RK_OK
                                       : options_loading_refuse(loading, "command line", argument,
                                                                NULL, "takes no value");
        }
    }
    snprintf(name, sizeof(name), "%.*s", (int)(flag->name_size < 63 ? flag->name_size : 63),
             flag->name);
    options_say_unknown("unknown flag", "--", name, others, why, sizeof(why));
    return options_loading_refuse(loading, "command line", argument, NULL, why);
}

/* Parses the flag at argv[*at] and advances *at past it. */
static enum rk_status flag_next(const struct options_loading *loading, int *at, struct flag *ret)
{
    const char *typed = loading->argv[(*at)++];
    const char *argument = strcmp(typed, "-h") == 0 ? "--help" : typed;

    if (strncmp(argument, "--", 2) != 0 || argument[2] == '\0') {
        return options_loading_refuse(loading, "command line", argument, NULL,
                                      "not a flag; allowed: --key value, --key=value");
    }
    ret->name = argument + 2;
    ret->name_size = strcspn(ret->name, "=");
    ret->value = ret->name[ret->name_size] == '=' ? ret->name + ret->name_size + 1 : NULL;
    if (!flag_takes_value(ret)) {
        return bare_check(loading, argument, ret);
    }
    if (ret->value != NULL) {
        return RK_OK;
    }
    if (flag_is(ret, "insecure") && (*at >= loading->argc || loading->argv[*at][0] == '-')) {
        ret->value = "yes";
        return RK_OK;
    }
    /* If another flag follows, the value is missing: "--node-id --data-dir x". */
    if (*at >= loading->argc || strncmp(loading->argv[*at], "--", 2) == 0) {
        return options_loading_refuse(loading, "command line", argument, NULL, "needs a value");
    }
    ret->value = loading->argv[(*at)++];
    return RK_OK;
}

enum rk_status options_flags_scan(struct options_loading *loading)
{
    for (int at = 1; at < loading->argc;) {
        struct flag flag = {.name = NULL};
        const enum rk_status status = flag_next(loading, &at, &flag);
        if (status != RK_OK) {
            return status;
        }
        if (flag_is(&flag, "help")) {
            loading->options->want_help = true;
        } else if (flag_is(&flag, "version")) {
            loading->options->want_version = true;
        } else if (flag_is(&flag, "dev")) {
            loading->options->dev = true;
        } else if (flag_is(&flag, "check-config")) {
            loading->options->want_check = true;
        } else if (flag_is(&flag, "config")) {
            loading->config = flag.value;
        }
    }
    return RK_OK;
}

enum rk_status options_flags_apply(const struct options_loading *loading)
{
    char why[512];

    for (int at = 1; at < loading->argc;) {
        struct flag flag = {.name = NULL};
        const enum rk_status status = flag_next(loading, &at, &flag);
        RK_ASSERT(status == RK_OK); /* already validated by options_flags_scan() */
        const struct options_row *row = options_row_find(flag.name, flag.name_size);
        if (row == NULL) {
            continue;
        }
        if (options_row_set(row, flag.value, loading->options, why, sizeof(why)) != RK_OK) {
            char place[64];
            snprintf(place, sizeof(place), "--%s", row->key);
            return options_loading_refuse(loading, place, row->key, flag.value, why);
        }
    }
    return RK_OK;
}
