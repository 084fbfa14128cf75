/* record.h -- what is stored about a node, a service or a check: its fields, as bytes.
 *
 * Field after field, each u8 tag, u16 size, so many bytes; tags rise, and a field that says nothing else
 * than the usual is left out. So equal things have equal bytes, and what is small stays small.
 * Values on disk: tags are never renumbered, and a new one needs a new feature level.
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

enum registry_kind {
    REGISTRY_NODE,
    REGISTRY_SERVICE,
    REGISTRY_CHECK,
    REGISTRY_EVENT, /* from here on: extra.h */
    REGISTRY_COORDINATE,
    REGISTRY_QUERY,
};
enum { REGISTRY_KINDS_COUNT = 3 /* of the catalog */, REGISTRY_ALL_KINDS_COUNT = 6 };

/* TEXT: at most so many bytes. NUMBER: at most this; little-endian, without zeros at its end. LIST: texts,
 * each u16 size and its bytes; at most so many bytes in all. MAP: the same, in pairs whose first ones
 * rise. */
enum registry_form {
    REGISTRY_NO_FIELD,
    REGISTRY_TEXT,
    REGISTRY_NUMBER,
    REGISTRY_LIST,
    REGISTRY_MAP
};

enum {
    REGISTRY_NAME_SIZE_MAX = 255, /* of a node, a service, an instance */
    REGISTRY_CHECK_ID_SIZE_MAX = 512,
    REGISTRY_TEXT_SIZE_MAX = 4096, /* a check's output, notes, URL, ... */
    REGISTRY_LIST_SIZE_MAX = 8 * 1024,
    REGISTRY_META_SIZE_MAX = 48 * 1024, /* 64 pairs, each as large as may be, fit */
    REGISTRY_RECORD_SIZE_MAX = 128 * 1024,
};

/* X(name, tag, form, most, usual) */
#define REGISTRY_NODE_FIELDS(X)                                          \
    X(NODE_ADDRESS, 1, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)         \
    X(NODE_ID, 2, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)              \
    X(NODE_TAGGED_ADDRESSES, 3, REGISTRY_MAP, REGISTRY_LIST_SIZE_MAX, 0) \
    X(NODE_META, 4, REGISTRY_MAP, REGISTRY_META_SIZE_MAX, 0)             \
    X(NODE_IS_HOST, 5, REGISTRY_NUMBER, 1, 0) /* goes with its last service or check */

#define REGISTRY_SERVICE_FIELDS(X)                                       \
    X(SERVICE_NAME, 1, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)         \
    X(SERVICE_ADDRESS, 2, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)      \
    X(SERVICE_PORT, 3, REGISTRY_NUMBER, 65535, 0)                        \
    X(SERVICE_TAGS, 4, REGISTRY_LIST, REGISTRY_LIST_SIZE_MAX, 0)         \
    X(SERVICE_META, 5, REGISTRY_MAP, REGISTRY_META_SIZE_MAX, 0)          \
    X(SERVICE_TAGGED_ADDRESSES, 6, REGISTRY_MAP, REGISTRY_LIST_SIZE_MAX, \
      0) /* u16 port, address */                                         \
    X(SERVICE_WEIGHT_PASSING, 7, REGISTRY_NUMBER, 65535, 1)              \
    X(SERVICE_WEIGHT_WARNING, 8, REGISTRY_NUMBER, 65535, 1)              \
    X(SERVICE_KIND, 9, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)         \
    X(SERVICE_SOCKET_PATH, 10, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0) \
    X(SERVICE_TAG_OVERRIDE, 11, REGISTRY_NUMBER, 1, 0)                   \
    X(SERVICE_IS_NATIVE, 12, REGISTRY_NUMBER, 1, 0)

