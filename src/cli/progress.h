/* progress.h -- a one-line progress display with the rate and the estimated time remaining.
 *
 * Thread: the main one. Nothing is written unless the output is a terminal. */
#ifndef RK_CLI_PROGRESS_H
#define RK_CLI_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum { PROGRESS_LINE_SIZE = 256 };

struct progress_mark {
    uint64_t at_ms;
    uint64_t done;
};

struct progress {
    FILE *file; /* NULL: nothing is shown */
    const char *what;
    const char *unit;              /* such as "keys"; NULL: bytes */
    uint64_t total;                /* may be updated at any time; 0 if unknown */
    struct progress_mark marks[2]; /* the rate is measured from marks[0], 5 to 10 s ago */
    uint64_t shown_ms;
    bool is_shown;
};

/* The strings are borrowed. */
void progress_begin(struct progress *progress, FILE *file, const char *what, const char *unit,
                    uint64_t total);
/* Redraws the line, at most ten times a second. */
void progress_show(struct progress *progress, uint64_t done);
/* Shows a message instead of numbers, for a phase whose progress cannot be measured. */
void progress_say(struct progress *progress, const char *words);
/* Clears the line. */
void progress_end(struct progress *progress);

/* Records the sample `now` (at_ms > 0) and formats the line, with a bar if that fits in `columns`. */
void progress_line(struct progress *progress, struct progress_mark now, uint32_t columns,
                   char ret[PROGRESS_LINE_SIZE]);

#endif
