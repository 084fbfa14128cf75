#include "cli/proxy/lookups.h"

#include <gnutls/gnutls.h>
#include <string.h>

#include "base/clock.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/reply.h"

enum {
    OUTAGE_MS_MIN = 5000,
    RECOVERY_MS = 30000,
    CACHE_SIZE_MAX = 32 << 20,
    ENTRY_SIZE_MIN = CACHE_SIZE_MAX / 4096, /* limits the length of the list */
};

struct proxy_lookup {
    TAILQ_ENTRY(proxy_lookup) link;
    struct proxy_answer *answer;
    char *token;
    bool has_default_token;
    uint64_t stored_ms;     /* on a clock that runs while the machine sleeps */
    uint64_t stored_age_ms; /* the age that the answer already had */
    size_t size;
    uint32_t key_size;
    uint8_t key[];
};

static void entry_remove(struct proxy_lookups *lookups, struct proxy_lookup *entry)
{
    TAILQ_REMOVE(&lookups->entries, entry, link);
    lookups->size -= entry->size;
    proxy_answer_release(entry->answer);
    rk_heap_free(entry->token);
    rk_heap_free(entry);
}

static void shrink(struct proxy_lookups *lookups, size_t size)
{
    struct proxy_lookup *entry = TAILQ_LAST(&lookups->entries, proxy_lookup_list);

    while (lookups->size > size) {
        struct proxy_lookup *previous = TAILQ_PREV(entry, proxy_lookup_list, link);
        entry_remove(lookups, entry);
        entry = previous;
    }
}

void proxy_lookups_init(struct proxy_lookups *lookups)
{
    *lookups = (struct proxy_lookups){.ready_ms = rk_boottime_ms()};
    TAILQ_INIT(&lookups->entries);
}

void proxy_lookups_done(struct proxy_lookups *lookups)
{
    shrink(lookups, 0);
}

/* A new default token has the same users as the old one, so it inherits the answers. The comparison takes the same time
 * wherever the tokens differ. */
static bool belongs_to(const struct proxy_lookup *entry, const struct proxy_request *request)
{
    const size_t size = strlen(request->token);

    return (entry->has_default_token && request->has_default_token) ||
           (strlen(entry->token) == size && gnutls_memcmp(entry->token, request->token, size) == 0);
}

static struct proxy_lookup *entry_find(struct proxy_lookups *lookups,
                                       const struct proxy_request *request)
{
    const struct rk_bytes key = rk_buf_bytes(&request->key);
    struct proxy_lookup *entry = request->is_lookup ? TAILQ_FIRST(&lookups->entries) : NULL;

    while (entry != NULL && !(rk_bytes_equal((struct rk_bytes){entry->key, entry->key_size}, key) &&
                              belongs_to(entry, request))) {
        entry = TAILQ_NEXT(entry, link);
    }
    return entry;
}

static uint64_t age_ms(const struct proxy_lookup *entry)
{
    return entry->stored_age_ms + (rk_boottime_ms() - entry->stored_ms);
}

static uint64_t answer_age_ms(const struct proxy_answer *answer)
{
    return rk_max_u64(proxy_answer_number(answer, "Age") * 1000,
                      proxy_answer_number(answer, "X-Consul-Lastcontact"));
}

static void entry_add(struct proxy_lookups *lookups, const struct proxy_request *request,
                      struct proxy_answer *answer)
{
    const struct rk_bytes key = rk_buf_bytes(&request->key);
    struct proxy_lookup *entry = rk_heap_alloc(sizeof(*entry) + key.size);

    *entry = (struct proxy_lookup){
        .answer = proxy_answer_retain(answer),
        .token = rk_heap_text(request->token),
        .has_default_token = request->has_default_token,
        .stored_ms = rk_boottime_ms(),
        .stored_age_ms = answer_age_ms(answer),
        .size = rk_max_u64(ENTRY_SIZE_MIN, key.size + strlen(request->token) +
                                               answer->head.capacity + answer->body.capacity),
        .key_size = key.size,
    };
    rk_bytes_copy(entry->key, key);
    TAILQ_INSERT_HEAD(&lookups->entries, entry, link);
    lookups->size += entry->size;
}

static void token_forget(struct proxy_lookups *lookups, const struct proxy_request *request)
{
    struct proxy_lookup *next = NULL;

    for (struct proxy_lookup *entry = TAILQ_FIRST(&lookups->entries); entry != NULL; entry = next) {
        next = TAILQ_NEXT(entry, link);
        if (belongs_to(entry, request)) {
            entry_remove(lookups, entry);
        }
    }
}

void proxy_lookups_note_ready(struct proxy_lookups *lookups)
{
    const uint64_t now_ms = rk_boottime_ms();

    lookups->recovered_ms =
        now_ms >= lookups->ready_ms + OUTAGE_MS_MIN ? now_ms : lookups->recovered_ms;
    lookups->ready_ms = now_ms;
}

