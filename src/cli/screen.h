/* screen.h -- a full-screen terminal view that refreshes every second.
 *
 * Thread: the main one. */
#ifndef RK_CLI_SCREEN_H
#define RK_CLI_SCREEN_H

#include "cli/cli.h"

enum { SCREEN_REFRESH_MS = 1000, SCREEN_TEXT_SIZE_MAX = 1 << 20 };

struct screen_view {
    /* Queries the nodes. If one of `interrupts` becomes readable, returns early and keeps the old data. */
    void (*refresh)(void *context, const int interrupts[CLIENT_INTERRUPTS_MAX]);
    /* Appends complete lines, using escape sequences only for colours. They are clipped to the screen. */
    void (*render)(const void *context, uint32_t columns, struct rk_buf *text);
    void *context;
};

/* Whether `file` is a terminal that supports a full-screen view. */
bool screen_is_usable(FILE *file);

/* Shows the view, which must already have data, until the user types q or a signal arrives (cli->signal).
 * Restores the terminal on return, and while the program is suspended with Ctrl-Z. */
enum cli_exit screen_run(struct cli *cli, const struct screen_view *view);

/* Prints the view once, without clipping, as for a pipe. Returns CLI_DONE. */
enum cli_exit screen_print(const struct cli *cli, const struct screen_view *view);

#endif
