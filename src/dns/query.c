#include "base/le.h"
#include "dns/message.h"

enum {
    CLASS_ANY = 255,
    RECORDS_MAX = 16, /* per query; only the OPT record is used */
};

struct reader {
    struct rk_bytes rest;
    bool is_bad;
};

static uint16_t take_u16(struct reader *reader)
{
    if (reader->rest.size < 2) {
        reader->is_bad = true;
        reader->rest.size = 0;
        return 0;
    }
    const uint16_t value = (uint16_t)(reader->rest.data[0] << 8 | reader->rest.data[1]);
    reader->rest.data += 2;
    reader->rest.size -= 2;
    return value;
}

static void skip(struct reader *reader, uint32_t size)
{
    if (reader->rest.size < size) {
        reader->is_bad = true;
        size = reader->rest.size;
    }
    reader->rest.data += size;
    reader->rest.size -= size;
}

/* Returns the next label, which is empty at the end of the name. Rejects compression pointers. */
static struct rk_bytes take_label(struct reader *reader)
{
    struct rk_bytes label = {.data = reader->rest.data};
    const uint32_t size = reader->rest.size > 0 ? reader->rest.data[0] : 0;

    skip(reader, 1);
    if (size > DNS_LABEL_SIZE_MAX) {
        reader->is_bad = true;
        return label;
    }
    label.data = reader->rest.data;
    skip(reader, size);
    label.size = reader->is_bad ? 0 : size;
    return label;
}

static void take_name(struct reader *reader, struct dns_labels *labels)
{
    const uint8_t *begin = reader->rest.data;

    for (struct rk_bytes label = take_label(reader); label.size > 0; label = take_label(reader)) {
        if (labels->count == DNS_LABELS_MAX) {
            reader->is_bad = true;
            return;
        }
        labels->items[labels->count++] = label;
    }
    reader->is_bad |= reader->rest.data - begin > DNS_NAME_SIZE_MAX;
}

bool dns_labels_read(struct rk_bytes name, struct dns_labels *ret)
{
    struct reader reader = {.rest = name};

    ret->count = 0;
    take_name(&reader, ret);
    return !reader.is_bad;
}

/* Skips a record's name, which may end in a compression pointer. */
static void skip_name(struct reader *reader)
{
    while (reader->rest.size > 0 && !reader->is_bad) {
        const uint8_t size = reader->rest.data[0];
        if (size > DNS_LABEL_SIZE_MAX) {
            skip(reader, 2);
            return;
        }
        skip(reader, size + 1U);
        if (size == 0) {
            return;
        }
    }
    reader->is_bad = true;
}

/* Parses an OPT record. Its class field holds the UDP size and its TTL the version (RFC 6891). */
static void take_edns(struct reader *reader, struct dns_query *query)
{
    const uint16_t size = take_u16(reader);
    const uint16_t version = take_u16(reader) & 0xff;

    (void)take_u16(reader);
    reader->is_bad |= query->has_edns; /* a second OPT record is an error */
    query->has_edns = true;
    query->udp_size = size < DNS_UDP_SIZE ? DNS_UDP_SIZE : size;
    if (version != 0) {
        query->fault = DNS_BAD_VERSION;
    }
}

static void take_records(struct reader *reader, struct dns_query *query, uint32_t count)
{
    for (uint32_t i = 0; i < count && !reader->is_bad; i++) {
        skip_name(reader);
        if (take_u16(reader) == DNS_OPT) {
            take_edns(reader, query);
        } else {
            skip(reader, DNS_RECORD_HEADER_SIZE - 4);
        }
        skip(reader, take_u16(reader));
    }
}

static void read_question(struct reader *reader, struct dns_query *query)
{
    const uint8_t *begin = reader->rest.data;

    take_name(reader, &query->labels);
    query->type = take_u16(reader);
    const uint16_t class = take_u16(reader);
    if (reader->is_bad) {
        query->labels.count = 0;
        return;
    }
    query->question =
        (struct rk_bytes){.data = begin, .size = (uint32_t)(reader->rest.data - begin)};
    if (class != DNS_CLASS_IN && class != CLASS_ANY) {
        query->fault = DNS_REFUSED;
    } else if (query->type == DNS_AXFR) {
        query->fault = DNS_NOT_IMPLEMENTED;
    }
}

bool dns_query_read(struct rk_bytes message, struct dns_query *ret)
{
    struct reader reader = {.rest = message};

    *ret = (struct dns_query){.id = take_u16(&reader), .udp_size = DNS_UDP_SIZE};
    const uint16_t flags = take_u16(&reader);
    const uint32_t questions = take_u16(&reader);
    const uint32_t answers = take_u16(&reader);
    const uint32_t others = (uint32_t)take_u16(&reader) + take_u16(&reader);
    if (reader.is_bad || (flags & 0x8000) != 0) {
        return false;
    }
    ret->wants_recursion = (flags & 0x0100) != 0;
    ret->opcode = flags >> 11 & 0x0f;
    if (ret->opcode != 0) {
        ret->fault = DNS_NOT_IMPLEMENTED;
        return true;
    }
    if (questions == 1 && answers + others <= RECORDS_MAX) {
        read_question(&reader, ret);
        take_records(&reader, ret, answers + others);
    } else {
        reader.is_bad = true;
    }
    if (reader.is_bad) {
        ret->fault = DNS_BAD_FORMAT;
    }
    return true;
}
