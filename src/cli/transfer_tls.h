/* transfer_tls.h -- gives libcurl the files of --ca, --cert and --key, in any PEM form that the daemon reads.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_TRANSFER_TLS_H
#define RK_CLI_TRANSFER_TLS_H

#include <curl/curl.h>

#include "cli/credentials.h"

/* Reads the files on every call, so that a long-running command follows their renewal. A change clears
 * the cache of connections.h. Returns false if changes cannot be detected, so that the cache must not be used. */
bool transfer_tls_set(CURL *easy, const struct credentials *credentials);

#endif
