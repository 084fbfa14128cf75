#include "cli/cluster/comparisons.h"

#include <string.h>

#include "base/array.h"
#include "base/min.h"
#include "cli/reply.h"

enum {
    BACKUP_AGE_MAX_S = 26 * 3600, /* a daily backup, with a margin */
    DNS_DENIAL_RECENT_S = 600,
    VALUE_SIZE = 4 * RK_NODE_NAME_SIZE_MAX + 1,
};

/* These affect the protocol, or make the result of a request depend on the node or the leader that gets it. */
static const char *const shared_settings[] = {
    "datacenter",          "election-timeout",   "heartbeat-interval", "default-read",
    "feature-level-max",   "max-key-size",       "max-value-size",     "max-request-size",
    "max-txn-ops",         "idempotency-window", "session-ttl-min",    "health-timeout",
    "reap-critical-after", "check-by-default",   "script-checks",      "get-writes",
    "audit-log",           "backup-dir"};

/* Adds `finding`, with every member's value as its evidence, unless the values are equal. "" stands for unknown. */
static void values_compare(const struct survey *survey, char (*values)[VALUE_SIZE],
                           struct finding finding, struct findings *findings)
{
    const char *first = NULL;
    bool differ = false;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const size_t used = strlen(finding.evidence);
        if (values[i][0] != '\0') {
            (void)snprintf(finding.evidence + used, sizeof(finding.evidence) - used, "%s%s on %s",
                           first != NULL ? ", " : " ", values[i], survey->rows[i].name);
            first = first != NULL ? first : values[i];
            differ = differ || strcmp(first, values[i]) != 0;
        }
    }
    if (differ) {
        findings_add(findings, finding);
    }
}

static void versions_compare(const struct survey *survey, struct findings *findings)
{
    char values[SURVEY_ROWS_MAX][VALUE_SIZE];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        FINDING_SET(values[i], "%s", row->why[0] == '\0' ? row->version : "");
    }
    values_compare(survey, values, finding_of(FINDING_VERSIONS_DIFFER, "", "the version is"),
                   findings);
}

/* A member without a key has a finding of its own. */
static void keys_compare(const struct survey *survey, struct findings *findings)
{
    char values[SURVEY_ROWS_MAX][VALUE_SIZE];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        FINDING_SET(values[i], "%s", row->why[0] == '\0' ? row->encryption.fingerprint : "");
    }
    values_compare(survey, values, finding_of(FINDING_KEYS_DIFFER, "", "the key's fingerprint is"),
                   findings);
}

static void setting_compare(const struct survey *survey, const struct reports *reports,
                            const char *name, struct findings *findings)
{
    char values[SURVEY_ROWS_MAX][VALUE_SIZE];
    struct finding finding = finding_of(FINDING_SETTINGS_DIFFER, name, "%s is", name);

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const json_t *settings = reports->members[i].settings;
        reply_take_text(settings, name, values[i], VALUE_SIZE);
        if (values[i][0] == '\0' && json_object_get(settings, name) != NULL) {
            FINDING_SET(values[i], "(not set)");
        }
    }
    FINDING_SET(finding.remedy,
                "Give every member the same %s, and restart the changed ones, one at a time.",
                name);
    if (strcmp(name, "backup-dir") == 0) {
        FINDING_SET(finding.remedy, "Restart the other members with backup-dir, one at a time. "
                                    "With systemd, use /var/lib/raftkv-backups.");
    }
    if (strcmp(name, "feature-level-max") == 0) { /* each release has its own default */
        FINDING_SET(finding.remedy, "Finish any upgrade first. If the difference remains, give "
                                    "every member the same feature-level-max, or none.");
    }
    if (strcmp(name, "election-timeout") == 0) { /* a node rejects peers with another value */
        FINDING_SET(finding.remedy,
                    "Restart the members that differ with the value of the majority.");
    }
    values_compare(survey, values, finding, findings);
}

/* The settings show only whether there are any. */
static void proxies_compare(const struct survey *survey, const struct reports *reports,
                            struct findings *findings)
{
    char values[SURVEY_ROWS_MAX][VALUE_SIZE] = {""};
    struct finding finding =
        finding_of(FINDING_SETTINGS_DIFFER, "trusted-proxies", "the digest of trusted-proxies is");

    setting_compare(survey, reports, "trusted-proxies", findings);
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const uint64_t digest =
            reply_take_number(reports->members[i].findings, "trusted_proxies_digest");
        if (digest != 0) {
            FINDING_SET(values[i], "%08llx", (unsigned long long)digest);
        }
    }
    FINDING_SET(
        finding.remedy,
        "Give every member the same trusted-proxies, and restart the changed ones, one at a time.");
    values_compare(survey, values, finding, findings);
}

