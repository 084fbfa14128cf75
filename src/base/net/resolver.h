/* resolver.h -- names to addresses, without blocking the caller.
 *
 * Lookups run on a few threads that exist only while there is work. A name is looked up once however many
 * ask for it meanwhile, so one that hangs holds one thread. Nothing is cached.
 *
 * Thread: the owner's.
 */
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

/* NULL: no descriptors are left. */
struct resolver *resolver_new(resolver_function resolve, uint32_t lookups_max);
/* Does not wait: the last lookup that is under way frees what is left. NULL is allowed. */
void resolver_free(struct resolver *resolver);

/* An answer with this name will come. False: lookups_max are open, or the system gives no thread. */
bool resolver_ask(struct resolver *resolver, const char *name);
/* Readable as long as resolver_take() has an answer. */
int resolver_fd(const struct resolver *resolver);
bool resolver_take(struct resolver *resolver, struct resolver_answer *ret);

#endif
