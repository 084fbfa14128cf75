/* raftkv doctor: prints every finding with its evidence and remedy. */
#include <string.h>

#include "base/array.h"
#include "cli/app/app_definition.h"
#include "cli/call.h"
#include "cli/cluster/doctor_bundle.h"
#include "cli/cluster/doctor_site.h"
#include "cli/cluster/largest_folders.h"
#include "cli/cluster/overview.h"
#include "cli/output.h"

enum { REPORT_SIZE_MAX = 8 << 20, NAMED_APPS_MAX = 20 };

struct verdict {
    uint32_t problems_count;
    bool is_complete;
};

static void policy_check(const json_t *app, uint32_t *count, struct findings *findings)
{
    const uint64_t instances = reply_take_number(json_object_get(app, "Counts"), "Instances");
    char name[RK_APP_ALERT_NAME_SIZE];

    if (instances == 0 || app_definition_has_policy(app)) {
        return;
    }
    if ((*count)++ >= NAMED_APPS_MAX) {
        findings->omitted_count++;
        return;
    }
    reply_take_text(app, "Name", name, sizeof(name));
    struct finding finding =
        finding_of(FINDING_APP_NO_POLICY, name, "a change reaches all instances (%llu) at once",
                   (unsigned long long)instances);
    FINDING_SET(finding.quorum_remedy, "Run `raftkv app set %s --steps 1,100%%`.", name);
    findings_add(findings, finding);
}

/* Listing the apps is too expensive for the commands that refresh every second. */
static void policies_check(const struct cli *cli, const struct survey *survey,
                           struct findings *findings)
{
    char url[SURVEY_URL_SIZE];
    uint32_t count = 0;

    survey_url(survey, "/v1/apps?stale", url);
    struct call call = call_begin(cli, "GET", url, NULL);
    call.request.timeout_ms = survey->timeout_ms;
    const json_t *apps = call_send(&call) ? call_json(&call) : NULL;
    for (size_t i = 0; i < json_array_size(apps); i++) {
        policy_check(json_array_get(apps, i), &count, findings);
    }
    if (!json_is_array(apps) || call.response.omission != NULL ||
        call.response.readable.extent == CLIENT_READS_NONE) {
        struct finding finding = finding_of(FINDING_UNCHECKED, "", "%s",
                                            json_is_array(apps) ? "the token may not read all apps"
                                                                : "the apps cannot be listed");
        FINDING_SET(finding.subject, "apps");
        if (json_is_array(apps)) {
            FINDING_SET(finding.remedy,
                        "Use a token that may read them. In a cluster made by raftkv cluster init, "
                        "run `sudo raftkv doctor` on the first machine, or see \"Running it on "
                        "another member\" in the manual.");
        }
        findings_add(findings, finding);
    }
    call_done(&call);
}

/* Leaves in `remedy` all the advice that works now. */
static void remedy_settle(struct finding *finding, bool has_quorum)
{
    const size_t used = strlen(finding->remedy);

    if (finding->quorum_remedy[0] != '\0' && (has_quorum || used == 0)) {
        (void)snprintf(finding->remedy + used, sizeof(finding->remedy) - used, "%s%s",
                       used > 0 ? " " : "",
                       has_quorum ? finding->quorum_remedy : "Restore the quorum first.");
    }
}

/* A member whose key file is lost holds the key only in memory, so a restart would make its data unreadable.
 * Many remedies involve a restart, so all of them wait. */
static void remedies_defer(struct findings *findings)
{
    char advice[FINDING_TEXT_SIZE];

    for (uint32_t i = 0; i < findings->count; i++) {
        struct finding *it = &findings->items[i];
        if (it->remedy[0] != '\0' && !finding_is(it, FINDING_KEY_MISSING)) {
            FINDING_SET(advice, "%s", it->remedy);
            FINDING_SET(it->remedy, "First restore the missing key files. %.470s", advice);
        }
    }
}

static void remedies_settle(struct findings *findings, bool has_quorum)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        remedy_settle(&findings->items[i], has_quorum);
    }
    for (uint32_t i = 0; i < findings->count; i++) {
        if (finding_is(&findings->items[i], FINDING_KEY_MISSING)) {
            remedies_defer(findings);
            break;
        }
    }
}

static struct verdict verdict_of(const struct survey *survey, const struct findings *findings)
{
    struct verdict verdict = {.is_complete = true};

    for (uint32_t i = 0; i < findings->count; i++) {
        verdict.problems_count += findings->items[i].severity >= FINDING_WARNING;
        verdict.is_complete &= findings->items[i].severity != FINDING_UNKNOWN;
    }
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        verdict.is_complete &= survey->rows[i].why[0] == '\0';
    }
    return verdict;
}

static void json_render(const struct overview *overview, struct verdict verdict,
                        struct rk_buf *text)
{
    struct rk_json json;

    rk_json_init(&json, text, true);
    rk_json_object_begin(&json);
    rk_json_member_bool(&json, "healthy", verdict.problems_count == 0 && verdict.is_complete);
    rk_json_member_bool(&json, "complete", verdict.is_complete);
    rk_json_member_bool(&json, "quorum", overview->has_quorum);
    rk_json_member_u64(&json, "problems", verdict.problems_count);
    rk_json_member_u64(&json, "omitted", overview->findings.omitted_count);
    rk_json_member_array_begin(&json, "findings");
    for (uint32_t i = 0; i < overview->findings.count; i++) {
        rk_json_object_begin(&json);
        finding_render(&overview->findings.items[i], &json);
        rk_json_object_end(&json);
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
}

static bool has_notice(const struct findings *findings, enum finding_kind kind)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        if (findings->items[i].severity == FINDING_NOTICE &&
            finding_is(&findings->items[i], kind)) {
            return true;
        }
    }
    return false;
}