/* Times are nanoseconds. */
#define REGISTRY_CHECK_FIELDS(X)                                                         \
    X(CHECK_NAME, 1, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                           \
    X(CHECK_STATUS, 2, REGISTRY_NUMBER, 3, 3) /* enum registry_status */                 \
    X(CHECK_NOTES, 3, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                          \
    X(CHECK_OUTPUT, 4, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                         \
    X(CHECK_SERVICE_ID, 5, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                     \
    X(CHECK_SHOWS_DEFINITION, 6, REGISTRY_NUMBER, 1, 0)                                  \
    X(CHECK_ORIGIN, 7, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0) /* who registered it */ \
    X(CHECK_TTL, 8, REGISTRY_NUMBER, INT64_MAX, 0)                                       \
    X(CHECK_INTERVAL, 9, REGISTRY_NUMBER, INT64_MAX, 0)                                  \
    X(CHECK_TIMEOUT, 10, REGISTRY_NUMBER, INT64_MAX, 0)                                  \
    X(CHECK_DEREGISTER_AFTER, 11, REGISTRY_NUMBER, INT64_MAX, 0)                         \
    X(CHECK_HTTP, 12, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                          \
    X(CHECK_METHOD, 13, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                        \
    X(CHECK_HEADER, 14, REGISTRY_LIST, REGISTRY_LIST_SIZE_MAX, 0) /* name, value, ... */ \
    X(CHECK_BODY, 15, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                          \
    X(CHECK_DISABLE_REDIRECTS, 16, REGISTRY_NUMBER, 1, 0)                                \
    X(CHECK_TCP, 17, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                           \
    X(CHECK_TCP_USE_TLS, 18, REGISTRY_NUMBER, 1, 0)                                      \
    X(CHECK_UDP, 19, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                           \
    X(CHECK_GRPC, 20, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                          \
    X(CHECK_GRPC_USE_TLS, 21, REGISTRY_NUMBER, 1, 0)                                     \
    X(CHECK_H2PING, 22, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                        \
    X(CHECK_H2PING_USE_TLS, 23, REGISTRY_NUMBER, 1, 1)                                   \
    X(CHECK_OS_SERVICE, 24, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                    \
    X(CHECK_SCRIPT_ARGS, 25, REGISTRY_LIST, REGISTRY_LIST_SIZE_MAX, 0)                   \
    X(CHECK_DOCKER, 26, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                        \
    X(CHECK_SHELL, 27, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)                         \
    X(CHECK_ALIAS_NODE, 28, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                    \
    X(CHECK_ALIAS_SERVICE, 29, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                 \
    X(CHECK_TLS_SERVER_NAME, 30, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)               \
    X(CHECK_TLS_SKIP_VERIFY, 31, REGISTRY_NUMBER, 1, 0)                                  \
    X(CHECK_SUCCESS_BEFORE_PASSING, 32, REGISTRY_NUMBER, INT32_MAX, 0)                   \
    X(CHECK_FAILURES_BEFORE_WARNING, 33, REGISTRY_NUMBER, INT32_MAX, 0)                  \
    X(CHECK_FAILURES_BEFORE_CRITICAL, 34, REGISTRY_NUMBER, INT32_MAX, 0)                 \
    X(CHECK_OUTPUT_SIZE_MAX, 35, REGISTRY_NUMBER, INT32_MAX, 0)                          \
    X(CHECK_LASTS, 36, REGISTRY_NUMBER, INT64_MAX, 0) /* of maintenance */

#define REGISTRY_EVENT_FIELDS(X)                                         \
    X(EVENT_ID, 1, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)             \
    X(EVENT_NAME, 2, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)           \
    X(EVENT_PAYLOAD, 3, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0)        \
    X(EVENT_NODE_FILTER, 4, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)    \
    X(EVENT_SERVICE_FILTER, 5, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0) \
    X(EVENT_TAG_FILTER, 6, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)

#define REGISTRY_COORDINATE_FIELDS(X)                                  \
    X(COORDINATE_NUMBERS, 1, REGISTRY_LIST, REGISTRY_TEXT_SIZE_MAX, 0) \
    X(COORDINATE_SEGMENT, 2, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)

#define REGISTRY_QUERY_FIELDS(X)                                                                \
    X(QUERY_NAME, 1, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                                  \
    X(QUERY_SESSION, 2, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                               \
    X(QUERY_TEMPLATE, 3, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                              \
    X(QUERY_SERVICE, 4, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                               \
    X(QUERY_ONLY_PASSING, 5, REGISTRY_NUMBER, 1, 0)                                             \
    X(QUERY_IGNORED_CHECKS, 6, REGISTRY_LIST, REGISTRY_TEXT_SIZE_MAX, 0)                        \
    X(QUERY_NEAR, 7, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                                  \
    X(QUERY_TAGS, 8, REGISTRY_LIST, REGISTRY_TEXT_SIZE_MAX, 0)                                  \
    X(QUERY_NODE_META, 9, REGISTRY_MAP, REGISTRY_TEXT_SIZE_MAX, 0)                              \
    X(QUERY_SERVICE_META, 10, REGISTRY_MAP, REGISTRY_TEXT_SIZE_MAX, 0)                          \
    X(QUERY_DNS_TTL, 11, REGISTRY_TEXT, REGISTRY_NAME_SIZE_MAX, 0)                              \
    X(QUERY_REGEXP, 12, REGISTRY_TEXT, REGISTRY_TEXT_SIZE_MAX, 0) /* from here on: level 6 */   \
    X(QUERY_REMOVE_EMPTY_TAGS, 13, REGISTRY_NUMBER, 1, 0)                                       \
    X(QUERY_FAILOVER_NEAREST, 14, REGISTRY_NUMBER, INT64_MAX, 0)                                \
    X(QUERY_FAILOVER_DATACENTERS, 15, REGISTRY_LIST, REGISTRY_TEXT_SIZE_MAX, 0)                 \
    X(QUERY_FAILOVER_TARGETS, 16, REGISTRY_LIST, REGISTRY_TEXT_SIZE_MAX, 0) /* peer, dc, ... */ \
    X(QUERY_TOKEN, 17, REGISTRY_TEXT, 32, 0)          /* SHA-256 of the secret */               \
    X(QUERY_HAS_VARIABLES, 18, REGISTRY_NUMBER, 1, 0) /* else "${" is plain text */

#define REGISTRY_TAG(name, tag, form, most, usual) REGISTRY_##name = (tag),
enum registry_node_field { REGISTRY_NODE_FIELDS(REGISTRY_TAG) };
enum registry_service_field { REGISTRY_SERVICE_FIELDS(REGISTRY_TAG) };
enum registry_check_field { REGISTRY_CHECK_FIELDS(REGISTRY_TAG) };
enum registry_event_field { REGISTRY_EVENT_FIELDS(REGISTRY_TAG) };
enum registry_coordinate_field { REGISTRY_COORDINATE_FIELDS(REGISTRY_TAG) };
enum registry_query_field { REGISTRY_QUERY_FIELDS(REGISTRY_TAG) };
#undef REGISTRY_TAG
enum { REGISTRY_FIELDS_MAX = 37 };

enum registry_status {
    REGISTRY_PASSING = 1,
    REGISTRY_WARNING = 2,
    REGISTRY_CRITICAL = 3,
};

struct registry_record {
    enum registry_kind kind;
    struct rk_bytes fields[REGISTRY_FIELDS_MAX]; /* by tag; data NULL: as usual */
};

/* The fields are lent from `bytes`. False: these are not a record of that kind; *ret is then undefined. */
bool registry_record_read(enum registry_kind kind, struct rk_bytes bytes,
                          struct registry_record *ret);

uint64_t registry_number(const struct registry_record *record, uint8_t tag);
/* A text, or all of a list. */
static inline struct rk_bytes registry_text(const struct registry_record *record, uint8_t tag)
{
    return record->fields[tag];
}
bool registry_list_has(struct rk_bytes list, struct rk_bytes text);
/* The value of a map's key; false: it has none. */
bool registry_map_get(struct rk_bytes map, struct rk_bytes key, struct rk_bytes *ret);

/* Appends its encoding; fields that were put in by hand must be legal. */
void registry_record_write(const struct registry_record *record, struct rk_buf *buf);

/* Writing one: in the order of the tags. False: more than the field may hold; nothing is appended. */
struct registry_writer {
    enum registry_kind kind;
    struct rk_buf *buf;
};
bool registry_put_text(struct registry_writer *writer, uint8_t tag, struct rk_bytes text);
bool registry_put_number(struct registry_writer *writer, uint8_t tag, uint64_t value);

#endif
