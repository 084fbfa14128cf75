/* record.h -- the stored form of a node, service, check, event, coordinate or prepared query.
 *
 * A record is a sequence of fields (fields.h) in ascending order of tags. Each is a u8 tag, a u16 size and the value.
 * A field with its default value is omitted, so equal objects have equal bytes.
 *
 * Thread: any; no state.
 */
#ifndef RK_REGISTRY_RECORD_H
#define RK_REGISTRY_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/list.h"
#include "registry/fields.h"

enum registry_kind {
    REGISTRY_NODE,
    REGISTRY_SERVICE,
    REGISTRY_CHECK,
    REGISTRY_EVENT, /* this and the following kinds: see extra.h */
    REGISTRY_COORDINATE,
    REGISTRY_QUERY,
};
enum { REGISTRY_KINDS_COUNT = 3 /* catalog kinds */, REGISTRY_ALL_KINDS_COUNT = 6 };

/* Numbers are stored little-endian, without trailing zero bytes. A list is a sequence of strings, each after its u16
 * size. A map is a list of keys and values, sorted by key. */
enum registry_type {
    REGISTRY_NO_FIELD,
    REGISTRY_TEXT,
    REGISTRY_OUTPUT,  /* a string that is truncated if it is too long */
    REGISTRY_ADDRESS, /* an IP address or a host name */
    REGISTRY_NUMBER,
    REGISTRY_FLAG,     /* 0 or 1 */
    REGISTRY_DURATION, /* nanoseconds */
    REGISTRY_STATUS,   /* enum registry_status */
    REGISTRY_LIST,
    REGISTRY_HEADER,    /* a list of HTTP header names and values */
    REGISTRY_META,      /* a map of strings */
    REGISTRY_ADDRESSES, /* a map of addresses */
    REGISTRY_ENDPOINTS, /* a map whose values are a u16 port and an address */
    REGISTRY_PORTS,     /* see ports.h */
};

enum {
    REGISTRY_NAME_SIZE_MAX = 255, /* for nodes, services and instances */
    REGISTRY_CHECK_ID_SIZE_MAX = 512,
    REGISTRY_TEXT_SIZE_MAX = 4096, /* a check's output, notes, URL, ... */
    REGISTRY_LIST_SIZE_MAX = 8 * 1024,
    REGISTRY_META_SIZE_MAX = 48 * 1024, /* fits 64 pairs of the maximum size */
    REGISTRY_RECORD_SIZE_MAX = 128 * 1024,
};

/* clang-format off */
#define REGISTRY_TAG(identifier, tag, ...) REGISTRY_##identifier = (tag),
enum {
    REGISTRY_NODE_FIELDS(REGISTRY_TAG) REGISTRY_NODE_SPECIAL_FIELDS(REGISTRY_TAG)
    REGISTRY_SERVICE_FIELDS(REGISTRY_TAG) REGISTRY_SERVICE_SPECIAL_FIELDS(REGISTRY_TAG)
    REGISTRY_WEIGHTS_FIELDS(REGISTRY_TAG) REGISTRY_CONNECT_FIELDS(REGISTRY_TAG)
    REGISTRY_CHECK_FIELDS(REGISTRY_TAG) REGISTRY_CHECK_SPECIAL_FIELDS(REGISTRY_TAG)
    REGISTRY_DEFINITION_FIELDS(REGISTRY_TAG) REGISTRY_EVENT_FIELDS(REGISTRY_TAG)
    REGISTRY_COORDINATE_FIELDS(REGISTRY_TAG) REGISTRY_QUERY_FIELDS(REGISTRY_TAG)
    REGISTRY_FIELDS_MAX = 38 /* greater than every tag */
};
#undef REGISTRY_TAG
/* clang-format on */

struct registry_field {
    uint8_t tag;
    enum registry_type type;
    uint64_t max;            /* the largest number, or the largest size in bytes */
    uint64_t fallback;       /* the default of a number */
    const char *name;        /* in JSON; NULL if the field is not parsed from a request */
    const char *alias;       /* another spelling in requests, or NULL */
    const char *second_name; /* used if a request has neither `name` nor `alias`; or NULL */
    const char *parent;      /* the nested JSON object that contains the field, or NULL */
};
/* Indexed by kind and tag. */
extern const struct registry_field registry_fields[REGISTRY_ALL_KINDS_COUNT][REGISTRY_FIELDS_MAX];

enum registry_status {
    REGISTRY_PASSING = 1,
    REGISTRY_WARNING = 2,
    REGISTRY_CRITICAL = 3,
};

struct registry_record {
    enum registry_kind kind;
    struct rk_bytes fields[REGISTRY_FIELDS_MAX]; /* by tag; `data` is NULL for a default value */
};

/* The fields point into `bytes`. Returns false, with *ret undefined, if the record is invalid. */
bool registry_record_read(enum registry_kind kind, struct rk_bytes bytes,
                          struct registry_record *ret);

uint64_t registry_number(const struct registry_record *record, uint8_t tag);
/* Returns a string, or an encoded list or map. */
static inline struct rk_bytes registry_text(const struct registry_record *record, uint8_t tag)
{
    return record->fields[tag];
}
bool registry_list_has(struct rk_bytes list, struct rk_bytes text);
/* Returns false if the map lacks the key. */
bool registry_map_get(struct rk_bytes map, struct rk_bytes key, struct rk_bytes *ret);

/* Appends the encoded record. Fields that the caller has set must be valid. */
void registry_record_write(const struct registry_record *record, struct rk_buf *buf);

/* Put the fields in ascending order of tags. A value above the limit returns false and appends nothing. */
struct registry_writer {
    enum registry_kind kind;
    struct rk_buf *buf;
};
bool registry_put_text(struct registry_writer *writer, uint8_t tag, struct rk_bytes text);
bool registry_put_number(struct registry_writer *writer, uint8_t tag, uint64_t value);

#endif
