/* raftkv status: a survey of the members as a table or as JSON, once or every second. */
#include <string.h>

#include "base/text/json_write.h"
#include "base/text/typed.h"
#include "cli/cluster/issuer_table.h"
#include "cli/cluster/overview.h"
#include "cli/output.h"
#include "cli/screen.h"

enum { COLUMNS = 8, TLS_COLUMNS = 5, NUMBER_SIZE = 24 };
enum { CHECK_TIMEOUT_MS = 1500 }; /* who runs the check waits two seconds or more */

struct status {
    const struct cli *cli;
    bool is_json;
    bool is_live; /* it fills a terminal */
    struct survey survey;
    struct overview overview;
};

static void number_text(char *ret, uint64_t number)
{
    snprintf(ret, NUMBER_SIZE, "%llu", (unsigned long long)number);
}

static void table_render(struct rk_buf *buf, const struct survey *survey)
{
    static const char *const titles[COLUMNS] = {"NODE",    "ROLE", "TERM",    "COMMIT",
                                                "APPLIED", "LAG",  "ADDRESS", "NOTE"};
    static char numbers[SURVEY_ROWS_MAX][4][NUMBER_SIZE];
    static const char *cells[(SURVEY_ROWS_MAX + 1) * COLUMNS];

    memcpy(cells, titles, sizeof(titles));
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        const bool is_known = row->why[0] == '\0';
        const char **cell = &cells[(i + 1) * COLUMNS];
        number_text(numbers[i][0], row->term);
        number_text(numbers[i][1], row->commit_index);
        number_text(numbers[i][2], row->applied_index);
        number_text(numbers[i][3], row->lag);
        cell[0] = row->name[0] != '\0' ? row->name : "-";
        cell[1] = row->role[0] != '\0' ? row->role : "-";
        for (uint32_t j = 0; j < 4; j++) {
            cell[2 + j] = is_known ? numbers[i][j] : "-";
        }
        cell[6] = row->client_address[0] != '\0' ? row->client_address : "-";
        cell[7] = is_known ? row->membership : row->why;
    }
    output_table(buf, cells, survey->rows_count + 1, COLUMNS);
}

/* The leader enforces the quota, so its figures are preferred. */
static void quota_render(struct rk_buf *buf, const struct survey *survey, uint32_t columns)
{
    const struct survey_row *shown = NULL;
    char sizes[2][RK_SIZE_TEXT_SIZE];
    char line[320];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' && row->max_state_size > 0 &&
            (shown == NULL || strcmp(row->role, "leader") == 0)) {
            shown = row;
        }
    }
    if (shown == NULL) {
        return;
    }
    const char *member = shown->max_state_size_member;
    (void)snprintf(
        line, sizeof(line), "state: %s of %s (%llu%%), the max-state-size of %s%s",
        rk_size_text(shown->state_size, sizes[0]), rk_size_text(shown->max_state_size, sizes[1]),
        (unsigned long long)(shown->state_size * 100 / shown->max_state_size),
        member[0] != '\0' ? member : shown->name,
        shown->state_size >= shown->max_state_size ? "; writes that add data are refused" : "");
    rk_buf_append_byte(buf, '\n');
    output_append_wrapped(buf, line, "", columns);
}

/* A table of its own, and none where no node has a certificate. */
static void tls_table_render(struct rk_buf *buf, const struct survey *survey)
{
    const char *cells[(SURVEY_ROWS_MAX + 1) * TLS_COLUMNS] = {"NODE", "CLIENT-TLS", "CLIENT-CERTS",
                                                              "PEER-TLS", "EXPIRES"};
    uint32_t count = 1;
    bool is_in_use = false;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        const char *line[] = {row->name, row->tls.client, row->tls.client_certs, row->tls.peer,
                              row->tls.expires_s > 0 ? row->tls.expires : "-"};
        if (row->why[0] == '\0' && row->tls.client[0] != '\0') {
            memcpy(&cells[(size_t)count++ * TLS_COLUMNS], line, sizeof(line));
            is_in_use = is_in_use || row->tls.expires_s > 0;
        }
    }
    if (is_in_use) {
        rk_buf_append_byte(buf, '\n');
        output_table(buf, cells, count, TLS_COLUMNS);
        rk_buf_append_byte(buf, '\n');
        issuer_table_render(buf, survey);
    }
}

static void tls_render(struct rk_json *json, const struct survey_tls *tls)
{
    if (tls->client[0] != '\0') {
        rk_json_name(json, "tls");
        rk_json_object_begin(json);
        rk_json_member_text(json, "client", tls->client);
        rk_json_member_text(json, "client_certs", tls->client_certs);
        rk_json_member_text(json, "peer", tls->peer);
        rk_json_member_text(json, "expires", tls->expires);
        if (tls->has_issuers) {
            tls_issuers_render(json, &tls->issuers);
        }
        rk_json_object_end(json);
    }
}

