/* raftkv completion: generates shell completion scripts from the command and flag tables. Each script looks at the
 * words before the cursor, and offers the next word of a command's name or, once the name is complete, its flags. */
#include <string.h>

#include "base/array.h"
#include "cli/commands.h"
#include "cli/flags.h"

static const char *word_help(const struct command *command, uint32_t depth)
{
    return command->words[depth + 1] == NULL ? command->help : "Group of subcommands.";
}

/* Escapes `text` for use inside single quotes in bash and zsh. */
static void quoted(FILE *file, const char *text)
{
    for (; *text != '\0'; text++) {
        fputs(*text == '\'' ? "'\\''" : (const char[]){*text, '\0'}, file);
    }
}

/* Prints one candidate: the word for bash, or "word:description" for zsh. */
static void candidate(FILE *file, bool is_zsh, const char *dashes, const char *word,
                      const char *help)
{
    fprintf(file, is_zsh ? " '%s%s:" : " %s%s", dashes, word);
    if (is_zsh) {
        quoted(file, help);
        fputc('\'', file);
    }
}

static void candidates_open(FILE *file, bool is_zsh, const char *pattern)
{
    fprintf(file, "    %s) found=%s", pattern, is_zsh ? "(" : "'");
}

static void candidates_close(FILE *file, bool is_zsh)
{
    fputs(is_zsh ? ") ;;\n" : "' ;;\n", file);
}

/* Prints the case that offers the words after the first `depth` words of commands[first]. */
static void next_words(FILE *file, bool is_zsh, uint32_t first, uint32_t depth)
{
    char name[COMMAND_NAME_SIZE];
    char pattern[64];

    (void)snprintf(pattern, sizeof(pattern), "'%s '", command_name(&commands[first], depth, name));
    candidates_open(file, is_zsh, pattern);
    for (uint32_t i = first; i < commands_count; i++) {
        if (command_shared(&commands[i], commands[first].words) >= depth &&
            command_introduces(i, depth)) {
            candidate(file, is_zsh, "", commands[i].words[depth], word_help(&commands[i], depth));
        }
    }
    candidates_close(file, is_zsh);
}

static void command_flags(FILE *file, bool is_zsh, const struct command *command)
{
    char name[COMMAND_NAME_SIZE];
    char pattern[64];

    (void)snprintf(pattern, sizeof(pattern), "'%s '*",
                   command_name(command, COMMAND_WORDS_MAX, name));
    candidates_open(file, is_zsh, pattern);
    for (enum args_flag id = ARGS_FIRST; id < ARGS_FLAGS_END; id++) {
        if (command_accepts(command, id)) {
            const struct flag flag = command_flag(command, id);
            char help[FLAG_HELP_SIZE];
            candidate(file, is_zsh, "--", flag.name, flag_help(&flag, help));
        }
    }
    candidates_close(file, is_zsh);
}

static void flags_with_values(FILE *file, const char *separator)
{
    const char *before = "";

    for (enum args_flag id = ARGS_FIRST; id < ARGS_FLAGS_END; id++) {
        if (flag_table[id].placeholder != NULL) {
            fprintf(file, "%s--%s", before, flag_table[id].name);
            before = separator;
        }
    }
}

/* The shell variable `before` collects the words that are neither flags nor their values. */
static void posix_body(FILE *file, bool is_zsh)
{
    fputs("        case $word in\n        ", file);
    flags_with_values(file, " | ");
    fputs(") ((i++)) ;;\n        -*) ;;\n        *) before+=\"$word \" ;;\n        esac\n    done\n"
          "    case $before in\n",
          file);
    next_words(file, is_zsh, 0, 0);
    for (uint32_t i = 0; i < commands_count; i++) {
        for (uint32_t depth = 1; depth < command_words(&commands[i]); depth++) {
            if (command_introduces(i, depth - 1)) {
                next_words(file, is_zsh, i, depth);
            }
        }
        command_flags(file, is_zsh, &commands[i]);
    }
    fputs("    esac\n", file);
}

