/* exporter.h -- the HTTP client for the program's Prometheus endpoint.
 *
 * Thread: one at a time, except for exporter_cancel(). Memory: exporter_close() frees. */
#ifndef RK_CLI_APP_METRICS_EXPORTER_H
#define RK_CLI_APP_METRICS_EXPORTER_H

#include "base/buf.h"

struct exporter;

struct exporter *exporter_open(const char *url);
void exporter_close(struct exporter *exporter);

/* Returns NULL and sets *ret, or returns the cause of the failure. Both are valid until the next call.
 * It follows redirects that stay on the host. */
const char *exporter_get(struct exporter *exporter, struct rk_bytes *ret);
/* The number of HTTP requests in the last exporter_get(). */
uint32_t exporter_requests_count(const struct exporter *exporter);
/* The URL of the last of them, valid until the next exporter_get(). */
const char *exporter_last_url(const struct exporter *exporter);
/* Whether the last request failed because nothing listens at the address. */
bool exporter_is_absent(const struct exporter *exporter);
/* Sleeps. Returns false if the client has been cancelled. */
bool exporter_rest(struct exporter *exporter, uint64_t time_ms);
/* Makes exporter_get() and exporter_rest() return at once, now and in the future. */
void exporter_cancel(struct exporter *exporter);

#endif
