/* access.h -- identifies the caller and authorizes requests. With acl = off, the access is NULL, which
 * allows everything.
 *
 * A request is authorized against the state root at which it begins, and a read again at the root that
 * serves it.
 *
 * Thread: the HTTP loop that owns the request. Each loop has its own api_guard. */
#ifndef RK_API_ACCESS_H
#define RK_API_ACCESS_H

#include "acl/rights.h"
#include "api/api.h"
#include "api/login_subject.h"
#include "statemachine/command.h"

enum {
    API_KNOWN_TOKENS_COUNT = 256,
    API_STALE_MS_MAX = 30000, /* tokens are distrusted after this long without leader contact */
};

/* A token's permissions. They are valid at every root with the same lineage and acl_index. */
struct api_token {
    uint64_t lineage;
    raft_index acl_index;
    bool exists;
    bool is_of_login;
    struct rk_bytes description; /* borrowed, like the rules */
    struct acl_rights rights;    /* must be last: its unused tail is not copied */
};

struct jwks_cache; /* auth/jwks_cache.h */
struct jwks_fetches;

/* Per-thread authorization state. Set the first three fields and zero the rest. */
struct api_guard {
    void (*sha256)(struct rk_bytes bytes, uint8_t digest[ACL_DIGEST_SIZE]);
    bool allows_by_default;
    struct jwks_cache *jwks; /* borrowed; needed only for logins */
    struct api_known_token { /* a cache that avoids a hash and a lookup per request */
        char secret[RK_UUID_TEXT_SIZE];
        struct api_token token;
    } known[API_KNOWN_TOKENS_COUNT];
};

struct api_access {
    /* Set by the server before api_begin_as(). */
    struct api_guard *guard;
    const struct sm_root *root;         /* held until api_begin_as() returns */
    const struct jwks_fetches *fetches; /* NULL unless a login was restarted after a fetch */

    const char *secret;         /* borrowed from the request; NULL if anonymous */
    bool is_filtered;           /* the rules may hide a part of what was requested */
    struct rk_buf why;          /* the reason for a denial; if set, overrides the response */
    enum error_code code;       /* of the denial */
    void *prepared;             /* owned; the handler's data for its response, or NULL */
    struct rk_bytes node_alias; /* borrowed; see access_set_node_alias() */
    /* The document (auth/source.h) that a login needs, or empty. If it is set, `wants_refresh` makes the server fetch it. */
    struct rk_buf jwks_source;
    /* The subject of the JWT that the caller logs in with, or obtained its token with. Otherwise empty. */
    char subject[LOGIN_SUBJECT_SIZE];
    struct api_token token;
};

/* --- for handlers --- */

/* Return false if the caller may not read the item, which must then be omitted. */
bool access_shows(const struct api_access *access, enum acl_resource resource,
                  struct rk_bytes name);
bool access_shows_service(const struct api_access *access, const struct registry_item *instance);
/* A check is visible if its service is, or, for a node check, if its node is. */
bool access_shows_check(const struct api_access *access, const struct sm_root *root,
                        const struct registry_item *check);
/* Whether the parts of a check's definition that can hold a password are masked, because the caller may not write the check. */
bool access_masks_check(const struct api_access *access, const struct registry_root *root,
                        const struct registry_item *check);
/* Returns true if some key with the prefix could be visible to the caller. */
bool access_shows_below(const struct api_access *access, struct rk_bytes prefix);
/* Like sm_kv_cursor_next(), but skips keys that the caller may not read. For many keys, keep an acl_key_walk and call
 * sm_authorize_next_key(), which need not search every policy for each key. */
bool access_next_key(const struct api_access *access, struct sm_kv_cursor *cursor,
                     struct sm_kv_entry *ret);

/* Returns the topic for X-Consul-Index and blocking, restricted to what the caller may read. Changes to
 * hidden keys are ignored, and a hidden service is treated as nonexistent. */
struct sm_topic access_topic(const struct api_access *access, enum sm_topic_kind kind,
                             struct rk_bytes key);
raft_index access_index(const struct api_access *access, const struct sm_root *root,
                        enum sm_topic_kind kind, struct rk_bytes key);

/* Set is_filtered if the rules hide the name, or some name with the prefix. Whether such an item exists must not
 * matter, or callers could guess names from the header. */
void access_note_name(struct api_access *access, enum acl_resource resource, struct rk_bytes name);
void access_note_prefix(struct api_access *access, enum acl_resource resource,
                        struct rk_bytes prefix);

/* Call before looking up an item by `id`, and report a hidden item as missing. Denies the request and
 * returns false if the caller may not read any item of this resource type. */
bool access_may_look_up(struct api_access *access, enum acl_resource resource, struct rk_bytes id);
/* Denies the request of `access` and returns false if `reader` could see no instance of the service, whether or not there is one.
 * An empty list would look like an outage. */
bool access_may_find_service(struct api_access *access, const struct api_access *reader,
                             const struct sm_root *root, struct rk_bytes name);
/* Denies the request and returns false unless the caller may read every key with the prefix. */
bool access_may_read_all(struct api_access *access, struct rk_bytes prefix);
/* Call if the request may have named its node by an address. A denial then shows `alias` in place of a name that the
 * caller may not read. */
static inline void access_set_node_alias(struct api_access *access, struct rk_bytes alias)
{
    if (access != NULL) {
        access->node_alias = alias;
    }
}
/* Authorizes a command. On false the request has been denied, and the handler only has to return. */
bool access_may_do(struct api_access *access, const struct sm_root *root,
                   const struct sm_command *command);

/* Reloads the permissions from `root`, for an access that has a guard and a secret but no request. An
 * unknown or expired token can read nothing. */
void access_follow(struct api_access *access, const struct sm_root *root);

/* --- for streams --- */

/* Authorizes an open stream, whose call has an access, at a later root. Returns NULL, or why it must end. */
const char *access_stream_refusal(struct api_call *call, const struct sm_root *root,
                                  const struct node_view *node);
/* Returns the time until the token has expired, at most `limit_ms`. */
uint64_t access_time_left_ms(const struct api_access *access, uint64_t limit_ms);

/* --- for api.c; call->access must not be NULL --- */

/* Looks up the token and checks the permissions that the route requires. Returns false if denied. */
bool access_begin(struct api_call *call, const struct node_view *node);
/* Repeats access_begin() at a later root. This is cheap unless a token or policy has changed. */
bool access_renew(struct api_call *call, const struct sm_root *root, const struct node_view *node);
/* Sets is_filtered if the rules may hide items that the route lists. The root must still be held. */
void access_note_route(const struct api_call *call);
/* Replaces the response with a 403 if the request was denied. Otherwise adds the header for is_filtered. */
void access_conclude(const struct api_access *access, struct http_response *response);
/* Returns true if the caller has a token and this node's data is too old to trust it. */
static inline bool access_is_out_of_date(const struct api_access *access,
                                         const struct node_view *node)
{
    return access != NULL && access->secret != NULL && node->data_age_ms > API_STALE_MS_MAX;
}
/* The same, for a ?stale read. A backup is exempt: it is how the data of a cluster without a quorum is saved.
 * So is the catalog, because services must keep finding each other. */
bool access_is_too_stale(const struct api_call *call, const struct node_view *node);
/* Appends the caller's permissions to a response cache key, which is valid within one state lineage. */
void access_append_identity(const struct api_access *access, struct rk_buf *buf);

#endif
