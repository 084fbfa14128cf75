#include "cli/progress.h"

#include "base/clock.h"
#include "cli/output.h"
#include "cli/screen.h"
#include "cli/terminal.h"

enum {
    SHOW_MS = 100,
    RATE_MIN_MS = 300, /* a shorter time says nothing */
    RATE_WINDOW_MS = 5000,
    BAR_WIDTH = 10,
    BAR_COLUMNS_MIN = 80,
    PART_SIZE = 80,
};

void progress_begin(struct progress *progress, FILE *file, const char *what, const char *unit,
                    uint64_t total)
{
    *progress = (struct progress){
        .file = screen_is_usable(file) ? file : NULL, .what = what, .unit = unit, .total = total};
}

/* A second; 0: not known. Work that starts over is measured anew. */
static double rate_take(struct progress_mark marks[2], struct progress_mark now)
{
    if (marks[0].at_ms == 0 || now.done < marks[1].done) {
        marks[0] = marks[1] = now;
    } else if (now.at_ms - marks[1].at_ms >= RATE_WINDOW_MS) {
        marks[0] = marks[1];
        marks[1] = now;
    }
    const uint64_t span_ms = now.at_ms - marks[0].at_ms;
    return span_ms >= RATE_MIN_MS ? (double)(now.done - marks[0].done) * 1000 / (double)span_ms : 0;
}

static void number_append(struct rk_buf *line, const struct progress *progress, const char *before,
                          double number)
{
    const bool is_bytes = progress->unit == NULL;
    char part[PART_SIZE];

    (void)snprintf(part, sizeof(part), "%s%.*f", before, is_bytes ? 1 : 0,
                   is_bytes ? number / (1 << 20) : number);
    rk_buf_append_text(line, part);
}

static void share_append(struct rk_buf *line, uint64_t done, uint64_t total, bool has_bar)
{
    const int percent = done >= total ? 100 : (int)(done * 100 / total);
    const int filled = percent * BAR_WIDTH / 100;
    char part[PART_SIZE];

    (void)snprintf(part, sizeof(part), " [%.*s%.*s]", filled, "##########", BAR_WIDTH - filled,
                   "..........");
    rk_buf_append_text(line, has_bar ? part : "");
    (void)snprintf(part, sizeof(part), " %d%%,", percent);
    rk_buf_append_text(line, part);
}

static void amount_append(struct rk_buf *line, const struct progress *progress, uint64_t done)
{
    number_append(line, progress, " ", (double)done);
    if (progress->total > 0) {
        number_append(line, progress, " of ", (double)progress->total);
    }
    rk_buf_append_byte(line, ' ');
    rk_buf_append_text(line, progress->unit != NULL ? progress->unit : "MiB");
}

static void pace_append(struct rk_buf *line, const struct progress *progress, uint64_t done,
                        double rate)
{
    char left[OUTPUT_DURATION_SIZE];

    number_append(line, progress, ", ", rate);
    rk_buf_append_text(line, progress->unit != NULL ? "/s" : " MiB/s");
    if (progress->total > done) {
        output_duration((uint64_t)((double)(progress->total - done) / rate + 0.999), left);
        rk_buf_append_text(line, ", ");
        rk_buf_append_text(line, left);
        rk_buf_append_text(line, " left");
    }
}

void progress_line(struct progress *progress, struct progress_mark now, uint32_t columns,
                   char ret[PROGRESS_LINE_SIZE])
{
    const double rate = rate_take(progress->marks, now);
    struct rk_buf line;

    rk_buf_init(&line, PROGRESS_LINE_SIZE - 1);
    rk_buf_lend(&line, ret, PROGRESS_LINE_SIZE - 1);
    rk_buf_append_text(&line, progress->what);
    if (progress->total > 0) {
        share_append(&line, now.done, progress->total, columns >= BAR_COLUMNS_MIN);
    }
    amount_append(&line, progress, now.done);
    if (rate > 0) {
        pace_append(&line, progress, now.done, rate);
    }
    ret[line.size] = '\0';
}

/* A line that wraps could not be written over. */
void progress_say(struct progress *progress, const char *words)
{
    if (progress->file != NULL) {
        terminal_control(progress->file, "\r");
        fprintf(progress->file, "%.*s", (int)output_size(progress->file).columns - 1, words);
        terminal_control(progress->file, "\033[K");
        progress->is_shown = true;
    }
}

void progress_show(struct progress *progress, uint64_t done)
{
    const struct progress_mark now = {.at_ms = rk_monotonic_ms(), .done = done};
    char line[PROGRESS_LINE_SIZE];

    if (progress->file != NULL &&
        (!progress->is_shown || now.at_ms - progress->shown_ms >= SHOW_MS)) {
        progress_line(progress, now, output_size(progress->file).columns, line);
        progress_say(progress, line);
        progress->shown_ms = now.at_ms;
    }
}

void progress_end(struct progress *progress)
{
    if (progress->is_shown) {
        progress_say(progress, "");
        progress->is_shown = false;
    }
}
