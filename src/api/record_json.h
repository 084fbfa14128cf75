/* record_json.h -- a record of the registry (registry/record.h) made of the members of a JSON object.
 *
 * A table says which member becomes which field. Names are compared in any case; a null, or a member that is
 * not there, is nothing; members that no table has cause a warning (api/warning.h).
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_RECORD_JSON_H
#define RK_API_RECORD_JSON_H

#include "base/net/http.h"
#include "base/text/json_read.h"
#include "registry/record.h"

enum record_type {
    RECORD_TEXT,
    RECORD_OUTPUT,    /* a text that is truncated to REGISTRY_TEXT_SIZE_MAX */
    RECORD_ADDRESS,   /* a text, within what name.h says */
    RECORD_NUMBER,    /* not negative */
    RECORD_FLAG,      /* true or false */
    RECORD_DURATION,  /* "10s", or nanoseconds */
    RECORD_STATUS,    /* of a check */
    RECORD_TEXTS,     /* an array */
    RECORD_PLACES,    /* an object of addresses */
    RECORD_META,      /* an object of texts, within the limits of metadata */
    RECORD_FIELDS,    /* an object of arrays of texts */
    RECORD_ADDRESSES, /* an object of {Address, Port} */
};

struct record_member {
    uint8_t tag;
    enum record_type type;
    const char *name;
    const char *other_name; /* another spelling; NULL: none */
    const char *in;         /* the object in which it stands; NULL: this one */
};

/* Appends the fields of the table, whose tags rise. False: the response says what is wrong. */
bool record_take(const struct rk_json_value *object, const struct record_member *members,
                 uint32_t count, struct registry_writer *writer, struct http_response *response);

/* The member of an object (anything else has none) by either name; a null without text: it has none. */
struct rk_json_value record_pick(const struct rk_json_value *object, const char *name,
                                 const char *other_name);
/* Appends what a text says; of a null nothing. False: the response says what is wrong. */
bool record_text_take(const struct rk_json_value *value, const char *name, struct rk_buf *ret,
                      struct http_response *response);
/* Whether something may be called so (name.h); `member` stands in the response if not. */
bool record_name_check(enum registry_kind kind, const char *member, struct rk_bytes name,
                       struct http_response *response);
/* 400 `Request decode failed: NAME WHAT`; returns false. */
bool record_fault(struct http_response *response, const char *name, const char *what);

#endif
