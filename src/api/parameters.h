/* parameters.h -- the table of all query parameters, and their parsed values.
 *
 * Each row of API_PARAMETERS has a field of struct api_parameters, a query name and a type. It controls
 * parsing and validation for the routes that declare the parameter. A name whose meaning depends on the
 * route has several rows. If several parameters are invalid, the first in the table is reported.
 * tests/unit/api/test_api_openapi.c verifies that openapi.yaml matches the table.
 *
 *  | type | field | valid values |
 *  |---|---|---|
 *  | FLAG | bool | anything; a word such as `false` or `0` counts as absent |
 *  | SWITCH | bool | a Go boolean; a bare name is true |
 *  | UNSIGNED(least, most) | uint64_t | digits |
 *  | INDEX | uint64_t | digits, or empty for 0 |
 *  | DURATION(least, most) | int64_t, nanoseconds | a Go duration, or empty for 0 |
 *  | TEXT | const char *, NULL if absent | anything |
 *  | KEY | struct rk_bytes, empty if absent | a non-empty key, as in a path |
 *  | ONLY(text) | const char *, NULL if absent | empty or `text`; NULL stands for the datacenter's name |
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_PARAMETERS_H
#define RK_API_PARAMETERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/net/blocking_wait.h"

enum { KV_LIST_LIMIT_MAX = 10000 }; /* the largest ?limit */

/* The most common flags come first, because the table is searched in order. */
#define API_PARAMETERS(ROW)                                                      \
    ROW(raw, "raw", FLAG)                                                        \
    ROW(stale, "stale", FLAG)                                                    \
    ROW(recurse, "recurse", FLAG)                                                \
    ROW(keys, "keys", FLAG)                                                      \
    ROW(pretty, "pretty", FLAG)                                                  \
    ROW(cached, "cached", FLAG)                                                  \
    ROW(leader, "leader", FLAG)                                                  \
    ROW(exact, "exact", FLAG)                                                    \
    ROW(wan, "wan", FLAG)                                                        \
    ROW(max_stale_ns, "max_stale", DURATION(0, INT64_MAX))                       \
    ROW(consistent, "consistent", FLAG)                                          \
    ROW(wait_ns, "wait", DURATION(INT64_MIN, INT64_MAX))                         \
    ROW(index, "index", INDEX)                                                   \
    ROW(dc, "dc", ONLY(NULL))                                                    \
    ROW(ns, "ns", ONLY("default"))                                               \
    ROW(partition, "partition", ONLY("default"))                                 \
    ROW(peer, "peer", ONLY("default"))                                           \
    ROW(peer_name, "peer", TEXT)                                                 \
    ROW(sameness_group, "sameness-group", ONLY("default"))                       \
    ROW(acquire, "acquire", TEXT)                                                \
    ROW(release, "release", TEXT)                                                \
    ROW(queue_ns, "queue", DURATION(1, BLOCKING_QUEUE_MAX_MS *INT64_C(1000000))) \
    ROW(unheld, "unheld", FLAG)                                                  \
    ROW(prefix, "prefix", TEXT)                                                  \
    ROW(flags, "flags", UNSIGNED(0, UINT64_MAX))                                 \
    ROW(cas, "cas", UNSIGNED(0, UINT64_MAX))                                     \
    ROW(members_cas, "cas", UNSIGNED(0, UINT64_MAX))                             \
    ROW(revert_cas, "cas", UNSIGNED(0, UINT64_MAX))                              \
    ROW(ttl_ns, "ttl", DURATION(1, SM_KEY_TTL_MS_MAX * 1000000))                 \
    ROW(rename, "rename", KEY)                                                   \
    ROW(limit, "limit", UNSIGNED(1, KV_LIST_LIMIT_MAX))                          \
    ROW(log_limit, "limit", UNSIGNED(1, 1000))                                   \
    ROW(folders_limit, "limit", UNSIGNED(1, KV_LIST_LIMIT_MAX))                  \
    ROW(start_after, "start-after", TEXT)                                        \
    ROW(cursor, "cursor", TEXT)                                                  \
    ROW(object, "object", FLAG)                                                  \
    ROW(separator, "separator", TEXT)                                            \
    ROW(seperator, "seperator", TEXT)                                            \
    ROW(since, "since", TEXT)                                                    \
    ROW(until, "until", TEXT)                                                    \
    ROW(kind, "kind", TEXT)                                                      \
    ROW(author, "author", TEXT)                                                  \
    ROW(document, "document", UNSIGNED(1, UINT32_MAX))                           \
    ROW(pointer, "pointer", TEXT)                                                \
    ROW(history, "history", FLAG)                                                \
    ROW(at, "at", TEXT)                                                          \
    ROW(to, "to", TEXT)                                                          \
    ROW(restores, "restores", FLAG)                                              \
    ROW(warnings, "warnings", FLAG)                                              \
    ROW(skip_erased, "skip-erased", FLAG)                                        \
    ROW(passing, "passing", SWITCH)                                              \
    ROW(filter, "filter", TEXT)                                                  \
    ROW(node_meta, "node-meta", TEXT)                                            \
    ROW(tag, "tag", TEXT)                                                        \
    ROW(name, "name", TEXT)                                                      \
    ROW(service, "service", TEXT)                                                \
    ROW(hash, "hash", TEXT)                                                      \
    ROW(connect, "connect", SWITCH)                                              \
    ROW(query_limit, "limit", INDEX)                                             \
    ROW(near, "near", TEXT)                                                      \
    ROW(id, "id", TEXT)                                                          \
    ROW(address, "address", TEXT)                                                \
    ROW(host, "node", TEXT)                                                      \
    ROW(enable, "enable", TEXT)                                                  \
    ROW(reason, "reason", TEXT)                                                  \
    ROW(for_ns, "for", DURATION(1, SM_KEY_TTL_MS_MAX * 1000000))                 \
    ROW(note, "note", TEXT)                                                      \
    ROW(check_notes, "check-notes", TEXT)                                        \
    ROW(loglevel, "loglevel", TEXT)                                              \
    ROW(logjson, "logjson", FLAG)                                                \
    ROW(env_separator, "env-separator", TEXT)                                    \
    ROW(variables, "variables", FLAG)                                            \
    ROW(format, "format", TEXT)                                                  \
    ROW(replace_existing_checks, "replace-existing-checks", SWITCH)              \
    ROW(policy, "policy", TEXT)                                                  \
    ROW(role, "role", TEXT)                                                      \
    ROW(service_name, "servicename", TEXT)                                       \
    ROW(expanded, "expanded", SWITCH)                                            \
    ROW(auth_method, "authmethod", TEXT)                                         \
    ROW(insecure_peers, "insecure-peers", SWITCH)                                \
    ROW(keep, "keep", SWITCH)                                                    \
    ROW(keep_id, "keep-id", SWITCH)                                              \
    ROW(keep_tokens, "keep-tokens", SWITCH)                                      \
    ROW(keep_services, "keep-services", SWITCH)                                  \
    ROW(undo, "undo", SWITCH)                                                    \
    ROW(dry_run, "dry-run", SWITCH)                                              \
    ROW(version, "version", TEXT)                                                \
    ROW(instance, "instance", TEXT)                                              \
    ROW(explain, "explain", FLAG)                                                \
    ROW(parts, "parts", TEXT)                                                    \
    ROW(partial, "partial", FLAG)                                                \
    ROW(used_key, "key", TEXT)                                                   \
    ROW(all, "all", SWITCH)                                                      \
    ROW(strict, "strict", SWITCH)                                                \
    ROW(expose_secrets, "expose-secrets", SWITCH)                                \
    ROW(now, "now", SWITCH)                                                      \
    ROW(secrets, "secrets", TEXT)                                                \
    ROW(expect, "expect", TEXT)                                                  \
    ROW(app_cas, "cas", UNSIGNED(0, UINT64_MAX))                                 \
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
/* Accepted by every read, and by most writes, because clients send the same parameters with both. */
#define PARAMETERS_READ                                                                   \
    (PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETERS_NAMESPACE | PARAMETER(pretty) | \
     PARAMETER(index) | PARAMETER(wait_ns))
