#include "dns/upstream.h"

/* After <stdbool.h>, or ldns defines `bool` as `signed char`. */
#include <ldns/ldns.h>

#include "base/array.h"

enum { FLAG_RECURSE = 0x0100 };

void dns_upstream_write(const struct dns_upstream_query *query, struct dns_data *ret)
{
    const uint16_t header[] = {query->id, FLAG_RECURSE, 1, 0, 0, 1};
    const uint16_t edns[] = {DNS_OPT, DNS_UPSTREAM_SIZE_MAX, 0, 0, 0};

    *ret = (struct dns_data){.size = 0};
    for (size_t i = 0; i < RK_COUNT_OF(header); i++) {
        dns_data_u16(ret, header[i]);
    }
    dns_data_bytes(ret, query->name);
    dns_data_u16(ret, query->type);
    dns_data_u16(ret, DNS_CLASS_IN);
    dns_data_name(ret, (struct rk_bytes){.data = NULL, .size = 0});
    for (size_t i = 0; i < RK_COUNT_OF(edns); i++) {
        dns_data_u16(ret, edns[i]);
    }
}

/* Returns NULL if the record is malformed. ldns_wire2pkt() would discard a message that ends early. */
static ldns_rr *read_record(struct rk_bytes message, size_t *offset, ldns_pkt_section section)
{
    ldns_rr *record = NULL;
    const ldns_status status = ldns_wire2rr(&record, message.data, message.size, offset, section);

    return status == LDNS_STATUS_OK ? record : NULL;
}

static bool is_record_of(const ldns_rr *record, const ldns_rdf *name, uint16_t type)
{
    return ldns_rr_get_class(record) == LDNS_RR_CLASS_IN && ldns_rr_get_type(record) == type &&
           ldns_dname_compare(ldns_rr_owner(record), name) == 0;
}

/* Adds the address that ends at `end`, or moves `question` to an alias's target. Returns false if the record is
 * malformed. */
static bool use_answer(ldns_rr *record, const uint8_t *end, ldns_rr *question,
                       struct dns_upstream_addresses *ret)
{
    ldns_rdf *name = ldns_rr_owner(question);
    const bool is_alias = is_record_of(record, name, DNS_CNAME);

    if (!is_alias && !is_record_of(record, name, (uint16_t)ldns_rr_get_type(question))) {
        return true;
    }
    if (ldns_rr_rd_count(record) != 1) {
        return false;
    }
    const uint32_t ttl_s =
        ldns_rr_ttl(record) <= INT32_MAX ? ldns_rr_ttl(record) : 0; /* RFC 2181 8 */
    ret->ttl_s = ttl_s < ret->ttl_s ? ttl_s : ret->ttl_s;
    if (is_alias) {
        ldns_rr_set_owner(question, ldns_rr_set_rdf(record, name, 0)); /* swaps the two names */
        return true;
    }
    const uint32_t size = (uint32_t)ldns_rdf_size(ldns_rr_rdf(record, 0));
    /* ldns stops after the address, even if the record declares more data. */
    if (ldns_read_uint16(end - size - 2) != size) {
        return false;
    }
    if (ret->count < DNS_UPSTREAM_ADDRESSES_MAX) {
        ret->items[ret->count++] = (struct rk_bytes){.data = end - size, .size = size};
    }
    return true;
}

/* Servers list a chain of aliases in order, and glibc relies on that too. */
static enum dns_upstream_result read_answers(struct rk_bytes message, size_t offset,
                                             ldns_rr *question, struct dns_upstream_addresses *ret)
{
    const uint32_t code = LDNS_RCODE_WIRE(message.data);
    bool is_valid = true;

    *ret = (struct dns_upstream_addresses){.ttl_s = UINT32_MAX};
    if (code != DNS_NO_ERROR) {
        return code == DNS_NO_NAME ? DNS_UPSTREAM_RESOLVED : DNS_UPSTREAM_FAILED;
    }
    for (uint32_t left = LDNS_ANCOUNT(message.data); left > 0 && is_valid; left--) {
        ldns_rr *record = read_record(message, &offset, LDNS_SECTION_ANSWER);
        is_valid = record != NULL && use_answer(record, message.data + offset, question, ret);
        ldns_rr_free(record);
    }
    /* A truncated response is usable if it contains at least one address. */
    const bool is_usable = LDNS_TC_WIRE(message.data) != 0 ? ret->count > 0 : is_valid;
    return is_usable ? DNS_UPSTREAM_RESOLVED : DNS_UPSTREAM_FAILED;
}

enum dns_upstream_result dns_upstream_read(const struct dns_upstream_query *query,
                                           struct rk_bytes message,
                                           struct dns_upstream_addresses *ret)
{
    const uint8_t *header = message.data;
    enum dns_upstream_result result = DNS_UPSTREAM_UNRELATED;
    size_t offset = DNS_HEADER_SIZE;

    if (message.size < DNS_HEADER_SIZE || LDNS_ID_WIRE(header) != query->id ||
        LDNS_QR_WIRE(header) == 0 || LDNS_OPCODE_WIRE(header) != LDNS_PACKET_QUERY ||
        LDNS_QDCOUNT(header) != 1) {
        return result;
    }
    ldns_rdf *name = ldns_dname_new_frm_data((uint16_t)query->name.size, query->name.data);
    ldns_rr *question = read_record(message, &offset, LDNS_SECTION_QUESTION);
    if (question != NULL && is_record_of(question, name, query->type)) {
        result = read_answers(message, offset, question, ret);
    }
    ldns_rr_free(question);
    ldns_rdf_deep_free(name);
    return result;
}
