/* report.h -- log messages about TLS. Thread: any. */
#ifndef RK_TLS_REPORT_H
#define RK_TLS_REPORT_H

#include "base/net/network.h"
#include "tls/state.h"

enum { TLS_TIME_SIZE = 32 };

/* Formats a Unix time as RFC 3339, or 0 as "". Returns `ret`. */
const char *tls_time_text(int64_t time_s, char ret[TLS_TIME_SIZE]);

void tls_report_modes(const char *event, struct rk_tls_modes modes);

/* Logs an hourly warning from modes.renew_s onward. The caller keeps *next_s between
 * calls and initializes it to 0. */
void tls_report_expiry(struct rk_tls_modes modes, int64_t *next_s);

/* Any client can trigger these, so each ten seconds allow one line per event and cause, and 32 in total. */
void tls_report_fault(const char *event, const char *address, const char *cause);
void tls_report_refusal(enum tls_port port, const uint8_t from[RK_IP_SIZE], const char *cause);

#endif
