#include "api/cluster/client_load.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/heap.h"

enum {
    SETS = 32,
    WAYS = 8,
    ENTRIES = SETS * WAYS,
    WINDOWS = 2,
    /* An HTTP thread serves about 100,000 small requests, or 1 GB, per second. */
    REQUEST_NS = 10000,
};

struct entry {
    struct client_load load;
    uint64_t route_lead; /* for the Boyer-Moore majority vote on load.route */
};

/* The tags and ranks are kept apart from the entries, so that searching a set reads little memory. */
struct window {
    uint64_t number;
    struct client_usage total;
    uint64_t tags[ENTRIES];  /* the hash of the identity; 0 if the entry is free */
    uint64_t ranks[ENTRIES]; /* the entry's cost, plus the rank of the entry that it replaced */
    struct entry entries[ENTRIES];
};

struct table {
    struct window windows[WINDOWS];
    bool has_changed;
    uint64_t publish_due_us;
    pthread_mutex_t lock; /* protects `published` */
    struct window published[WINDOWS];
};

struct client_loads {
    struct ledger *ledgers[CLIENT_LOAD_LEDGERS_MAX];
    uint32_t ledgers_count;
    uint64_t seed;
    uint64_t started_us;
    uint32_t tables_count;
    struct table tables[];
};

uint64_t client_usage_cost(const struct client_usage *usage)
{
    return usage->requests * REQUEST_NS + usage->received_bytes + usage->sent_bytes +
           usage->render_us * 1000;
}

struct client_loads *client_loads_new(uint32_t loops_count, uint64_t seed, uint64_t now_us)
{
    struct client_loads *loads =
        rk_heap_zalloc(1, sizeof(*loads) + loops_count * sizeof(loads->tables[0]));

    loads->seed = seed;
    loads->started_us = now_us;
    loads->tables_count = loops_count;
    for (uint32_t i = 0; i < loops_count; i++) {
        (void)pthread_mutex_init(&loads->tables[i].lock, NULL);
    }
    return loads;
}

void client_loads_add_ledger(struct client_loads *loads, struct ledger *ledger)
{
    RK_ASSERT(loads->ledgers_count < CLIENT_LOAD_LEDGERS_MAX);
    loads->ledgers[loads->ledgers_count++] = ledger;
}

void client_loads_free(struct client_loads *loads)
{
    for (uint32_t i = 0; loads != NULL && i < loads->tables_count; i++) {
        (void)pthread_mutex_destroy(&loads->tables[i].lock);
    }
    rk_heap_free(loads);
}

/* --- counting --- */

static void usage_add(struct client_usage *sum, const struct client_usage *usage)
{
    sum->requests += usage->requests;
    sum->received_bytes += usage->received_bytes;
    sum->sent_bytes += usage->sent_bytes;
    sum->render_us += usage->render_us;
}

static void entry_add(struct entry *entry, const struct client_load *load, uint64_t votes)
{
    usage_add(&entry->load.usage, &load->usage);
    if (entry->load.route == load->route) {
        entry->route_lead += votes;
    } else if (entry->route_lead >= votes) {
        entry->route_lead -= votes;
    } else {
        entry->load.route = load->route;
        entry->route_lead = votes - entry->route_lead;
    }
}

/* Returns the place of the tag, or else that of the lowest rank in its set. */
static uint32_t place_find(const struct window *window, uint64_t tag)
{
    const uint32_t first = (uint32_t)(tag >> 32) % SETS * WAYS;
    uint32_t lowest = first;

    for (uint32_t place = first; place < first + WAYS; place++) {
        if (window->tags[place] == tag) {
            return place;
        }
        lowest = window->ranks[place] < window->ranks[lowest] ? place : lowest;
    }
    return lowest;
}

void client_loads_add(struct client_loads *loads, uint32_t loop, const struct client_load *load,
                      uint64_t now_us)
{
    const uint64_t number = now_us / CLIENT_LOAD_WINDOW_US;
    struct window *window = &loads->tables[loop].windows[number % WINDOWS];
    const struct rk_bytes identity = {.data = (const uint8_t *)&load->identity,
                                      .size = sizeof(load->identity)};
    const uint64_t tag = rk_hash(loads->seed, identity) | 1;
    const uint64_t cost = client_usage_cost(&load->usage);

    if (window->number != number) {
        memset(window, 0, sizeof(*window));
        window->number = number;
    }
    const uint32_t place = place_find(window, tag);
    if (window->tags[place] != tag) {
        window->tags[place] = tag;
        window->entries[place] = (struct entry){.load.identity = load->identity};
    }
    window->ranks[place] += cost;
    entry_add(&window->entries[place], load, cost);
    usage_add(&window->total, &load->usage);
    loads->tables[loop].has_changed = true;
}

