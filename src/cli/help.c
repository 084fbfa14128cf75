#include "cli/help.h"

#include "base/text/wrap.h"
#include "cli/commands.h"

#define USAGE "usage: raftkv COMMAND [ARGUMENT]... [--addr URL] [--json]\n\n"

/* A test verifies that this text names every top-level command and fits on a screen of 80 by 24. */
static const char overview[] =
    USAGE "Commands:\n"
          "  kv, txn                     Read, write, watch, sync and roll back keys\n"
          "  app                         Merge, roll out and run a service's settings\n"
          "  env                         Run a program with keys as its environment\n"
          "  log, history                See who changed what, and configure the history\n"
          "  schema, quota               Validate values, and limit the size of folders\n"
          "  lock, locks, session        Run a program under a lock, and see who holds it\n"
          "  service, proxy              Register, find and watch services\n"
          "  status, top, stages         Monitor the cluster\n"
          "  cluster, member, leader     Set up a cluster, and change its members or leader\n"
          "  doctor                      Find problems, and show how to fix them\n"
          "  snapshot, inspect, recover  Back up, restore and recover the cluster\n"
          "  migrate                     Copy data from Consul\n"
          "  acl, secret, login, logout  Manage access to keys and services\n"
          "  tls, encryption, reload     Manage certificates and encryption keys\n"
          "  help, completion, version   Show help, shell completions or the version\n"
          "\n"
          "`raftkv help kv` lists the commands of a group.\n"
          "`raftkv help kv put` explains a command and its flags.\n"
          "`raftkv help --all` lists every command, the global flags and the exit statuses.\n";

static void command_print(FILE *file, const char *prefix, const struct command *command)
{
    char name[COMMAND_NAME_SIZE];

    fprintf(file, "%sraftkv%s%s%s\n", prefix, command_name(command, COMMAND_WORDS_MAX, name),
            *command->operands != '\0' ? " " : "", command->operands);
    rk_wrap_print(file, RK_WRAP_INDENT, command->help);
}

static void flag_print(FILE *file, struct flag flag)
{
    char help[FLAG_HELP_SIZE];

    fputs("  ", file);
    if (flag.letter != '\0') {
        fprintf(file, "-%c, ", flag.letter);
    }
    fprintf(file, "--%s%s%s\n", flag.name, flag.placeholder != NULL ? " " : "",
            flag.placeholder != NULL ? flag.placeholder : "");
    rk_wrap_print(file, RK_WRAP_INDENT, flag_help(&flag, help));
}

static void command_flags_print(FILE *file, const struct command *command)
{
    const char *heading = "\nFlags:\n";

    for (enum args_flag id = ARGS_FIRST; id < ARGS_FIRST_GLOBAL; id++) {
        if (command_accepts(command, id)) {
            fputs(heading, file);
            heading = "";
            flag_print(file, command_flag(command, id));
        }
    }
}

static void global_flags_print(FILE *file)
{
    fputs("\nGlobal flags:\n", file);
    for (enum args_flag id = ARGS_FIRST_GLOBAL; id < ARGS_FLAGS_END; id++) {
        flag_print(file, flag_table[id]);
    }
    rk_wrap_entry(file, "--",
                  "Treat all remaining arguments as operands, even if they start with a dash.");
}

static void all_print(FILE *file)
{
    fputs(USAGE "Commands:\n", file);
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
                  "`raftkv doctor` could not check everything, "
                  "`--check` of `raftkv kv sync`, `kv diff` or `app apply` found differences, "
                  "the token hid keys from `raftkv kv copy` or from a `kv diff` of two folders, "
                  "`raftkv kv sync`, `kv import` or `kv export` left keys out, `raftkv kv revert` "
                  "skipped keys that "
                  "were written after its plan, `raftkv schema check` found "
                  "violations, `raftkv kv forget` kept a version of an app or of an earlier name, "
                  "`--wait` saw a rollout "
                  "fail or a broken app, or `raftkv migrate consul` "
                  "reported conflicts or failures.");
    rk_wrap_entry(file, "75", "`raftkv lock` gave up because another client held the lock.");
    fputs("\nRun `raftkv help COMMAND` for the flags of a command, or see raftkv(1).\n", file);
}

static void group_print(FILE *file, const char *const *words)
{
    const uint32_t known = commands_shared(words);
    uint32_t first = 0;
    uint32_t count = 0;

    for (uint32_t i = 0; i < commands_count; i++) {
        if (command_shared(&commands[i], words) == known && count++ == 0) {
            first = i;
        }
    }
    for (uint32_t i = first; i < first + count; i++) {
        command_print(file, count == 1 ? "usage: " : "", &commands[i]);
    }
    if (count == 1) {
        command_flags_print(file, &commands[first]);
        fputs("\n`raftkv help --all` explains the global flags, such as --addr and --json.\n",
              file);
    }
}

void help_print(FILE *file, const char *const *words, bool wants_all)
{
    if (words[0] != NULL) {
        group_print(file, words);
    } else if (wants_all) {
        all_print(file);
    } else {
        fputs(overview, file);
    }
}
