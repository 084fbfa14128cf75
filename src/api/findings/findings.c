#include "api/findings/findings.h"

#include <stdarg.h>
#include <string.h>

enum scope { SCOPE_MEMBER, SCOPE_APP, SCOPE_CLUSTER };

static const struct {
    const char *name;
    enum finding_severity severity;
    enum scope scope;
    const char *problem;
    const char *remedy;
} kinds[] = {
#define X(id, name, severity, scope, problem, remedy) \
    {name, FINDING_##severity, SCOPE_##scope, problem, remedy},
    FINDING_KINDS(X)
#undef X
};

/* A number of the wire format has 53 bits, and bit 0 of a summary is always set. */
enum { SUMMARY_KINDS_COUNT = 52 };
#define X(id, name, severity, scope, ...)                                                    \
    _Static_assert(SCOPE_##scope != SCOPE_MEMBER || (int)FINDING_##id < SUMMARY_KINDS_COUNT, \
                   "a member's problem has a bit in the summary");
FINDING_KINDS(X)
#undef X

const char *const finding_severity_names[FINDING_SEVERITIES_COUNT] = {"notice", "unknown",
                                                                      "warning", "critical"};

struct finding finding_of(enum finding_kind kind, const char *name, const char *format, ...)
{
    const enum scope scope = kinds[kind].scope;
    struct finding finding = {.severity = kinds[kind].severity};
    va_list values;

    FINDING_SET(finding.kind, "%s", kinds[kind].name);
    FINDING_SET(finding.member, "%s", scope == SCOPE_MEMBER ? name : "");
    FINDING_SET(finding.subject, "%s", scope == SCOPE_MEMBER ? "" : name);
    FINDING_SET(finding.remedy, "%s", kinds[kind].remedy);
    if (scope == SCOPE_CLUSTER) {
        FINDING_SET(finding.problem, "%s", kinds[kind].problem);
    } else {
        FINDING_SET(finding.problem, "%s%s %s", scope == SCOPE_APP ? "The app " : "",
                    name[0] != '\0' ? name : "The cluster", kinds[kind].problem);
    }
    va_start(values, format);
    (void)vsnprintf(finding.evidence, sizeof(finding.evidence), format, values);
    va_end(values);
    return finding;
}

bool finding_is(const struct finding *finding, enum finding_kind kind)
{
    return strcmp(finding->kind, kinds[kind].name) == 0;
}

const char *finding_line(const struct finding *finding, char ret[FINDING_LINE_SIZE])
{
    (void)snprintf(ret, FINDING_LINE_SIZE, "%s: %s.", finding->problem, finding->evidence);
    return ret;
}

const char *finding_duration(uint64_t duration_s, char ret[FINDING_DURATION_SIZE])
{
    static const struct {
        uint64_t size_s;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "hours"}, {60, "minutes"}, {1, "s"}};
    size_t i = 0;

    while (units[i].size_s > 1 && duration_s < 2 * units[i].size_s) {
        i++;
    }
    (void)snprintf(ret, FINDING_DURATION_SIZE, "%llu %s",
                   (unsigned long long)(duration_s / units[i].size_s), units[i].name);
    return ret;
}

void finding_render(const struct finding *finding, struct rk_json *json)
{
    rk_json_member_text(json, "kind", finding->kind);
    rk_json_member_text(json, "severity", finding_severity_names[finding->severity]);
    rk_json_member_text(json, "member", finding->member);
    rk_json_member_text(json, "subject", finding->subject);
    rk_json_member_text(json, "problem", finding->problem);
    rk_json_member_text(json, "evidence", finding->evidence);
    rk_json_member_text(json, "remedy", finding->remedy);
}

void findings_clear(struct findings *findings)
{
    findings->count = 0;
    findings->omitted_count = 0;
}

static struct finding *find_alike(struct findings *findings, const struct finding *finding)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        struct finding *it = &findings->items[i];
        if (strcmp(it->kind, finding->kind) == 0 && strcmp(it->member, finding->member) == 0 &&
            strcmp(it->subject, finding->subject) == 0) {
            return it;
        }
    }
    return NULL;
}

void findings_add(struct findings *findings, struct finding finding)
{
    struct finding *rival = find_alike(findings, &finding);

    if (rival == NULL && findings->count < FINDINGS_MAX) {
        findings->items[findings->count++] = finding;
        return;
    }
    if (rival == NULL) {
        findings->omitted_count++;
        rival = findings->items;
        for (uint32_t i = 1; i < findings->count; i++) {
            rival = findings->items[i].severity <= rival->severity ? &findings->items[i] : rival;
        }
    }
    if (finding.severity > rival->severity) {
        *rival = finding;
    }
}

uint64_t findings_summary(const struct findings *findings)
{
    uint64_t summary = FINDINGS_SUMMARY_EMPTY;

    for (uint32_t i = 0; i < findings->count; i++) {
        for (uint32_t kind = 0; kind < SUMMARY_KINDS_COUNT; kind++) {
            if (findings->items[i].severity >= FINDING_WARNING &&
                kinds[kind].scope == SCOPE_MEMBER && finding_is(&findings->items[i], kind)) {
                summary |= UINT64_C(2) << kind;
            }
        }
    }
    return summary;
}

static void add_secondhand(struct findings *findings, struct finding finding)
{
    finding.is_secondhand = true;
    findings_add(findings, finding);
}

void findings_add_summary(struct findings *findings, const char *member, uint64_t summary)
{
    for (uint32_t kind = 0; kind < SUMMARY_KINDS_COUNT; kind++) {
        if ((summary & UINT64_C(2) << kind) != 0) {
            add_secondhand(findings, finding_of(kind, member, "it reports this to the leader"));
        }
    }
    if (summary == 0) {
        add_secondhand(findings, finding_of(FINDING_UNCHECKED, member,
                                            "its version does not report its problems"));
    } else if (summary >> (SUMMARY_KINDS_COUNT + 1) != 0) {
        add_secondhand(findings,
                       finding_of(FINDING_UNCHECKED, member,
                                  "it reports a problem that the leader's version does not know"));
    }
}
