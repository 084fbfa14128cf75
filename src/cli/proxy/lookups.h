/* lookups.h -- the last good answer to each lookup of each token, for use while no member can answer.
 *
 * When the cache is full, the answer that was least recently used is dropped. Thread: the main one. */
#ifndef RK_CLI_PROXY_LOOKUPS_H
#define RK_CLI_PROXY_LOOKUPS_H

#include <sys/queue.h>

#include "cli/proxy/answer.h"
#include "cli/proxy/request.h"

enum { PROXY_SAVED_AGE_MS_MAX = 72 * 3600 * 1000 };

/* Digests keep secrets out of the file of lookups. A URL can be one too, such as that of a prepared query with a token. */
struct proxy_lookup_id {
    uint8_t key[32];
    uint8_t token[32];
    bool has_default_token;
    bool is_dns_query; /* it is for the DNS name of a prepared query */
};

struct proxy_lookup {
    TAILQ_ENTRY(proxy_lookup) link;
    struct proxy_answer *answer;
    struct proxy_lookup_id id;
    bool is_former;         /* it is from the cluster that the proxy used before */
    bool is_saved;          /* it is from the file, and no member has confirmed it since */
    uint64_t stored_ms;     /* on a clock that runs while the machine sleeps */
    uint64_t stored_age_ms; /* the age that the answer already had */
    size_t size;
};

struct proxy_lookups {
    TAILQ_HEAD(proxy_lookup_list, proxy_lookup) entries; /* the most recently used is first */
    size_t size;
    uint64_t ready_ms;     /* when a member was last ready */
    uint64_t recovered_ms; /* when the last outage ended or a restore was noticed, or 0 */
    uint64_t restored_index;
    /* Since the file was written, an answer is new, different or gone, or has become younger. */
    bool is_changed;
    bool is_confirmed;
};

void proxy_lookups_init(struct proxy_lookups *lookups);
void proxy_lookups_done(struct proxy_lookups *lookups);

/* Call regularly while a member is ready. */
void proxy_lookups_note_ready(struct proxy_lookups *lookups);
/* Whether an outage or a restore was so recent that the catalog may lack instances that are running. */
bool proxy_lookups_are_recovering(const struct proxy_lookups *lookups);

/* Learns from a member's complete answer to any request: stores a good lookup, or removes what a refusal covers.
 * Returns false if the stored answer is better: it is newer, or has instances that the catalog has yet to recover. */
bool proxy_lookups_update(struct proxy_lookups *lookups, const struct proxy_request *request,
                          struct proxy_answer *answer);

/* Adds an answer from the file, as the least recently used. */
void proxy_lookups_add_saved(struct proxy_lookups *lookups, const struct proxy_lookup_id *id,
                             struct proxy_answer *answer, uint64_t age_ms);
/* Drops the answers from the file. The others stay while the proxy runs, because the new cluster may be a rebuild. */
void proxy_lookups_leave_cluster(struct proxy_lookups *lookups);

/* Returns the stored answer if the request accepts its age, and otherwise NULL. It is valid until the next update. */
const struct proxy_lookup *proxy_lookups_find(struct proxy_lookups *lookups,
                                              const struct proxy_request *request);
uint64_t proxy_lookup_age_ms(const struct proxy_lookup *lookup);
uint64_t proxy_lookup_index(const struct proxy_lookup *lookup);
/* Fills in the answer, marked as stale and with its age. */
void proxy_lookup_render(const struct proxy_lookup *lookup, struct http_response *response);

#endif
