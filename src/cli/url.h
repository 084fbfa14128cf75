/* url.h -- builds the path and query of a request in a buffer. Keys and values are percent-encoded.
 *
 * Thread: any. Memory: rk_buf_done() frees.
 */
#ifndef RK_CLI_URL_H
#define RK_CLI_URL_H

#include "base/buf.h"
#include "cli/args.h"

/* Initializes `url` with `path`, followed by `name` unless that is NULL. */
void url_begin(struct rk_buf *url, const char *path, const char *name);

/* Appends "?" or "&", and then `text` without encoding it. */
void url_query(struct rk_buf *url, const char *text);

/* Appends NAME=VALUE, or nothing if `value` is NULL. */
void url_parameter(struct rk_buf *url, const char *name, const char *value);
void url_number(struct rk_buf *url, const char *name, uint64_t value);

/* Appends the given flags that are query parameters of key and service requests, such as --cas and --stale. */
void url_flags(struct rk_buf *url, const struct args *args);
/* Appends the parameter that lifts the refusals which protect apps. */
void url_no_strict(struct rk_buf *url);
/* Appends the parameters with which --all and --no-strict lift the server's refusals of a delete or a transaction. */
void url_confirmations(struct rk_buf *url, const struct args *args);

/* Returns the URL as a string that is valid until the buffer changes, or NULL if it is too long. */
const char *url_text(struct rk_buf *url);

#endif
