/* parameters.h -- every query parameter that there is, and what a request says in its own.
 *
 * A row of API_PARAMETERS is a member of struct api_parameters, the name in a query, and a type. With it
 * a parameter is parsed, checked, and given to the handlers of the routes that declare it; a name that
 * means one thing here and another there has two rows. Of two parameters at fault the answer tells the one
 * that stands first here. tests/unit/api/test_api_openapi.c holds openapi.yaml equal to this.
 *
 * | type | member | legal |
 * |---|---|---|
 * | FLAG | bool | anything, `false` too: it is on because it is there |
 * | SWITCH | bool | a truth value as Go reads it; a bare name is true |
 * | UNSIGNED(least, most) | uint64_t | digits |
 * | INDEX | uint64_t | digits, or nothing: 0 |
 * | DURATION(least, most) | int64_t, nanoseconds | a duration as Go writes it, or nothing: 0 |
 * | TEXT | const char *, NULL without one | anything |
 * | KEY | struct rk_bytes, empty without one | a key as in a path, which is not empty |
 * | ONLY(text) | const char *, NULL without one | nothing, or `text`; with NULL the datacenter's name |
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_PARAMETERS_H
#define RK_API_PARAMETERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum { KV_LIST_LIMIT_MAX = 10000 }; /* the largest ?limit */

/* The flags that most requests have come first: they are found first. */
#define API_PARAMETERS(ROW)                                         \
    ROW(raw, "raw", FLAG)                                           \
    ROW(stale, "stale", FLAG)                                       \
    ROW(recurse, "recurse", FLAG)                                   \
    ROW(keys, "keys", FLAG)                                         \
    ROW(pretty, "pretty", FLAG)                                     \
    ROW(cached, "cached", FLAG)                                     \
    ROW(leader, "leader", FLAG)                                     \
    ROW(exact, "exact", FLAG)                                       \
    ROW(wan, "wan", FLAG)                                           \
    ROW(max_stale_ns, "max_stale", DURATION(0, INT64_MAX))          \
    ROW(consistent, "consistent", FLAG)                             \
    ROW(wait_ns, "wait", DURATION(INT64_MIN, INT64_MAX))            \
    ROW(index, "index", INDEX)                                      \
    ROW(dc, "dc", ONLY(NULL))                                       \
    ROW(ns, "ns", ONLY("default"))                                  \
    ROW(partition, "partition", ONLY("default"))                    \
    ROW(peer, "peer", ONLY("default"))                              \
    ROW(peer_name, "peer", TEXT)                                    \
    ROW(sameness_group, "sameness-group", ONLY("default"))          \
    ROW(acquire, "acquire", TEXT)                                   \
    ROW(release, "release", TEXT)                                   \
    ROW(flags, "flags", UNSIGNED(0, UINT64_MAX))                    \
    ROW(cas, "cas", UNSIGNED(0, UINT64_MAX))                        \
    ROW(members_cas, "cas", UNSIGNED(0, UINT64_MAX))                \
    ROW(revert_cas, "cas", UNSIGNED(0, UINT64_MAX))                 \
    ROW(ttl_ns, "ttl", DURATION(1, SM_KEY_TTL_MS_MAX * 1000000))    \
    ROW(rename, "rename", KEY)                                      \
    ROW(limit, "limit", UNSIGNED(1, KV_LIST_LIMIT_MAX))             \
    ROW(start_after, "start-after", TEXT)                           \
    ROW(separator, "separator", TEXT)                               \
    ROW(seperator, "seperator", TEXT)                               \
    ROW(since, "since", TEXT)                                       \
    ROW(history, "history", FLAG)                                   \
    ROW(at, "at", TEXT)                                             \
    ROW(to, "to", TEXT)                                             \
    ROW(restores, "restores", FLAG)                                 \
    ROW(skip_erased, "skip-erased", FLAG)                           \
    ROW(passing, "passing", SWITCH)                                 \
    ROW(filter, "filter", TEXT)                                     \
    ROW(node_meta, "node-meta", TEXT)                               \
    ROW(tag, "tag", TEXT)                                           \
    ROW(name, "name", TEXT)                                         \
    ROW(service, "service", TEXT)                                   \
    ROW(hash, "hash", TEXT)                                         \
    ROW(connect, "connect", SWITCH)                                 \
    ROW(query_limit, "limit", INDEX)                                \
    ROW(near, "near", TEXT)                                         \
    ROW(id, "id", TEXT)                                             \
    ROW(address, "address", TEXT)                                   \
    ROW(host, "node", TEXT)                                         \
    ROW(enable, "enable", TEXT)                                     \
    ROW(reason, "reason", TEXT)                                     \
    ROW(for_ns, "for", DURATION(1, SM_KEY_TTL_MS_MAX * 1000000))    \
    ROW(note, "note", TEXT)                                         \
    ROW(check_notes, "check-notes", TEXT)                           \
    ROW(loglevel, "loglevel", TEXT)                                 \
    ROW(logjson, "logjson", FLAG)                                   \
    ROW(format, "format", TEXT)                                     \
    ROW(replace_existing_checks, "replace-existing-checks", SWITCH) \
    ROW(policy, "policy", TEXT)                                     \
    ROW(role, "role", TEXT)                                         \
    ROW(service_name, "servicename", TEXT)                          \
    ROW(expanded, "expanded", SWITCH)                               \
    ROW(auth_method, "authmethod", TEXT)                            \
    ROW(insecure_peers, "insecure-peers", SWITCH)                   \
    ROW(keep_id, "keep-id", SWITCH)                                 \
    ROW(keep_tokens, "keep-tokens", SWITCH)                         \
    ROW(dry_run, "dry-run", SWITCH)                                 \
    ROW(token, "token", TEXT)

