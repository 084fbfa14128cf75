/* report.h -- what the log says of TLS. Thread: any. */
#ifndef RK_TLS_REPORT_H
#define RK_TLS_REPORT_H

#include "base/net/network.h"
#include "tls/state.h"

enum { TLS_TIME_SIZE = 32 };

/* Returns `ret`, which holds seconds since 1970 as in RFC 3339; "" for 0. */
const char *tls_time_text(int64_t time_s, char ret[TLS_TIME_SIZE]);

void tls_report_modes(const char *event, struct rk_tls_modes modes);

/* Warns once an hour in the last two weeks before modes.expires_s, and after them. *next_s is the caller's
 * memory, 0 at first. */
void tls_report_expiry(struct rk_tls_modes modes, int64_t *next_s);

/* Anybody can cause these. In ten seconds the same event and cause make one line, and all make 32. */
void tls_report_fault(const char *event, const char *address, const char *cause);
void tls_report_refusal(enum tls_port port, const uint8_t from[RK_IP_SIZE], const char *cause);

#endif
