/* service_row.h -- an instance as cells of a line for people, with control bytes as '?'.
 *
 * Thread: any.
 */
#ifndef RK_CLI_SERVICE_SERVICE_ROW_H
#define RK_CLI_SERVICE_SERVICE_ROW_H

#include <jansson.h>

#include "base/buf.h"

/* Appends id, node, address, status, tags and output of an entry of /v1/health/service, with tabs between. */
void service_row_append(struct rk_buf *buf, const json_t *instance);

/* Appends the texts of a list, with commas between; "-": there are none. */
void service_row_tags_append(struct rk_buf *buf, const json_t *tags);

#endif
