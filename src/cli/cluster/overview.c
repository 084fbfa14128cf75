#include "cli/cluster/overview.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api/findings/rules.h"
#include "base/array.h"
#include "base/equal.h"
#include "cli/advice.h"
#include "cli/cluster/comparisons.h"
#include "cli/cluster/exposure.h"
#include "cli/reply.h"

/* -- findings that nodes serve -- */

static struct finding finding_take(const json_t *json)
{
    struct finding finding = {.severity = FINDING_WARNING,
                              .is_secondhand = reply_is_true(json, "secondhand")};

    for (enum finding_severity it = 0; it < FINDING_SEVERITIES_COUNT; it++) {
        if (rk_bytes_equal_text(reply_bytes(json, "severity"), finding_severity_names[it])) {
            finding.severity = it;
        }
    }
    reply_take_text(json, "kind", finding.kind, sizeof(finding.kind));
    reply_take_text(json, "member", finding.member, sizeof(finding.member));
    reply_take_text(json, "subject", finding.subject, sizeof(finding.subject));
    reply_take_text(json, "problem", finding.problem, sizeof(finding.problem));
    reply_take_text(json, "evidence", finding.evidence, sizeof(finding.evidence));
    reply_take_text(json, "remedy", finding.remedy, sizeof(finding.remedy));
    reply_take_text(json, "quorum_remedy", finding.quorum_remedy, sizeof(finding.quorum_remedy));
    return finding;
}

static bool has_reported(const struct survey *survey, const struct reports *reports,
                         const char *member)
{
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        if (strcmp(survey->rows[i].name, member) == 0 && reports->members[i].findings != NULL) {
            return true;
        }
    }
    return false;
}

static void served_merge(const struct survey *survey, const struct reports *reports,
                         const json_t *served, struct findings *findings)
{
    const json_t *list = json_object_get(served, "findings");

    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct finding finding = finding_take(json_array_get(list, i));
        if (!finding.is_secondhand || !has_reported(survey, reports, finding.member)) {
            findings_add(findings, finding);
        }
    }
}

/* -- views that are rebuilt from the status, which needs no token -- */

static void condition_check(const struct survey_row *row, uint64_t now_s, struct findings *findings)
{
    struct node_view view = {.differs = row->differs_at,
                             .is_disk_nearly_full = row->is_disk_nearly_full,
                             .state_size = row->state_size,
                             .state_limit = row->max_state_size,
                             .tls.renew_s = (int64_t)row->tls.renew_s,
                             .tls.expires_s = (int64_t)row->tls.expires_s};

    FINDING_SET(view.node_name, "%s", row->name);
    FINDING_SET(view.state_limit_member, "%s", row->max_state_size_member);
    FINDING_SET(view.not_ready_reason, "%s", row->not_ready);
    FINDING_SET(view.not_alive_reason, "%s", row->not_alive);
    rules_check_condition(&view, now_s, findings);
    rules_check_clock(row->clock_offset_member, row->name, (int64_t)row->clock_offset_ms, findings);
}

static const json_t *listed_find(const json_t *members, uint64_t id)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (reply_take_number(json_array_get(members, i), "id") == id) {
            return json_array_get(members, i);
        }
    }
    return NULL;
}

static struct node_view_member listed_take(const struct survey_row *row, const json_t *listed)
{
    struct node_view_member member = {
        .id = row->id,
        .is_voter = strcmp(row->membership, "voter") == 0,
        .is_seen = !json_is_false(json_object_get(listed, "seen")),
        .has_progress = json_is_number(json_object_get(listed, "contact_age_ms")),
        .contact_age_ms = reply_take_number(listed, "contact_age_ms"),
        .match_index = reply_take_number(listed, "match_index"),
        .snapshot_sent = reply_take_number(listed, "snapshot_sent"),
        .snapshot_size = reply_take_number(listed, "snapshot_size"),
        .differs = reply_take_number(listed, "differs_at"),
        .findings_summary = FINDINGS_SUMMARY_EMPTY,
    };

    FINDING_SET(member.name, "%s", row->name);
    FINDING_SET(member.peer_address, "%s", row->peer_address);
    return member;
}

