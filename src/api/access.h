/* access.h -- who asks, and what they may see and do. With acl = off a call has no access: NULL allows all.
 *
 * A request is judged at the root that it begins at, and a read again at the root that answers it.
 *
 * Thread: the HTTP loop that has the request; each loop has a guard of its own.
 */
#ifndef RK_API_ACCESS_H
#define RK_API_ACCESS_H

#include "acl/rights.h"
#include "api/api.h"
#include "api/login_subject.h"
#include "statemachine/command.h"

enum {
    API_KNOWN_TOKENS_COUNT = 256,
    API_STALE_MS_MAX = 30000, /* without a word from a leader: then a token may be long deleted */
};

/* A token's rights, which hold at every root with the same lineage and acl_index. */
struct api_token {
    uint64_t lineage;
    raft_index acl_index;
    bool exists;
    bool is_of_login;
    struct rk_bytes description; /* lent, like the rules */
    struct acl_rights rights;    /* last: its end is mostly unused, and not copied */
};

struct jwks_cache; /* auth/jwks_cache.h */

/* Zeroed, but for its first three members. */
struct api_guard {
    void (*sha256)(struct rk_bytes bytes, uint8_t digest[ACL_DIGEST_SIZE]);
    bool allows_by_default;
    struct jwks_cache *jwks; /* borrowed; needed only for logins */
    struct api_known_token { /* saves hashing and looking up for each request */
        char secret[RK_UUID_TEXT_SIZE];
        struct api_token token;
    } known[API_KNOWN_TOKENS_COUNT];
};

struct api_access {
    /* Set by the server before api_begin_as(). */
    struct api_guard *guard;
    const struct sm_root *root; /* held until that returns */
    bool has_fetched_jwks;      /* the request has begun again because of jwks_source */

    const char *secret; /* lent from the request; NULL: anonymous */
    bool is_filtered;   /* the rules may hide a part of what was requested */
    struct rk_buf why;  /* not empty: refused, whatever the handler answers */
    void *prepared;     /* owned: what a handler keeps for its answer; NULL: nothing */
    /* If not empty, wants_refresh asks the server to fetch this key set instead of a fresh root. */
    struct rk_buf jwks_source;
    /* Of the JWT that the caller logs in with, or obtained its token with. Otherwise empty. */
    char subject[LOGIN_SUBJECT_SIZE];
    struct api_token token;
};

/* --- for handlers --- */

/* False: the item is to be left out. */
bool access_shows(const struct api_access *access, enum acl_resource resource,
                  struct rk_bytes name);
bool access_shows_service(const struct api_access *access, const struct registry_item *instance);
/* By its instance, or else its node. */
bool access_shows_check(const struct api_access *access, const struct sm_root *root,
                        const struct registry_item *check);
/* Whether any key with the prefix could be shown. */
bool access_shows_below(const struct api_access *access, struct rk_bytes prefix);
/* sm_kv_cursor_next() of the keys that are shown. */
bool access_next_key(const struct api_access *access, struct sm_kv_cursor *cursor,
                     struct sm_kv_entry *ret);

/* The topic as the caller may observe it, for X-Consul-Index and blocking: hidden keys do not count, and a hidden
 * service is replaced by one that cannot exist. */
struct sm_topic access_topic(const struct api_access *access, enum sm_topic_kind kind,
                             struct rk_bytes key);
raft_index access_index(const struct api_access *access, const struct sm_root *root,
                        enum sm_topic_kind kind, struct rk_bytes key);

/* Set is_filtered if the rules hide the name, or some name with the prefix. Whether such an item exists must not
 * matter, or callers could guess names from the header. */
void access_note_name(struct api_access *access, enum acl_resource resource, struct rk_bytes name);
void access_note_prefix(struct api_access *access, enum acl_resource resource,
                        struct rk_bytes prefix);

/* Precedes the lookup of an item by `id`; a hidden item is then reported as missing. False: the caller may read
 * nothing of this kind, and the request is refused. */
bool access_may_look_up(struct api_access *access, enum acl_resource resource, struct rk_bytes id);
/* False: the caller may not read every key with the prefix, and the request is refused. */
bool access_may_read_all(struct api_access *access, struct rk_bytes prefix);
/* False: the request is refused; the handler just returns. */
bool access_may_do(struct api_access *access, const struct sm_root *root,
                   const struct sm_command *command);

/* Without a request, for an access that has a guard and a secret: its rights become those at this root. An
 * unknown or expired token is shown nothing. */
void access_follow(struct api_access *access, const struct sm_root *root);

/* --- for streams --- */

/* Authorizes an open stream, whose call has an access, at a later root. Returns NULL, or why it must end. */
const char *access_stream_refusal(struct api_call *call, const struct sm_root *root,
                                  const struct node_view *node);
/* Returns the time until the token has expired, at most `limit_ms`. */
uint64_t access_time_left_ms(const struct api_access *access, uint64_t limit_ms);

/* --- for api.c, of a call that has an access --- */

/* Finds the token and judges by the route. False, here and below: refused. */
bool access_begin(struct api_call *call, const struct node_view *node);
/* The same at a later root; cheap while no token or policy has changed. */
bool access_renew(struct api_call *call, const struct sm_root *root, const struct node_view *node);
/* access_note_name() and access_note_prefix() for all that the route lists. The root is still held. */
void access_note_route(const struct api_call *call);
/* The response becomes the 403, if the request was refused; else it gets the header for is_filtered. */
void access_conclude(const struct api_access *access, struct http_response *response);
/* The caller has a token, and this node cannot know any more whether it is still good. */
static inline bool access_is_out_of_date(const struct api_access *access,
                                         const struct node_view *node)
{
    return access != NULL && access->secret != NULL &&
           node->leader_contact_age_ms > API_STALE_MS_MAX;
}
/* The same, for a ?stale read. A backup is exempt: it is how the data of a cluster without a quorum is saved. */
bool access_is_too_stale(const struct api_call *call, const struct node_view *node);
/* Appends what is equal for callers who have the same rights, at any roots of one lineage. */
void access_append_identity(const struct api_access *access, struct rk_buf *buf);

#endif