/* If no candidate matches, bash falls back to file names. */
static void bash_print(FILE *file)
{
    fputs("# source <(raftkv completion bash)\n"
          "_raftkv() {\n    local before=' ' found= word i\n"
          "    for ((i = 1; i < COMP_CWORD; i++)); do\n        word=${COMP_WORDS[i]}\n",
          file);
    posix_body(file, false);
    fputs(
        "    mapfile -t COMPREPLY < <(compgen -W \"$found\" -- \"${COMP_WORDS[COMP_CWORD]}\")\n}\n"
        "complete -o default -F _raftkv raftkv\n",
        file);
}

static void zsh_print(FILE *file)
{
    fputs(
        "#compdef raftkv\n# source <(raftkv completion zsh), or as _raftkv in a folder of $fpath\n"
        "_raftkv() {\n    local before=' ' word i\n    local -a found\n"
        "    for ((i = 2; i < CURRENT; i++)); do\n        word=${words[i]}\n",
        file);
    posix_body(file, true);
    fputs("    _describe -o raftkv found || _files\n}\n"
          "if [ \"${funcstack[1]}\" = _raftkv ]; then _raftkv \"$@\"; else compdef _raftkv raftkv; "
          "fi\n",
          file);
}

/* Offers `word` when the fish command `condition` succeeds. */
static void fish_line(FILE *file, const char *condition, const char *what, const char *word,
                      const char *help)
{
    fprintf(file, "complete -c raftkv -n '%s' %s %s -d '", condition, what, word);
    for (; *help != '\0'; help++) {
        fprintf(file, *help == '\'' ? "\\'" : "%c", *help);
    }
    fputs("'\n", file);
}

static void fish_flags(FILE *file, const struct command *command)
{
    char name[COMMAND_NAME_SIZE];
    char condition[80];

    (void)snprintf(condition, sizeof(condition), "string match -q \"%s *\" (__raftkv_before)",
                   command_name(command, COMMAND_WORDS_MAX, name));
    for (enum args_flag id = ARGS_FIRST; id < ARGS_FLAGS_END; id++) {
        if (command_accepts(command, id)) {
            const struct flag flag = command_flag(command, id);
            char help[FLAG_HELP_SIZE];
            fish_line(file, condition, flag.placeholder != NULL ? "-r -l" : "-l", flag.name,
                      flag_help(&flag, help));
        }
    }
}

static void fish_words(FILE *file, uint32_t i)
{
    const struct command *command = &commands[i];
    char condition[80];
    char name[COMMAND_NAME_SIZE];

    for (uint32_t depth = 0; depth < COMMAND_WORDS_MAX; depth++) {
        if (command_introduces(i, depth)) {
            (void)snprintf(condition, sizeof(condition), "test (__raftkv_before) = \"%s \"",
                           command_name(command, depth, name));
            fish_line(file, condition, "-f -a", command->words[depth], word_help(command, depth));
        }
    }
}

static void fish_print(FILE *file)
{
    fputs("# raftkv completion fish | source\n"
          "function __raftkv_before -d 'the words before the cursor, without flags'\n"
          "    set -l before ' '\n    set -l skip 0\n"
          "    for word in (commandline -opc)[2..]\n"
          "        if test $skip = 1\n            set skip 0\n        else if contains -- $word ",
          file);
    flags_with_values(file, " ");
    fputs("\n            set skip 1\n        else if not string match -q -- '-*' $word\n"
          "            set before \"$before$word \"\n        end\n    end\n    echo $before\nend\n",
          file);
    for (uint32_t i = 0; i < commands_count; i++) {
        fish_words(file, i);
        fish_flags(file, &commands[i]);
    }
}

enum cli_exit cmd_completion(struct cli *cli, const struct args *args)
{
    static const struct {
        const char *name;
        void (*print)(FILE *file);
    } shells[] = {{"bash", bash_print}, {"zsh", zsh_print}, {"fish", fish_print}};

    for (uint32_t i = 0; i < RK_COUNT_OF(shells); i++) {
        if (strcmp(args->words[1], shells[i].name) == 0) {
            shells[i].print(cli->out);
            return CLI_DONE;
        }
    }
    return cli_fail(cli, CLI_USAGE, "the shell must be bash, zsh or fish");
}
