/* spelling.h -- finds a name without regard to case among names that are ordered by their bytes.
 *
 * The spellings of a name are gone through in that order too, from upper to lower case, leaping over all that
 * lie between two neighbours in the set: mostly three are left to look up. Pure. Thread: any.
 */
#ifndef RK_DNS_SPELLING_H
#define RK_DNS_SPELLING_H

#include "dns/message.h"

enum { DNS_SPELLINGS_MAX = 64 };

/* The caller sets the first three, and the rest to zero. */
struct dns_spellings {
    struct rk_bytes name; /* in lower case, at most DNS_NAME_SIZE_MAX bytes; borrowed */
    /* The first name of the set behind `name`. False: there is none. */
    bool (*after)(void *context, struct rk_bytes name, struct rk_bytes *ret);
    void *context;
    uint32_t count;
    uint8_t bytes[DNS_NAME_SIZE_MAX];
};

/* The next spelling that the set may have, lent until the next call. The last is always that in lower case, at
 * the latest as number DNS_SPELLINGS_MAX. False: there are no more. */
bool dns_spellings_next(struct dns_spellings *spellings, struct rk_bytes *ret);

#endif
