/* listing_watch.h -- keeps a listing of keys or service instances current with blocking queries, for a command
 * that depends on it.
 *
 * Each listing is one state of the store, so a command never sees half a transaction. A listing that lacks an entry
 * because the token may no longer read it counts as an outage, and the last listing stays. So does a response from a
 * different cluster that has none of the entries, such as a new cluster whose backup is not yet restored.
 *
 * A blocking query has only one prefix. Several prefixes are therefore polled, and their keys form one listing.
 *
 * Thread: the main one. Memory: listing_watch_done() frees.
 */
#ifndef RK_CLI_PROCESS_LISTING_WATCH_H
#define RK_CLI_PROCESS_LISTING_WATCH_H

#include <jansson.h>

#include "cli/process/child.h"

enum {
    DEBOUNCES_MAX = 10, /* so that constantly changing keys are still delivered */
};

struct listing_source {
    const char *name;  /* a key prefix or a service, at most RK_KEY_SIZE_MAX bytes */
    const char *query; /* for a service: "" or "?..." with the filters, percent-encoded */
    bool is_of_service;
    /* Further prefixes, ending with NULL, or NULL. None of them, nor `name`, may begin with another. */
    const char *const *others;
};

struct listing_watch {
    struct child *child; /* its interrupts cancel any wait */
    struct listing_source source;
    uint64_t debounce_ms;
    uint64_t timeout_ms;                  /* timeout for the first listing */
    struct rk_buf listing;                /* the latest listing, as a raw JSON array */
    json_t *entries;                      /* read it with listing_watch_entries() */
    uint64_t index;                       /* index of that listing */
    struct client_readable readable;      /* X-Raftkv-Readable of that listing */
    char cluster[CLIENT_CLUSTER_ID_SIZE]; /* cluster ID of that listing; "" if unknown */
    uint32_t changes;                     /* changes seen but not yet reported */
    uint64_t denied_since_ms;             /* see credentials_may_be_rotating() */
    bool is_failing;                      /* an outage was reported */
    bool is_denied;                       /* its cause was a rejected token or certificate */
    bool is_foreign;     /* `answer` is from a different cluster, and was not used */
    bool was_foreign;    /* the different cluster has been reported */
    bool refuses_hidden; /* a listing that may omit a key is a denial */
    bool ends_at_denial; /* set by the caller: rejected credentials end the watch */
    bool has_ended;      /* ended by rejected credentials; the caller reports `answer` */
    struct client_response answer;
};

/* Checks a prefix whose keys a command is to get, because an unset variable would give it the whole store. Reports a failure. */
bool listing_prefix_check(const struct cli *cli, const struct args *args, const char *prefix);

/* `child` and the strings of `source` are borrowed. */
void listing_watch_init(struct listing_watch *watch, struct child *child, const struct args *args,
                        struct listing_source source);
void listing_watch_done(struct listing_watch *watch);

/* Reads the first listing, retrying for up to --timeout while nodes are unavailable or hang. Returns
 * CLI_DONE, or an exit status: CLI_REFUSED after printing an error, or the status for a signal. */
int listing_watch_begin(struct listing_watch *watch);

/* Returns the latest listing, parsed, or NULL if there is none. The watch owns it. */
json_t *listing_watch_entries(struct listing_watch *watch);

/* Whether listing_watch_begin() failed because no node could serve, and not because one refused the request. */
bool listing_watch_is_outage(const struct listing_watch *watch);

/* After listing_watch_begin(): whether a cluster other than `cluster` ("": unknown) responded, and either has none
 * of `entries` or rejected the token. */
bool listing_watch_is_foreign(struct listing_watch *watch, const json_t *entries,
                              const char *cluster);

/* After an outage or a foreign response, continues as if `entries` came from `cluster`. Takes a reference. */
void listing_watch_assume(struct listing_watch *watch, json_t *entries, const char *cluster);

/* Waits for a limited time or until an interrupt. Returns true once a change has been stable for the
 * debounce time, or changes have continued for ten times as long. Reports outages and keeps retrying. */
bool listing_watch_next(struct listing_watch *watch);

/* Like listing_watch_next(), but asks the node to hold a blocking query for at most `wait_ms`. */
bool listing_watch_next_within(struct listing_watch *watch, uint64_t wait_ms);

/* Rereads the listing now, keeping the previous one on failure. */
void listing_watch_refresh(struct listing_watch *watch);

#endif
