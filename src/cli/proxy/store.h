/* store.h -- what a named proxy's machine should have in the catalog, and a bounded list of what it has removed.
 *
 * This is only the table. reconcile.h has the rules that change it, and store_json.h its stored form. Times are Unix times in
 * milliseconds, because they outlast the process. No function here does I/O. Thread: the main one. */
#ifndef RK_CLI_PROXY_STORE_H
#define RK_CLI_PROXY_STORE_H

#include <stdbool.h>
#include <stdint.h>

enum { PROXY_ENTRIES_MAX = 1024, PROXY_STORE_SIZE_MAX = 4 << 20 };

/* Checks and maintenance share one set of IDs, and instances have another. */
enum proxy_kind { PROXY_KIND_INSTANCE, PROXY_KIND_CHECK, PROXY_KIND_MAINTENANCE };

enum proxy_state {
    PROXY_REGISTERED,        /* it is in the catalog, as far as the proxy knows */
    PROXY_UNCERTAIN,         /* it must be compared, because the cluster was restored */
    PROXY_DUE,               /* it must be sent */
    PROXY_REMOVED,           /* it was deregistered, or has expired */
    PROXY_REMOVAL_UNCERTAIN, /* it may have returned, with a restore or with its instance */
    PROXY_REMOVAL_DUE,       /* it must be deregistered */
};

/* While another machine has the proxy's name, registrations belong to the host of the address. */
enum proxy_host {
    PROXY_AT_NAME,
    PROXY_AT_ADDRESS,
    PROXY_AT_BOTH, /* it has moved to the name, and the copy must be deregistered */
};

/* All texts are owned, and none is NULL. */
struct proxy_entry {
    enum proxy_kind kind;
    enum proxy_state state;
    enum proxy_host host;
    char *id;
    char *token;    /* "" for the default token */
    char *instance; /* of a check or maintenance; "" for the machine's own */
    char *target;   /* with `body`, the client's registration */
    char *body;

    /* Of an instance. */
    char *service;
    char *address;
    uint32_t port;
    bool is_address_own; /* the machine had `address` at the registration */
    bool is_inherited;   /* from an earlier boot, or from the image of the machine */
    char *digest;        /* of its last listing, or "" */

    /* Of maintenance. */
    char *reason; /* percent-encoded */
    uint64_t lasts_ms;
    uint64_t until_ms; /* or 0 */
    bool is_kept;

    char *shown_by; /* the ACL rules of the last filtered listing that had it */
    /* Unless this is 0, an absence is blamed on a loss of contact. */
    uint64_t doubt_until_ms;
    uint32_t round;   /* in which a client last changed it */
    uint32_t refusal; /* the status of the last attempt to send it, if that failed */
    uint32_t refusals_count;
    uint64_t retry_ms;
};

struct proxy_store {
    struct proxy_entry *at[PROXY_ENTRIES_MAX + 1]; /* the oldest is first */
    uint32_t count;
    const struct proxy_entry *sending; /* cleared if the entry changes before the response */
    bool is_changed;                   /* since it was last saved */
    bool has_new_removal;              /* likewise */

    char cluster[64];
    char source[64]; /* the address from which the entries were registered, or "" */
    uint64_t restored_index;
    uint32_t epoch;              /* counts restores and rebuilds */
    uint64_t booted_ms;          /* when the entries were inherited, or 0 */
    uint64_t contact_ms;         /* of the last listing */
    uint64_t contact_cluster_ms; /* the same in cluster time, or 0 */
    uint32_t round;              /* of comparisons */
    uint32_t judged_round;
    bool is_round_outdated; /* its listings may be from before a loss, a restore or a new host */
    bool is_by_address;
    bool is_address_shared;     /* behind NAT, where other machines may have the same host */
    bool was_address_undrained; /* in a round since the machine began to go by this address */
    /* After a loss of contact or a restore, until the name is looked up again. */
    bool is_name_doubted;
    bool holds_name;        /* so the default token may write the machine's catalog node */
    bool default_reads_all; /* its last listing was complete */
};

void proxy_store_done(struct proxy_store *store);

/* Returns a registered entry with empty texts. The kind of a check follows from its ID. */
struct proxy_entry *proxy_entry_new(enum proxy_kind kind, const char *id);
void proxy_entry_free(struct proxy_entry *entry); /* NULL is allowed */
/* Replaces a text of an entry with a copy of `text`. Returns whether they differ. */
bool proxy_text_set(char **field, const char *text);
/* `reason` is percent-encoded, and `duration` is in Go's format or "". */
struct proxy_entry *proxy_maintenance_new(const char *instance, const char *reason,
                                          const char *duration, uint64_t now_ms);

bool proxy_entry_is_removal(const struct proxy_entry *entry);
/* Whether the entry exists, and is neither a removal nor maintenance that has run out. */
bool proxy_entry_is_live(const struct proxy_entry *entry, uint64_t now_ms);

/* These return NULL if there is no such entry. */
struct proxy_entry *proxy_store_find(const struct proxy_store *store, enum proxy_kind kind,
                                     const char *id);
struct proxy_entry *proxy_store_instance_of(const struct proxy_store *store,
                                            const struct proxy_entry *entry);
/* "" selects the maintenance of the machine. */
struct proxy_entry *proxy_store_maintenance_of(const struct proxy_store *store,
                                               const char *instance);

/* Takes over `entry`, which replaces one with the same ID. Returns false if there was no room for it. Others may be dropped. */
bool proxy_store_put(struct proxy_store *store, struct proxy_entry *entry);
void proxy_store_drop(struct proxy_store *store, struct proxy_entry *entry);

#endif
