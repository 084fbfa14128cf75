/* json_check.h -- checks the syntax of a JSON document, as json_read.h defines it.
 *
 * Thread: any; no state.
 */
#ifndef RK_BASE_TEXT_JSON_CHECK_H
#define RK_BASE_TEXT_JSON_CHECK_H

#include "base/text/json_read.h"

/* Sets *ret to the top-level value without surrounding whitespace. Errors: RK_INVALID, described in
 * *fault; *ret is then unchanged. */
RK_MUST_USE enum rk_status rk_json_check(struct rk_bytes document, uint32_t depth_max,
                                         struct rk_bytes *ret, struct rk_json_fault *fault);

#endif