void client_loads_publish(struct client_loads *loads, uint32_t loop, uint64_t now_us)
{
    struct table *table = &loads->tables[loop];

    if (table->has_changed && now_us >= table->publish_due_us &&
        pthread_mutex_trylock(&table->lock) == 0) {
        memcpy(table->published, table->windows, sizeof(table->published));
        (void)pthread_mutex_unlock(&table->lock);
        table->has_changed = false;
        table->publish_due_us = now_us + CLIENT_LOAD_PUBLISH_US;
    }
}

/* --- reporting --- */

static int identities_compare(const void *left, const void *right)
{
    return memcmp(&((const struct entry *)left)->load.identity,
                  &((const struct entry *)right)->load.identity, sizeof(struct client_identity));
}

static int costs_compare(const void *left, const void *right)
{
    const uint64_t left_cost = client_usage_cost(&((const struct entry *)left)->load.usage);
    const uint64_t right_cost = client_usage_cost(&((const struct entry *)right)->load.usage);

    if (left_cost == right_cost) {
        return identities_compare(left, right);
    }
    return left_cost > right_cost ? -1 : 1;
}

/* Copies the entries of the windows from `oldest` on, and returns their number. */
static uint32_t table_collect(struct table *table, uint64_t oldest, struct client_usage *total,
                              struct entry *entries)
{
    uint32_t count = 0;

    (void)pthread_mutex_lock(&table->lock);
    for (const struct window *it = table->published; it < table->published + WINDOWS; it++) {
        if (it->number < oldest) {
            continue;
        }
        usage_add(total, &it->total);
        for (uint32_t place = 0; place < ENTRIES; place++) {
            if (it->tags[place] != 0) {
                entries[count++] = it->entries[place];
            }
        }
    }
    (void)pthread_mutex_unlock(&table->lock);
    return count;
}

/* Leaves one entry for each client, and returns their number. */
static uint32_t entries_merge(struct entry *entries, uint32_t count)
{
    uint32_t merged = 0;

    qsort(entries, count, sizeof(*entries), identities_compare);
    for (uint32_t i = 0; i < count; i++) {
        if (merged > 0 && identities_compare(&entries[merged - 1], &entries[i]) == 0) {
            entry_add(&entries[merged - 1], &entries[i].load, entries[i].route_lead);
        } else {
            entries[merged++] = entries[i];
        }
    }
    return merged;
}

void client_loads_report(struct client_loads *loads, uint64_t now_us,
                         struct client_load_report *ret)
{
    const uint64_t current = now_us / CLIENT_LOAD_WINDOW_US;
    const uint64_t oldest = current > 0 ? current - 1 : 0;
    const uint64_t oldest_us = oldest * CLIENT_LOAD_WINDOW_US;
    struct entry *entries =
        rk_heap_alloc((size_t)loads->tables_count * WINDOWS * ENTRIES * sizeof(*entries));
    uint32_t count = 0;

    *ret = (struct client_load_report){
        .span_us = now_us - (loads->started_us > oldest_us ? loads->started_us : oldest_us)};
    for (uint32_t i = 0; i < loads->tables_count; i++) {
        count += table_collect(&loads->tables[i], oldest, &ret->total, entries + count);
    }
    count = entries_merge(entries, count);
    qsort(entries, count, sizeof(*entries), costs_compare);
    for (uint32_t i = 0; i < loads->ledgers_count; i++) {
        ret->shortages_count += ledger_shortage(loads->ledgers[i], now_us / 1000,
                                                &ret->shortages[ret->shortages_count]);
    }
    for (; ret->count < count && ret->count < CLIENT_LOAD_REPORTED_MAX; ret->count++) {
        ret->clients[ret->count] = entries[ret->count].load;
    }
    rk_heap_free(entries);
}
