#include "cli/write_key.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <strings.h>

#include "base/clock.h"
#include "base/net/local_proxy.h"

static bool starts_with(const char *text, const char *prefix)
{
    return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

bool write_key_has_route(const char *target)
{
    static const char *const prefixes[] = {"/v1/kv/",
                                           "/v1/txn",
                                           "/v1/session/create",
                                           "/v1/session/destroy/",
                                           "/v1/catalog/",
                                           "/v1/coordinate/",
                                           "/v1/event/",
                                           "/v1/query",
                                           "/v1/agent/service",
                                           "/v1/agent/check",
                                           "/v1/agent/maintenance",
                                           NULL};
    const char *const *prefix = prefixes;

    while (*prefix != NULL && !starts_with(target, *prefix)) {
        prefix++;
    }
    return *prefix != NULL;
}

/* A node ignores the case of field names. */
static bool op_only_reads(json_t *op)
{
    bool reads = json_is_null(op);

    for (void *at = json_object_iter(op); at != NULL; at = json_object_iter_next(op, at)) {
        const char *verb = json_string_value(json_object_iter_value(at));
        if (strcasecmp(json_object_iter_key(at), "Verb") == 0) {
            reads = starts_with(verb, "get") || starts_with(verb, "check-");
            if (!reads) {
                break;
            }
        }
    }
    return reads;
}

bool write_key_is_needless(const char *target, struct rk_bytes body)
{
    if (!starts_with(target, "/v1/txn") || strcspn(target, "?") != strlen("/v1/txn")) {
        return false;
    }
    json_t *ops =
        json_loadb((const char *)body.data, body.size,
                   JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL | JSON_REJECT_DUPLICATES, NULL);
    bool only_reads = json_is_array(ops);

    for (size_t i = 0; only_reads && i < json_array_size(ops); i++) {
        json_t *kinds = json_array_get(ops, i);
        for (void *at = json_object_iter(kinds); at != NULL;
             at = json_object_iter_next(kinds, at)) {
            only_reads &= op_only_reads(json_object_iter_value(at));
        }
    }
    json_decref(ops);
    return only_reads;
}

void write_key_make(char key[static WRITE_KEY_SIZE], uint64_t deadline_ms)
{
    (void)snprintf(key, WRITE_KEY_SIZE, PROXY_KEY_FIRST "%016" PRIx64 " %" PRIu64, rk_random_u64(),
                   deadline_ms);
}

void write_key_repeat(char key[static WRITE_KEY_SIZE])
{
    rk_bytes_copy(key, rk_bytes_of(PROXY_KEY_AGAIN));
}
