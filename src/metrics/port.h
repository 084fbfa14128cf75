/* port.h -- a reading: the values of all of a node's metrics at one time. table.c describes each value.
 *
 * Strings are borrowed while the reading is formatted. */
#ifndef RK_METRICS_PORT_H
#define RK_METRICS_PORT_H

#include "base/meter.h"
#include "raft/types.h"

/* Marks a value that is unknown or does not apply to this node. Its series is omitted. */
#define METRIC_ABSENT UINT64_MAX

enum metric {
    METRIC_READY,
    METRIC_ALIVE,
    METRIC_HAS_LEADER,
    METRIC_IS_LEADER,
    METRIC_LEADER_CHANGES,
    METRIC_LEADER_CONTACT_MS,
    METRIC_TERM,
    METRIC_LAST_INDEX,
    METRIC_DURABLE_INDEX,
    METRIC_COMMIT_INDEX,
    METRIC_APPLIED_INDEX,
    METRIC_SNAPSHOT_INDEX,
    METRIC_MEMBERS,
    METRIC_VOTERS,
    METRIC_FAILURE_TOLERANCE,
    METRIC_PENDING_WRITES_MAX,
    METRIC_DISK_FREE_BYTES,
    METRIC_DISK_LIMIT_BYTES,
    METRIC_DISK_NEARLY_FULL,
    METRIC_STATE_BYTES,
    METRIC_STATE_QUOTA_USED_BYTES,
    METRIC_STATE_QUOTA_BYTES,
    METRIC_STATE_DIFFERS,
    METRIC_FEATURE_LEVEL,
    METRIC_KEYS,
    METRIC_LOCKS,
    METRIC_SESSIONS,
    METRIC_HISTORY_BYTES,
    METRIC_HISTORY_LIMIT_BYTES,
    METRIC_HISTORY_VERSIONS,
    METRIC_HISTORY_EVICTIONS,
    METRIC_WATCHERS,
    METRIC_DELAY_MS,
    METRIC_HOSTS,
    METRIC_SERVICES,
    METRIC_SERVICES_DOWN,
    METRIC_INSTANCES,
    METRIC_CHECKS_PASSING,
    METRIC_CHECKS_WARNING,
    METRIC_CHECKS_CRITICAL,
    METRIC_PROBES_PASSING,
    METRIC_PROBES_WARNING,
    METRIC_PROBES_CRITICAL,
    METRIC_APPS,
    METRIC_APPS_BROKEN,
    METRIC_APPS_STALLED,
    METRIC_APP_FREEZES,
    METRIC_APP_FREEZES_OVERDUE,
    METRIC_ROLLOUTS_RUNNING,
    METRIC_ROLLOUTS_WAITING,
    METRIC_ROLLOUTS_PAUSED,
    METRIC_ROLLOUTS_FAILED,
    METRIC_ROLLOUTS_STUCK,
    METRIC_CONNECTIONS,
    METRIC_CONNECTIONS_MAX,
    METRIC_BODY_BYTES,
    METRIC_BODY_BYTES_MAX,
    METRIC_REFUSED,
    METRIC_TIMED_OUT,
    METRIC_CACHE_HITS,
    METRIC_CACHE_MISSES,
    METRIC_CACHE_BYTES,
    METRIC_DNS_DENIED,
    METRIC_DNS_DENIED_MS,
    METRIC_CERTIFICATE_EXPIRY_S,
    METRIC_CERTIFICATE_RENEWAL_S,
    METRIC_ENCRYPTION_ENABLED,
    METRIC_ENCRYPTION_KEY_MISSING,
    METRIC_BACKUP_SENT_MS,
    METRIC_LOG_WARNINGS,
    METRIC_LOG_ERRORS,
    METRIC_LOG_LOST,
    METRIC_POLL_SPENT_US,
    METRIC_POLL_WORK_SLEEPING,
    METRIC_POLL_WORK_POLLING,
    METRIC_POLL_TRIALS_WON,
    METRIC_POLL_TRIALS_LOST,
    METRIC_STARTED_MS,
    METRIC_CPU_US,
    METRIC_RESIDENT_BYTES,
    METRIC_VIRTUAL_BYTES,
    METRIC_FDS,
    METRIC_FDS_MAX,
    METRICS_COUNT,
};

enum peer_metric {
    METRIC_PEER_UP,
    METRIC_PEER_CONTACT_MS,
    METRIC_PEER_MATCH_INDEX,
    METRIC_PEER_APPLIED_INDEX,
    METRIC_PEER_SNAPSHOT_BYTES,
    PEER_METRICS_COUNT,
};

struct metrics_peer {
    const char *name;
    uint64_t values[PEER_METRICS_COUNT];
};

enum quota_metric {
    METRIC_FOLDER_BYTES,
    METRIC_FOLDER_LIMIT_BYTES,
    METRIC_FOLDER_KEYS,
    METRIC_FOLDER_LIMIT_KEYS,
    QUOTA_METRICS_COUNT,
};
enum { METRICS_QUOTAS_MAX = 256, METRICS_PREFIX_SIZE = 129 };

struct metrics_quota {
    char prefix[METRICS_PREFIX_SIZE];
    uint64_t values[QUOTA_METRICS_COUNT];
};

struct metrics_answers {
    const char *method;
    const char *route;
    uint32_t status;
    uint64_t count;
};

struct metrics_reading {
    const char *node;
    const char *version;
    uint64_t wall_ms; /* Unix time */
    uint64_t values[METRICS_COUNT];
    struct rk_app_alerts app_alerts;
    struct rk_services services;
    uint32_t quotas_count;
    struct metrics_quota quotas[METRICS_QUOTAS_MAX];
    uint32_t peers_count;
    struct metrics_peer peers[RAFT_MEMBERS_MAX];
    uint32_t answers_count;
    struct metrics_answers answers[RK_TALLY_PAIRS_MAX + 1];
    uint32_t http_loops_count;
    struct rk_meters_values meters; /* cumulative since startup */
};

#endif
