/* kv_request.h -- one request to /v1/kv: its path from a key and the flags of the command line.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_KV_REQUEST_H
#define RK_CLI_KV_KV_REQUEST_H

#include "base/buf.h"
#include "base/bytes.h"
#include "cli/cli.h"

/* The word at `position` behind the two that name the command; "" where there is none. */
const char *kv_operand(const struct args *args, uint32_t position);

/* Begins `url`, which kv_ask() frees. */
void kv_url_begin(struct rk_buf *url, const char *key);
/* Appends "?" or "&" and the parameter's name. */
void kv_url_flag(struct rk_buf *url, const char *name);
/* Appends what the flags of the command line say. */
void kv_url_flags(struct rk_buf *url, const struct args *args);

/* Asks, and frees `url`. Errors: RK_TOO_LARGE (the key), with nothing sent and that said. */
RK_MUST_USE enum rk_status kv_ask(const struct cli *cli, const char *method, struct rk_buf *url,
                                  struct rk_bytes body, struct client_response *response);

#endif
