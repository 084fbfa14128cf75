/* browser.h -- protection against foreign web pages: cross-site request forgery and DNS rebinding.
 *
 * Only requests with a browser's headers are examined: see http_request_may_be_from_page().
 *
 * Thread: any.
 */
#ifndef RK_API_BROWSER_H
#define RK_API_BROWSER_H

#include "api/api.h"

/* Returns true if the request may proceed, or else makes `response` a 403.
 * `is_authenticated`: the request has a token that this node has verified. */
bool browser_admit(const struct api_options *options, const struct http_request *request,
                   bool is_write, bool is_authenticated, struct http_response *response);

/* Lets a page from one of the allowed origins read the response, and approves its preflight request. */
void browser_add_cors_headers(const struct api_options *options, const struct http_request *request,
                              struct http_response *response);

#endif
