#include <string.h>

#include "base/assert.h"
#include "dns/message.h"

enum { EDNS_SIZE = 11, POINTER_MAX = 0x3fff };

static void put_u16(uint8_t *at, uint32_t value)
{
    at[0] = (uint8_t)(value >> 8);
    at[1] = (uint8_t)value;
}

/* ---- record data ---- */

void dns_data_bytes(struct dns_data *data, struct rk_bytes bytes)
{
    if (data->size + bytes.size > sizeof(data->bytes)) {
        data->is_bad = true;
        return;
    }
    rk_bytes_copy(data->bytes + data->size, bytes);
    data->size += bytes.size;
}

void dns_data_u16(struct dns_data *data, uint16_t value)
{
    uint8_t bytes[2];

    put_u16(bytes, value);
    dns_data_bytes(data, (struct rk_bytes){.data = bytes, .size = sizeof(bytes)});
}

void dns_data_u32(struct dns_data *data, uint32_t value)
{
    dns_data_u16(data, (uint16_t)(value >> 16));
    dns_data_u16(data, (uint16_t)value);
}

void dns_data_label(struct dns_data *data, struct rk_bytes label)
{
    if (label.size == 0 || label.size > DNS_LABEL_SIZE_MAX) {
        data->is_bad = true;
        return;
    }
    const uint8_t size = (uint8_t)label.size;
    dns_data_bytes(data, (struct rk_bytes){.data = &size, .size = 1});
    dns_data_bytes(data, label);
}

void dns_data_name(struct dns_data *data, struct rk_bytes name)
{
    const uint32_t before = data->size;

    while (name.size > 0) {
        const uint8_t *dot = memchr(name.data, '.', name.size);
        const uint32_t size = dot != NULL ? (uint32_t)(dot - name.data) : name.size;
        dns_data_label(data, (struct rk_bytes){.data = name.data, .size = size});
        const uint32_t taken = size + (dot != NULL);
        name.data += taken;
        name.size -= taken;
    }
    dns_data_bytes(data, (struct rk_bytes){.data = (const uint8_t *)"", .size = 1});
    data->is_bad |= data->size - before > DNS_NAME_SIZE_MAX;
}

/* ---- responses ---- */

void dns_answer_begin(struct dns_answer *answer, const struct dns_query *query, uint8_t *memory,
                      uint32_t size_max)
{
    RK_ASSERT(size_max >= DNS_HEADER_SIZE + query->question.size + EDNS_SIZE);
    *answer = (struct dns_answer){
        .data = memory,
        .size = DNS_HEADER_SIZE + query->question.size,
        .records_offset = DNS_HEADER_SIZE + query->question.size,
        .size_max = size_max - (query->has_edns ? EDNS_SIZE : 0),
        .has_edns = query->has_edns,
    };
    put_u16(memory, query->id);
    memory[2] = (uint8_t)(0x80U | (uint32_t)query->opcode << 3 | (query->wants_recursion ? 1U : 0));
    put_u16(memory + 4, query->question.size > 0);
    rk_bytes_copy(memory + DNS_HEADER_SIZE, query->question);
}

bool dns_answer_add_bytes(struct dns_answer *answer, enum dns_section section,
                          struct rk_bytes owner, enum dns_type type, uint32_t ttl_s,
                          struct rk_bytes data)
{
    uint8_t *at = answer->data + answer->size + owner.size;

    for (uint32_t later = section + 1; later < DNS_SECTIONS; later++) {
        RK_ASSERT(answer->counts[later] == 0);
    }
    if (answer->is_full ||
        answer->size + owner.size + DNS_RECORD_HEADER_SIZE + data.size > answer->size_max) {
        answer->is_full = true;
        answer->is_cut |= section != DNS_ADDITIONAL;
        return false;
    }
    rk_bytes_copy(answer->data + answer->size, owner);
    put_u16(at, type);
    put_u16(at + 2, DNS_CLASS_IN);
    put_u16(at + 4, ttl_s >> 16);
    put_u16(at + 6, ttl_s);
    put_u16(at + 8, data.size);
    rk_bytes_copy(at + DNS_RECORD_HEADER_SIZE, data);
    answer->size += owner.size + DNS_RECORD_HEADER_SIZE + data.size;
    answer->counts[section]++;
    return true;
}

bool dns_answer_add(struct dns_answer *answer, enum dns_section section, struct rk_bytes owner,
                    enum dns_type type, uint32_t ttl_s, const struct dns_data *data)
{
    const struct rk_bytes bytes = {.data = data->bytes, .size = data->size};

    return !data->is_bad && dns_answer_add_bytes(answer, section, owner, type, ttl_s, bytes);
}

void dns_answer_set_ttl(struct dns_answer *answer, uint32_t data_offset, uint32_t ttl_s)
{
    uint8_t *header = answer->data + data_offset - DNS_RECORD_HEADER_SIZE;

    put_u16(header + 4, ttl_s >> 16);
    put_u16(header + 6, ttl_s);
}

void dns_answer_clear(struct dns_answer *answer)
{
    answer->size = answer->records_offset;
    answer->is_full = false;
    answer->is_cut = false;
    memset(answer->counts, 0, sizeof(answer->counts));
}

/* Appends the OPT record. It always fits, because dns_answer_begin() reserved space for it. */
static void put_edns(struct dns_answer *answer, enum dns_code code)
{
    uint8_t *at = answer->data + answer->size;

    memset(at, 0, EDNS_SIZE);
    put_u16(at + 1, DNS_OPT);
    put_u16(at + 3, DNS_UDP_SIZE_MAX);
    at[5] = (uint8_t)(code >> 4);
    answer->size += EDNS_SIZE;
    answer->counts[DNS_ADDITIONAL]++;
}

uint32_t dns_answer_end(struct dns_answer *answer, enum dns_code code)
{
    const bool is_ours = code == DNS_NO_ERROR || code == DNS_NO_NAME;

    if (answer->has_edns) {
        put_edns(answer, code);
    }
    answer->data[2] |= (is_ours ? 0x04U : 0) | (answer->is_cut ? 0x02U : 0);
    answer->data[3] = code & 0x0f;
    put_u16(answer->data + 6, answer->counts[DNS_ANSWERS]);
    put_u16(answer->data + 8, answer->counts[DNS_AUTHORITY]);
    put_u16(answer->data + 10, answer->counts[DNS_ADDITIONAL]);
    return answer->size;
}

bool dns_name_at(uint32_t offset, uint8_t ret[2])
{
    put_u16(ret, 0xc000U | offset);
    return offset <= POINTER_MAX;
}
