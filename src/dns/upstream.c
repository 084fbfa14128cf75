#include "dns/upstream.h"

#include "base/array.h"
#include "base/ascii.h"

enum {
    FLAG_RESPONSE = 0x8000,
    FLAGS_OPCODE = 0x7800,
    FLAG_TRUNCATED = 0x0200,
    FLAG_RECURSE = 0x0100,
    FLAGS_CODE = 0x000f,
    POINTER_BITS = 0xc0,
};

struct name {
    uint8_t bytes[DNS_NAME_SIZE_MAX];
    uint32_t size;
};

struct record {
    struct name owner;
    uint16_t type;
    uint16_t class;
    uint32_t ttl_s;
    struct rk_bytes data;
};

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

static uint16_t get_u16(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

/* Decompresses the name at `offset`. Returns the offset after it, or 0 if it is malformed. */
static uint32_t read_name(struct rk_bytes message, uint32_t offset, struct name *ret)
{
    uint32_t end = 0;

    ret->size = 0;
    /* The limit also ends a loop of pointers. */
    for (uint32_t steps = 0; steps <= 2 * DNS_LABELS_MAX && offset < message.size; steps++) {
        const uint32_t size = message.data[offset];
        if (size >= POINTER_BITS && offset + 2 <= message.size) {
            end = end != 0 ? end : offset + 2;
            offset = get_u16(message.data + offset) & 0x3fffU;
            continue;
        }
        if (size > DNS_LABEL_SIZE_MAX || offset + 1 + size > message.size ||
            ret->size + 1 + size > DNS_NAME_SIZE_MAX) {
            return 0;
        }
        memcpy(ret->bytes + ret->size, message.data + offset, 1 + size);
        ret->size += 1 + size;
        offset += 1 + size;
        if (size == 0) {
            return end != 0 ? end : offset;
        }
    }
    return 0;
}

/* Compares wire-format names, ignoring case. Length bytes are below 'A', so lowercasing preserves them. */
static bool is_same_name(const struct name *a, const uint8_t *b, uint32_t b_size)
{
    uint32_t i = 0;

    while (a->size == b_size && i < b_size && rk_ascii_lower(a->bytes[i]) == rk_ascii_lower(b[i])) {
        i++;
    }
    return a->size == b_size && i == b_size;
}

/* Returns the offset after the record, or 0 if it is malformed. */
static uint32_t read_record(struct rk_bytes message, uint32_t offset, struct record *ret)
{
    offset = read_name(message, offset, &ret->owner);
    if (offset == 0 || offset + DNS_RECORD_HEADER_SIZE > message.size) {
        return 0;
    }
    const uint8_t *header = message.data + offset;
    const uint32_t ttl_s = (uint32_t)get_u16(header + 4) << 16 | get_u16(header + 6);
    ret->type = get_u16(header);
    ret->class = get_u16(header + 2);
    ret->ttl_s = ttl_s <= INT32_MAX ? ttl_s : 0; /* RFC 2181 8 */
    ret->data =
        (struct rk_bytes){.data = header + DNS_RECORD_HEADER_SIZE, .size = get_u16(header + 8)};
    offset += DNS_RECORD_HEADER_SIZE + ret->data.size;
    return offset <= message.size ? offset : 0;
}

/* Servers list a chain of aliases in order, and glibc relies on that too. Returns false if a record is malformed. */
static bool read_answers(struct rk_bytes message, uint32_t offset, struct name *name, uint16_t type,
                         struct dns_upstream_addresses *ret)
{
    struct record record;

    for (uint32_t left = get_u16(message.data + 6); left > 0; left--) {
        offset = read_record(message, offset, &record);
        if (offset == 0) {
            return false;
        }
        if (record.class != DNS_CLASS_IN || (record.type != type && record.type != DNS_CNAME) ||
            !is_same_name(&record.owner, name->bytes, name->size)) {
            continue;
        }
        ret->ttl_s = record.ttl_s < ret->ttl_s ? record.ttl_s : ret->ttl_s;
        if (record.type == DNS_CNAME) {
            if (read_name(message, offset - record.data.size, name) != offset) {
                return false;
            }
        } else if (record.data.size != (type == DNS_A ? 4 : 16)) {
            return false;
        } else if (ret->count < DNS_UPSTREAM_ADDRESSES_MAX) {
            ret->items[ret->count++] = record.data;
        }
    }
    return true;
}

enum dns_upstream_result dns_upstream_read(const struct dns_upstream_query *query,
                                           struct rk_bytes message,
                                           struct dns_upstream_addresses *ret)
{
    struct name name;

    if (message.size < DNS_HEADER_SIZE || get_u16(message.data) != query->id) {
        return DNS_UPSTREAM_UNRELATED;
    }
    const uint16_t flags = get_u16(message.data + 2);
    const uint32_t offset = read_name(message, DNS_HEADER_SIZE, &name);
    if ((flags & (FLAG_RESPONSE | FLAGS_OPCODE)) != FLAG_RESPONSE ||
        get_u16(message.data + 4) != 1 || offset == 0 || offset + 4 > message.size ||
        !is_same_name(&name, query->name.data, query->name.size) ||
        get_u16(message.data + offset) != query->type ||
        get_u16(message.data + offset + 2) != DNS_CLASS_IN) {
        return DNS_UPSTREAM_UNRELATED;
    }
    ret->count = 0;
    ret->ttl_s = UINT32_MAX;
    if ((flags & FLAGS_CODE) != DNS_NO_ERROR) {
        return (flags & FLAGS_CODE) == DNS_NO_NAME ? DNS_UPSTREAM_RESOLVED : DNS_UPSTREAM_FAILED;
    }
    const bool is_valid = read_answers(message, offset + 4, &name, query->type, ret);
    /* A truncated response is usable if it contains at least one address. */
    const bool is_usable = (flags & FLAG_TRUNCATED) != 0 ? ret->count > 0 : is_valid;
    return is_usable ? DNS_UPSTREAM_RESOLVED : DNS_UPSTREAM_FAILED;
}
