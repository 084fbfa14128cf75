#include "base/net/ledger.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/heap.h"
#include "base/net/ledger_id.h"

enum { BUCKETS_COUNT = 4096, SEARCH_INTERVAL_MS = 100 };

struct ledger_holder {
    struct ledger_holder *next;
    struct ledger_client client;
    _Atomic uint64_t held;
};

struct ledger {
    pthread_mutex_t lock; /* for all changes */
    uint64_t capacity;
    _Atomic uint64_t used;
    struct ledger_shortage shortage;
    uint64_t shortage_ms; /* when it was recorded; 0: never */
    struct ledger_holder *buckets[BUCKETS_COUNT];
};

struct ledger *ledger_new(const char *resource, uint64_t capacity)
{
    struct ledger *ledger = rk_heap_zalloc(1, sizeof(*ledger));

    (void)pthread_mutex_init(&ledger->lock, NULL);
    ledger->capacity = capacity;
    ledger->shortage.resource = resource;
    return ledger;
}

void ledger_free(struct ledger *ledger)
{
    RK_ASSERT(ledger_used(ledger) == 0);
    (void)pthread_mutex_destroy(&ledger->lock);
    rk_heap_free(ledger);
}

void ledger_resize(struct ledger *ledger, uint64_t capacity)
{
    (void)pthread_mutex_lock(&ledger->lock);
    ledger->capacity = capacity;
    (void)pthread_mutex_unlock(&ledger->lock);
}

static bool clients_are_equal(const struct ledger_client *a, const struct ledger_client *b)
{
    return a->has_token == b->has_token && a->lane == b->lane &&
           memcmp(ledger_id_of(a).data, ledger_id_of(b).data, RK_IP_SIZE) == 0;
}

/* Returns the link to the client's holder, or the NULL link at the end of its bucket. */
static struct ledger_holder **link_find(struct ledger *ledger, const struct ledger_client *client)
{
    const struct rk_bytes id = ledger_id_of(client);
    struct ledger_holder **link = &ledger->buckets[rk_hash((uintptr_t)ledger, id) % BUCKETS_COUNT];

    while (*link != NULL && !clients_are_equal(&(*link)->client, client)) {
        link = &(*link)->next;
    }
    return link;
}

static struct share share_of(struct ledger *ledger, const struct ledger_client *client)
{
    const struct ledger_holder *holder = *link_find(ledger, client);

    return (struct share){.capacity = ledger->capacity,
                          .used = ledger_used(ledger),
                          .held = holder != NULL ? atomic_load(&holder->held) : 0};
}

/* The client that was refused need not be the one that holds the most. */
static void shortage_record(struct ledger *ledger)
{
    const uint64_t now_ms = rk_monotonic_ms();
    uint64_t most = 0;

    if (now_ms < ledger->shortage_ms + SEARCH_INTERVAL_MS) {
        return;
    }
    for (size_t i = 0; i < BUCKETS_COUNT; i++) {
        for (const struct ledger_holder *it = ledger->buckets[i]; it != NULL; it = it->next) {
            if (atomic_load(&it->held) > most) {
                most = atomic_load(&it->held);
                ledger->shortage.client = it->client;
            }
        }
    }
    ledger->shortage.share = share_of(ledger, &ledger->shortage.client);
    ledger->shortage_ms = now_ms;
}

static bool admits(struct ledger *ledger, const struct ledger_client *client, uint64_t from,
                   uint64_t to)
{
    struct share share = share_of(ledger, client);

    share.held = share.held == from ? 0 : share.held;
    if (share_admits(share, to - from)) {
        return true;
    }
    shortage_record(ledger);
    return false;
}

static void hold_raise(struct ledger *ledger, struct ledger_hold *hold,
                       const struct ledger_client *client, uint64_t amount)
{
    RK_ASSERT(amount > hold->amount);
    if (hold->holder == NULL) {
        struct ledger_holder **link = link_find(ledger, client);
        if (*link == NULL) {
            *link = rk_heap_zalloc(1, sizeof(**link));
            (*link)->client = *client;
        }
        hold->holder = *link;
    }
    hold->holder->held += amount - hold->amount;
    ledger->used += amount - hold->amount;
    hold->amount = amount;
}

bool ledger_raise(struct ledger *ledger, struct ledger_hold *hold,
                  const struct ledger_client *client, uint64_t amount)
{
    (void)pthread_mutex_lock(&ledger->lock);
    const bool fits =
        admits(ledger, hold->holder != NULL ? &hold->holder->client : client, hold->amount, amount);
    if (fits) {
        hold_raise(ledger, hold, client, amount);
    }
    (void)pthread_mutex_unlock(&ledger->lock);
    return fits;
}

void ledger_force(struct ledger *ledger, struct ledger_hold *hold,
                  const struct ledger_client *client, uint64_t amount)
{
    (void)pthread_mutex_lock(&ledger->lock);
    hold_raise(ledger, hold, client, amount);
    (void)pthread_mutex_unlock(&ledger->lock);
}

void ledger_lower(struct ledger *ledger, struct ledger_hold *hold, uint64_t amount)
{
    struct ledger_holder *holder = hold->holder;

    RK_ASSERT(amount <= hold->amount);
    if (amount == hold->amount) {
        return;
    }
    (void)pthread_mutex_lock(&ledger->lock);
    ledger->used -= hold->amount - amount;
    holder->held -= hold->amount - amount;
    *hold = (struct ledger_hold){.holder = amount > 0 ? holder : NULL, .amount = amount};
    if (atomic_load(&holder->held) == 0) {
        *link_find(ledger, &holder->client) = holder->next;
        rk_heap_free(holder);
    }
    (void)pthread_mutex_unlock(&ledger->lock);
}

bool ledger_has_room(struct ledger *ledger, const struct ledger_client *client, uint64_t amount)
{
    (void)pthread_mutex_lock(&ledger->lock);
    const bool fits = admits(ledger, client, 0, amount);
    (void)pthread_mutex_unlock(&ledger->lock);
    return fits;
}

uint64_t ledger_used(const struct ledger *ledger)
{
    return atomic_load(&ledger->used);
}

uint64_t ledger_held_by_owner(const struct ledger_hold *hold)
{
    return atomic_load(&hold->holder->held);
}

bool ledger_is_owner(const struct ledger_hold *hold, const struct ledger_client *client)
{
    return clients_are_equal(&hold->holder->client, client);
}

void ledger_record_shortage(struct ledger *ledger)
{
    (void)pthread_mutex_lock(&ledger->lock);
    shortage_record(ledger);
    (void)pthread_mutex_unlock(&ledger->lock);
}

bool ledger_shortage(struct ledger *ledger, uint64_t now_ms, struct ledger_shortage *ret)
{
    (void)pthread_mutex_lock(&ledger->lock);
    *ret = ledger->shortage;
    const bool lasts =
        ledger->shortage_ms != 0 && (now_ms < ledger->shortage_ms + LEDGER_SHORTAGE_MS ||
                                     !share_admits(share_of(ledger, &ret->client), 1));
    (void)pthread_mutex_unlock(&ledger->lock);
    return lasts;
}
