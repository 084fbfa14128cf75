/* message.h -- parses DNS queries and builds responses (RFC 1035, 6891) in the caller's memory.
 *
 * The parser uses ldns. The writer does not, because it must stop at the client's size limit.
 * Pure: no socket, and nothing to free. Thread: any. */
#ifndef RK_DNS_MESSAGE_H
#define RK_DNS_MESSAGE_H

#include <stdbool.h>

#include "base/bytes.h"

enum {
    DNS_HEADER_SIZE = 12,
    DNS_LABEL_SIZE_MAX = 63,
    DNS_NAME_SIZE_MAX = 255, /* in wire format */
    DNS_LABELS_MAX = 127,
    DNS_RECORD_HEADER_SIZE = 10, /* type, class, TTL and data size */
    DNS_CLASS_IN = 1,
    DNS_UDP_SIZE = 512,      /* response limit for clients without EDNS */
    DNS_UDP_SIZE_MAX = 4096, /* response limit even if the client offers more */
    DNS_MESSAGE_SIZE_MAX = 65535,
};

enum dns_type {
    DNS_A = 1,
    DNS_NS = 2,
    DNS_CNAME = 5,
    DNS_SOA = 6,
    DNS_PTR = 12,
    DNS_TXT = 16,
    DNS_AAAA = 28,
    DNS_SRV = 33,
    DNS_OPT = 41,
    DNS_AXFR = 252,
    DNS_ANY = 255,
};

enum dns_code {
    DNS_NO_ERROR = 0,
    DNS_BAD_FORMAT = 1,
    DNS_FAILED = 2,  /* SERVFAIL */
    DNS_NO_NAME = 3, /* NXDOMAIN */
    DNS_NOT_IMPLEMENTED = 4,
    DNS_REFUSED = 5,
    DNS_BAD_VERSION = 16,
};

/* The labels of a name, without the root. */
struct dns_labels {
    struct rk_bytes items[DNS_LABELS_MAX];
    uint32_t count;
};

/* Splits an uncompressed name in wire format. The labels point into it. Returns false if it is malformed. */
bool dns_labels_read(struct rk_bytes name, struct dns_labels *ret);

struct dns_query {
    uint16_t id;
    uint8_t opcode;
    bool wants_recursion;
    enum dns_code fault;      /* error to respond with; DNS_NO_ERROR if the query is valid */
    struct rk_bytes question; /* raw question section, which the response repeats */
    struct dns_labels labels;
    uint16_t type;
    bool has_edns;
    uint16_t udp_size; /* largest UDP response that the client accepts */
};

/* *ret points into `message`. Returns false if the message is not a query and must be dropped. */
bool dns_query_read(struct rk_bytes message, struct dns_query *ret);

enum dns_section { DNS_ANSWERS, DNS_AUTHORITY, DNS_ADDITIONAL, DNS_SECTIONS };

/* A response that is being written. It does not refer to its query, so it can be completed later. */
struct dns_answer {
    uint8_t *data;
    uint32_t size;
    uint32_t records_offset;
    uint32_t size_max; /* excludes the space reserved for the OPT record */
    uint16_t counts[DNS_SECTIONS];
    bool has_edns;
    bool is_full; /* a record did not fit */
    bool is_cut;  /* that record was not just an additional one (RFC 2181 9) */
};

/* A buffer for building the data (RDATA) of one record. */
struct dns_data {
    uint8_t bytes[3 * DNS_NAME_SIZE_MAX];
    uint32_t size;
    bool is_bad; /* a label was empty or over 63 bytes, or the buffer overflowed */
};
void dns_data_u16(struct dns_data *data, uint16_t value);
void dns_data_u32(struct dns_data *data, uint32_t value);
void dns_data_bytes(struct dns_data *data, struct rk_bytes bytes);
void dns_data_label(struct dns_data *data, struct rk_bytes label);
/* Appends a dotted name and the root label. A trailing dot is ignored. */
void dns_data_name(struct dns_data *data, struct rk_bytes name);

/* Starts a response in `memory`. `size_max` must cover the question and an EDNS record (asserted). */
void dns_answer_begin(struct dns_answer *answer, const struct dns_query *query, uint8_t *memory,
                      uint32_t size_max);
/* Appends a record, or returns false if it does not fit. Sections must be filled in order (asserted).
 * `owner` is a name in wire format or a pointer from dns_name_at(). */
bool dns_answer_add(struct dns_answer *answer, enum dns_section section, struct rk_bytes owner,
                    enum dns_type type, uint32_t ttl_s, const struct dns_data *data);
/* Like dns_answer_add(), for data that is already encoded. */
bool dns_answer_add_bytes(struct dns_answer *answer, enum dns_section section,
                          struct rk_bytes owner, enum dns_type type, uint32_t ttl_s,
                          struct rk_bytes data);
/* Changes the TTL of the record whose data begins at this offset. */
void dns_answer_set_ttl(struct dns_answer *answer, uint32_t data_offset, uint32_t ttl_s);
/* Removes all records. */
void dns_answer_clear(struct dns_answer *answer);
/* Finishes the response and returns its size. */
uint32_t dns_answer_end(struct dns_answer *answer, enum dns_code code);

/* Encodes a compression pointer to the name at `offset`. Returns false if the offset is too large. */
bool dns_name_at(uint32_t offset, uint8_t ret[2]);

#endif
