/* metrics.h -- formats a node's metrics for Prometheus or for Consul clients.
 *
 * Thread: any; no state. Check rk_buf_status() for overflow. */
#ifndef RK_METRICS_METRICS_H
#define RK_METRICS_METRICS_H

#include "base/buf.h"
#include "base/text/json_write.h"
#include "metrics/port.h"

/* Appends the text format 0.0.4. A family without series still has its HELP and TYPE. */
void metrics_write_prometheus(const struct metrics_reading *reading, struct rk_buf *buf);

/* Writes the object of Consul's /v1/agent/metrics, with the same names and units. */
void metrics_write_consul(const struct metrics_reading *reading, struct rk_json *json);

/* Reads the CPU time, memory and descriptor use of the process. Unavailable values are METRIC_ABSENT. */
void metrics_read_process(uint64_t values[METRICS_COUNT]);

#endif
