/* json_check.h -- whether a document is JSON; only for json_read.c, which says what that means.
 *
 * Thread: any; no state.
 */
#ifndef RK_BASE_TEXT_JSON_CHECK_H
#define RK_BASE_TEXT_JSON_CHECK_H

#include "base/text/json_read.h"

/* Gives the text of the document's value, without what stands around it. Errors: RK_INVALID, *fault says
 * why; *ret is then untouched. */
RK_MUST_USE enum rk_status rk_json_check(struct rk_bytes document, struct rk_bytes *ret,
                                         struct rk_json_fault *fault);

#endif
