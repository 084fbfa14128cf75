/* jwks_transfer.h -- one HTTP request for a JSON Web Key Set, limited in time and size.
 *
 * Thread: the thread of the JWKS cache.
 */
#ifndef RK_AUTH_JWKS_TRANSFER_H
#define RK_AUTH_JWKS_TRANSFER_H

#include <curl/curl.h>

#include "base/buf.h"

struct jwks_transfer {
    CURL *easy; /* NULL: no transfer is running */
    struct rk_buf body;
};

/* Starts the transfer in `multi`. An empty `ca_pem` selects the system's CAs. Returns false if libcurl rejects it;
 * the caller calls jwks_transfer_end() in both cases. */
bool jwks_transfer_begin(struct jwks_transfer *transfer, CURLM *multi, const char *url,
                         struct rk_bytes ca_pem, uint32_t timeout_ms);

/* Frees the handle. Returns true if transfer->body is a valid key set; otherwise writes the cause to `error`. The
 * caller frees the body in both cases. */
bool jwks_transfer_end(struct jwks_transfer *transfer, CURLM *multi, CURLcode result, char *error,
                       size_t error_size);

#endif
