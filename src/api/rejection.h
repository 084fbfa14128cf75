/* rejection.h -- responds to the rejections that the writes of all routes have in common. Thread: any; no state. */
#ifndef RK_API_REJECTION_H
#define RK_API_REJECTION_H

#include "base/net/http.h"
#include "statemachine/result.h"

/* Returns false if the result is none of those, so that the route must respond. */
bool rejection_respond(const struct sm_result *result, struct http_response *response);

#endif
