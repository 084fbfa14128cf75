/* self_test.h -- verifies at start-up that the HTTP server works with the libmicrohttpd that was loaded.
 *
 * An operating system upgrade can replace the library under an installed program. Thread: any.
 */
#ifndef RK_HTTP_SELF_TEST_H
#define RK_HTTP_SELF_TEST_H

#include <stdbool.h>
#include <stddef.h>

#include "base/status.h"

/* The version of libmicrohttpd in use, which may differ from the one that the program was built with. */
const char *http_library_version(void);

/* Sends one request to a temporary server over a socket pair, so that it needs no token or certificate and
 * appears in no metric. Errors: RK_INVALID; `message` then names the cause and the library version. */
RK_MUST_USE enum rk_status http_self_test(bool needs_tls, char *message, size_t message_size);

#endif
