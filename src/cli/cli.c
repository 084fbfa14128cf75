#include "cli/cli.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "cli/auto_login.h"
#include "cli/commands.h"
#include "cli/defaults.h"
#include "cli/defaults_refresh.h"
#include "cli/flags.h"
#include "cli/help.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "cli/unknown_command.h"
#include "cli/violation.h"
#include "cli/warning.h"
#include "encryption/keyring.h"

static const char default_addr[] = "127.0.0.1:8500";

/* Prints `message` and `word`, and points to the help of the command or group that `args` names. */
static enum cli_exit usage(const struct cli *cli, const struct args *args, const char *message,
                           const char *word)
{
    struct rk_buf buf;

    rk_buf_init(&buf, 4096);
    const size_t size = strlen(word);
    output_append_safe(&buf, (struct rk_bytes){.data = (const uint8_t *)word,
                                               .size = size > 400 ? 400 : (uint32_t)size});
    fprintf(cli->err, "raftkv: %s%.*s; see `raftkv help", message, (int)buf.size,
            buf.data != NULL ? (const char *)buf.data : "");
    for (uint32_t i = 0; i < commands_shared(args->words); i++) {
        fprintf(cli->err, " %s", args->words[i]);
    }
    fputs("`\n", cli->err);
    rk_buf_done(&buf);
    return CLI_USAGE;
}

enum cli_exit cli_usage(const struct cli *cli, const struct args *args)
{
    const struct command *command = command_find(args->words);
    char name[COMMAND_NAME_SIZE];
    char message[64];

    RK_ASSERT(command != NULL);
    (void)snprintf(message, sizeof(message), "usage: raftkv%s ",
                   command_name(command, COMMAND_WORDS_MAX, name));
    return usage(cli, args, message, command->operands);
}

static enum cli_exit command_check(const struct cli *cli, const struct command *command,
                                   const struct args *args)
{
    const uint32_t operands = args->words_count - command_words(command);
    const enum args_flag foreign = args_other_than(args, command->flags);

    if (foreign != ARGS_NONE) {
        return usage(cli, args, "this command does not take --", flag_table[foreign].name);
    }
    for (enum args_flag id = ARGS_FIRST; id < ARGS_FLAGS_END; id++) {
        const enum args_flag *other = args_has(args, id) ? flag_table[id].conflicts : NULL;
        for (; other != NULL && *other != ARGS_NONE; other++) {
            if (args_has(args, *other)) {
                char names[80];
                (void)snprintf(names, sizeof(names), "--%s and --%s", flag_table[id].name,
                               flag_table[*other].name);
                return usage(cli, args, "these flags cannot be combined: ", names);
            }
        }
    }
    if (operands < command->operands_min || operands > command->operands_max) {
        return cli_usage(cli, args);
    }
    const uint32_t empty = command_empty_operand(command, args);
    if (empty > 0) {
        return cli_fail(cli, CLI_USAGE, "argument %u is empty; usage: raftkv %s %s", empty,
                        cli->what, command->operands);
    }
    return CLI_DONE;
}

/* `raftkv kv` alone is told what may follow. */
static enum cli_exit subcommand_missing(const struct cli *cli, const struct args *args)
{
    struct rk_buf words;

    rk_buf_init(&words, 1024);
    for (uint32_t i = 0; i < commands_count; i++) {
        if (command_shared(&commands[i], args->words) == args->words_count &&
            command_introduces(i, args->words_count)) {
            rk_buf_append_text(&words, words.size > 0 ? ", " : "");
            rk_buf_append_text(&words, commands[i].words[args->words_count]);
        }
    }
    rk_buf_append_byte(&words, '\0');
    const enum cli_exit result = usage(cli, args, "expected a subcommand: ", (char *)words.data);
    rk_buf_done(&words);
    return result;
}

static enum cli_exit nodes_choose(struct cli *cli, const char *addr, const struct args *args)
{
    const char *chosen = args->addr != NULL ? args->addr : addr;
    cli->uses_default_addr = chosen == NULL || *chosen == '\0';
    if (cli->uses_default_addr) {
        chosen = default_addr;
    }
    if (nodes_parse(chosen, credentials_want_tls(&cli->credentials), &cli->nodes) != RK_OK) {
        return usage(cli, args,
                     args->addr != NULL ? "--addr: invalid address (expected host or host:port, or "
                                          "a comma-separated list): "
                                        : "RAFTKV_ADDR: invalid address (expected host or "
                                          "host:port, or a comma-separated list): ",
                     chosen);
    }
    warning_begin(cli->err);
    client_choose(&cli->nodes, &cli->credentials);
    client_set_message(args->message);
    return CLI_DONE;
}

