/* probe_grpc.h -- encodes the request and decodes the response of grpc.health.v1.Health/Check. Thread:
 * any. */
#ifndef RK_CHECKS_PROBE_GRPC_H
#define RK_CHECKS_PROBE_GRPC_H

#include "base/buf.h"

#define PROBE_GRPC_PATH "/grpc.health.v1.Health/Check"

enum { PROBE_GRPC_SERVING = 1 };

/* Appends a request. `service` must be shorter than 16 KiB; "" checks the whole server. */
void probe_grpc_request(const char *service, struct rk_buf *buf);
/* Extracts the serving status. Returns false unless `body` is exactly one uncompressed message. */
bool probe_grpc_response(struct rk_bytes body, uint64_t *ret);

/* These return a static string, even for an unknown value. */
const char *probe_grpc_serving_name(uint64_t status);
const char *probe_grpc_code_name(uint64_t code);

#endif
