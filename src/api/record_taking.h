/* record_taking.h -- what record_json.c and record_pairs.c share. */
#ifndef RK_API_RECORD_TAKING_H
#define RK_API_RECORD_TAKING_H

#include <string.h>

#include "api/record_json.h"

enum { RECORD_TEXT_SIZE_MAX = 64 * 1024 };

/* A member being taken. */
struct taking {
    struct registry_field field;
    struct registry_writer *writer;
    struct http_response *response;
    struct rk_buf text; /* what it comes to */
};

/* The response says WHAT is wrong with the member; returns false. */
bool record_taking_fault(const struct taking *taking, const char *what);
/* Appends what a text says. False: it is none, or has a 0: names are told apart by it. */
bool record_text_read(const struct rk_json_value *value, struct rk_buf *ret);
/* What was gathered is the member's field. */
bool record_text_put(const struct taking *taking);

/* An object of texts, of metadata or of addresses. */
bool record_pairs_take(struct taking *taking, const struct rk_json_value *value);

#endif
