/* health_check.h -- what `--check` says, as a check of a registration.
 *
 *   KIND              on the instance's address and port; KIND is http, https, tcp, tls, grpc or grpcs
 *   KIND:/PATH        the same with a path, which for gRPC is the name of a service
 *   KIND://HOST...    at that place
 *
 * Thread: any.
 */
#ifndef RK_CLI_SERVICE_HEALTH_CHECK_H
#define RK_CLI_SERVICE_HEALTH_CHECK_H

#include "base/text/json_write.h"
#include "cli/args.h"

/* Why `text` is no check of the instance that `args` describes, a static text; NULL: it is one. */
const char *health_check_fault(const struct args *args, const char *text);

/* Writes it as an object. It has no fault (asserted). */
void health_check_write(const struct args *args, const char *text, struct rk_json *json);

/* Writes a member that is a time, as the API reads it. */
void health_check_time_write(struct rk_json *json, const char *name, uint64_t time_ms);

#endif
