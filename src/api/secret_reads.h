/* secret_reads.h -- determines which secrets a response can contain.
 *
 * The result depends on the request and not on the rendering, so it also holds for cached responses and for streams.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_SECRET_READS_H
#define RK_API_SECRET_READS_H

#include "api/api.h"
#include "statemachine/apps/apps.h"

/* Whether a layer of the definition, or of a stored version of that app, can contain a secret key. */
bool secret_reads_app_has_any(const struct sm_root *root, const struct sm_app_definition *app);

/* These append each secret key, prefix or app as a subject (statemachine/access/subjects.h). A read must have been
 * authorized at `root`. */
void secret_reads_of_read(const struct api_call *call, const struct sm_root *root,
                          struct rk_buf *texts);
void secret_reads_of_write(const struct api_call *call, const struct sm_result *result,
                           const struct sm_root *root, struct rk_buf *texts);

/* Whether the layer can have a key under one of the `secrets` prefixes, and `access` may read it. NULL may read every layer. */
bool secret_reads_has_layer(const struct api_access *access, struct rk_bytes secrets,
                            struct rk_bytes layer);

#endif
