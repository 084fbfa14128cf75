/* render.h -- writes the document of an app in the formats that programs read.
 *
 * docs/reference/apps.md defines the formats. These functions do not need src/statemachine to be linked.
 *
 * Thread: any.
 */
#ifndef RK_APPS_RENDER_H
#define RK_APPS_RENDER_H

#include "base/buf.h"

struct sm_app_layers;

enum app_format { APP_FORMAT_JSON, APP_FORMAT_YAML, APP_FORMAT_ENV, APP_FORMAT_PROPERTIES };

/* Accepts "json", "yaml", "env" and "properties". */
bool app_format_parse(struct rk_bytes name, enum app_format *ret);
const char *app_format_content_type(enum app_format format);

/* Appends the document to `out`; APP_FORMAT_JSON copies it. `layers` may be NULL, and `sources` is then empty.
 * Errors, described in `why` without a value or a NUL: RK_INVALID (`document` is not a JSON object; two settings get one
 * name; the format cannot hold a name or value; or the result does not fit in `out`). The text names the settings, and
 * their keys if `sources` and `layers` are given. After an error, `out` is as it was before. */
RK_MUST_USE enum rk_status app_render(struct rk_bytes document, struct rk_bytes sources,
                                      const struct sm_app_layers *layers, enum app_format format,
                                      struct rk_buf *out, struct rk_buf *why);

/* Visits the variables of the env format, sorted and unquoted. The bytes are valid only during the visit, and contain
 * no NUL. Errors: as above, and nothing is visited. */
RK_MUST_USE enum rk_status app_variables(struct rk_bytes document,
                                         void (*visit)(void *context, struct rk_bytes name,
                                                       struct rk_bytes value),
                                         void *context, struct rk_buf *why);

#endif
