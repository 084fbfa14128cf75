#include "http/quotas.h"

#include <pthread.h>
#include <string.h>

#include "base/clock.h"
#include "base/heap.h"

enum { SET_BITS = 12, WAYS = 16, MS_NS = 1000000, SECOND_NS = 1000 * MS_NS };

struct http_quota {
    uint8_t address[RK_IP_SIZE];
    uint32_t open_count;
    uint32_t admitted_count;
    uint64_t spent_until_ns; /* each request advances this time by request_ns */
};

struct http_quotas {
    pthread_mutex_t lock;
    uint32_t connections_max;
    uint64_t request_ns;
    uint64_t factors[RK_IP_SIZE]; /* random hash factors, to prevent deliberate collisions */
    struct http_quota sets[1 << SET_BITS][WAYS];
};

struct http_quotas *http_quotas_new(uint32_t connections_max, uint32_t requests_max)
{
    if (connections_max == 0 && requests_max == 0) {
        return NULL;
    }
    struct http_quotas *quotas = rk_heap_zalloc(1, sizeof *quotas);
    (void)pthread_mutex_init(&quotas->lock, NULL);
    quotas->connections_max = connections_max > 0 ? connections_max : UINT32_MAX;
    quotas->request_ns = requests_max > 0 ? SECOND_NS / requests_max : 0;
    for (size_t i = 0; i < RK_IP_SIZE; i++) {
        quotas->factors[i] = rk_random_u64();
    }
    return quotas;
}

void http_quotas_free(struct http_quotas *quotas)
{
    if (quotas != NULL) {
        (void)pthread_mutex_destroy(&quotas->lock);
        rk_heap_free(quotas);
    }
}

static struct http_quota *set_of(struct http_quotas *quotas, const uint8_t address[RK_IP_SIZE])
{
    uint64_t hash = 0;

    for (size_t i = 0; i < RK_IP_SIZE; i++) {
        hash += quotas->factors[i] * address[i];
    }
    return quotas->sets[hash >> (64 - SET_BITS)];
}

/* An entry outlives its connections, so that a client cannot evade the rate limit by reconnecting. */
static struct http_quota *find_or_add(struct http_quota *set, const uint8_t address[RK_IP_SIZE])
{
    struct http_quota *spare = NULL;

    for (struct http_quota *quota = set; quota < set + WAYS; quota++) {
        if (memcmp(quota->address, address, RK_IP_SIZE) == 0) {
            return quota;
        }
        if (quota->open_count == 0 &&
            (spare == NULL || quota->spent_until_ns < spare->spent_until_ns)) {
            spare = quota;
        }
    }
    if (spare != NULL) {
        memcpy(spare->address, address, RK_IP_SIZE);
        spare->spent_until_ns = 0;
    }
    return spare;
}

bool http_quotas_enter(struct http_quotas *quotas, const uint8_t address[RK_IP_SIZE],
                       struct http_claim *ret)
{
    (void)pthread_mutex_lock(&quotas->lock);
    *ret = (struct http_claim){.quota = find_or_add(set_of(quotas, address), address)};
    const uint64_t count = ret->quota != NULL ? ++ret->quota->open_count : 0;
    (void)pthread_mutex_unlock(&quotas->lock);
    return count <= (uint64_t)quotas->connections_max + HTTP_QUOTA_EXCESS_MAX;
}

void http_quotas_leave(struct http_quotas *quotas, const struct http_claim *claim)
{
    if (claim->quota != NULL) {
        (void)pthread_mutex_lock(&quotas->lock);
        claim->quota->open_count--;
        claim->quota->admitted_count -= claim->is_admitted;
        (void)pthread_mutex_unlock(&quotas->lock);
    }
}

bool http_quotas_admit(struct http_quotas *quotas, struct http_claim *claim)
{
    if (claim->quota == NULL || claim->is_admitted) {
        return true;
    }
    (void)pthread_mutex_lock(&quotas->lock);
    claim->is_admitted = claim->quota->admitted_count < quotas->connections_max;
    claim->quota->admitted_count += claim->is_admitted;
    (void)pthread_mutex_unlock(&quotas->lock);
    return claim->is_admitted;
}

bool http_quotas_spend(struct http_quotas *quotas, const struct http_claim *claim, uint64_t now_ms)
{
    const uint64_t now_ns = now_ms * MS_NS;

    if (claim->quota == NULL || quotas->request_ns == 0) {
        return true;
    }
    (void)pthread_mutex_lock(&quotas->lock);
    uint64_t *until_ns = &claim->quota->spent_until_ns;
    const uint64_t next_ns = (*until_ns > now_ns ? *until_ns : now_ns) + quotas->request_ns;
    const bool is_within = next_ns <= now_ns + SECOND_NS;
    *until_ns = is_within ? next_ns : *until_ns;
    (void)pthread_mutex_unlock(&quotas->lock);
    return is_within;
}
