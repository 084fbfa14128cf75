/* resolver.h -- asynchronous host name resolution.
 *
 * Lookups run on a few threads that exist only while there is work. Concurrent requests for a name share
 * one lookup, so a name that hangs blocks only one thread. Nothing is cached.
 *
 * Thread: the owner's. */
#ifndef RK_BASE_NET_RESOLVER_H
#define RK_BASE_NET_RESOLVER_H

#include "base/net/network.h"

/* An address to connect to. */
struct target_address {
    uint8_t bytes[RK_IP_SIZE];
};

enum { RESOLVER_ADDRESSES_MAX = 64, TARGET_ADDRESSES_MAX = 8, TARGET_NAME_SIZE = 256 };

/* The first addresses of one name. */
struct target_addresses {
    uint32_t count;
    struct target_address at[TARGET_ADDRESSES_MAX];
};

struct resolver;

struct resolver_answer {
    char name[TARGET_NAME_SIZE];
    uint32_t count; /* 0: the name does not resolve */
    struct target_address at[RESOLVER_ADDRESSES_MAX];
};

struct target_addresses resolver_first_addresses(const struct resolver_answer *answer);

typedef uint32_t (*resolver_function)(const char *name, struct target_address *ret, uint32_t max);

/* The system's resolver_function. Blocks; stores at most `max` addresses and returns their number. */
uint32_t resolver_system(const char *name, struct target_address *ret, uint32_t max);

/* Returns NULL if out of descriptors. */
struct resolver *resolver_new(resolver_function resolve, uint32_t lookups_max);
/* Does not block: if lookups are running, the last one frees the resolver. NULL is allowed. */
void resolver_free(struct resolver *resolver);

/* Starts a lookup. Returns false if lookups_max are pending or no thread can be created. */
bool resolver_start_lookup(struct resolver *resolver, const char *name);
/* Readable as long as resolver_take() has an answer. */
int resolver_fd(const struct resolver *resolver);
bool resolver_take(struct resolver *resolver, struct resolver_answer *ret);

#endif