/* An answer can arrive before the probe that ends the outage. */
static uint64_t recovered_ms(const struct proxy_lookups *lookups)
{
    const uint64_t now_ms = rk_boottime_ms();

    return now_ms >= lookups->ready_ms + OUTAGE_MS_MIN ? now_ms : lookups->recovered_ms;
}

bool proxy_lookups_are_recovering(const struct proxy_lookups *lookups)
{
    return recovered_ms(lookups) != 0 && rk_boottime_ms() < recovered_ms(lookups) + RECOVERY_MS;
}

/* Whether the answer lists no instance, or only ones with a failed check. Some clients filter those out themselves. */
static bool offers_nothing(const struct proxy_answer *answer)
{
    json_t *body = proxy_answer_json(answer);
    const json_t *instances = json_is_object(body) ? json_object_get(body, "Nodes") : body;
    bool has_failed = instances != NULL;

    for (size_t i = 0; has_failed && i < json_array_size(instances); i++) {
        const json_t *checks = json_object_get(json_array_get(instances, i), "Checks");
        has_failed = false;
        for (size_t j = 0; j < json_array_size(checks); j++) {
            const json_t *check = json_array_get(checks, j);
            has_failed |= strcmp(reply_text(check, "Status"), "critical") == 0 &&
                          strcmp(reply_text(check, "Type"), "maintenance") != 0;
        }
    }
    json_decref(body);
    return has_failed;
}

static bool is_premature(struct proxy_lookups *lookups, const struct proxy_lookup *old,
                         const struct proxy_request *request, const struct proxy_answer *answer)
{
    const uint64_t restored = proxy_answer_number(answer, PROXY_RESTORED_HEADER);

    if (request->machine == NULL) {
        return false;
    }
    if (restored > lookups->restored_index &&
        restored > proxy_answer_number(old->answer, PROXY_RESTORED_HEADER)) {
        lookups->restored_index = restored;
        lookups->recovered_ms = rk_boottime_ms();
    }
    return proxy_lookups_are_recovering(lookups) && old->stored_ms < recovered_ms(lookups) &&
           age_ms(old) < request->age_max_ms &&
           (request->is_prepared_query || strstr(request->target, "/service/") != NULL) &&
           offers_nothing(answer) && !offers_nothing(old->answer);
}

bool proxy_lookups_update(struct proxy_lookups *lookups, const struct proxy_request *request,
                          struct proxy_answer *answer)
{
    /* A missing right for a key says nothing about services, but an unknown token has lost all its rights. A prepared query
     * can have a token of its own. */
    if (proxy_answer_code(answer) == ERROR_TOKEN_NOT_FOUND && !request->is_prepared_query) {
        token_forget(lookups, request);
        return true;
    }
    struct proxy_lookup *old = entry_find(lookups, request);
    const bool is_good = request->is_lookup && answer->status == HTTP_STATUS_OK;
    /* The index alone does not decide, because a cluster that was recovered can report lower ones. */
    if (is_good && old != NULL && answer_age_ms(answer) > age_ms(old) &&
        proxy_answer_number(answer, "X-Consul-Index") < proxy_lookup_index(old)) {
        return false;
    }
    if (is_good && old != NULL && is_premature(lookups, old, request, answer)) {
        return false;
    }
    if (is_good) {
        entry_add(lookups, request, answer);
    }
    if (old != NULL && (is_good || answer->status == HTTP_STATUS_FORBIDDEN ||
                        answer->status == HTTP_STATUS_NOT_FOUND)) {
        entry_remove(lookups, old);
    }
    shrink(lookups, CACHE_SIZE_MAX);
    return true;
}

const struct proxy_lookup *proxy_lookups_find(struct proxy_lookups *lookups,
                                              const struct proxy_request *request)
{
    struct proxy_lookup *entry = entry_find(lookups, request);

    if (entry == NULL || age_ms(entry) >= request->age_max_ms) {
        return NULL;
    }
    TAILQ_REMOVE(&lookups->entries, entry, link);
    TAILQ_INSERT_HEAD(&lookups->entries, entry, link);
    return entry;
}

uint64_t proxy_lookup_index(const struct proxy_lookup *lookup)
{
    return proxy_answer_number(lookup->answer, "X-Consul-Index");
}

void proxy_lookup_render(const struct proxy_lookup *lookup, struct http_response *response)
{
    http_response_header_static(response, "X-Cache", "HIT");
    http_response_header_u64(response, "Age", age_ms(lookup) / 1000);
    http_response_header_u64(response, "X-Consul-Lastcontact", age_ms(lookup));
    http_response_header_static(response, "X-Consul-Knownleader", "false");
    http_response_header_static(response, "X-Consul-Effective-Consistency", "stale");
    proxy_answer_render(lookup->answer, response);
}
