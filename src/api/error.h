/* error.h -- maps an enum rk_status to an HTTP status, an error text and a write outcome.
 *
 * Consul clients retry only on 500, so a missing leader is reported as 500 and never as 503. Thread: any.
 * All texts are static. */
#ifndef RK_API_ERROR_H
#define RK_API_ERROR_H

#include <stdint.h>

#include "base/net/error_code.h"
#include "base/status.h"

/* Returns the HTTP status code listed in base/status.h. */
uint32_t error_http_status(enum rk_status status);

/* The code for a failed write or read, or ERROR_NONE if it has no specific one. */
enum error_code error_write_code(enum rk_status status);
enum error_code error_read_code(enum rk_status status);

/* The text for a failed write, the same from every node. */
const char *error_write_text(enum rk_status status);

/* The text for a failed read. Unlike a write, a read has no unknown outcome when leadership is lost. */
const char *error_read_text(enum rk_status status);

/* Returns X-Raftkv-Outcome for a failed write: "not-done" if it certainly never entered any log and is
 * safe to retry, otherwise "unknown" (it may still be committed). */
const char *error_outcome(enum rk_status status);

#endif
