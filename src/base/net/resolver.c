#include "base/net/resolver.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/heap.h"
#include "base/thread.h"

enum { THREADS_MAX = 16 };

enum lookup_state { LOOKUP_QUEUED, LOOKUP_RUNNING, LOOKUP_ANSWERED };

struct lookup {
    TAILQ_ENTRY(lookup) link;
    enum lookup_state state;
    struct resolver_answer answer;
};

struct resolver {
    resolver_function resolve;
    int event; /* eventfd that counts finished lookups */
    uint32_t lookups_max;
    pthread_mutex_t mutex; /* guards all below */
    TAILQ_HEAD(lookups, lookup) lookups;
    uint32_t lookups_count;
    uint32_t threads_count;
    bool is_abandoned;
};

struct target_addresses resolver_first_addresses(const struct resolver_answer *answer)
{
    struct target_addresses first = {
        .count = answer->count < TARGET_ADDRESSES_MAX ? answer->count : TARGET_ADDRESSES_MAX};

    memcpy(first.at, answer->at, first.count * sizeof first.at[0]);
    return first;
}

uint32_t resolver_system(const char *name, struct target_address *ret, uint32_t max)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    uint32_t count = 0;

    if (getaddrinfo(name, NULL, &hints, &found) != 0) {
        return 0;
    }
    for (const struct addrinfo *at = found; at != NULL && count < max; at = at->ai_next) {
        char text[NI_MAXHOST];
        if (getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) ==
                0 &&
            rk_ip_parse(text, strcspn(text, "%"), ret[count].bytes)) {
            count++;
        }
    }
    freeaddrinfo(found);
    return count;
}

struct resolver *resolver_new(resolver_function resolve, uint32_t lookups_max)
{
    const int event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);

    if (event < 0) {
        return NULL;
    }
    struct resolver *resolver = rk_heap_alloc(sizeof *resolver);
    *resolver = (struct resolver){.resolve = resolve, .event = event, .lookups_max = lookups_max};
    (void)pthread_mutex_init(&resolver->mutex, NULL);
    TAILQ_INIT(&resolver->lookups);
    return resolver;
}

static void destroy(struct resolver *resolver)
{
    struct lookup *next = NULL;

    for (struct lookup *lookup = TAILQ_FIRST(&resolver->lookups); lookup != NULL; lookup = next) {
        next = TAILQ_NEXT(lookup, link);
        rk_heap_free(lookup);
    }
    (void)pthread_mutex_destroy(&resolver->mutex);
    (void)close(resolver->event);
    rk_heap_free(resolver);
}

static void unlock_and_leave(struct resolver *resolver)
{
    const bool is_last = resolver->is_abandoned && resolver->threads_count == 0;

    (void)pthread_mutex_unlock(&resolver->mutex);
    if (is_last) {
        destroy(resolver);
    }
}

void resolver_free(struct resolver *resolver)
{
    if (resolver != NULL) {
        (void)pthread_mutex_lock(&resolver->mutex);
        resolver->is_abandoned = true;
        unlock_and_leave(resolver);
    }
}

static struct lookup *first_in(const struct resolver *resolver, enum lookup_state state)
{
    struct lookup *lookup = TAILQ_FIRST(&resolver->lookups);

    while (lookup != NULL && lookup->state != state) {
        lookup = TAILQ_NEXT(lookup, link);
    }
    return lookup;
}

static void look_up(struct resolver *resolver, struct lookup *lookup)
{
    struct resolver_answer *found = &lookup->answer;

    lookup->state = LOOKUP_RUNNING;
    (void)pthread_mutex_unlock(&resolver->mutex);
    found->count = resolver->resolve(found->name, found->at, RESOLVER_ADDRESSES_MAX);
    (void)pthread_mutex_lock(&resolver->mutex);
    lookup->state = LOOKUP_ANSWERED;
    (void)eventfd_write(resolver->event, 1);
}

static void *work(void *context)
{
    struct resolver *resolver = context;

    (void)pthread_mutex_lock(&resolver->mutex);
    for (struct lookup *lookup = first_in(resolver, LOOKUP_QUEUED);
         lookup != NULL && !resolver->is_abandoned; lookup = first_in(resolver, LOOKUP_QUEUED)) {
        look_up(resolver, lookup);
    }
    resolver->threads_count--;
    unlock_and_leave(resolver);
    return NULL;
}

/* Tries to start another worker. Returns whether at least one is running. */
static bool add_thread(struct resolver *resolver)
{
    pthread_t thread;

    if (resolver->threads_count < THREADS_MAX &&
        rk_thread_start(&thread, "rk-resolve", work, resolver) == RK_OK) {
        (void)pthread_detach(thread);
        resolver->threads_count++;
    }
    return resolver->threads_count > 0;
}

static bool add_lookup(struct resolver *resolver, const char *name)
{
    if (resolver->lookups_count == resolver->lookups_max || !add_thread(resolver)) {
        return false;
    }
    struct lookup *lookup = rk_heap_zalloc(1, sizeof *lookup);
    (void)snprintf(lookup->answer.name, sizeof lookup->answer.name, "%s", name);
    TAILQ_INSERT_TAIL(&resolver->lookups, lookup, link);
    resolver->lookups_count++;
    return true;
}

bool resolver_start_lookup(struct resolver *resolver, const char *name)
{
    (void)pthread_mutex_lock(&resolver->mutex);
    const struct lookup *same = TAILQ_FIRST(&resolver->lookups);
    while (same != NULL && strcmp(same->answer.name, name) != 0) {
        same = TAILQ_NEXT(same, link);
    }
    const bool is_asked = same != NULL || add_lookup(resolver, name);
    (void)pthread_mutex_unlock(&resolver->mutex);
    return is_asked;
}

int resolver_fd(const struct resolver *resolver)
{
    return resolver->event;
}

bool resolver_take(struct resolver *resolver, struct resolver_answer *ret)
{
    eventfd_t one = 0;

    (void)pthread_mutex_lock(&resolver->mutex);
    struct lookup *lookup = first_in(resolver, LOOKUP_ANSWERED);
    const bool is_found = lookup != NULL;
    if (is_found) {
        (void)eventfd_read(resolver->event, &one);
        TAILQ_REMOVE(&resolver->lookups, lookup, link);
        resolver->lookups_count--;
        *ret = lookup->answer;
        rk_heap_free(lookup);
    }
    (void)pthread_mutex_unlock(&resolver->mutex);
    return is_found;
}