static bool notices_drop(struct findings *findings, enum finding_kind kind)
{
    const uint32_t count = findings->count;

    findings->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct finding it = findings->items[i];
        if (it.severity != FINDING_NOTICE || !finding_is(&it, kind)) {
            findings->items[findings->count++] = it;
        }
    }
    return findings->count < count;
}

/* A single voter on loopback with default settings is one choice, and its gaps have one remedy. */
static void default_node_fold(struct findings *findings)
{
    static const enum finding_kind gaps[] = {FINDING_NO_TOLERANCE, FINDING_NO_CLIENT_TLS,
                                             FINDING_NO_PEER_TLS, FINDING_NO_ENCRYPTION};
    struct finding notice = {.severity = FINDING_NOTICE};

    for (size_t i = 0; i < RK_COUNT_OF(gaps); i++) {
        if (!has_notice(findings, gaps[i])) {
            return;
        }
    }
    for (size_t i = 0; i < RK_COUNT_OF(gaps); i++) {
        (void)notices_drop(findings, gaps[i]);
    }
    /* A node reports this a moment after its start. With ACLs in use, no-peer-tls would be critical. */
    (void)notices_drop(findings, FINDING_NO_ACLS);
    const bool lacks_backups = notices_drop(findings, FINDING_NO_BACKUP);
    FINDING_SET(notice.problem, "This is a single node that listens only on loopback");
    FINDING_SET(notice.evidence, "it has no TLS, ACLs%s",
                lacks_backups ? ", encryption or scheduled backups" : " or encryption");
    FINDING_SET(notice.remedy, "That suits development. For production, use `raftkv cluster init`. "
                               "`raftkv doctor --json` lists a remedy for each gap.");
    findings_add(findings, notice);
}

/* Lines are not wrapped, so that commands can be copied. Consecutive findings with the same remedy share it. */
static void text_render(const struct findings *findings, struct verdict verdict,
                        struct rk_buf *text)
{
    char line[FINDING_LINE_SIZE];

    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->items[i];
        const bool is_last = i + 1 == findings->count;
        rk_buf_printf(text, "%s  %s\n", overview_label(finding), finding_line(finding, line));
        if (finding->remedy[0] != '\0' &&
            (is_last || strcmp(finding->remedy, finding[1].remedy) != 0)) {
            rk_buf_printf(text, "      %s\n", finding->remedy);
        }
        rk_buf_append_text(text, is_last ? "\n" : "");
    }
    if (findings->omitted_count > 0) {
        rk_buf_printf(text, "Less severe findings that are not shown: %u.\n",
                      findings->omitted_count);
    }
    if (verdict.problems_count > 0) {
        rk_buf_printf(text, "Found %u problem%s%s.\n", verdict.problems_count,
                      verdict.problems_count == 1 ? "" : "s",
                      verdict.is_complete ? "" : ", and could not check everything");
    } else {
        rk_buf_append_text(text, verdict.is_complete
                                     ? "The cluster is healthy.\n"
                                     : "Found no problem, but could not check everything.\n");
    }
}

static enum cli_exit report(const struct cli *cli, const struct args *args,
                            const struct survey *survey, struct overview *overview)
{
    const struct verdict verdict = verdict_of(survey, &overview->findings);
    const bool has_bundle = args_has(args, ARGS_BUNDLE);
    enum cli_exit result = verdict.is_complete ? CLI_DONE : CLI_INCOMPLETE;
    struct rk_buf json;
    struct rk_buf text;

    rk_buf_init(&json, REPORT_SIZE_MAX);
    rk_buf_init(&text, REPORT_SIZE_MAX);
    json_render(overview, verdict, &json);
    /* The JSON keeps every kind, because programs select by it. */
    if (survey->rows_count == 1) {
        default_node_fold(&overview->findings);
    }
    text_render(&overview->findings, verdict, &text);
    if (!has_bundle || strcmp(args->bundle, "-") != 0) {
        output_bytes(cli->out, rk_buf_bytes(args->json ? &json : &text));
    }
    if (has_bundle) {
        rk_buf_append_byte(&json, '\0');
        const enum cli_exit written =
            doctor_bundle_write(cli, survey, (const char *)json.data, args->bundle);
        result = written != CLI_DONE ? written : result;
    }
    rk_buf_done(&json);
    rk_buf_done(&text);
    return verdict.problems_count > 0 ? CLI_REFUSED : result;
}

enum cli_exit cmd_doctor(struct cli *cli, const struct args *args)
{
    static struct survey survey;
    static struct overview overview;

    survey_begin_regardless(cli, &survey);
    (void)overview_take(&survey, client_no_interrupts, &overview);
    policies_check(cli, &survey, &overview.findings);
    largest_folders_name(cli, &survey, &overview.findings);
    doctor_site_check(args, &survey, overview.has_quorum, &overview.findings);
    overview_sort(&overview);
    remedies_settle(&overview.findings, overview.has_quorum);
    return report(cli, args, &survey, &overview);
}