/* Also fills in the lag of the members that the leader lists. */
static void leader_view_take(const struct survey *survey, const json_t *members,
                             struct overview *overview, struct node_view *view)
{
    FINDING_SET(view->node_name, "%s", overview->leader);
    for (uint32_t i = 0; i < survey->rows_count && view->members_count < RAFT_MEMBERS_MAX; i++) {
        const json_t *listed = listed_find(members, survey->rows[i].id);
        if (listed == NULL) {
            continue;
        }
        const struct node_view_member member = listed_take(&survey->rows[i], listed);
        const uint64_t last = reply_take_number(listed, "last_index");
        view->members[view->members_count++] = member;
        view->last_index = last > view->last_index ? last : view->last_index;
        if (strcmp(member.name, overview->leader) == 0) {
            view->node_id = member.id;
        } else { /* a new leader lacks a dead member's index */
            overview->members[i] = (struct overview_member){
                .has_lag = member.match_index > 0 || !rules_is_unreachable(view, &member),
                .lag = last > member.match_index ? last - member.match_index : 0};
        }
    }
}

static void leader_check(const struct survey *survey, const struct reports *reports,
                         struct overview *overview)
{
    struct node_view view = {.members_count = 0};

    leader_view_take(survey, reports->leader_members, overview, &view);
    if (reports->leader_findings != NULL) {
        served_merge(survey, reports, reports->leader_findings, &overview->findings);
        overview->spare_voters =
            (int)reply_take_number(reports->leader_findings, "failure_tolerance");
    } else if (view.members_count > 0) {
        rules_check_members(&view, &overview->findings);
        overview->spare_voters = (int)rules_spare_voters(&view);
    }
}

/* -- findings that only a client can make -- */

static bool has_finding(const struct findings *findings, enum finding_kind kind, const char *member)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        if (finding_is(&findings->items[i], kind) &&
            strcmp(findings->items[i].member, member) == 0) {
            return true;
        }
    }
    return false;
}

/* A member that only this host cannot reach still serves the cluster. */
static void silence_check(const struct survey_row *row, const struct reports *reports,
                          struct findings *findings)
{
    struct finding finding = finding_of(FINDING_NO_ANSWER, survey_row_name(row), "%s", row->why);

    if (strcmp(row->why, advice_expired) == 0) {
        finding =
            finding_of(FINDING_CERTIFICATE_EXPIRED, survey_row_name(row), "this host refuses it");
        FINDING_SET(finding.remedy,
                    "Check this host's clock, or see \"Renewing certificates\" in the manual.");
        findings_add(findings, finding);
        return;
    }
    if (listed_find(reports->leader_members, row->id) != NULL) {
        finding.severity = FINDING_UNKNOWN;
    }
    if (!has_finding(findings, FINDING_UNREACHABLE, row->name)) {
        findings_add(findings, finding);
    }
}

/* A member that is down has a finding of its own. */
static void links_to_lost_members_drop(struct findings *findings)
{
    for (uint32_t i = findings->count; i-- > 0;) {
        if (finding_is(&findings->items[i], FINDING_CUT_OFF) &&
            has_finding(findings, FINDING_UNREACHABLE, findings->items[i].subject)) {
            findings->items[i] = findings->items[--findings->count];
        }
    }
}

static void add_unchecked(struct findings *findings, const char *subject, const char *what,
                          const char *why)
{
    struct finding finding = finding_of(FINDING_UNCHECKED, "", "%s%s", what, why);

    FINDING_SET(finding.subject, "%s", subject);
    findings_add(findings, finding);
}

/* A node outside the cluster cannot know whether that has a leader. */
static bool is_outsider(const json_t *status)
{
    const struct rk_bytes role = reply_bytes(status, "role");

    return rk_bytes_equal_text(role, "waiting") || rk_bytes_equal_text(role, "removed");
}

/* Faster disks do not help a member that is down or has lost its log, because it cannot vote. */
static bool are_disks_the_cause(const struct survey *survey, const struct findings *findings)
{
    bool is_any_too_slow = false;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const char *role = survey->rows[i].role;
        if ((strcmp(role, "recovering") == 0 || strcmp(role, "waiting") == 0) &&
            strcmp(survey->rows[i].membership, "learner") != 0) {
            return false;
        }
    }
    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *it = &findings->items[i];
        if (finding_is(it, FINDING_NO_ANSWER)) {
            return false;
        }
        is_any_too_slow |= finding_is(it, FINDING_SLOW_DISK) && it->severity == FINDING_CRITICAL;
    }
    return is_any_too_slow;
}

