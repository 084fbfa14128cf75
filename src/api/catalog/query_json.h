/* query_json.h -- converts prepared queries from and to JSON.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_QUERY_JSON_H
#define RK_API_CATALOG_QUERY_JSON_H

#include "api/extra.h"

/* Fills the empty `record`, which `ret` then refers to. Returns false if the definition is invalid or needs a service
 * mesh. The response then has the error. */
bool query_take(const struct rk_json_value *body, struct rk_buf *record,
                struct registry_record *ret, struct http_response *response);

void query_render(struct rk_json *json, const struct registry_extra *query,
                  const struct sm_root *root, const struct api_access *access);
/* Renders only the query's `DNS` field. */
void query_dns_render(struct rk_json *json, const struct registry_record *query);

#endif
