/* raftkv top: shows the cluster's problems, key metrics, members and heaviest clients. */
#include <stdlib.h>
#include <string.h>

#include "cli/cluster/overview.h"
#include "cli/output.h"
#include "cli/screen.h"

enum { COLUMNS = 7, NUMBER_SIZE = 24 };

struct top {
    const struct cli *cli;
    bool has_colours;
    struct survey survey;
    struct survey before; /* previous survey, for computing rates */
    struct overview overview;
};

static void refresh(void *context, const int interrupts[CLIENT_INTERRUPTS_MAX])
{
    static struct survey next;
    struct top *top = context;

    next = top->survey;
    if (survey_refresh(top->cli, interrupts, &next) &&
        overview_take(&next, interrupts, &top->overview)) {
        top->before = top->survey;
        top->survey = next;
    }
}

static void sentence_render(const struct top *top, const char *colour, const char *label,
                            const char *sentence, uint32_t columns, struct rk_buf *text)
{
    rk_buf_printf(text, "%s%-6s%s", top->has_colours ? colour : "", label,
                  top->has_colours ? "\033[m" : "");
    output_append_wrapped(text, sentence, "      ", columns);
}

static void problems_render(const struct top *top, uint32_t columns, struct rk_buf *text)
{
    const struct findings *findings = &top->overview.findings;
    char line[FINDING_LINE_SIZE];
    uint32_t i = 0;

    for (; i < findings->count && findings->items[i].severity > FINDING_NOTICE; i++) {
        const struct finding *finding = &findings->items[i];
        sentence_render(top, finding->severity == FINDING_CRITICAL ? "\033[1;31m" : "\033[1;33m",
                        overview_label(finding), finding_line(finding, line), columns, text);
    }
    if (i == 0) {
        sentence_render(top, "\033[1;32m", "OK",
                        "All members are healthy, and no check is failing.", columns, text);
    }
}

static const char *number_text(bool is_known, uint64_t number, char ret[NUMBER_SIZE])
{
    ret[rk_u64_write(number, ret)] = '\0';
    return is_known ? ret : "-";
}

static void figures_render(const struct overview *overview, uint32_t columns, struct rk_buf *text)
{
    char numbers[3][NUMBER_SIZE];
    char line[256];

    (void)snprintf(
        line, sizeof(line), "leader %s, term %s, commit index %s, voters that may fail %s",
        overview->leader[0] != '\0' ? overview->leader : "-",
        number_text(overview->term > 0, overview->term, numbers[0]),
        number_text(overview->term > 0, overview->commit_index, numbers[1]),
        number_text(overview->spare_voters >= 0, (uint64_t)overview->spare_voters, numbers[2]));
    rk_buf_append_byte(text, '\n');
    output_append_wrapped(text, line, "", columns);
    rk_buf_append_byte(text, '\n');
}

/* Returns the member's row in the previous survey, or NULL unless it responded to both surveys. */
static const struct survey_row *row_before(const struct top *top, const struct survey_row *row)
{
    for (uint32_t i = 0; i < top->before.rows_count && row->why[0] == '\0'; i++) {
        const struct survey_row *before = &top->before.rows[i];
        if (before->why[0] == '\0' && strcmp(before->name, row->name) == 0) {
            return before;
        }
    }
    return NULL;
}

/* Returns "-" if the index decreased, as it does when a node restarts. */
static const char *rate_text(const struct top *top, uint64_t before, uint64_t now,
                             char ret[NUMBER_SIZE])
{
    const uint64_t span_ms = top->survey.taken_ms - top->before.taken_ms;

    return now >= before && span_ms > 0
               ? number_text(true, ((now - before) * 1000 + span_ms / 2) / span_ms, ret)
               : "-";
}

static void cells_fill(const struct top *top, uint32_t i, char numbers[3][NUMBER_SIZE],
                       const char **cell)
{
    const struct survey_row *row = &top->survey.rows[i];
    const struct survey_row *before = row_before(top, row);
    const struct overview_member *member = &top->overview.members[i];
    const bool has_role = row->why[0] == '\0' && strcmp(row->membership, "learner") != 0;

    cell[0] = row->name;
    cell[1] = overview_health(&top->overview, row);
    cell[2] = has_role ? row->role : row->membership;
    cell[3] = number_text(member->has_lag, member->lag, numbers[0]);
    cell[4] =
        before != NULL ? rate_text(top, before->commit_index, row->commit_index, numbers[1]) : "-";
    cell[5] = before != NULL ? rate_text(top, before->applied_index, row->applied_index, numbers[2])
                             : "-";
    cell[6] = row->client_address;
}

static void members_render(const struct top *top, struct rk_buf *text)
{
    const char *cells[(SURVEY_ROWS_MAX + 1) * COLUMNS] = {"NODE",      "HEALTH",    "ROLE",   "LAG",
                                                          "COMMITS/S", "APPLIES/S", "ADDRESS"};
    char numbers[SURVEY_ROWS_MAX][3][NUMBER_SIZE];

    for (uint32_t i = 0; i < top->survey.rows_count; i++) {
        cells_fill(top, i, numbers[i], &cells[(size_t)(i + 1) * COLUMNS]);
    }
    output_table(text, cells, top->survey.rows_count + 1, COLUMNS);
}

static void render(const void *context, uint32_t columns, struct rk_buf *text)
{
    const struct top *top = context;

    problems_render(top, columns, text);
    figures_render(&top->overview, columns, text);
    members_render(top, text);
    heavy_clients_render(&top->overview.clients, text);
}

enum cli_exit cmd_top(struct cli *cli, const struct args *args)
{
    static struct top top;
    const struct screen_view view = {.refresh = refresh, .render = render, .context = &top};
    const bool is_live = screen_is_usable(cli->out);

    if (args->json) {
        return cmd_status(cli, args);
    }
    memset(&top, 0, sizeof(top));
    if (survey_begin(cli, &top.survey) != CLI_DONE) {
        return CLI_REFUSED;
    }
    top.cli = cli;
    top.has_colours = is_live && rk_bytes_of(getenv("NO_COLOR")).size == 0;
    (void)overview_take(&top.survey, client_no_interrupts, &top.overview);
    return is_live ? screen_run(cli, &view) : screen_print(cli, &view);
}
