#include "cli/screen.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/output.h"
#include "cli/signals.h"
#include "cli/terminal.h"

struct screen {
    struct cli *cli;
    const struct screen_view *view;
    FILE *terminal; /* not filtered, so that a frame is drawn with one write */
    struct signals signals;
    int keys; /* dup of stdin, as fd 0 cannot be an interrupt; 0 if not a terminal */
    struct termios before;
    bool is_over;
};

bool screen_is_usable(FILE *file)
{
    const char *kind = getenv("TERM");

    return terminal_behind(file) != NULL && (kind == NULL || strcmp(kind, "dumb") != 0);
}

static void enter(struct screen *screen)
{
    if (screen->keys > 0 && tcgetattr(screen->keys, &screen->before) == 0) {
        struct termios mode = screen->before;
        mode.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        mode.c_cc[VMIN] = 0;
        mode.c_cc[VTIME] = 0;
        (void)tcsetattr(screen->keys, TCSANOW, &mode);
    }
    /* The alternate screen, no cursor. */
    terminal_control(screen->cli->out, "\033[?1049h\033[?25l");
}

static void leave(const struct screen *screen)
{
    if (screen->keys > 0) {
        (void)tcsetattr(screen->keys, TCSANOW, &screen->before);
    }
    terminal_control(screen->cli->out, "\033[?25h\033[?1049l");
}

/* Returns the size of the escape sequence at `at` if it only sets a colour, or else 0. */
static uint32_t colour_size(const struct rk_buf *text, size_t at)
{
    size_t end = at + 2;

    if (end >= text->size || memcmp(text->data + at, "\033[", 2) != 0) {
        return 0;
    }
    while (end < text->size && (isdigit(text->data[end]) || text->data[end] == ';')) {
        end++;
    }
    return end < text->size && text->data[end] == 'm' ? (uint32_t)(end + 1 - at) : 0;
}

/* Draws the line at `at`, and returns where the next begins. */
static size_t line_draw(FILE *out, const struct rk_buf *text, size_t at, uint32_t columns)
{
    for (uint32_t used = 0; at < text->size && text->data[at] != '\n';) {
        const uint32_t colour = colour_size(text, at);
        const uint32_t size =
            colour > 0 ? colour
                       : terminal_printable_size(text->data + at, (uint32_t)(text->size - at));
        const struct rk_bytes piece = {.data = text->data + at, .size = size > 0 ? size : 1};
        if (colour > 0) {
            output_bytes(out, piece);
        } else {
            used += size > 0 ? 1 : OUTPUT_ESCAPE_SIZE;
            if (used <= columns) {
                output_escaped(out, piece);
            }
        }
        at += piece.size;
    }
    return at + 1;
}

static void draw(const struct screen *screen)
{
    const struct output_size size = output_size(screen->cli->out);
    FILE *out = screen->terminal;
    struct rk_buf text;
    size_t at = 0;

    rk_buf_init(&text, SCREEN_TEXT_SIZE_MAX);
    screen->view->render(screen->view->context, size.columns, &text);
    for (uint32_t row = 1; row < size.rows; row++) {
        fprintf(out, "\033[%uH\033[K", row);
        at = line_draw(out, &text, at, size.columns);
    }
    fprintf(out, "\033[%uH\033[m\033[K%.*s", size.rows, (int)size.columns,
            at < text.size ? "q quits; a taller window shows more" : "q quits");
    (void)fflush(out);
    rk_buf_done(&text);
}

static void signal_take(struct screen *screen)
{
    bool is_typed = false;
    const int signal = signals_next(&screen->signals, &is_typed);

    if (signal == SIGTSTP) {
        leave(screen);
        (void)raise(SIGSTOP);
        enter(screen);
    } else if (signal != 0 && signal != SIGWINCH) {
        screen->cli->signal = signal;
        screen->is_over = true;
    }
}

/* Reads one byte at a time, to leave input after q for the shell. isatty() fails after a hangup. */
static void keys_take(struct screen *screen)
{
    char key = '\0';

    while (!screen->is_over && read(screen->keys, &key, 1) == 1) {
        screen->is_over = key == 'q' || key == 'Q';
    }
    screen->is_over = screen->is_over || isatty(screen->keys) == 0;
}

static void follow(struct screen *screen)
{
    const int interrupts[CLIENT_INTERRUPTS_MAX] = {screen->signals.fd, screen->keys};
    uint64_t due_ms = rk_monotonic_ms() + SCREEN_REFRESH_MS;

    while (!screen->is_over && ferror(screen->terminal) == 0) {
        draw(screen);
        const uint64_t now_ms = rk_monotonic_ms();
        if (client_rest(interrupts, due_ms > now_ms ? due_ms - now_ms : 0)) {
            due_ms = rk_monotonic_ms() + SCREEN_REFRESH_MS;
            screen->view->refresh(screen->view->context, interrupts);
        }
        signal_take(screen);
        if (screen->keys > 0) {
            keys_take(screen);
        }
    }
}

enum cli_exit screen_run(struct cli *cli, const struct screen_view *view)
{
    struct screen screen = {.cli = cli, .view = view, .terminal = terminal_behind(cli->out)};

    if (signals_take_with_terminal(&screen.signals) != RK_OK) {
        fprintf(cli->err, "raftkv: cannot wait for signals: %s\n", strerror(errno));
        return CLI_REFUSED;
    }
    screen.keys = isatty(fileno(cli->in)) != 0 ? fcntl(fileno(cli->in), F_DUPFD_CLOEXEC, 3) : 0;
    enter(&screen);
    follow(&screen);
    leave(&screen);
    if (screen.keys > 0) {
        (void)close(screen.keys);
    }
    signals_give_back(&screen.signals);
    return CLI_DONE;
}

enum cli_exit screen_print(const struct cli *cli, const struct screen_view *view)
{
    struct rk_buf text;

    rk_buf_init(&text, SCREEN_TEXT_SIZE_MAX);
    view->render(view->context, UINT32_MAX, &text);
    output_bytes(cli->out, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return CLI_DONE;
}
