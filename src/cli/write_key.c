#include "cli/write_key.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/net/local_proxy.h"
#include "base/text/json_read.h"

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

/* A node ignores the case of field names. If it finds several verbs, any of them may count. */
static bool op_only_reads(const struct rk_json_value *op)
{
    enum { VERB_SIZE_MAX = 64 };
    struct rk_json_value value;
    struct rk_json_walk walk;
    struct rk_bytes name;
    struct rk_buf verb;
    bool reads = false;

    if (op->kind != RK_JSON_OBJECT) {
        return op->kind == RK_JSON_NULL;
    }
    rk_buf_init(&verb, VERB_SIZE_MAX);
    for (rk_json_walk_begin(&walk, op); rk_json_walk_member(&walk, &name, &value);) {
        if (rk_json_name_is(name, "Verb")) {
            rk_buf_reset(&verb);
            reads = rk_json_read_text(&value, &verb) == RK_OK &&
                    (rk_bytes_has_prefix(rk_buf_bytes(&verb), rk_bytes_of("get")) ||
                     rk_bytes_has_prefix(rk_buf_bytes(&verb), rk_bytes_of("check-")));
            if (!reads) {
                break;
            }
        }
    }
    rk_buf_done(&verb);
    return reads;
}

bool write_key_is_needless(const char *target, struct rk_bytes body)
{
    struct rk_json_value value;
    struct rk_json_fault fault;
    struct rk_json_walk ops;
    struct rk_json_walk kinds;
    struct rk_bytes name;
    bool only_reads = true;

    if (!starts_with(target, "/v1/txn") || strcspn(target, "?") != strlen("/v1/txn") ||
        rk_json_read(body, &value, &fault) != RK_OK || value.kind != RK_JSON_ARRAY) {
        return false;
    }
    for (rk_json_walk_begin(&ops, &value); only_reads && rk_json_walk_element(&ops, &value);) {
        if (value.kind != RK_JSON_OBJECT) {
            continue;
        }
        rk_json_walk_begin(&kinds, &value);
        while (only_reads && rk_json_walk_member(&kinds, &name, &value)) {
            only_reads = op_only_reads(&value);
        }
    }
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