/* Without a leader, a member can send a backup only until it restarts. The file gets a new name, because `snapshot save`
 * replaces an existing one. */
static void add_no_leader(const struct survey *survey, uint64_t now_s, struct finding finding,
                          struct findings *findings)
{
    const struct survey_row *best = NULL;
    char url[SURVEY_URL_SIZE];

    if (are_disks_the_cause(survey, findings)) {
        FINDING_SET(finding.remedy, "Speed up the slow disks, because every vote waits for them. "
                                    "Do not empty any data directory.");
    }
    const size_t used = strlen(finding.remedy);
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' && row->differs_at == 0 &&
            row->applied_index > (best != NULL ? best->applied_index : 0)) {
            best = row;
        }
    }
    if (best != NULL) {
        survey_row_url(best, "", url);
        const size_t room = sizeof(finding.remedy) - used;
        if ((size_t)snprintf(finding.remedy + used, room,
                             " %s has data: before you restart it, run `raftkv snapshot save "
                             "last-%llu.rkb --stale --addr %s`.",
                             best->name, (unsigned long long)now_s, url) >= room) {
            finding.remedy[used] = '\0'; /* part of an address could name another machine */
        }
    }
    findings_add(findings, finding);
}

static void cluster_check(const struct survey *survey, const struct reports *reports,
                          uint64_t now_s, struct overview *overview)
{
    struct findings *findings = &overview->findings;
    const bool has_members = survey_has_members(survey);
    const bool has_leader = overview->leader[0] != '\0';

    if (survey->stranger[0] != '\0') {
        findings_add(findings, finding_of(FINDING_STRANGER, "", "%s", survey->stranger));
    }
    if (survey->denial != NULL) {
        add_unchecked(findings, "members", SURVEY_DENIED, survey->denial);
    } else if (!has_members) {
        add_unchecked(findings, "members", "no node in --addr lists the members", "");
    }
    if (reports->status == NULL) {
        add_unchecked(findings, "leader", "no node says who leads", "");
    } else if (!has_leader && !is_outsider(reports->status)) {
        add_no_leader(survey, now_s,
                      finding_of(FINDING_NO_LEADER, "", "no node that answers knows one"),
                      findings);
    } else if (has_members && reports->leader_members == NULL &&
               reply_is_true(reports->status, "ready") &&
               rk_bytes_equal_text(reply_bytes(reports->status, "role"), "leader")) {
        add_unchecked(findings, "leader", "the leader did not list the members in time", "");
        overview->has_quorum = true;
    } else if (has_leader && has_members && reports->leader_members == NULL) {
        add_no_leader(
            survey, now_s,
            finding_of(FINDING_NO_LEADER, "", "the leader %s does not answer", overview->leader),
            findings);
    } else {
        overview->has_quorum = has_leader;
    }
}

/* Ignores serfHealth, because members are shown separately, and maintenance, which is intentional. */
static bool is_failing(const json_t *check)
{
    const char *id = json_string_value(json_object_get(check, "CheckID"));

    return id != NULL && strcmp(id, "serfHealth") != 0 && strcmp(id, "_node_maintenance") != 0 &&
           strstr(id, "_service_maintenance") != id;
}

static void checks_aggregate(const struct reports *reports, struct findings *findings)
{
    const json_t *critical = reports->critical;
    char example[256] = "";
    char node[256] = "";
    uint32_t count = 0;

    for (size_t i = 0; i < json_array_size(critical); i++) {
        if (is_failing(json_array_get(critical, i)) && count++ == 0) {
            reply_take_text(json_array_get(critical, i), "CheckID", example, sizeof(example));
            reply_take_text(json_array_get(critical, i), "Node", node, sizeof(node));
        }
    }
    if (count > 0) {
        findings_add(findings,
                     finding_of(FINDING_CHECKS_FAILING, "", "%u %s %s on %s", count,
                                count == 1 ? "is critical, namely" : "are critical, such as",
                                example, node));
    }
    if (critical == NULL) {
        add_unchecked(findings, "checks", "the health checks cannot be read", "");
    } else if (reports->omission != NULL) {
        add_unchecked(findings, "checks", "more health checks may be failing: ", reports->omission);
    }
}

