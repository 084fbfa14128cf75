/* fuzz_dns.c -- any response fits the sender's size limit, has the query's ID, and would not itself be
 * answered. The input is also parsed as a recursor's response, whose addresses must lie within it. */
#include "base/assert.h"
#include "dns/resolve.h"
#include "dns/upstream.h"
#include "fuzz/fuzz.h"
#include "support/dns_zone.h"

static struct dns_resolver resolver;
static uint8_t answer[DNS_MESSAGE_SIZE_MAX];

static void read_as_response(struct rk_bytes message, uint16_t type)
{
    const struct dns_upstream_query query = {
        .id = 7, .type = type, .name = {.data = (const uint8_t *)"\2db\4test", .size = 9}};
    struct dns_upstream_addresses addresses;

    if (dns_upstream_read(&query, message, &addresses) != DNS_UPSTREAM_RESOLVED) {
        return;
    }
    RK_ASSERT(addresses.count <= DNS_UPSTREAM_ADDRESSES_MAX);
    for (uint32_t i = 0; i < addresses.count; i++) {
        const struct rk_bytes address = addresses.items[i];
        RK_ASSERT(address.size == (type == DNS_A ? 4 : 16));
        RK_ASSERT(address.data > message.data &&
                  address.data + address.size <= message.data + message.size);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes message = {.data = data, .size = (uint32_t)size};
    struct dns_query query;

    read_as_response(message, DNS_A);
    read_as_response(message, DNS_AAAA);
    rk_prng_seed(&resolver.prng, 1);
    resolver.catalog = &zone;
    resolver.is_ready = true;
    for (int is_udp = 0; is_udp < 2; is_udp++) {
        const uint32_t answer_size = dns_resolve(&resolver, message, is_udp != 0, answer);
        if (answer_size == 0) {
            continue;
        }
        RK_ASSERT(answer_size >= DNS_HEADER_SIZE && memcmp(answer, data, 2) == 0);
        RK_ASSERT(is_udp == 0 || answer_size <= DNS_UDP_SIZE_MAX);
        RK_ASSERT(!dns_query_read((struct rk_bytes){.data = answer, .size = answer_size}, &query));
    }
    return 0;
}