static enum cli_exit command_run(struct cli *cli, const char *addr, struct args *args)
{
    static struct defaults defaults; /* the credentials point into it */
    const struct command *command = command_find(args->words);
    char name[COMMAND_NAME_SIZE];

    if (args->words_count == 0) {
        help_print(cli->err, args->words, false);
        fputc('\n', cli->err);
        return usage(cli, args, "no command", "");
    }
    if (command == NULL) {
        return subcommand_missing(cli, args);
    }
    (void)snprintf(cli->what, sizeof(cli->what), "%s",
                   command_name(command, COMMAND_WORDS_MAX, name) + 1);
    cli->json = args->json;
    cli->shows_secrets = args_has(args, ARGS_SHOW_SECRETS);
    const enum cli_exit checked = command_check(cli, command, args);
    if (checked != CLI_DONE) {
        return checked;
    }
    char message[1024];
    if (!command_resolve_flags(command, args, message, sizeof(message))) {
        return usage(cli, args, message, "");
    }
    if (!args_list_contains(command->flags, ARGS_OFFLINE)) {
        const char *chosen = args->addr != NULL ? args->addr : addr;
        if (chosen != NULL && *chosen == '\0') {
            return cli_fail(
                cli, CLI_USAGE,
                "RAFTKV_ADDR is empty; give it an address, or unset it to use the default");
        }
        if (!defaults_load(chosen, &defaults)) {
            return cli_fail(cli, CLI_USAGE, "RAFTKV_CLIENT_ENV: %s: %s", defaults.source,
                            strerror(errno));
        }
        if (defaults.is_unlisted && args->ca == NULL && getenv("RAFTKV_CA") == NULL) {
            defaults_extend(cli, chosen, &defaults);
        }
        if (strcmp(args->words[0], "app") == 0 && args->words_count > 2) {
            defaults_choose_app(&defaults, args->words[2]);
        }
        if (!credentials_load(cli, args, &defaults,
                              !args_list_contains(command->flags, ARGS_NO_TOKEN))) {
            return CLI_USAGE;
        }
        addr = addr != NULL ? addr : defaults.addr;
    }
    if (args->encryption_key_file != NULL &&
        keyring_load(args->encryption_key_file, false, message, sizeof(message)) != RK_OK) {
        fprintf(cli->err, "raftkv: %s: %s\n", cli->what, message);
        return CLI_USAGE;
    }
    if (args->encryption_key_file != NULL && keyring_file_state().is_world_readable) {
        fprintf(cli->err, "raftkv: %s: warning: %s is world-readable\n", cli->what,
                args->encryption_key_file);
    }
    if (nodes_choose(cli, addr, args) != CLI_DONE) {
        return CLI_USAGE;
    }
    if (args->addr == NULL && addr == defaults.addr) {
        defaults_refresh(cli, &defaults, args->words[0]);
    }
    return command->run(cli, args);
}

enum cli_exit cmd_help(struct cli *cli, const struct args *args)
{
    if (unknown_command_report(cli->err, args->words + 1)) {
        return CLI_USAGE;
    }
    help_print(cli->out, args->words + 1, args_has(args, ARGS_ALL));
    return CLI_DONE;
}

enum cli_exit cmd_version(struct cli *cli, const struct args *args)
{
    (void)args;
    fputs("raftkv " PACKAGE_VERSION "\n", cli->out);
    return CLI_DONE;
}

/* Between a write that failed and the end something else may have failed, too. */
static const char *unwritten_why(int error)
{
    switch (error) {
    case ENOSPC:
    case EDQUOT:
        return ": the disk is full";
    case EFBIG:
        return ": the file size limit was exceeded";
    case EPIPE:
        return ": broken pipe";
    case EBADF:
        return ": it is closed";
    default:
        return "";
    }
}

static enum cli_exit parse_and_run(struct cli *cli, const char *addr, int argc, char **argv)
{
    struct args args;
    char message[256];
    enum cli_exit result = CLI_DONE;
    const bool is_valid = args_parse(argc, argv, &args, message, sizeof(message)) == RK_OK;
    const bool wants_version =
        is_valid && args_has(&args, ARGS_VERSION) && !args_has(&args, ARGS_HELP);

