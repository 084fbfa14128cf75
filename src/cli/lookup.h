/* lookup.h -- host name lookups, outside the timeouts of requests.
 *
 * Only the first lookup of a name is waited for. Later requests use the last known addresses while the
 * name is refreshed in the background, so a lock or a registration survives a resolver outage.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_LOOKUP_H
#define RK_CLI_LOOKUP_H

#include <curl/curl.h>

#include "cli/client.h"

/* Starts to resolve the host of `url`, so that several lookups can overlap. */
void lookup_start(const char *url);

/* Waits until 10 s after the first lookup of the host of `url` began, at most. Stores the value for
 * CURLOPT_RESOLVE, which may be NULL and is the caller's, in *ret.
 * Errors: CURLE_COULDNT_RESOLVE_HOST, explained in `error`; CURLE_ABORTED_BY_CALLBACK (interrupted). */
CURLcode lookup_wait(const char *url, const int interrupts[CLIENT_INTERRUPTS_MAX],
                     struct curl_slist **ret, char error[CURL_ERROR_SIZE]);

#endif
