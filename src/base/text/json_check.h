/* json_check.h -- checks the syntax of a JSON document, as json_read.h defines it.
 *
 * Thread: any; no state.
 */
#ifndef RK_BASE_TEXT_JSON_CHECK_H
#define RK_BASE_TEXT_JSON_CHECK_H

#include "base/text/json_read.h"

/* Gives the text of the document's value, without what stands around it. Errors: RK_INVALID, *fault says
 * why; *ret is then untouched. */
RK_MUST_USE enum rk_status rk_json_check(struct rk_bytes document, uint32_t depth_max,
                                         struct rk_bytes *ret, struct rk_json_fault *fault);

#endif
