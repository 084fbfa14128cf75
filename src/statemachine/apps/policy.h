/* policy.h -- rollout policies, and the table of their fields other than the steps.
 *
 * The struct, defaults, validation, encoding, JSON, `raftkv app set` and manifests all derive from the table.
 *
 * Thread: any; no state.
 */
#ifndef RK_STATEMACHINE_APPS_POLICY_H
#define RK_STATEMACHINE_APPS_POLICY_H

#include "base/codec.h"

/* A row is X(flag, name, member, type, tag, default, min, max, range). `flag` identifies a row of cli/flag_table.h, and
 * `range` completes the message "NAME must be". See struct sm_policy_field for the rest.
 *
 * Append a new row with the next tag, and let the API refuse it below this release's feature level.
 * Never change a released row: even its default is part
 * of the format, because default values are not stored. */
/* clang-format off */
#define SM_POLICY_FIELDS(X) \
    X(BAKE, "Bake", bake_ms, DURATION, 0, 30000, 0, SM_APP_POLICY_MS_MAX, "at most 168h") \
    X(READY_TIMEOUT, "ReadyTimeout", ready_timeout_ms, DURATION, 0, 60000, 1, SM_APP_POLICY_MS_MAX, \
      "between 1ms and 168h") \
    X(MAX_FAILURES, "MaxFailures", max_failures, AMOUNT, 0, 5, 0, SM_APP_AMOUNT_MAX, \
      "0 to 1000000 instances, or 0% to 100%") \
    X(MAX_UNAVAILABLE, "MaxUnavailable", max_unavailable, AMOUNT, 0, 25, 1, SM_APP_AMOUNT_MAX, \
      "1 to 1000000 instances, or 1% to 100%") \
    X(MIN_REQUESTS, "MinRequests", min_requests, COUNT, 1, 0, 0, 1000000, "at most 1000000") \
    X(ERROR_MARGIN, "ErrorMargin", error_margin_percent, PERCENT, 2, 5, 1, 100, "1% to 100%") \
    X(LATENCY_MARGIN, "LatencyMargin", latency_margin_percent, PERCENT, 3, 50, 10, 100000, "10% to 100000%") \
    X(WARM_UP, "WarmUp", warm_up_ms, DURATION, 4, 30000, 0, SM_APP_POLICY_MS_MAX, "at most 168h") \
    X(TRAFFIC_INTERVAL, "TrafficInterval", traffic_interval_ms, DURATION, 5, 5000, 100, 3600000, \
      "between 100ms and 1h") \
    X(DECLINE_MARGIN, "DeclineMargin", decline_margin_percent, PERCENT, 6, 10, 1, 100, "1% to 100%")
/* clang-format on */

enum sm_policy_type {
    SM_POLICY_DURATION, /* "30s", kept in milliseconds */
    SM_POLICY_COUNT,    /* "200" */
    SM_POLICY_PERCENT,  /* "150%" */
    SM_POLICY_AMOUNT,   /* "3" instances, or "25%" of them; the default is a percentage */
};

enum {
    SM_APP_STEPS_MAX = 16,
    SM_APP_AMOUNT_MAX = 1000000,
    SM_APP_POLICY_MS_MAX = 7 * 24 * 60 * 60 * 1000,
    SM_APP_AMOUNT_TEXT_SIZE = 12,
    SM_APP_TRAFFIC_INTERVALS = 10, /* that a step compares before it passes */
};

/* The values are stored on disk. */
enum sm_app_unit { SM_APP_INSTANCES, SM_APP_PERCENT, SM_APP_PAUSE };

struct sm_app_amount {
    enum sm_app_unit unit; /* only a step can be SM_APP_PAUSE, with the value 0 */
    uint32_t value;
};
struct sm_app_steps {
    uint32_t count;
    struct sm_app_amount items[SM_APP_STEPS_MAX];
    /* A step with its own bake time needs SM_GUARANTEES_LEVEL. */
    bool has_bake[SM_APP_STEPS_MAX];
    uint32_t bakes_ms[SM_APP_STEPS_MAX];
};

#define SM_POLICY_TYPE_DURATION                         uint64_t
#define SM_POLICY_TYPE_COUNT                            uint64_t
#define SM_POLICY_TYPE_PERCENT                          uint64_t
#define SM_POLICY_TYPE_AMOUNT                           struct sm_app_amount
#define SM_POLICY_MEMBER(flag, name, member, type, ...) SM_POLICY_TYPE_##type member;

struct sm_app_policy {
    struct sm_app_steps steps; /* empty: the app has no policy, and the other fields are ignored */
    SM_POLICY_FIELDS(SM_POLICY_MEMBER)
};

/* The time that an instance may need to become ready with a version and to bake. */
static inline uint64_t sm_app_round_ms(const struct sm_app_policy *policy)
{
    return policy->ready_timeout_ms + policy->bake_ms;
}

/* The time after which request counts are considered to have stopped. It allows for two heartbeats at their slowest. */
static inline uint64_t sm_app_traffic_timeout_ms(const struct sm_app_policy *policy)
{
    return SM_APP_TRAFFIC_INTERVALS * policy->traffic_interval_ms + 10000;
}

/* Returns the default values, and no steps. */
struct sm_app_policy sm_app_policy_default(void);
/* Returns NULL if a policy with steps is valid, or else the cause, which names the field as the API does. */
const char *sm_app_policy_problem(const struct sm_app_policy *policy);
/* Accepts "3", "25%" and "pause". */
bool sm_app_amount_parse(struct rk_bytes text, struct sm_app_amount *ret);
void sm_app_amount_format(struct sm_app_amount amount, char text[SM_APP_AMOUNT_TEXT_SIZE]);

/* -- access by field -- */

struct sm_policy_field {
    const char *name;    /* in JSON; NULL ends a table */
    const char *problem; /* the message for a value that is out of range */
    size_t offset;
    enum sm_policy_type type;
    uint8_t tag; /* 0: one of the fields that are always encoded, by position */
    uint32_t default_value;
    uint32_t min;
    uint32_t max;
};
extern const struct sm_policy_field sm_policy_fields[];

/* In the functions below, `policy` is the struct that the offsets refer to. Only tests use another table and struct than
 * sm_policy_fields and sm_app_policy. Values of every type are passed as amounts: a duration or count has the unit 0. */
struct sm_app_amount sm_policy_get(const struct sm_policy_field *field, const void *policy);
/* Returns false if the field's type cannot hold the unit. The range is not checked. */
bool sm_policy_set(const struct sm_policy_field *field, void *policy, struct sm_app_amount value);

/* A field with a tag is neither stored nor shown while it has its default. */
bool sm_policy_is_explicit(const struct sm_policy_field *field, struct sm_app_amount value);
/* Equal policies have equal encodings. The reader validates the values, and fails unless they end the input. */
void sm_policy_fields_write(const struct sm_policy_field *fields, const void *policy,
                            struct rk_buf *out);
void sm_policy_fields_read(const struct sm_policy_field *fields, void *policy,
                           struct rk_reader *in);

#endif
