#include "dns/lookup.h"

bool dns_lookup_wants(const struct dns_lookup *lookup, enum dns_type type)
{
    const bool is_address = type == DNS_A || type == DNS_AAAA;

    return lookup->type == type ||
           (lookup->type == DNS_ANY && (is_address || lookup->section != DNS_ADDITIONAL));
}

struct rk_bytes dns_lookup_add(struct dns_lookup *lookup, enum dns_type type, struct rk_bytes data)
{
    struct dns_answer *answer = &lookup->answer;

    if (!dns_answer_add_bytes(answer, lookup->section, lookup->owner, type, lookup->ttl_s, data)) {
        return (struct rk_bytes){.data = NULL, .size = 0};
    }
    return (struct rk_bytes){.data = answer->data + answer->size - data.size, .size = data.size};
}

void dns_lookup_note_target(struct dns_lookup *lookup, struct rk_bytes name)
{
    if (name.size == 0 || lookup->targets_count == DNS_TARGETS_MAX) {
        return;
    }
    for (uint32_t i = 0; i < lookup->targets_count; i++) {
        const struct rk_bytes other = lookup->targets[i];
        if (other.size == name.size && memcmp(other.data, name.data, name.size) == 0) {
            return;
        }
    }
    lookup->targets[lookup->targets_count++] = name;
}
