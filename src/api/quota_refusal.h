/* quota_refusal.h -- the response to a write that would exceed the quota of a folder. Thread: any; no state. */
#ifndef RK_API_QUOTA_REFUSAL_H
#define RK_API_QUOTA_REFUSAL_H

#include "base/net/http.h"
#include "statemachine/result.h"

/* `result` has the reason SM_QUOTA_EXCEEDED. */
void quota_refusal_respond(const struct sm_result *result, struct http_response *response);

#endif
