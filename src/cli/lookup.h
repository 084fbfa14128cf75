/* lookup.h -- host name lookups, outside the connect timeout.
 *
 * A request waits up to 10 s for the first lookup of a name and up to 100 ms for a later one. It then uses
 * the last known addresses, so a lock or a registration survives a resolver outage.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_LOOKUP_H
#define RK_CLI_LOOKUP_H

#include <curl/curl.h>

#include "cli/client.h"

/* Starts to resolve the host of `url`, so that several lookups can overlap. */
void lookup_start(const char *url);

/* Lets a forked process, which lacks its parent's lookup threads, resolve names again. */
void lookup_abandon(void);

/* Resolves the host of `url` and stores the value for CURLOPT_RESOLVE in *ret. The value may be NULL;
 * the caller frees it. Does not wait beyond `deadline_ms`, a time of rk_monotonic_ms().
 * Unless `position` is NULL, the addresses follow position->failed in a fixed cycle, whatever order the
 * resolver has, and `position` receives their number and the first of them.
 * Errors: CURLE_COULDNT_RESOLVE_HOST, explained in `error`; CURLE_ABORTED_BY_CALLBACK (interrupted). */
CURLcode lookup_wait(const char *url, uint64_t deadline_ms,
                     const int interrupts[CLIENT_INTERRUPTS_MAX], struct nodes_addresses *position,
                     struct curl_slist **ret, char error[CURL_ERROR_SIZE]);

/* Like lookup_wait(), but does not wait, and leaves it to lookup_start() to refresh the addresses. */
CURLcode lookup_known(const char *url, struct nodes_addresses *position, struct curl_slist **ret,
                      char error[CURL_ERROR_SIZE]);

#endif
