#include "dns/deferred.h"

#include "base/heap.h"

struct dns_waiter {
    struct dns_waiter *next;
    struct dns_client client;
    uint8_t address[RK_IP_SIZE];
    bool is_udp;
    uint64_t deadline_ms;
    uint32_t size;
    uint8_t question[];
};

static bool recurses(const struct dns_resolver *resolver, const struct dns_client *client,
                     uint64_t now_ms)
{
    return resolver->unresolved.type != 0 && resolver->recursor != NULL &&
           dns_recursor_start(resolver->recursor, &resolver->unresolved, client, now_ms);
}

bool dns_defer(struct dns_resolver *resolver, struct rk_bytes question, bool is_udp,
               const struct dns_client *client, uint64_t now_ms)
{
    if (!resolver->is_provisional ||
        resolver->waiters_count >= (resolver->has_failed ? DNS_WAITERS_MAX / 2 : DNS_WAITERS_MAX)) {
        return recurses(resolver, client, now_ms);
    }
    struct dns_waiter *waiter = rk_heap_alloc(sizeof(*waiter) + question.size);
    struct dns_waiter **end = &resolver->waiters;

    *waiter = (struct dns_waiter){.client = *client,
                                  .is_udp = is_udp,
                                  .deadline_ms = now_ms + DNS_WAIT_MS,
                                  .size = question.size};
    memcpy(waiter->address, resolver->client, RK_IP_SIZE);
    rk_bytes_copy(waiter->question, question);
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = waiter;
    resolver->waiters_count++;
    return true;
}

static void waiter_remove(struct dns_resolver *resolver, struct dns_waiter **place)
{
    struct dns_waiter *waiter = *place;

    *place = waiter->next;
    resolver->waiters_count--;
    rk_heap_free(waiter);
}

void dns_deferred_retry(struct dns_resolver *resolver, uint64_t now_ms)
{
    const struct dns_catalog *catalog = resolver->catalog;
    uint8_t response[DNS_MESSAGE_SIZE_MAX];

    resolver->is_ready = catalog->hold(catalog->context);
    for (struct dns_waiter **place = &resolver->waiters; *place != NULL;) {
        struct dns_waiter *waiter = *place;
        memcpy(resolver->client, waiter->address, RK_IP_SIZE);
        const uint32_t size = dns_resolve(
            resolver, (struct rk_bytes){waiter->question, waiter->size}, waiter->is_udp, response);
        if (resolver->is_provisional && now_ms < waiter->deadline_ms) {
            place = &waiter->next;
            continue;
        }
        if (!recurses(resolver, &waiter->client, now_ms)) {
            waiter->client.deliver(&waiter->client, (struct rk_bytes){response, size});
        }
        waiter_remove(resolver, place);
    }
    catalog->release(catalog->context);
}

void dns_deferred_drop(struct dns_resolver *resolver)
{
    while (resolver->waiters != NULL) {
        waiter_remove(resolver, &resolver->waiters);
    }
}
