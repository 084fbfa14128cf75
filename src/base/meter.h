/* meter.h -- internal instrumentation: request stage latencies, batch sizes and event loop utilization.
 *
 * Each loop writes only to its own meter, and any thread may read all meters concurrently. Recording is
 * cheap and reuses the loop's clock readings, so it is always enabled.
 *
 * The table rk_measures defines the measures for status output, documentation and metrics.
 *
 * Thread: the owning loop for writes; the node thread for rk_meters_keep(); any for rk_meters_read(). */
#ifndef RK_BASE_METER_H
#define RK_BASE_METER_H

#include <pthread.h>
#include <stdbool.h>

#include "base/assert.h"
#include "base/histogram.h"
#include "base/tally.h"

enum rk_meter_role { RK_METER_NODE, RK_METER_DISK, RK_METER_HTTP };

/* The IDs of each role are contiguous. rk_measures describes them. */
enum rk_measure_id {
    RK_MEASURE_MAILBOX,
    RK_MEASURE_PROPOSE,
    RK_MEASURE_COMMIT,
    RK_MEASURE_APPLY,
    RK_MEASURE_FORWARD,
    RK_MEASURE_READ_WAIT,
    RK_MEASURE_APPEND,
    RK_MEASURE_DISK_RESULT,
    RK_MEASURE_TURN_REQUESTS,
    RK_MEASURE_BATCH_ENTRIES,
    RK_MEASURE_PENDING_WRITES,
    RK_MEASURE_ROUND_READS,
    RK_MEASURE_APPEND_ENTRIES,
    RK_MEASURE_APPEND_BYTES,
    RK_MEASURE_NODE_END,

    RK_MEASURE_DISK_WAIT = RK_MEASURE_NODE_END,
    RK_MEASURE_DISK_WRITE,
    RK_MEASURE_DISK_SYNC,
    RK_MEASURE_WRITE_ENTRIES,
    RK_MEASURE_WRITE_BYTES,
    RK_MEASURE_DISK_END,

    RK_MEASURE_HTTP_IN = RK_MEASURE_DISK_END,
    RK_MEASURE_ANSWER,
    RK_MEASURE_WRITE,
    RK_MEASURE_READ,
    RK_MEASURE_READ_LOCAL,
    RK_MEASURES,
};

struct rk_measure {
    const char *name; /* in JSON, tables and metrics */
    bool is_time;     /* microseconds; else a size or a count */
    const char *per;  /* the event that produces one sample */
    const char *text; /* description */
};

extern const struct rk_measure rk_measures[RK_MEASURES];

enum {
    RK_METER_HTTP_MAX = 64,
    RK_METERS_MAX = 2 + RK_METER_HTTP_MAX,
    RK_METER_KEEP_US = 30 * 1000 * 1000, /* the "recent" window is 1 to 2 times this long */
};

/* One loop's meter. Each is allocated separately to avoid false sharing. */
struct rk_meter {
    enum rk_measure_id first;
    uint32_t count;
    _Atomic uint64_t busy_us;          /* total time spent working */
    uint64_t woke_us;                  /* start of the current iteration, or 0 */
    _Atomic uint64_t waiting_since_ms; /* HTTP loops: see rk_meter_waiting() */
    struct rk_tally *answers;          /* HTTP loops: responses by route and status */
    struct rk_histogram histograms[];  /* for IDs first .. first + count - 1 */
};

/* A copy of all meters. Histograms are summed over the loops of a role; busy time is per loop. */
struct rk_meters_values {
    uint64_t span_us; /* length of the period covered */
    struct rk_histogram_values measures[RK_MEASURES];
    uint64_t busy_us[RK_METERS_MAX];
};

