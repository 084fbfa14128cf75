/* limits.h -- compile-time limits, with static assertions on how they relate.
 *
 * Options (options/table.c) can lower some of them, but buffers and the wire format are sized for these
 * values. Sizes are in bytes. */
#ifndef RK_BASE_LIMITS_H
#define RK_BASE_LIMITS_H

enum {
    RK_KEY_SIZE_MAX = 4096,         /* percent-encoding can triple this */
    RK_VALUE_SIZE_MAX = 512 * 1024, /* Consul clients write chunks of exactly this size */
    RK_REQUEST_SIZE_MAX = 8 << 20,  /* bytes of a request body read before a 413 */
    RK_TARGET_SIZE_MAX = 16 * 1024, /* fits a fully percent-encoded key */
    /* A request target and a long response header share one connection's memory. */
    RK_TARGET_AND_ANSWER_FIELD_SIZE_MAX = 15 * 1024,
    RK_HEADERS_MAX = 64,          /* header fields of one request */
    RK_QUERY_PARAMETERS_MAX = 64, /* parameters of one query string */

    RK_COMMAND_SIZE_MAX = 1 << 20, /* one encoded command: key, value and a fixed part */
    RK_FRAME_SIZE_MAX = RK_COMMAND_SIZE_MAX + 64, /* header, type, command, CRC */
    RK_APPEND_BYTES_TARGET = 1 << 20,             /* no more entries are added beyond this */
    RK_PEER_BODY_SIZE_MAX = 8 << 20,              /* request body on the peer port */
    RK_FORWARD_ITEMS_MAX = 256,                   /* writes in one forwarded batch */
    RK_INFLIGHT_MAX = 256,                        /* appends in flight to one peer */
    RK_TXN_OPS_MAX = 2048,                        /* operations of one transaction */

    RK_NODE_NAME_SIZE_MAX = 64, /* node-id, without the terminating NUL */
    RK_ADDRESS_SIZE_MAX = 261,  /* host:port; a DNS name is at most 253 bytes */
    RK_PROTOCOL_VERSION = 1,    /* version of the peer messages */
};

/* Every accepted write must fit in an append, or it would block replication. */
_Static_assert(RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX + 256 <= RK_COMMAND_SIZE_MAX,
               "a put fits one command");
_Static_assert(RK_APPEND_BYTES_TARGET + RK_FRAME_SIZE_MAX + 4096 <= RK_PEER_BODY_SIZE_MAX,
               "an append that stops at its target still fits the receiver's limit");
_Static_assert(3 * RK_KEY_SIZE_MAX + 512 <= RK_TARGET_SIZE_MAX,
               "a fully escaped key fits the request line");

#endif
