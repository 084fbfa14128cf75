/* report.h -- the output of a migration: a line for each item that needs attention, the totals, and the error
 * that ended the work. Text from either cluster is made safe for a terminal.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_REPORT_H
#define RK_CLI_MIGRATE_REPORT_H

#include "cli/cli.h"
#include "cli/progress.h"

/* In the order of writing: an object refers only to objects of earlier kinds. */
enum item_kind {
    ITEM_POLICY,
    ITEM_ROLE,
    ITEM_AUTH_METHOD,
    ITEM_BINDING_RULE,
    ITEM_TOKEN,
    ITEM_QUERY,
    ITEM_NODE,
    ITEM_SERVICE,
    ITEM_CHECK,
    ITEM_KEY,
    ITEM_OTHER, /* anything that RaftKV does not migrate; it has no totals */
    ITEM_KINDS_COUNT,
    ITEM_OBJECT_KINDS_COUNT = ITEM_KEY,
};

enum item_outcome {
    OUTCOME_COPIED,
    OUTCOME_UNCHANGED,
    OUTCOME_DELETED,
    OUTCOME_LEFT_OUT, /* by design */
    OUTCOME_CONFLICT, /* the target has other data; the migration is incomplete */
    OUTCOME_FAILED,   /* the item cannot be copied; the migration is incomplete */
    OUTCOME_NOTE,     /* a remark, which has no total */
    OUTCOMES_COUNT,
};

enum { REPORT_TEXT_SIZE = 1024 };

struct report {
    const struct cli *cli;
    bool is_json;
    bool is_dry_run;
    struct progress progress;
    uint64_t counts[ITEM_KINDS_COUNT][OUTCOMES_COUNT];
    char error[REPORT_TEXT_SIZE];
    bool is_error_transient; /* the same request may succeed in a moment */
};

/* Counts an item and prints it with the reason. */
void report_item(struct report *report, enum item_kind kind, enum item_outcome outcome,
                 struct rk_bytes name, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Records an error for report_error_print(), and returns false. */
bool report_error(struct report *report, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void report_error_print(struct report *report, const char *suffix);

/* Prints the totals and resets them. Returns CLI_DONE or CLI_INCOMPLETE. */
enum cli_exit report_totals(struct report *report);

/* The singular, such as "binding rule". */
const char *item_kind_name(enum item_kind kind);
const char *item_kind_plural(enum item_kind kind);

#endif
