/* comparison.h -- compares the store with the listings of one round. docs/internals/proxy.md has the rules as a table.
 *
 * A round lists the machine's checks and instances with the default token. It uses an entry's own token only where that listing
 * proves nothing. No function here does I/O. Thread: the main one. */
#ifndef RK_CLI_PROXY_COMPARISON_H
#define RK_CLI_PROXY_COMPARISON_H

#include <jansson.h>

#include "cli/proxy/store.h"

/* What the ACLs let a listing show. */
enum proxy_scope {
    PROXY_SCOPE_REFUSED,
    PROXY_SCOPE_SOME,
    PROXY_SCOPE_ALL_SERVICES, /* with their checks, but perhaps not those of the machine */
    PROXY_SCOPE_ALL,
};

struct proxy_listing {
    json_t *items; /* owned; by ID */
    enum proxy_scope scope;
    char rules[64]; /* identifies the ACL rules that filtered it */
};

/* What one token sees. */
struct proxy_view {
    char *token;
    struct proxy_listing checks;
    struct proxy_listing instances;
};

/* Zero-initialize it. */
struct proxy_comparison {
    struct proxy_view *views; /* the first is that of the default token */
    uint32_t count;
    uint32_t position; /* of the first entry that may need another view */
};

/* Ends a round, whether it was judged or not. */
void proxy_comparison_reset(struct proxy_comparison *comparison);

/* Adds and returns the next view that the caller must fill in, or NULL if the round is complete. The first call begins a round. */
struct proxy_view *proxy_comparison_next(struct proxy_comparison *comparison,
                                         struct proxy_store *store);

/* Updates the states of the entries from a complete round, and learns new maintenance. Returns false if the round is
 * outdated and must be repeated. `name` is the machine's. */
bool proxy_comparison_judge(const struct proxy_comparison *comparison, struct proxy_store *store,
                            const char *name, uint64_t now_ms);

#endif
