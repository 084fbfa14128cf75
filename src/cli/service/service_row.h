/* service_row.h -- formats a service instance as a table row, replacing control bytes.
 *
 * Thread: any. */
#ifndef RK_CLI_SERVICE_SERVICE_ROW_H
#define RK_CLI_SERVICE_SERVICE_ROW_H

#include <jansson.h>

#include "base/buf.h"

/* Appends the tab-separated ID, node, address, status, tags and output of a /v1/health/service entry. */
void service_row_append(struct rk_buf *buf, const json_t *instance);

/* Appends the tags separated by commas, or "-" if there are none. */
void service_row_tags_append(struct rk_buf *buf, const json_t *tags);

#endif