/* Single numbers. Each is written by one thread, unless noted. */
enum rk_figure {
    /* Written by the node thread. */
    RK_FIGURE_WATCHERS,
    RK_FIGURE_DELAY_MS,
    RK_FIGURE_SNAPSHOT_INDEX,
    RK_FIGURE_DISK_FREE_BYTES,
    RK_FIGURE_DISK_LIMIT_BYTES, /* 0 if the disk has not been checked */
    RK_FIGURE_LEADER_CHANGES,
    /* Written by the health checker: checks in the catalog, and probes completed on this node. */
    RK_FIGURE_CHECKS_PASSING,
    RK_FIGURE_CHECKS_WARNING,
    RK_FIGURE_CHECKS_CRITICAL,
    RK_FIGURE_PROBES_PASSING,
    RK_FIGURE_PROBES_WARNING,
    RK_FIGURE_PROBES_CRITICAL,
    /* the sums of all HTTP loops: rk_figure_add() */
    RK_FIGURE_CACHE_HITS,
    RK_FIGURE_CACHE_MISSES,
    RK_FIGURE_CACHE_BYTES,
    RK_FIGURE_APPS_BROKEN,
    RK_FIGURE_APPS_STALLED,
    RK_FIGURE_ROLLOUTS_RUNNING,
    RK_FIGURE_ROLLOUTS_WAITING,
    RK_FIGURE_ROLLOUTS_PAUSED,
    RK_FIGURE_ROLLOUTS_FAILED,
    RK_FIGURE_ROLLOUTS_STUCK,
    RK_FIGURE_SERVICES_DOWN,
    RK_FIGURES,
};

enum { RK_APP_ALERTS_MAX = 500, RK_APP_ALERT_NAME_SIZE = 129 };

/* The apps that need attention, and the reason for each. */
struct rk_app_alerts {
    uint32_t count;
    struct rk_app_alert {
        char name[RK_APP_ALERT_NAME_SIZE];
        const char *state; /* static */
        uint64_t version;  /* 0: none */
        uint64_t index;    /* of the log; the highest ones are kept if there are too many */
    } items[RK_APP_ALERTS_MAX];
};

enum { RK_SERVICES_MAX = 500, RK_SERVICE_NAME_SIZE = 256 };
enum { RK_HEALTH_PASSING, RK_HEALTH_WARNING, RK_HEALTH_CRITICAL, RK_HEALTH_DRAINED, RK_HEALTHS };

/* The services that the metrics name. */
struct rk_services {
    uint32_t count;
    struct rk_service_health {
        char name[RK_SERVICE_NAME_SIZE];
        uint32_t counts[RK_HEALTHS]; /* of instances */
        bool is_down;
    } items[RK_SERVICES_MAX];
};

struct rk_buf;
struct rk_json;

/* Writes all metrics of the process: as Prometheus' text, or as Consul's JSON. `access` is the caller's struct api_access.
 * Thread: any. */
struct rk_exporter {
    void *context;
    void (*write_text)(void *context, const void *access, struct rk_buf *buf);
    void (*write_json)(void *context, const void *access, struct rk_json *json);
};

/* The results of the server's background work, for the findings. */
struct rk_upkeep {
    _Atomic uint64_t backup_stored_ms; /* Unix time of the newest backup in backup-dir; 0: none */
    _Atomic uint64_t backup_turned_ms; /* monotonic time of the backup thread's last iteration */
    _Atomic int backup_error;          /* errno of the latest attempt */
    _Atomic uint64_t audit_lost_count; /* records, if the loss is recent or continues */
    _Atomic bool is_dns_token_invalid;
};

struct rk_meters {
    const struct rk_exporter *exporter; /* set before the HTTP loops start; NULL: none */
    _Atomic uint64_t figures[RK_FIGURES];
    struct rk_upkeep upkeep;
    uint64_t started_us;
    uint32_t http_count;
    uint64_t keep_due_us; /* used only by the node thread */
    pthread_mutex_t lock;
    struct rk_meters_values *kept[2]; /* older and newer saved totals; protected by `lock` */
    /* Protected by `lock`, which also keeps the figures of apps and services consistent with them. */
    struct rk_app_alerts app_alerts;
    struct rk_services services;
    struct rk_meter *meters[]; /* node, disk, HTTP loops */
};

