/* main.c -- raftkvd: arguments, then the node's life. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/thread.h"
#include "options/options.h"
#include "server/lifecycle.h"
#include "server/notifier.h"
#include "server/threads.h"

/* What is opened next takes the place of a standard stream that is closed: lines of the log would go into
 * a file of the data directory, or to a client. */
static void occupy_standard_streams(void)
{
    int fd = -1;

    do {
        fd = open("/dev/null", O_RDWR);
    } while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0) {
        (void)close(fd);
    }
}

/* The variable alone does not tell: it is inherited by programs whose standard error goes elsewhere. */
static bool is_stderr_the_journal(void)
{
    const char *journal = getenv("JOURNAL_STREAM");
    struct stat stream;
    char ours[48];

    if (journal == NULL || fstat(STDERR_FILENO, &stream) != 0) {
        return false;
    }
    (void)snprintf(ours, sizeof(ours), "%ju:%ju", (uintmax_t)stream.st_dev,
                   (uintmax_t)stream.st_ino);
    return strcmp(journal, ours) == 0;
}

static int refuse(const char *message)
{
    char text[OPTIONS_MESSAGE_SIZE + 16];

    (void)snprintf(text, sizeof(text), "raftkvd: %s", message);
    rk_log_last_words(text);
    return EXIT_FAILURE;
}

/* Whether the node can have its threads; where the log could not get its own, this says how many there are. */
static bool has_threads(const struct options *options, bool has_log, char *message,
                        size_t message_size)
{
    if (threads_try(options, has_log ? 1 : 0, message, message_size) != RK_OK) {
        return false;
    }
    if (!has_log && rk_log_start() != RK_OK) {
        (void)snprintf(message, message_size, "%s", RK_THREAD_REFUSED);
        return false;
    }
    return true;
}

int main(int argc, char **argv)
{
    static struct options options; /* large, and lent to every thread */
    static char message[OPTIONS_MESSAGE_SIZE];

    occupy_standard_streams();
    rk_log_set_priorities(is_stderr_the_journal());
    const bool has_log = rk_log_start() == RK_OK;
    if (options_load(argc, argv, &options, message, sizeof(message)) != RK_OK) {
        return refuse(message);
    }
    if (options.want_help) {
        options_help(stdout);
        return EXIT_SUCCESS;
    }
    if (options.want_version) {
        (void)printf("raftkvd %s\n", PACKAGE_VERSION);
        return EXIT_SUCCESS;
    }
    if (options.want_check) {
        options_log_variables();
        rk_log_finish();
        (void)puts("raftkvd: the configuration is right");
        return EXIT_SUCCESS;
    }
    const bool is_good = has_threads(&options, has_log, message, sizeof(message)) &&
                         lifecycle_run(&options, message, sizeof(message)) == RK_OK;
    notifier_ended(is_good ? "stopped" : message);
    options_dev_remove(&options);
    if (!is_good) {
        return refuse(message);
    }
    rk_log_finish();
    return EXIT_SUCCESS;
}