#define PARAMETERS_UNBLOCKED_READ (PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETER(pretty))
/* Catalog listings accept any value for ?peer. */
#define PARAMETERS_CATALOG ((PARAMETERS_READ & ~PARAMETER(peer)) | PARAMETER(peer_name))

#define API_MEMBER_FLAG                  bool
#define API_MEMBER_SWITCH                bool
#define API_MEMBER_UNSIGNED(least, most) uint64_t
#define API_MEMBER_INDEX                 uint64_t
#define API_MEMBER_DURATION(least, most) int64_t
#define API_MEMBER_TEXT                  const char *
#define API_MEMBER_KEY                   struct rk_bytes
#define API_MEMBER_ONLY(text)            const char *

/* A parameter that is absent, or that the route does not declare, is false, 0 or NULL. */
struct api_parameters {
    parameter_set given;  /* the parameters present in the request */
    parameter_set faults; /* the subset that is malformed or conflicting */
#define API_ROW(member, name, type) API_MEMBER_##type member;
    API_PARAMETERS(API_ROW)
#undef API_ROW
};

struct api_call;
struct http_response;

/* Parses the parameters that the route declares into call->parameters. A repeated one keeps its first
 * value. */
void parameters_take(struct api_call *call);

/* Returns false, with an error response, if a parameter in `which` is invalid. */
bool parameters_check(const struct api_call *call, parameter_set which,
                      struct http_response *response);

/* The parameter of `declared` that has this name, or API_PARAMETERS_COUNT. */
enum api_parameter parameter_find(parameter_set declared, const char *name);

/* Whether the parameter is a FLAG and `value` looks like an attempt to turn it off. */
bool parameter_is_false_flag(enum api_parameter parameter, const char *value);

/* Whether `name` is a FLAG or SWITCH of any route, and `value` turns it off. */
bool parameter_is_turned_off(const char *name, const char *value);

/* Returns the name used in query strings. */
const char *parameter_name(enum api_parameter parameter);

/* Describes the valid values of an UNSIGNED, DURATION or KEY parameter, such as "between 1 and 10000". */
void parameter_append_legal(enum api_parameter parameter, struct rk_buf *buf);

#endif