struct rk_meters *rk_meters_new(uint32_t http_count, uint64_t now_us);
void rk_meters_free(struct rk_meters *meters); /* NULL is allowed */

/* Returns a role's meter, valid as long as `meters`. `loop` selects an HTTP loop, and is otherwise 0. */
struct rk_meter *rk_meter_of(struct rk_meters *meters, enum rk_meter_role role, uint32_t loop);

/* Records `times` occurrences of `value`. `id` must belong to the meter (asserted). `meter` may be NULL. */
static inline void rk_meter_add(struct rk_meter *meter, enum rk_measure_id id, uint64_t value,
                                uint64_t times)
{
    if (meter != NULL) {
        RK_ASSERT(id - meter->first < meter->count); /* an ID below `first` wraps around */
        rk_histogram_add(&meter->histograms[id - meter->first], value, times);
    }
}

/* Records a duration. It is clamped at 0, because clock readings of different threads may be out of order. */
static inline void rk_meter_since(struct rk_meter *meter, enum rk_measure_id id, uint64_t from_us,
                                  uint64_t now_us, uint64_t times)
{
    rk_meter_add(meter, id, now_us > from_us ? now_us - from_us : 0, times);
}

/* Counts an HTTP response. `route` is NULL if no route matched. */
static inline void rk_meter_answered(struct rk_meter *meter, const void *route, uint32_t status)
{
    rk_tally_add(meter->answers, route, status, 1);
}

/* Does nothing if `meters` is NULL. */
static inline void rk_figure_set(struct rk_meters *meters, enum rk_figure figure, uint64_t value)
{
    if (meters != NULL) {
        atomic_store_explicit(&meters->figures[figure], value, memory_order_relaxed);
    }
}

static inline void rk_figure_raise(struct rk_meters *meters, enum rk_figure figure)
{
    if (meters != NULL) {
        rk_histogram_raise(&meters->figures[figure], 1);
    }
}

/* For a figure that several threads write. A decrease is passed as its two's complement. */
static inline void rk_figure_add(struct rk_meters *meters, enum rk_figure figure, uint64_t change)
{
    if (meters != NULL && change != 0) {
        atomic_fetch_add_explicit(&meters->figures[figure], change, memory_order_relaxed);
    }
}

/* rk_meter_wake() and rk_meter_rest() mark the start and end of a loop's busy period. */
static inline void rk_meter_wake(struct rk_meter *meter, uint64_t now_us)
{
    if (meter != NULL) {
        meter->woke_us = now_us;
    }
}

static inline void rk_meter_rest(struct rk_meter *meter, uint64_t now_us)
{
    if (meter != NULL && meter->woke_us != 0 && now_us > meter->woke_us) {
        rk_histogram_raise(&meter->busy_us, now_us - meter->woke_us);
    }
}

/* Publishes since when a client may have been waiting for this loop, or 0 if none is. Other threads can thus see the
 * delay grow while the loop is stuck. */
static inline void rk_meter_waiting(struct rk_meter *meter, uint64_t since_ms)
{
    if (meter != NULL) {
        atomic_store_explicit(&meter->waiting_since_ms, since_ms, memory_order_relaxed);
    }
}

void rk_meters_lock(struct rk_meters *meters);
void rk_meters_unlock(struct rk_meters *meters);

/* Saves the totals every RK_METER_KEEP_US, as the baseline for recent readings. */
void rk_meters_keep(struct rk_meters *meters, uint64_t now_us);

/* Reads the totals since startup or, if `recent`, for the last 30 to 60 s (less just after startup). */
void rk_meters_read(struct rk_meters *meters, uint64_t now_us, bool recent,
                    struct rk_meters_values *ret);

#endif