/* -- the overview -- */

/* Within a severity, these causes precede their symptoms, such as no-leader, not-ready and overloaded. */
static int rank_of(const struct finding *finding)
{
    static const enum finding_kind causes[] = {
        FINDING_CERTIFICATE_EXPIRED, FINDING_DISK_FULL, FINDING_KEY_MISSING,
        FINDING_NO_ANSWER,           FINDING_CUT_OFF,   FINDING_SLOW_LINK,
        FINDING_SLOW_DISK,           FINDING_STALLED};
    const int count = RK_COUNT_OF(causes);
    int rank = 0;

    while (rank < count && !finding_is(finding, causes[rank])) {
        rank++;
    }
    return rank;
}

static int finding_compare(const void *left_finding, const void *right_finding)
{
    const struct finding *left = left_finding;
    const struct finding *right = right_finding;
    int order = (int)right->severity - (int)left->severity;

    order = order != 0 ? order : rank_of(left) - rank_of(right);
    order = order != 0 ? order : strcmp(left->kind, right->kind);
    order = order != 0 ? order : strcmp(left->member, right->member);
    return order != 0 ? order : strcmp(left->subject, right->subject);
}

void overview_sort(struct overview *overview)
{
    qsort(overview->findings.items, overview->findings.count, sizeof(struct finding),
          finding_compare);
}

static void member_check(const struct survey *survey, const struct reports *reports, uint32_t place,
                         uint64_t now_s, struct findings *findings)
{
    const struct survey_row *row = &survey->rows[place];
    const struct member_report *report = &reports->members[place];

    if (report->findings != NULL) {
        served_merge(survey, reports, report->findings, findings);
    } else if (row->why[0] == '\0') {
        condition_check(row, now_s, findings);
    }
    if (report->why[0] != '\0') {
        findings_add(findings, finding_of(FINDING_UNCHECKED, row->name, "%s", report->why));
    }
    exposure_find(survey, row, findings);
}

void overview_assess(const struct survey *survey, const struct reports *reports, uint64_t now_s,
                     struct overview *ret)
{
    struct findings *findings = &ret->findings;

    findings_clear(findings);
    reply_take_text(reports->status, "leader", ret->leader, sizeof(ret->leader));
    ret->term = reply_take_number(reports->status, "term");
    ret->commit_index = reply_take_number(reports->status, "commit_index");
    ret->spare_voters = -1;
    ret->has_quorum = false;
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        ret->members[i] = (struct overview_member){.has_lag = row->why[0] == '\0', .lag = row->lag};
        member_check(survey, reports, i, now_s, findings);
    }
    leader_check(survey, reports, ret);
    links_to_lost_members_drop(findings);
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        if (survey->rows[i].why[0] != '\0') {
            silence_check(&survey->rows[i], reports, findings);
        }
    }
    cluster_check(survey, reports, now_s, ret);
    checks_aggregate(reports, findings);
    comparisons_check(survey, reports, now_s, findings);
    heavy_clients_rank(survey, reports, &ret->clients, findings);
    overview_sort(ret);
}

bool overview_take(const struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX],
                   struct overview *ret)
{
    struct reports reports;

    reports_fetch(survey, interrupts, &reports);
    const bool is_complete = client_rest(interrupts, 0);
    if (is_complete) {
        overview_assess(survey, &reports, (uint64_t)time(NULL), ret);
    }
    reports_done(&reports);
    return is_complete;
}

const char *overview_label(const struct finding *finding)
{
    if (finding->severity == FINDING_NOTICE) {
        return "NOTE";
    }
    return finding->severity == FINDING_CRITICAL ? "FAIL" : "WARN";
}

const char *overview_health(const struct overview *overview, const struct survey_row *row)
{
    for (uint32_t i = 0; i < overview->findings.count; i++) {
        const struct finding *finding = &overview->findings.items[i];
        if (finding->severity > FINDING_NOTICE && finding->member[0] != '\0' &&
            strncmp(finding->member, survey_row_name(row), RK_NODE_NAME_SIZE_MAX) == 0) {
            return finding->kind;
        }
    }
    return row->id != 0 ? "healthy" : "unchecked"; /* without the member list */
}
