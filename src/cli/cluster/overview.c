#include "cli/cluster/overview.h"

#include <stdarg.h>
#include <string.h>

#include "cli/cluster/exposure.h"
#include "cli/output.h"
#include "cli/reply.h"

enum {
    LAG_ENTRIES = 1000,
    DAY_S = 24 * 3600,
    EXPIRY_WARNING_S = 14 * DAY_S,
};

/* The member being assessed. */
struct subject {
    struct overview *overview;
    const struct survey_row *row;
    const json_t *listed; /* its entry in the leader's member list, or NULL */
    struct overview_member *member;
    const char *name;
};

__attribute__((format(printf, 3, 4))) static void
problem_add(struct overview *overview, enum overview_tone tone, const char *format, ...)
{
    va_list values;

    if (overview->problems_count < OVERVIEW_PROBLEMS_MAX) {
        struct overview_problem *problem = &overview->problems[overview->problems_count++];
        problem->tone = tone;
        va_start(values, format);
        (void)vsnprintf(problem->text, sizeof(problem->text), format, values);
        va_end(values);
    }
}

/* Records a problem whose text is the member's name followed by `what` and `detail`. */
static void blame(const struct subject *subject, enum overview_tone tone, const char *health,
                  const char *what, const char *detail)
{
    problem_add(subject->overview, tone, "%s %s%s.", subject->name, what, detail);
    if (tone > subject->member->tone) {
        subject->member->tone = tone;
        subject->member->health = health;
    }
}

static void contact_assess(const struct subject *subject)
{
    const json_t *age = json_object_get(subject->listed, "contact_age_ms");
    char time[OUTPUT_DURATION_SIZE];

    subject->member->is_down = !json_is_number(age) || json_number_value(age) > SURVEY_SILENT_MS;
    if (!json_is_number(age)) {
        const bool was_seen = json_is_true(json_object_get(subject->listed, "seen"));
        blame(subject, OVERVIEW_BAD, "unreachable",
              was_seen ? "does not answer the leader" : "has never come up", "");
    } else if (subject->member->is_down) {
        output_duration(reply_take_number(subject->listed, "contact_age_ms") / 1000, time);
        blame(subject, OVERVIEW_BAD, "unreachable", "has not answered the leader for ", time);
    }
}

static void lag_assess(const struct subject *subject)
{
    const uint64_t last = reply_take_number(subject->listed, "last_index");
    const uint64_t match = reply_take_number(subject->listed, "match_index");
    struct overview_member *member = subject->member;
    char progress[128];

    member->has_lag = match > 0 || !member->is_down; /* a new leader lacks a dead member's index */
    member->lag = last > match ? last - match : 0;
    if (!member->is_down &&
        (member->lag > LAG_ENTRIES || reply_take_number(subject->listed, "snapshot_size") > 0)) {
        reply_take_text(subject->listed, "progress", progress, sizeof(progress));
        blame(subject, OVERVIEW_WARNING, "catching up", "is catching up: ", progress);
    }
}

static void condition_assess(const struct subject *subject)
{
    const struct survey_row *row = subject->row;

    if (row->not_alive[0] != '\0') {
        blame(subject, OVERVIEW_BAD, "stalled", "is stalled: ", row->not_alive);
    }
    if (row->is_disk_nearly_full) {
        blame(subject, OVERVIEW_BAD, "disk full", "has a disk that is nearly full", "");
    }
    if (row->max_state_size > 0 && row->state_size >= row->max_state_size) {
        blame(subject, OVERVIEW_BAD, "state full", "has reached max-state-size", "");
    }
    if (row->not_ready[0] != '\0') {
        blame(subject, OVERVIEW_BAD, "not ready", "is not ready: ", row->not_ready);
    }
}

static void expiry_assess(const struct subject *subject, uint64_t now_s)
{
    const uint64_t expires_s = subject->row->tls.expires_s;
    char time[OUTPUT_DURATION_SIZE];

    if (expires_s > 0 && expires_s <= now_s) {
        blame(subject, OVERVIEW_BAD, "expired", "has a certificate that has expired", "");
    } else if (expires_s > 0 && expires_s - now_s < EXPIRY_WARNING_S) {
        output_duration(expires_s - now_s, time);
        blame(subject, OVERVIEW_WARNING, "expiring", "has a certificate that expires in ", time);
    }
}

