/* local_check.h -- runs one --check from the wrapper: a shell command, an HTTP request or a TCP connection.
 *
 * A zeroed struct is idle. Thread: the main one. */
#ifndef RK_CLI_APP_RUN_LOCAL_CHECK_H
#define RK_CLI_APP_RUN_LOCAL_CHECK_H

#include "cli/process/child.h"

enum { LOCAL_CHECK_FAILURE_SIZE = 40 };

struct local_check {
    struct supervisor supervisor; /* its pid is positive while a command runs */
    void *multi;                  /* libcurl's handles, while a request runs */
    void *easy;
    /* Empty if the check passed; never contains its output. */
    char failure[LOCAL_CHECK_FAILURE_SIZE];
};

/* `text` is a valid value of --check. A check that cannot be started counts as failed. */
void local_check_start(struct local_check *check, const struct child *child,
                       const struct args *args, const char *text, char **environment);
/* Waits for a tenth of a second at most. Returns true once the check is idle and `failure` has its result. */
bool local_check_poll(struct local_check *check);
/* Ends the check at once, if it is running. */
void local_check_cancel(struct local_check *check);

#endif
