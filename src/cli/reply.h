/* reply.h -- reads and prints the JSON of a response. A field that is missing or has another type reads as "" or 0.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_REPLY_H
#define RK_CLI_REPLY_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "cli/cli.h"

/* Parses any JSON value, or returns NULL. The caller owns the result. Integers stay integers, except those from 2^63, which
 * Jansson can hold only as reals. A key's Flags can be that large, so read them with key_record.h. */
json_t *reply_load(struct rk_bytes text);
/* The same for an array or object. */
json_t *reply_load_document(struct rk_bytes text);
/* The same for the body of a response. Returns NULL unless its status is 200. */
json_t *reply_parse(const struct client_response *response);

/* Returns the exact bytes of a string field, borrowed from `object`. */
struct rk_bytes reply_bytes(const json_t *object, const char *name);

/* The same as a C string. It is not safe to print on a terminal. */
const char *reply_text(const json_t *object, const char *name);

/* Copies a string field, made safe by output_append_safe(). A string that does not fit reads as "". */
void reply_take_text(const json_t *object, const char *name, char *ret, size_t ret_size);

/* Returns a numeric field. A number above 2^53 reads as 0. */
uint64_t reply_take_number(const json_t *object, const char *name);

bool reply_is_true(const json_t *object, const char *name);

/* Appends `label` and a number or string field, or nothing if the field is missing or empty. */
void reply_append_field(struct rk_buf *buf, const char *label, const json_t *object,
                        const char *name);
/* Appends the strings of an array. */
void reply_append_joined(struct rk_buf *buf, const json_t *strings, const char *separator);

/* Appends a string field as a table cell, or "-" if it is empty, and then the separator `end`. */
void reply_append_cell(struct rk_buf *buf, const json_t *object, const char *name, char end);

/* Prints the tab-separated `titles` and a line for each element of `rows`. An object is one row. Returns CLI_DONE. */
enum cli_exit reply_print_table(const struct cli *cli, const char *titles, const json_t *rows,
                                void (*row_append)(struct rk_buf *buf, const json_t *row));

#endif
