#include <curl/curl.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/connections.h"
#include "cli/init.h"

/* A connection to a node would take the place of a standard stream that is closed, and get what is printed.
 * So there is something in it, which fails as a closed one does. */
static void closed_streams_fill(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0) {
            (void)open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
}

int main(int argc, char **argv)
{
    struct cli cli = {.in = stdin, .out = stdout, .err = stderr};

    closed_streams_fill();
    if (init_fork() != RK_OK) {
        perror("raftkv: cannot create a process");
        return CLI_REFUSED;
    }
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        fputs("raftkv: cannot initialize libcurl\n", stderr);
        return CLI_REFUSED;
    }
    const enum cli_exit result = cli_run(&cli, getenv("RAFTKV_ADDR"), argc, argv);
    connections_clear();
    curl_global_cleanup();
    if (cli.signal != 0) { /* shells and supervisors ask how a program ended, not only with what */
        (void)raise(cli.signal);
    }
    return (int)result;
}