static void row_render(struct rk_json *json, const struct survey_row *row)
{
    const bool is_known = row->why[0] == '\0';

    rk_json_object_begin(json);
    rk_json_member_text(json, "name", row->name);
    rk_json_member_text(json, "role", row->role);
    rk_json_member_text(json, "membership", row->membership);
    rk_json_member_text(json, "peer_address", row->peer_address);
    rk_json_member_text(json, "client_address", row->client_address);
    rk_json_name(json, "reachable");
    rk_json_bool(json, is_known);
    if (is_known) {
        rk_json_member_u64(json, "term", row->term);
        rk_json_member_u64(json, "commit_index", row->commit_index);
        rk_json_member_u64(json, "last_applied", row->applied_index);
        rk_json_member_u64(json, "lag", row->lag);
        if (row->max_state_size > 0) {
            rk_json_member_u64(json, "state_size", row->state_size);
            rk_json_member_u64(json, "max_state_size", row->max_state_size);
        }
        if (row->encryption.has_file) {
            rk_json_member_u64(json, "encryption_key", row->encryption.key);
            rk_json_member_bool(json, "encryption_key_missing",
                                survey_key_is_missing(&row->encryption));
        }
        tls_render(json, &row->tls);
    } else {
        rk_json_member_text(json, "error", row->why);
    }
    rk_json_object_end(json);
}

static void json_render(struct rk_buf *buf, const struct survey *survey)
{
    struct rk_json json;

    rk_json_init(&json, buf, true);
    rk_json_array_begin(&json);
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        row_render(&json, &survey->rows[i]);
    }
    rk_json_array_end(&json);
}

/* Below the reason stands the TLS in force. */
static void first_line_keep(struct rk_buf *body)
{
    const uint8_t *end = body->size > 0 ? memchr(body->data, '\n', body->size) : NULL;

    body->size = end != NULL ? (size_t)(end - body->data) : body->size;
}

/* For health checks: of one node, whoever else hangs. It knows whether there is a quorum. */
static enum cli_exit check(const struct cli *cli)
{
    char url[NODES_URL_SIZE + 32];
    const char *const urls[] = {url};
    struct client_response response;

    snprintf(url, sizeof(url), "%s/readyz", cli->nodes.urls[0]);
    client_response_init(&response);
    client_fetch(urls, 1, CHECK_TIMEOUT_MS, client_no_interrupts, &response);
    first_line_keep(&response.body);
    const enum cli_exit result =
        response.status == 200 ? CLI_DONE : cli_refused(cli, "status", &response);
    if (result == CLI_DONE) {
        fputs("ready\n", cli->out);
    }
    client_response_done(&response);
    return result;
}

/* Prints the problems on standard error, or appends them to `text` unless that is NULL, because a full screen would hide
 * standard error. */
static void warnings_show(const struct status *status, struct rk_buf *text, uint32_t columns)
{
    const struct findings *findings = &status->overview.findings;
    char line[FINDING_LINE_SIZE];
    char warning[FINDING_LINE_SIZE + 16];
    bool has_any = false;

    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->items[i];
        const bool is_warning = finding->severity >= FINDING_WARNING;
        if (!is_warning && !finding_is(finding, FINDING_OLD_LEVEL)) {
            continue;
        }
        has_any = true;
        FINDING_SET(warning, "%s: %s", is_warning ? "warning" : "note",
                    finding_line(finding, line));
        if (text != NULL) {
            output_append_wrapped(text, warning, "", columns);
        } else {
            cli_note(status->cli, "%s", warning);
        }
    }
    if (has_any && text == NULL) {
        cli_note(status->cli, "`raftkv doctor` shows the remedies");
    }
}

static void render(const void *context, uint32_t columns, struct rk_buf *text)
{
    const struct status *status = context;
    char denial[512];

    if (status->is_json) {
        json_render(text, &status->survey);
        return;
    }
    if (status->is_live && status->survey.denial != NULL) {
        (void)snprintf(denial, sizeof(denial), SURVEY_DENIED "%s", status->survey.denial);
        output_append_wrapped(text, denial, "", columns);
    }
    if (status->is_live) {
        warnings_show(status, text, columns);
    }
    table_render(text, &status->survey);
    tls_table_render(text, &status->survey);
    quota_render(text, &status->survey, columns);
}

static void refresh(void *context, const int interrupts[CLIENT_INTERRUPTS_MAX])
{
    struct status *status = context;

    if (survey_refresh(status->cli, interrupts, &status->survey)) {
        survey_ask_leader(&status->survey, interrupts);
    }
    if (status->is_live) {
        (void)overview_take(&status->survey, interrupts, &status->overview);
    }
}

/* With `repeats`, one behind the other for as long as somebody reads them. */
static enum cli_exit print(struct status *status, const struct screen_view *view, bool repeats)
{
    const struct cli *cli = status->cli;

    if (status->survey.denial != NULL) {
        cli_note(cli, SURVEY_DENIED "%s", status->survey.denial);
    }
    warnings_show(status, NULL, 0);
    (void)screen_print(cli, view);
    while (repeats && fputc('\n', cli->out) != EOF && fflush(cli->out) == 0) {
        client_pause(SCREEN_REFRESH_MS);
        refresh(status, client_no_interrupts);
        (void)screen_print(cli, view);
    }
    return CLI_DONE;
}

enum cli_exit cmd_status(struct cli *cli, const struct args *args)
{
    static struct status status;
    const struct screen_view view = {.refresh = refresh, .render = render, .context = &status};
    const bool is_watch = args_has(args, ARGS_WATCH);

    if (args_has(args, ARGS_CHECK)) {
        return check(cli);
    }
    status.cli = cli;
    status.is_json = args->json;
    status.is_live = is_watch && !args->json && screen_is_usable(cli->out);
    if (survey_begin(cli, &status.survey) != CLI_DONE) {
        return CLI_REFUSED;
    }
    survey_ask_leader(&status.survey, client_no_interrupts);
    (void)overview_take(&status.survey, client_no_interrupts, &status.overview);
    return status.is_live ? screen_run(cli, &view) : print(&status, &view, is_watch);
}
