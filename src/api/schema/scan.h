/* scan.h -- finds stored values that violate a schema, one page at a time.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_SCHEMA_SCAN_H
#define RK_API_SCHEMA_SCAN_H

#include "api/api.h"
#include "statemachine/schemas.h"

/* Renders the fields of a report on the keys that the caller may read, with the request's prefix and after
 * ?start-after. They are checked against `schema`, or against the stored schemas if that is NULL. */
void scan_render(const struct api_call *call, const struct sm_root *root,
                 const struct sm_schema *schema, struct rk_json *json);

#endif
