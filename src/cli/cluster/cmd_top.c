/* raftkv top: shows the cluster's problems, key metrics and members. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/cluster/overview.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/screen.h"

enum { COLUMNS = 7, NUMBER_SIZE = 24 };

struct top {
    const struct cli *cli;
    bool has_colours;
    struct survey survey;
    struct survey before; /* previous survey, for computing rates */
    struct overview overview;
};

/* Makes `survey` current and recomputes the overview. Changes nothing if interrupted. */
static void overview_take(struct top *top, const struct survey *survey, const int *interrupts)
{
    static const char *const paths[] = {"/v1/status/node", "/v1/cluster/members?consistent",
                                        "/v1/health/state/critical?stale"};
    enum { COUNT = sizeof(paths) / sizeof(paths[0]) };
    struct client_response responses[COUNT];
    char urls[COUNT][SURVEY_URL_SIZE];

    for (uint32_t i = 0; i < COUNT; i++) {
        survey_url(survey, paths[i], urls[i]);
        client_response_init(&responses[i]);
    }
    client_fetch((const char *const[]){urls[0], urls[1], urls[2]}, COUNT, CLIENT_STATUS_TIMEOUT_MS,
                 interrupts, responses);
    json_t *read[] = {reply_parse(&responses[0]), reply_parse(&responses[1]),
                      reply_parse(&responses[2])};
    if (client_rest(interrupts, 0)) {
        const char *omission = responses[2].readable.extent == CLIENT_READS_NONE
                                   ? "the token lacks permission 'node:read'"
                                   : responses[2].omission;
        top->before = top->survey;
        top->survey = *survey;
        overview_assess(survey, &(struct overview_answers){read[0], read[1], read[2], omission},
                        (uint64_t)time(NULL), &top->overview);
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        json_decref(read[i]);
        client_response_done(&responses[i]);
    }
}

static void refresh(void *context, const int interrupts[CLIENT_INTERRUPTS_MAX])
{
    static struct survey next;
    struct top *top = context;

    next = top->survey;
    if (survey_refresh(top->cli, interrupts, &next)) {
        overview_take(top, &next, interrupts);
    }
}

static void sentence_render(const struct top *top, enum overview_tone tone, const char *sentence,
                            uint32_t columns, struct rk_buf *text)
{
    static const char *const colours[] = {"\033[1;32m", "\033[1;33m", "\033[1;31m"};
    static const char *const labels[] = {"OK    ", "WARN  ", "FAIL  "};

    rk_buf_append_text(text, top->has_colours ? colours[tone] : "");
    rk_buf_append_text(text, labels[tone]);
    rk_buf_append_text(text, top->has_colours ? "\033[m" : "");
    output_append_wrapped(text, sentence, "      ", columns);
}

static void problems_render(const struct top *top, enum overview_tone tone, uint32_t columns,
                            struct rk_buf *text)
{
    for (uint32_t i = 0; i < top->overview.problems_count; i++) {
        if (top->overview.problems[i].tone == tone) {
            sentence_render(top, tone, top->overview.problems[i].text, columns, text);
        }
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
    char line[OVERVIEW_TEXT_SIZE];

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
    cell[1] = member->health;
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

    problems_render(top, OVERVIEW_BAD, columns, text);
    problems_render(top, OVERVIEW_WARNING, columns, text);
    if (top->overview.problems_count == 0) {
        sentence_render(top, OVERVIEW_GOOD, "All members are healthy, and no check is failing.",
                        columns, text);
    }
    figures_render(&top->overview, columns, text);
    members_render(top, text);
}

enum cli_exit cmd_top(struct cli *cli, const struct args *args)
{
    static struct top top;
    static struct survey first;
    const struct screen_view view = {.refresh = refresh, .render = render, .context = &top};
    const bool is_live = screen_is_usable(cli->out);

    if (args->json) {
        return cmd_status(cli, args);
    }
    if (survey_begin(cli, &first) != CLI_DONE) {
        return CLI_REFUSED;
    }
    memset(&top, 0, sizeof(top));
    top.cli = cli;
    top.has_colours = is_live && output_text(getenv("NO_COLOR")).size == 0;
    overview_take(&top, &first, client_no_interrupts);
    return is_live ? screen_run(cli, &view) : screen_print(cli, &view);
}
