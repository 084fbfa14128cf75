/* findings.h -- a bounded list of a cluster's problems, each with its evidence and remedy.
 *
 * Nodes serve their findings at /v1/status/findings. `raftkv doctor`, `status`, `top` and the web UI show them.
 *
 * Thread: any; no shared state. */
#ifndef RK_API_FINDINGS_FINDINGS_H
#define RK_API_FINDINGS_FINDINGS_H

#include <stdio.h>

#include "api/findings/kinds.h"
#include "api/node_port.h"
#include "base/text/json_write.h"

enum finding_kind {
#define X(id, ...) FINDING_##id,
    FINDING_KINDS(X)
#undef X
        FINDING_KINDS_COUNT
};

enum finding_severity {
    FINDING_NOTICE,  /* worth knowing, but possibly intended; the cluster is still healthy */
    FINDING_UNKNOWN, /* something could not be checked */
    FINDING_WARNING,
    FINDING_CRITICAL,
    FINDING_SEVERITIES_COUNT
};

enum {
    FINDINGS_MAX = 192,
    FINDING_TEXT_SIZE = 512,
    FINDING_LINE_SIZE = FINDING_TEXT_SIZE + NODE_REASON_SIZE + 8,
    FINDING_DURATION_SIZE = 32,
    FINDINGS_SUMMARY_EMPTY = 1,
};

struct finding {
    char kind[32]; /* text, because a newer node may report kinds that this version lacks */
    enum finding_severity severity;
    char member[RK_NODE_NAME_SIZE_MAX + 1]; /* "": the whole cluster */
    char subject[RK_APP_ALERT_NAME_SIZE];   /* the app, setting or client; may be "" */
    char problem[FINDING_TEXT_SIZE];
    char evidence[NODE_REASON_SIZE];
    char remedy[FINDING_TEXT_SIZE];        /* commands are in backticks */
    char quorum_remedy[FINDING_TEXT_SIZE]; /* further advice that works only with a quorum */
    bool is_secondhand; /* the leader has it from heartbeats; the member itself knows better */
};

struct findings {
    uint32_t count;
    uint32_t omitted_count; /* a full list drops its least severe findings */
    struct finding items[FINDINGS_MAX];
};

#define FINDING_SET(field, ...) ((void)snprintf(field, sizeof(field), __VA_ARGS__))

extern const char *const finding_severity_names[FINDING_SEVERITIES_COUNT];

/* Returns a finding with the defaults of its kind and the formatted evidence. `name` is that of the member or the app, or
 * "" for the whole cluster. */
struct finding finding_of(enum finding_kind kind, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool finding_is(const struct finding *finding, enum finding_kind kind);
/* Formats the problem and its evidence as one sentence. Returns `ret`. */
const char *finding_line(const struct finding *finding, char ret[FINDING_LINE_SIZE]);
/* Formats a duration in a single unit, such as "13 days". Returns `ret`. */
const char *finding_duration(uint64_t duration_s, char ret[FINDING_DURATION_SIZE]);
/* Writes the fields that nodes and `raftkv doctor --json` have in common, without the braces. */
void finding_render(const struct finding *finding, struct rk_json *json);

void findings_clear(struct findings *findings);
/* If the list has a finding of the same kind, member and subject, that one stays unless the new one is more severe. */
void findings_add(struct findings *findings, struct finding finding);

/* Summarizes a member's own problems for its heartbeat responses, as one bit per kind. The result is never 0, which stands
 * for a member that does not report. */
uint64_t findings_summary(const struct findings *findings);
/* Adds a secondhand finding for each problem in the summary. */
void findings_add_summary(struct findings *findings, const char *member, uint64_t summary);

#endif
