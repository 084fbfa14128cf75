#include "cli/migrate/report.h"

#include <stdarg.h>
#include <string.h>

#include "base/limits.h"
#include "base/text/json_write.h"
#include "cli/output.h"

enum { LINE_SIZE_MAX = 64 * 1024, TOTALS_COLUMNS = OUTCOME_NOTE + 1 };

static const struct {
    const char *name;
    const char *plural;
    const char *member;
} kinds[ITEM_KINDS_COUNT] = {
    [ITEM_POLICY] = {"policy", "policies", "Policies"},
    [ITEM_ROLE] = {"role", "roles", "Roles"},
    [ITEM_AUTH_METHOD] = {"auth method", "auth methods", "AuthMethods"},
    [ITEM_BINDING_RULE] = {"binding rule", "binding rules", "BindingRules"},
    [ITEM_TOKEN] = {"token", "tokens", "Tokens"},
    [ITEM_QUERY] = {"prepared query", "prepared queries", "Queries"},
    [ITEM_NODE] = {"node", "nodes", "Nodes"},
    [ITEM_SERVICE] = {"service", "services", "Services"},
    [ITEM_CHECK] = {"check", "checks", "Checks"},
    [ITEM_KEY] = {"key", "keys", "Keys"},
    [ITEM_OTHER] = {"other", NULL, NULL},
};

static const struct {
    const char *name;
    const char *heading;
    const char *member;
} outcomes[OUTCOMES_COUNT] = {
    [OUTCOME_COPIED] = {"copied", "COPIED", "Copied"},
    [OUTCOME_UNCHANGED] = {"unchanged", "UNCHANGED", "Unchanged"},
    [OUTCOME_DELETED] = {"deleted", "DELETED", "Deleted"},
    [OUTCOME_LEFT_OUT] = {"left out", "LEFT OUT", "LeftOut"},
    [OUTCOME_CONFLICT] = {"conflict", "CONFLICTS", "Conflicts"},
    [OUTCOME_FAILED] = {"failed", "FAILED", "Failed"},
    [OUTCOME_NOTE] = {"note", NULL, NULL},
};

const char *item_kind_name(enum item_kind kind)
{
    return kinds[kind].name;
}

const char *item_kind_plural(enum item_kind kind)
{
    return kinds[kind].plural;
}

static void line_print(struct report *report, FILE *file, struct rk_buf *line)
{
    progress_end(&report->progress);
    rk_buf_append_byte(line, '\n');
    output_bytes(file, rk_buf_bytes(line));
    fflush(file);
    rk_buf_done(line);
}

void report_item(struct report *report, enum item_kind kind, enum item_outcome outcome,
                 struct rk_bytes name, const char *format, ...)
{
    char reason[REPORT_TEXT_SIZE];
    struct rk_buf line;
    struct rk_json json;
    va_list arguments;

    report->counts[kind][outcome]++;
    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    name.size = name.size < RK_KEY_SIZE_MAX ? name.size : RK_KEY_SIZE_MAX;
    rk_buf_init(&line, LINE_SIZE_MAX);
    if (report->is_json) {
        rk_json_init(&json, &line, false);
        rk_json_object_begin(&json);
        rk_json_member_text(&json, "Outcome", outcomes[outcome].name);
        rk_json_member_text(&json, "Kind", kinds[kind].name);
        rk_json_member_bytes(&json, "Name", "NameBytes", name);
        rk_json_member_text(&json, "Reason", reason);
        rk_json_object_end(&json);
    } else {
        rk_buf_printf(&line, "%s: ", outcomes[outcome].name);
        if (kind != ITEM_OTHER) {
            rk_buf_printf(&line, "%s ", kinds[kind].name);
        }
        output_append_safe(&line, name);
        rk_buf_append_text(&line, ": ");
        output_append_safe(&line, rk_bytes_of(reason));
    }
    line_print(report, report->cli->out, &line);
}

bool report_error(struct report *report, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(report->error, sizeof(report->error), format, arguments);
    va_end(arguments);
    report->is_error_transient = false;
    return false;
}

void report_error_print(struct report *report, const char *suffix)
{
    struct rk_buf line;

    rk_buf_init(&line, LINE_SIZE_MAX);
    rk_buf_append_text(&line, "raftkv: migrate consul: ");
    output_append_safe(&line, rk_bytes_of(report->error));
    rk_buf_append_text(&line, suffix);
    line_print(report, report->cli->err, &line);
}

static void totals_append_json(const struct report *report, bool is_complete, struct rk_buf *text)
{
    struct rk_json json;

    rk_json_init(&json, text, false);
    rk_json_object_begin(&json);
    rk_json_member_bool(&json, "Complete", is_complete);
    rk_json_member_bool(&json, "DryRun", report->is_dry_run);
    for (uint32_t kind = 0; kind < ITEM_OTHER; kind++) {
        rk_json_member_object_begin(&json, kinds[kind].member);
        for (uint32_t outcome = 0; outcome < OUTCOME_NOTE; outcome++) {
            rk_json_member_u64(&json, outcomes[outcome].member, report->counts[kind][outcome]);
        }
        rk_json_object_end(&json);
    }
    rk_json_object_end(&json);
}

static void totals_append_table(const struct report *report, struct rk_buf *text)
{
    char numbers[ITEM_OTHER][OUTCOME_NOTE][RK_U64_DIGITS_MAX + 1] = {{{0}}};
    const char *cells[(ITEM_OTHER + 1) * TOTALS_COLUMNS] = {"KIND"};
    size_t rows = 1;

    for (uint32_t outcome = 0; outcome < OUTCOME_NOTE; outcome++) {
        cells[1 + outcome] = outcomes[outcome].heading;
    }
    if (report->is_dry_run) {
        cells[1 + OUTCOME_COPIED] = "TO COPY";
    }
    for (uint32_t kind = 0; kind < ITEM_OTHER; kind++) {
        const char **row = &cells[rows * TOTALS_COLUMNS];
        bool is_shown = kind == ITEM_KEY;

        row[0] = kinds[kind].plural;
        for (uint32_t outcome = 0; outcome < OUTCOME_NOTE; outcome++) {
            (void)rk_u64_write(report->counts[kind][outcome], numbers[kind][outcome]);
            row[1 + outcome] = numbers[kind][outcome];
            is_shown = is_shown || report->counts[kind][outcome] > 0;
        }
        rows += is_shown ? 1 : 0;
    }
    output_table(text, cells, (uint32_t)rows, TOTALS_COLUMNS);
}

enum cli_exit report_totals(struct report *report)
{
    static const char *const verdicts[2][2] = {
        {"The migration is incomplete: see the conflicts and failures above.",
         "The migration is complete and verified."},
        {"Dry run: nothing was written. The migration would be incomplete.",
         "Dry run: nothing was written."}};
    bool is_complete = true;
    struct rk_buf text;

    for (uint32_t kind = 0; kind < ITEM_KINDS_COUNT; kind++) {
        is_complete = is_complete && report->counts[kind][OUTCOME_CONFLICT] == 0 &&
                      report->counts[kind][OUTCOME_FAILED] == 0;
    }
    rk_buf_init(&text, LINE_SIZE_MAX);
    if (report->is_json) {
        totals_append_json(report, is_complete, &text);
    } else {
        totals_append_table(report, &text);
        rk_buf_append_text(&text, verdicts[report->is_dry_run][is_complete]);
    }
    line_print(report, report->cli->out, &text);
    memset(report->counts, 0, sizeof(report->counts));
    return is_complete ? CLI_DONE : CLI_INCOMPLETE;
}
