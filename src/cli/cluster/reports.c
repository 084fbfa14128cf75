#include "cli/cluster/reports.h"

#include <string.h>

#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { OWN_FINDINGS, OWN_METRICS, OWN_CLIENTS, OWN_SETTINGS, OWN_COUNT };
enum { STATUS, CRITICAL, LEADER_MEMBERS, LEADER_FINDINGS, SHARED_COUNT };
enum { REQUESTS_MAX = SHARED_COUNT + SURVEY_ROWS_MAX * OWN_COUNT };

static const char *const own_paths[OWN_COUNT] = {"/v1/status/findings", "/metrics",
                                                 "/v1/status/clients", "/v1/status/settings"};
static const char *const shared_paths[SHARED_COUNT] = {
    "/v1/status/node", "/v1/health/state/critical?stale", "/v1/cluster/members?consistent",
    "/v1/status/findings?consistent"};

/* Returns the whole part of a metric without labels, or 0. */
static uint64_t metric_take(const struct rk_buf *text, const char *name)
{
    char start[64];
    uint64_t value = 0;
    const size_t size = (size_t)snprintf(start, sizeof(start), "\n%s ", name);
    const uint8_t *at = text->size > 0 ? memmem(text->data, text->size, start, size) : NULL;

    if (at == NULL) {
        return 0;
    }
    for (at += size; at < text->data + text->size && *at >= '0' && *at <= '9'; at++) {
        value = value * 10 + (uint64_t)(*at - '0');
    }
    return value;
}

static void failure_take(struct member_report *report, const char *path,
                         const struct client_response *response)
{
    char *why = report->why;
    const size_t size = sizeof(report->why);

    if (response->advice != NULL || response->status == 0) {
        (void)snprintf(why, size, "%s: %s", path,
                       response->advice != NULL ? response->advice : response->error);
    } else if (response->status != HTTP_STATUS_OK) {
        struct rk_buf text;
        rk_buf_init(&text, size / 2);
        output_append_safe(&text, rk_buf_bytes(&response->body));
        (void)snprintf(why, size, "%s: %u %.*s", path, response->status, (int)text.size,
                       text.size > 0 ? (const char *)text.data : "");
        rk_buf_done(&text);
    } else {
        (void)snprintf(why, size, "%s gave an unusable response with status %u", path,
                       response->status);
    }
}

static json_t *parse_with_array(const struct client_response *response, const char *name)
{
    json_t *json = reply_parse(response);

    if (!json_is_array(json_object_get(json, name))) {
        json_decref(json);
        return NULL;
    }
    return json;
}

static void member_take(struct member_report *report, const struct client_response *responses)
{
    const struct rk_buf *metrics = &responses[OWN_METRICS].body;

    report->findings = parse_with_array(&responses[OWN_FINDINGS], "findings");
    report->clients = parse_with_array(&responses[OWN_CLIENTS], "clients");
    report->settings = reply_parse(&responses[OWN_SETTINGS]);
    report->has_metrics = responses[OWN_METRICS].status == HTTP_STATUS_OK;
    report->backup_sent_s = metric_take(metrics, "raftkv_backup_sent_timestamp_seconds");
    report->dns_denied_s = metric_take(metrics, "raftkv_dns_denied_timestamp_seconds");
    report->dns_denied_count = metric_take(metrics, "raftkv_dns_denied_queries_total");

    const bool is_taken[OWN_COUNT] = {report->findings != NULL, report->has_metrics,
                                      report->clients != NULL, json_is_object(report->settings)};
    for (uint32_t i = 0; i < OWN_COUNT && report->why[0] == '\0'; i++) {
        if (!is_taken[i]) {
            failure_take(report, own_paths[i], &responses[i]);
        }
    }
}

static void shared_take(struct reports *reports, const struct client_response *responses)
{
    reports->status = reply_parse(&responses[STATUS]);
    reports->critical = reply_parse(&responses[CRITICAL]);
    reports->omission = responses[CRITICAL].readable.extent == CLIENT_READS_NONE
                            ? "the token lacks permission 'node:read'"
                            : responses[CRITICAL].omission;
    reports->leader_members = reply_parse(&responses[LEADER_MEMBERS]);
    reports->leader_findings = parse_with_array(&responses[LEADER_FINDINGS], "findings");
}

/* Otherwise a request for the leader would only wait for its timeout. */
static bool may_have_leader(const struct survey *survey)
{
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' &&
            (row->not_ready[0] == '\0' || strcmp(row->role, "leader") == 0)) {
            return true;
        }
    }
    return false;
}

/* Requests that are known to be denied are skipped, since they would fill the audit log. */
void reports_fetch(const struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX],
                   struct reports *ret)
{
    static struct client_response responses[REQUESTS_MAX];
    static char urls[REQUESTS_MAX][SURVEY_URL_SIZE];
    const char *wanted[REQUESTS_MAX];
    const uint32_t count = SHARED_COUNT + survey->rows_count * OWN_COUNT;
    const bool is_allowed = survey->denial == NULL;

    for (uint32_t i = 0; i < count; i++) {
        client_response_init(&responses[i]);
        if (i < SHARED_COUNT) {
            survey_url(survey, shared_paths[i], urls[i]);
            wanted[i] =
                i < LEADER_MEMBERS || (is_allowed && may_have_leader(survey)) ? urls[i] : "";
        } else {
            const struct survey_row *row = &survey->rows[(i - SHARED_COUNT) / OWN_COUNT];
            survey_row_url(row, own_paths[(i - SHARED_COUNT) % OWN_COUNT], urls[i]);
            wanted[i] = is_allowed && row->why[0] == '\0' ? urls[i] : "";
        }
    }
    for (uint32_t i = 0; i < count; i += CLIENT_FETCHES_MAX) {
        client_fetch(wanted + i, (uint32_t)rk_min_u64(count - i, CLIENT_FETCHES_MAX),
                     survey->timeout_ms, interrupts, responses + i);
    }
    memset(ret, 0, sizeof(*ret));
    shared_take(ret, responses);
    for (uint32_t i = 0; i < survey->rows_count && is_allowed; i++) {
        if (survey->rows[i].why[0] == '\0') {
            member_take(&ret->members[i], &responses[SHARED_COUNT + i * OWN_COUNT]);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        client_response_done(&responses[i]);
    }
}

void reports_done(struct reports *reports)
{
    for (uint32_t i = 0; i < SURVEY_ROWS_MAX; i++) {
        json_decref(reports->members[i].findings);
        json_decref(reports->members[i].clients);
        json_decref(reports->members[i].settings);
    }
    json_decref(reports->status);
    json_decref(reports->leader_members);
    json_decref(reports->leader_findings);
    json_decref(reports->critical);
}
