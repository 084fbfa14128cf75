/* browser.h -- protection against writes from foreign web pages: cross-site request forgery and DNS rebinding.
 *
 * Only requests with an Origin or Sec-Fetch-Site header are examined. Browsers set both, and scripts cannot.
 *
 * Thread: any.
 */
#ifndef RK_API_BROWSER_H
#define RK_API_BROWSER_H

#include "api/api.h"

/* Validates a request that changes state. Returns NULL if it may proceed, or else the static text of the 403
 * response. `is_authenticated`: the request has a token that this node has verified. */
const char *browser_write_refusal(const struct api_options *options,
                                  const struct http_request *request, bool is_authenticated);

/* Lets a page from one of the allowed origins read the response, and approves its preflight request. */
void browser_add_cors_headers(const struct api_options *options, const struct http_request *request,
                              struct http_response *response);

#endif