/* Uses the member's own clock, which may differ from this host's. */
static uint64_t age_s(const struct member_report *report, uint64_t time_s)
{
    const uint64_t now_s = reply_take_number(report->findings, "time_ms") / 1000;

    return now_s > time_s ? now_s - time_s : 0;
}

/* For a cluster without backup-dir. A member forgets its downloads when it restarts.
 * The shortest uptime is thus the period about which all are certain. */
static void backup_check(const struct survey *survey, const struct reports *reports, uint64_t now_s,
                         struct findings *findings)
{
    uint64_t backup_age_s = UINT64_MAX;
    uint64_t certain_s = UINT64_MAX;
    uint64_t cluster_age_s = 0;
    char time[FINDING_DURATION_SIZE];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct member_report *report = &reports->members[i];
        if (report->findings == NULL || !report->has_metrics) {
            return; /* another finding says that the member was not checked */
        }
        if (reply_bytes(report->settings, "backup-dir").size > 0) {
            return; /* it reports its own failures */
        }
        const uint64_t uptime_s = reply_take_number(report->findings, "uptime_ms") / 1000;
        certain_s = rk_min_u64(certain_s, uptime_s);
        cluster_age_s = rk_max_u64(rk_max_u64(cluster_age_s, uptime_s),
                                   reply_take_number(report->findings, "cluster_age_ms") / 1000);
        if (report->backup_sent_s > 0) {
            backup_age_s = rk_min_u64(backup_age_s, age_s(report, report->backup_sent_s));
        }
    }
    if (survey->rows_count == 0) {
        return;
    }
    if (backup_age_s <= BACKUP_AGE_MAX_S) {
        struct finding finding =
            finding_of(FINDING_NO_BACKUP, "",
                       "one was downloaded %s ago, but nodes cannot tell whether it was kept",
                       finding_duration(backup_age_s, time));
        finding.severity = FINDING_NOTICE;
        FINDING_SET(finding.problem, "No member stores backups");
        FINDING_SET(finding.remedy, "Restart each member with backup-dir.");
        findings_add(findings, finding);
        return;
    }
    struct finding finding =
        backup_age_s != UINT64_MAX
            ? finding_of(FINDING_NO_BACKUP, "", "the last known one was sent %s ago",
                         finding_duration(backup_age_s, time))
            : finding_of(
                  FINDING_NO_BACKUP, "",
                  "members forget their backups when they restart, and the last restart was %s ago",
                  finding_duration(certain_s, time));
    if (backup_age_s == UINT64_MAX && cluster_age_s <= BACKUP_AGE_MAX_S) {
        finding.severity = FINDING_NOTICE; /* the first scheduled backup is not due yet */
    } else if (certain_s <= BACKUP_AGE_MAX_S) {
        finding.severity = FINDING_UNKNOWN;
    }
    if (certain_s <= BACKUP_AGE_MAX_S) {
        FINDING_SET(finding.problem, "No recent backup is known");
    }
    /* The name is new, so that a backup of an empty cluster cannot replace the last good one. */
    FINDING_SET(
        finding.quorum_remedy,
        "Run `raftkv snapshot save backup-%llu.rkb`, and restart each member with backup-dir.",
        (unsigned long long)now_s);
    findings_add(findings, finding);
}

static void dns_check(const char *name, const struct member_report *report,
                      struct findings *findings)
{
    const uint64_t denial_age_s = age_s(report, report->dns_denied_s);
    char time[FINDING_DURATION_SIZE];

    if (report->dns_denied_s > 0 && denial_age_s <= DNS_DENIAL_RECENT_S) {
        struct finding finding = finding_of(
            FINDING_DNS_DENIED, name,
            "its DNS token may not read a name that was queried %s ago (%llu so far)",
            finding_duration(denial_age_s, time), (unsigned long long)report->dns_denied_count);
        FINDING_SET(finding.quorum_remedy, "Add it to the policy of the DNS token.");
        findings_add(findings, finding);
    }
}

void comparisons_check(const struct survey *survey, const struct reports *reports, uint64_t now_s,
                       struct findings *findings)
{
    versions_compare(survey, findings);
    keys_compare(survey, findings);
    for (size_t i = 0; i < RK_COUNT_OF(shared_settings); i++) {
        setting_compare(survey, reports, shared_settings[i], findings);
    }
    proxies_compare(survey, reports, findings);
    backup_check(survey, reports, now_s, findings);
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        dns_check(survey->rows[i].name, &reports->members[i], findings);
    }
}