/* A member that only this host cannot reach still serves the cluster, so it gets just a warning. */
static void member_assess(const struct subject *subject, uint64_t now_s)
{
    const struct survey_row *row = subject->row;
    const bool has_answered = row->why[0] == '\0';

    *subject->member =
        (struct overview_member){.health = "healthy", .has_lag = has_answered, .lag = row->lag};
    if ((has_answered && row->differs_at > 0) ||
        reply_take_number(subject->listed, "differs_at") > 0) {
        blame(subject, OVERVIEW_BAD, "differs",
              "has diverged from the other members: see `raftkv member repair`", "");
    }
    if (subject->listed != NULL && strcmp(row->name, subject->overview->leader) != 0) {
        contact_assess(subject);
        lag_assess(subject);
    }
    if (has_answered) {
        condition_assess(subject);
        expiry_assess(subject, now_s);
    } else if (!subject->member->is_down) {
        blame(subject, subject->listed != NULL ? OVERVIEW_WARNING : OVERVIEW_BAD, "no answer",
              "cannot be queried from this host: ", row->why);
    }
}

static void exposure_assess(const struct subject *subject, const struct survey *survey)
{
    const char *found[EXPOSURES_MAX];
    const uint32_t count = exposure_find(survey, subject->row, found);

    for (uint32_t i = 0; i < count; i++) {
        blame(subject, OVERVIEW_BAD, "exposed", found[i], "");
    }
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

static void quorum_assess(const struct survey *survey, struct overview *overview)
{
    int voters = 0;
    int down = 0;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const bool is_voter = strcmp(survey->rows[i].membership, "voter") == 0;
        voters += is_voter;
        down += is_voter && overview->members[i].is_down;
    }
    overview->spare_voters = voters - down - (voters / 2 + 1);
    if (down > 0 && overview->spare_voters == 0) {
        problem_add(overview, OVERVIEW_WARNING, "If one more voter fails, the cluster stops.");
    }
}

/* Ignores serfHealth, because members are shown separately, and maintenance, which is intentional. */
static bool is_failing(const json_t *check)
{
    const char *id = json_string_value(json_object_get(check, "CheckID"));

    return id != NULL && strcmp(id, "serfHealth") != 0 && strcmp(id, "_node_maintenance") != 0 &&
           strstr(id, "_service_maintenance") != id;
}

static void checks_aggregate(const json_t *critical, struct overview *overview)
{
    char example[256] = "";
    uint32_t count = 0;

    for (size_t i = 0; i < json_array_size(critical); i++) {
        if (is_failing(json_array_get(critical, i)) && count++ == 0) {
            reply_take_text(json_array_get(critical, i), "CheckID", example, sizeof(example));
        }
    }
    if (count > 0) {
        problem_add(overview, OVERVIEW_WARNING, "%u health %s %s.", count,
                    count == 1 ? "check is failing:" : "checks are failing, such as", example);
    }
}

static void cluster_assess(const struct survey *survey, const struct overview_answers *answers,
                           struct overview *overview)
{
    if (answers->status == NULL) {
        problem_add(overview, OVERVIEW_BAD, "The cluster does not answer.");
    } else if (overview->leader[0] == '\0') {
        problem_add(
            overview, OVERVIEW_BAD,
            "There is no leader: nothing can be written until a majority of the voters is up.");
    } else if (survey->denial != NULL) {
        problem_add(overview, OVERVIEW_WARNING, SURVEY_DENIED "%s.", survey->denial);
    } else if (answers->members == NULL) {
        problem_add(overview, OVERVIEW_BAD, "The leader %s does not answer.", overview->leader);
    } else if (answers->critical == NULL) {
        problem_add(overview, OVERVIEW_WARNING, "The health checks cannot be read.");
    } else if (answers->omission != NULL) {
        problem_add(overview, OVERVIEW_WARNING, "More checks may be failing: %s.",
                    answers->omission);
    }
}

void overview_assess(const struct survey *survey, const struct overview_answers *answers,
                     uint64_t now_s, struct overview *ret)
{
    *ret = (struct overview){.term = reply_take_number(answers->status, "term"),
                             .commit_index = reply_take_number(answers->status, "commit_index"),
                             .spare_voters = -1};
    reply_take_text(answers->status, "leader", ret->leader, sizeof(ret->leader));
    cluster_assess(survey, answers, ret);
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        const struct subject subject = {.overview = ret,
                                        .row = row,
                                        .listed = listed_find(answers->members, row->id),
                                        .member = &ret->members[i],
                                        .name =
                                            row->name[0] != '\0' ? row->name : row->client_address};
        member_assess(&subject, now_s);
        exposure_assess(&subject, survey);
    }
    if (answers->members != NULL) {
        quorum_assess(survey, ret);
    }
    checks_aggregate(answers->critical, ret);
}