    /* An unknown command is reported first, because it is the likely cause of an unknown flag. */
    if (!wants_version && unknown_command_report(cli->err, args.words)) {
        return CLI_USAGE;
    }
    if (!is_valid) {
        return usage(cli, &args, message, "");
    }
    if (args_has(&args, ARGS_HELP)) {
        help_print(cli->out, args.words, args_has(&args, ARGS_ALL));
    } else if (wants_version) {
        result = cmd_version(cli, &args);
    } else {
        result = command_run(cli, addr, &args);
    }
    /* What was not written was not done: a full disk behind `>` must be seen. */
    if ((fflush(cli->out) != 0 || ferror(cli->out) != 0) && result == CLI_DONE) {
        fprintf(cli->err, "raftkv: cannot write the output%s\n", unwritten_why(errno));
        result = CLI_REFUSED;
    }
    return result;
}

enum cli_exit cli_run(struct cli *cli, const char *addr, int argc, char **argv)
{
    terminal_filters_open(&cli->out, &cli->err);
    const enum cli_exit result = parse_and_run(cli, addr, argc, argv);
    auto_login_end();
    terminal_filters_close(&cli->out, &cli->err);
    warning_begin(NULL); /* it may have borrowed a filter */
    return result;
}

/* cli->err is unbuffered and other processes share it, so the line is assembled first and written in one call. */
__attribute__((format(printf, 2, 0))) static void note_write(const struct cli *cli,
                                                             const char *format, va_list arguments)
{
    va_list copy;

    va_copy(copy, arguments);
    const int message_size = vsnprintf(NULL, 0, format, copy);
    va_end(copy);
    RK_ASSERT(message_size >= 0);

    const size_t prefix_size = strlen("raftkv: : ") + strlen(cli->what);
    const size_t size = prefix_size + (size_t)message_size + 1;
    char *line = rk_heap_alloc(size);
    (void)snprintf(line, size, "raftkv: %s: ", cli->what);
    (void)vsnprintf(line + prefix_size, size - prefix_size, format, arguments);
    line[size - 1] = '\n'; /* replaces the NUL */
    fwrite(line, 1, size, cli->err);
    rk_heap_free(line);
}

void cli_note(const struct cli *cli, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    note_write(cli, format, arguments);
    va_end(arguments);
}

enum cli_exit cli_fail(const struct cli *cli, enum cli_exit status, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    note_write(cli, format, arguments);
    va_end(arguments);
    return status;
}

static const char *outcome_text(enum client_outcome outcome)
{
    switch (outcome) {
    case CLIENT_OUTCOME_NOT_DONE:
        return " (nothing was written)";
    case CLIENT_OUTCOME_UNKNOWN:
        return " (outcome unknown: the write may have been applied; check before retrying)";
    case CLIENT_OUTCOME_NONE:
        break;
    }
    return "";
}

enum cli_exit cli_refused(const struct cli *cli, const char *what,
                          const struct client_response *response)
{
    struct rk_buf buf;

    if (violation_report(cli->err, what, response)) {
        return CLI_REFUSED;
    }
    rk_buf_init(&buf, CLIENT_BODY_SIZE_MAX);
    if (response->status == 0) {
        rk_buf_append_text(&buf, response->error);
    } else {
        struct rk_bytes words = rk_buf_bytes(&response->body);
        words.size = words.size > 1000 ? 1000 : words.size;
        rk_buf_append_u64(&buf, response->status);
        rk_buf_append_byte(&buf, ' ');
        output_append_safe(&buf, words);
    }
    fprintf(cli->err, "raftkv: %s: %s%s%.*s%s\n", what, response->node,
            response->node[0] != '\0' ? ": " : "", (int)buf.size, (const char *)buf.data,
            outcome_text(response->outcome));
    if (response->advice != NULL) {
        fprintf(cli->err, "raftkv: %s\n", response->advice);
    } else if (cli->uses_default_addr && strstr(response->node, default_addr) != NULL &&
               strstr(response->error, "Failed to connect") != NULL) {
        fputs("raftkv: that is the default address: start a node there, or name your nodes with "
              "--addr or RAFTKV_ADDR\n",
              cli->err);
    }
    rk_buf_done(&buf);
    return CLI_REFUSED;
}

void cli_omission_tell(const struct cli *cli, const char *what,
                       const struct client_response *response)
{
    if (response->omission != NULL) {
        fprintf(cli->err, "raftkv: %s: %s\n", what, response->omission);
    }
}
