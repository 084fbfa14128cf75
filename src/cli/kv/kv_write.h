/* kv_write.h -- sends a write to /v1/kv, and reports its result.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_KV_WRITE_H
#define RK_CLI_KV_KV_WRITE_H

#include "cli/call.h"

/* Adds the command's flags to the URL, sends the request and frees the call. */
enum cli_exit kv_write_run(struct call call, const struct args *args);
/* The same, but the caller keeps the call and its response. */
enum cli_exit kv_write_send(struct call *call, const struct args *args);

/* Reports that the key in the first operand does not have the modify index of --cas. Returns CLI_REFUSED. */
enum cli_exit kv_write_cas_fail(const struct cli *cli, const struct args *args);

#endif
