#include "cli/confirm.h"

#include <strings.h>
#include <unistd.h>

bool confirm_is_possible(const struct cli *cli)
{
    return isatty(fileno(cli->in)) != 0;
}

static bool response_is_yes(const struct cli *cli)
{
    char line[256];
    char word[8];
    char more[2];

    if (fgets(line, sizeof(line), cli->in) == NULL) {
        fputc('\n', cli->err);
        return false;
    }
    return sscanf(line, "%7s %1s", word, more) == 1 &&
           (strcasecmp(word, "y") == 0 || strcasecmp(word, "yes") == 0);
}

bool confirm_ask(const struct cli *cli, const struct args *args, const char *question)
{
    if (args_has(args, ARGS_YES)) {
        return true;
    }
    (void)fflush(cli->out); /* the plan must appear before the question */
    if (!confirm_is_possible(cli)) {
        cli_note(cli, "nothing was changed: there is no terminal to ask for confirmation; "
                      "pass --yes to proceed");
        return false;
    }
    fprintf(cli->err, "%s [y/N] ", question);
    (void)fflush(cli->err);
    if (!response_is_yes(cli)) {
        cli_note(cli, "canceled; nothing was changed");
        return false;
    }
    return true;
}
