/* tally.h -- a fixed-size table of counters keyed by a pointer and a code, such as a route and a status.
 *
 * Thread: one writer and any number of concurrent readers. Counts only increase. A zeroed table is empty. */
#ifndef RK_BASE_TALLY_H
#define RK_BASE_TALLY_H

#include <stdatomic.h>
#include <stdint.h>

enum { RK_TALLY_PAIRS_MAX = 1024 };

struct rk_tally_cell {
    _Atomic uint64_t count; /* 0 marks a free cell, whose other fields must not be read */
    const void *thing;      /* never dereferenced; may be NULL */
    uint32_t code;
};

/* The last cell, with the key (NULL, 0), counts the pairs that did not fit. */
struct rk_tally {
    struct rk_tally_cell cells[RK_TALLY_PAIRS_MAX + 1];
};

/* `times` is not 0. */
void rk_tally_add(struct rk_tally *tally, const void *thing, uint32_t code, uint64_t times);

/* Adds the current counts to *sum, which the calling thread owns. */
void rk_tally_collect(const struct rk_tally *tally, struct rk_tally *sum);

#endif
