#include "cli/help.h"

#include <string.h>

#include "base/text/wrap.h"
#include "cli/commands.h"
#include "cli/flags.h"

/* `args` may hold part of a command's name, or the name followed by operands: `kv`, `kv put`, `kv put KEY`. */
static bool begins_with(const struct command *command, const struct args *args)
{
    const uint32_t words = command_words(command);

    for (uint32_t i = 0; i < words && i < args->words_count; i++) {
        if (strcmp(args->words[i], command->words[i]) != 0) {
            return false;
        }
    }
    return true;
}

static void command_print(FILE *file, const char *prefix, const struct command *command)
{
    char name[COMMAND_NAME_SIZE];

    fprintf(file, "%sraftkv%s%s%s\n", prefix, command_name(command, COMMAND_WORDS_MAX, name),
            *command->operands != '\0' ? " " : "", command->operands);
    rk_wrap_print(file, RK_WRAP_INDENT, command->help);
}

/* Prints the flags in `wanted`, or the global flags if `wanted` is NULL. The heading is
 * left out if no flag matches. */
static void flags_print(FILE *file, const char *heading, const enum args_flag *wanted)
{
    uint32_t count = 0;
    const struct args_flag_row *rows = args_flag_rows(&count);

    for (uint32_t i = 0; i < count; i++) {
        char name[40];
        if (wanted == NULL ? rows[i].id != ARGS_NONE : !args_list_contains(wanted, rows[i].id)) {
            continue;
        }
        fputs(heading, file);
        heading = "";
        (void)snprintf(name, sizeof(name), "--%s%s%s", rows[i].name,
                       rows[i].value != NULL ? " " : "",
                       rows[i].value != NULL ? rows[i].value : "");
        rk_wrap_entry(file, name, rows[i].help);
    }
}

static void global_flags_print(FILE *file)
{
    flags_print(file, "\nGlobal flags:\n", NULL);
    rk_wrap_entry(file, "--",
                  "Treat all remaining arguments as operands, even if they start with a dash.");
}

static void all_print(FILE *file)
{
    fputs("usage: raftkv COMMAND [ARGUMENT]... [--addr URL] [--json]\n\nCommands:\n", file);
    for (uint32_t i = 0; i < commands_count; i++) {
        command_print(file, "  ", &commands[i]);
    }
    global_flags_print(file);
    fputs("\nExit status:\n", file);
    rk_wrap_entry(file, "0", "The command succeeded.");
    rk_wrap_entry(file, "1",
                  "The command failed, for example because the cluster rejected the request or no "
                  "node responded. Standard error gives the reason.");
    rk_wrap_entry(file, "2",
                  "The command line is invalid, for example because of an unknown flag or an "
                  "unreadable `@FILE`.");
    rk_wrap_entry(file, "3",
                  "`raftkv kv sync --check` found differences, `raftkv kv sync --keep-rollbacks` "
                  "or `raftkv kv export --dir` left keys out, `raftkv kv revert` skipped keys that "
                  "were written after its plan, `raftkv schema check` found "
                  "violations, or `raftkv migrate consul` "
                  "reported conflicts or failures.");
    rk_wrap_entry(file, "75", "`raftkv lock` gave up because another client held the lock.");
    fputs("\nRun `raftkv help COMMAND` for the flags of a command, or see raftkv(1).\n", file);
}

static uint32_t count_named(const struct args *args, const struct command **ret_last)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < commands_count; i++) {
        if (begins_with(&commands[i], args)) {
            *ret_last = &commands[i];
            count++;
        }
    }
    return count;
}

bool help_print(FILE *file, const struct args *args)
{
    const struct command *last = NULL;
    const uint32_t count = count_named(args, &last);

    if (args->words_count == 0) {
        all_print(file);
    } else if (count == 1) {
        command_print(file, "usage: ", last);
        flags_print(file, "\nFlags:\n", last->flags);
        global_flags_print(file);
    } else {
        for (uint32_t i = 0; i < commands_count; i++) {
            if (begins_with(&commands[i], args)) {
                command_print(file, "", &commands[i]);
            }
        }
    }
    return count > 0;
}