enum api_parameter {
#define API_ROW(member, name, type) API_PARAMETER_##member,
    API_PARAMETERS(API_ROW)
#undef API_ROW
        API_PARAMETERS_COUNT
};

/* A set of parameters, such as PARAMETER(raw) | PARAMETER(keys). */
__extension__ typedef unsigned __int128 parameter_set __attribute__((aligned(8)));
_Static_assert(API_PARAMETERS_COUNT <= 128, "a set has one bit for each parameter");

/* The lowest member of a set that is not empty. */
static inline enum api_parameter parameter_set_first(parameter_set set)
{
    return (enum api_parameter)((uint64_t)set != 0 ? __builtin_ctzll((uint64_t)set)
                                                   : 64 + __builtin_ctzll((uint64_t)(set >> 64)));
}

#define PARAMETER(member) ((parameter_set)1 << API_PARAMETER_##member)
#define PARAMETERS_LOCAL  (PARAMETER(dc) | PARAMETER(token))
#define PARAMETERS_FRESHNESS                                                            \
    (PARAMETER(stale) | PARAMETER(consistent) | PARAMETER(leader) | PARAMETER(cached) | \
     PARAMETER(max_stale_ns))
#define PARAMETERS_NAMESPACE \
    (PARAMETER(ns) | PARAMETER(partition) | PARAMETER(peer) | PARAMETER(sameness_group))
/* What every read of the state takes, and, as clients send the same with them, most writes. */
#define PARAMETERS_READ                                                                   \
    (PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETERS_NAMESPACE | PARAMETER(pretty) | \
     PARAMETER(index) | PARAMETER(wait_ns))
/* Lists of the catalog may be asked for any peer. */
#define PARAMETERS_CATALOG ((PARAMETERS_READ & ~PARAMETER(peer)) | PARAMETER(peer_name))

#define API_MEMBER_FLAG                  bool
#define API_MEMBER_SWITCH                bool
#define API_MEMBER_UNSIGNED(least, most) uint64_t
#define API_MEMBER_INDEX                 uint64_t
#define API_MEMBER_DURATION(least, most) int64_t
#define API_MEMBER_TEXT                  const char *
#define API_MEMBER_KEY                   struct rk_bytes
#define API_MEMBER_ONLY(text)            const char *

/* What the request does not have, or its route does not declare, is false, 0 or NULL. */
struct api_parameters {
    parameter_set given;  /* the set of those that the request has */
    parameter_set faults; /* of these, the set of those that are malformed or exclude each other */
#define API_ROW(member, name, type) API_MEMBER_##type member;
    API_PARAMETERS(API_ROW)
#undef API_ROW
};

struct api_call;
struct http_response;

/* Fills call->parameters from what the query has of those that the route declares. Of a repeated one the
 * first value counts. */
void parameters_take(struct api_call *call);

/* False: one of the set `which` is at fault, and the response says so. */
bool parameters_check(const struct api_call *call, parameter_set which,
                      struct http_response *response);

/* The parameter of `declared` that has this name, or API_PARAMETERS_COUNT. */
enum api_parameter parameter_find(parameter_set declared, const char *name);

/* Whether the parameter is a FLAG and `value` looks like an attempt to turn it off. */
bool parameter_is_false_flag(enum api_parameter parameter, const char *value);

/* As it stands in a query. */
const char *parameter_name(enum api_parameter parameter);

/* "between [1=10000]", "between [1ms=1h0m0s]", "a key ...": of an UNSIGNED, a DURATION, a KEY. */
void parameter_append_legal(enum api_parameter parameter, struct rk_buf *buf);

#endif
