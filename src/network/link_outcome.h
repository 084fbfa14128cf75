/* link_outcome.h -- translates the state of a libcurl transfer into a link_result. Thread: the link's. */
#ifndef RK_NETWORK_LINK_OUTCOME_H
#define RK_NETWORK_LINK_OUTCOME_H

#include <curl/curl.h>

#include "network/link.h"

/* Whether any part of the request may have reached the peer. */
bool link_outcome_has_sent(CURL *easy);

/* Sets the status of *ret and the fields that depend on it. The transfer has ended with `code`, after
 * receiving the response body `body`. */
void link_outcome_fill(CURL *easy, CURLcode code, struct rk_bytes body, struct link_result *ret);

#endif
