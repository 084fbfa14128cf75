#include "dns/message.h"

/* After <stdbool.h>, or ldns defines `bool` as `signed char`. */
#include <ldns/ldns.h>

enum {
    QUESTION_FIELDS_SIZE = 4, /* type and class */
    RECORDS_MAX = 16,         /* per query; only the OPT record is used */
};

/* Advances *offset past a name. Returns its uncompressed size, or 0 if it is malformed. */
static size_t skip_name(struct rk_bytes message, size_t *offset)
{
    ldns_rdf *name = NULL;

    if (ldns_wire2dname(&name, message.data, message.size, offset) != LDNS_STATUS_OK) {
        return 0;
    }
    const size_t size = ldns_rdf_size(name);
    ldns_rdf_deep_free(name);
    return size;
}

/* Returns the size of the name, or 0 if it is malformed or compressed. */
static uint32_t read_labels(struct rk_bytes name, struct dns_labels *ret)
{
    size_t end = 0;
    const size_t size = skip_name(name, &end);

    ret->count = 0;
    if (size == 0 || size != end) {
        return 0;
    }
    for (const uint8_t *at = name.data; *at != 0; at += 1 + *at) {
        ret->items[ret->count++] = (struct rk_bytes){.data = at + 1, .size = *at};
    }
    return (uint32_t)size;
}

bool dns_labels_read(struct rk_bytes name, struct dns_labels *ret)
{
    return read_labels(name, ret) > 0;
}

static bool read_question(struct rk_bytes message, struct dns_query *query)
{
    const struct rk_bytes rest = {.data = message.data + DNS_HEADER_SIZE,
                                  .size = message.size - DNS_HEADER_SIZE};
    const uint32_t size = read_labels(rest, &query->labels);

    if (size == 0 || size + QUESTION_FIELDS_SIZE > rest.size) {
        query->labels.count = 0;
        return false;
    }
    query->question = (struct rk_bytes){.data = rest.data, .size = size + QUESTION_FIELDS_SIZE};
    query->type = ldns_read_uint16(rest.data + size);
    const uint16_t class = ldns_read_uint16(rest.data + size + 2);
    if (class != LDNS_RR_CLASS_IN && class != LDNS_RR_CLASS_ANY) {
        query->fault = DNS_REFUSED;
    } else if (query->type == DNS_AXFR) {
        query->fault = DNS_NOT_IMPLEMENTED;
    }
    return true;
}

/* Skips the data of each record: ldns_wire2rr() would allocate for each field, and a record can have 65,000. */
static bool read_records(struct rk_bytes message, uint32_t count, struct dns_query *query)
{
    size_t offset = DNS_HEADER_SIZE + query->question.size;

    for (uint32_t i = 0; i < count; i++) {
        if (skip_name(message, &offset) == 0 || offset + DNS_RECORD_HEADER_SIZE > message.size) {
            return false;
        }
        const uint8_t *header = message.data + offset;
        offset += (size_t)DNS_RECORD_HEADER_SIZE + ldns_read_uint16(header + 8);
        if (ldns_read_uint16(header) != DNS_OPT) {
            continue;
        }
        if (query->has_edns) {
            return false;
        }
        /* The class field holds the UDP size, and the TTL's second byte the version (RFC 6891). */
        const uint16_t size = ldns_read_uint16(header + 2);
        query->has_edns = true;
        query->udp_size = size < DNS_UDP_SIZE ? DNS_UDP_SIZE : size;
        if (header[5] != 0) {
            query->fault = DNS_BAD_VERSION;
        }
    }
    return offset <= message.size;
}

bool dns_query_read(struct rk_bytes message, struct dns_query *ret)
{
    const uint8_t *header = message.data;

    if (message.size < DNS_HEADER_SIZE || LDNS_QR_WIRE(header) != 0) {
        return false;
    }
    *ret = (struct dns_query){
        .id = LDNS_ID_WIRE(header),
        .opcode = LDNS_OPCODE_WIRE(header),
        .wants_recursion = LDNS_RD_WIRE(header) != 0,
        .udp_size = DNS_UDP_SIZE,
    };
    const uint32_t records_count =
        (uint32_t)LDNS_ANCOUNT(header) + LDNS_NSCOUNT(header) + LDNS_ARCOUNT(header);
    if (ret->opcode != LDNS_PACKET_QUERY) {
        ret->fault = DNS_NOT_IMPLEMENTED;
    } else if (LDNS_QDCOUNT(header) != 1 || records_count > RECORDS_MAX ||
               !read_question(message, ret) || !read_records(message, records_count, ret)) {
        ret->fault = DNS_BAD_FORMAT;
    }
    return true;
}
