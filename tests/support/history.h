/* history.h -- linearizability checker for client histories, with one register per key.
 *
 * It first tries a witness: the operations sorted by the indexes in their responses. If that order
 * respects real time and a sequential register yields every response, it is a proof, found in O(n log n).
 * Otherwise, or if indexes are missing, a search decides (Wing and Gong, with Lowe's memoization). Each
 * key is searched separately, since linearizability is a local property (Herlihy and Wing). The search is
 * bounded, and an undecided history counts as a bug in the test.
 *
 * Values are numbers, with 0 for "no value". Never write the same value twice to one key: unique values
 * make check-and-set by index equivalent to check-and-set by value, and identify the write that a read
 * saw. Pure and single-threaded. */
#ifndef RK_TESTS_SUPPORT_HISTORY_H
#define RK_TESTS_SUPPORT_HISTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum history_kind {
    HISTORY_PUT = 1, /* writes `value` */
    HISTORY_CAS,     /* writes `value` if the key holds `expected`; `did` is its answer */
    HISTORY_DELETE,  /* leaves no value */
    HISTORY_GET,     /* returned `value` */
};

enum history_outcome {
    HISTORY_OK = 1,   /* the response reported the result */
    HISTORY_NOT_DONE, /* rejected before reaching the log; never takes effect */
    HISTORY_UNKNOWN,  /* may take effect at any time after its request, or never */
};

/* What `index` means. 0 is "not known" in both. */
enum history_order {
    /* The log index of a write, or the read index of a get, which saw all writes up to it. Orders the
     * operations of all keys together. A write with an unknown outcome has an index if it is in the log. */
    HISTORY_BY_LOG = 1,
    /* The key's X-Consul-Index: the index of the operation's own write (put, delete, successful
     * check-and-set), or else of the write that it observed. An operation that found no value may have any
     * index from there to the next write's. Orders each key's operations. */
    HISTORY_BY_VERSION,
};

struct history_operation {
    uint64_t invoked;  /* on any clock that all operations share */
    uint64_t returned; /* a return and an invocation at the same time overlap */
    uint64_t key;
    uint64_t index;
    uint64_t value;
    uint64_t expected;
    enum history_kind kind;
    enum history_outcome outcome;
    bool did;
    uint32_t client; /* only for failure reports */
};

struct history {
    struct history_operation *operations; /* owned */
    size_t count;
    size_t capacity;
};

struct history_options {
    enum history_order order;
    bool hide_indexes;   /* decide by the search alone */
    uint64_t states_max; /* search limit per key; 0: HISTORY_STATES_MAX */
};

enum {
    HISTORY_OPERATIONS_MAX = 1 << 22,
    HISTORY_STATES_MAX = 1 << 20,
};

enum history_verdict {
    HISTORY_LINEARIZABLE = 1,
    HISTORY_VIOLATION,
    HISTORY_UNDECIDED, /* states_max was reached: use fewer operations per key */
};

struct history_result {
    enum history_verdict verdict;
    const char *reason; /* static text; "" if linearizable */
    uint64_t key;       /* the key that failed or is undecided */
    size_t operation;   /* position of the offending operation, or `count` if none */
    /* The reported indexes alone proved the result. If they come from one log, false suggests that they
     * are wrong. */
    bool by_witness;
    uint64_t states; /* states visited by the search */
};

/* Initializes an empty history. */
void history_open(struct history *history);
void history_close(struct history *history);
/* Appends a copy. Asserts a valid kind and outcome, returned >= invoked, and that the history has fewer
 * than HISTORY_OPERATIONS_MAX operations. */
void history_add(struct history *history, const struct history_operation *operation);
void history_clear(struct history *history);

/* Checks the history for linearizability. */
struct history_result history_check(const struct history *history,
                                    const struct history_options *options);

#endif
