#include "cli/proxy/lookups.h"

#include <gnutls/crypto.h>
#include <string.h>

#include "base/assert.h"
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
    DNS_QUERIES_MAX = 1024,                 /* because a template answers any number of names */
};

static void entry_remove(struct proxy_lookups *lookups, struct proxy_lookup *entry)
{
    TAILQ_REMOVE(&lookups->entries, entry, link);
    lookups->size -= entry->size;
    proxy_answer_release(entry->answer);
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

static struct proxy_lookup_id id_of(const struct proxy_request *request)
{
    struct proxy_lookup_id id = {.has_default_token = request->has_default_token,
                                 .is_dns_query = strstr(request->target, PROXY_DNS_PATH "query/") ==
                                                 request->target};
    const bool is_hashed =
        gnutls_hash_fast(GNUTLS_DIG_SHA256, request->token, strlen(request->token), id.token) ==
            0 &&
        gnutls_hash_fast(GNUTLS_DIG_SHA256, request->key.data, request->key.size, id.key) == 0;

    RK_ASSERT(is_hashed);
    return id;
}

/* A new default token has the same users as the old one, so it inherits the answers. */
static bool has_token(const struct proxy_lookup *entry, const struct proxy_lookup_id *id)
{
    return (entry->id.has_default_token && id->has_default_token) ||
           memcmp(entry->id.token, id->token, sizeof(id->token)) == 0;
}

static struct proxy_lookup *entry_find(struct proxy_lookups *lookups,
                                       const struct proxy_lookup_id *id)
{
    struct proxy_lookup *entry = TAILQ_FIRST(&lookups->entries);

    while (entry != NULL &&
           !(memcmp(entry->id.key, id->key, sizeof(id->key)) == 0 && has_token(entry, id))) {
        entry = TAILQ_NEXT(entry, link);
    }
    return entry;
}

uint64_t proxy_lookup_age_ms(const struct proxy_lookup *lookup)
{
    return lookup->stored_age_ms + (rk_boottime_ms() - lookup->stored_ms);
}

static bool is_young_enough(const struct proxy_lookup *entry, const struct proxy_request *request)
{
    return proxy_lookup_age_ms(entry) <
           rk_min_u64(request->age_max_ms, entry->is_saved ? PROXY_SAVED_AGE_MS_MAX : UINT64_MAX);
}

static uint64_t answer_age_ms(const struct proxy_answer *answer)
{
    return rk_max_u64(proxy_answer_number(answer, "Age") * 1000,
                      proxy_answer_number(answer, "X-Consul-Lastcontact"));
}

/* The caller links it. */
static struct proxy_lookup *entry_new(struct proxy_lookups *lookups,
                                      const struct proxy_lookup_id *id, struct proxy_answer *answer,
                                      uint64_t age_ms)
{
    struct proxy_lookup *entry = rk_heap_alloc(sizeof(*entry));

    *entry = (struct proxy_lookup){
        .answer = proxy_answer_retain(answer),
        .id = *id,
        .stored_ms = rk_boottime_ms(),
        .stored_age_ms = age_ms,
        .size = rk_max_u64(ENTRY_SIZE_MIN, answer->head.capacity + answer->body.capacity),
    };
    lookups->size += entry->size;
    return entry;
}

void proxy_lookups_add_saved(struct proxy_lookups *lookups, const struct proxy_lookup_id *id,
                             struct proxy_answer *answer, uint64_t age_ms)
{
    struct proxy_lookup *entry = entry_new(lookups, id, answer, age_ms);

    entry->is_saved = true;
    TAILQ_INSERT_TAIL(&lookups->entries, entry, link);
    shrink(lookups, CACHE_SIZE_MAX);
}

static void token_forget(struct proxy_lookups *lookups, const struct proxy_lookup_id *id)
{
    struct proxy_lookup *next = NULL;

    for (struct proxy_lookup *entry = TAILQ_FIRST(&lookups->entries); entry != NULL; entry = next) {
        next = TAILQ_NEXT(entry, link);
        if (has_token(entry, id)) {
            entry_remove(lookups, entry);
            lookups->is_changed = true;
        }
    }
}

void proxy_lookups_leave_cluster(struct proxy_lookups *lookups)
{
    struct proxy_lookup *next = NULL;

    for (struct proxy_lookup *entry = TAILQ_FIRST(&lookups->entries); entry != NULL; entry = next) {
        next = TAILQ_NEXT(entry, link);
        entry->is_former = true;
        if (entry->is_saved) {
            entry_remove(lookups, entry);
        }
    }
    lookups->is_changed = true;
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
           is_young_enough(old, request) &&
           (request->is_prepared_query || request->is_dns ||
            strstr(request->target, "/service/") != NULL) &&
           offers_nothing(answer) && !offers_nothing(old->answer);
}

static void store(struct proxy_lookups *lookups, const struct proxy_lookup_id *id,
                  struct proxy_answer *answer, uint64_t age_ms)
{
    struct proxy_lookup *entry = entry_new(lookups, id, answer, age_ms);

    TAILQ_INSERT_HEAD(&lookups->entries, entry, link);
    lookups->is_confirmed = true;
}

static void dns_queries_limit(struct proxy_lookups *lookups)
{
    struct proxy_lookup *entry = TAILQ_FIRST(&lookups->entries);

    for (uint32_t count = 0; entry != NULL; entry = TAILQ_NEXT(entry, link)) {
        count += entry->id.is_dns_query;
        if (count > DNS_QUERIES_MAX) {
            entry_remove(lookups, entry);
            return;
        }
    }
}

/* Whether a member says that the stored answer is still right. */
static bool confirms(const struct proxy_answer *answer, const struct proxy_request *request,
                     const struct proxy_lookup *old)
{
    const char *version = http_request_header(request->http, PROXY_VERSION_HEADER);

    return answer->status == HTTP_STATUS_NO_CONTENT && version != NULL &&
           strcmp(version, proxy_answer_header(old->answer, PROXY_VERSION_HEADER)) == 0;
}

static bool lookup_update(struct proxy_lookups *lookups, const struct proxy_request *request,
                          struct proxy_answer *answer)
{
    const struct proxy_lookup_id id = id_of(request);
    struct proxy_lookup *old = entry_find(lookups, &id);
    const bool is_good = answer->status == HTTP_STATUS_OK;
    const uint64_t age_ms = answer_age_ms(answer);

    /* The index alone does not decide, because a cluster that was recovered can report lower ones. */
    if (is_good && old != NULL &&
        ((age_ms > proxy_lookup_age_ms(old) &&
          proxy_answer_number(answer, "X-Consul-Index") < proxy_lookup_index(old)) ||
         is_premature(lookups, old, request, answer))) {
        return false;
    }
    /* DNS names that do not exist are not stored, because queries for random ones would displace all other answers. */
    if (is_good && !(request->is_dns && offers_nothing(answer))) {
        lookups->is_changed |=
            old == NULL || old->is_former ||
            !rk_bytes_equal(rk_buf_bytes(&answer->body), rk_buf_bytes(&old->answer->body));
        store(lookups, &id, answer, age_ms);
    } else if (old != NULL && confirms(answer, request, old)) {
        store(lookups, &id, old->answer, rk_min_u64(age_ms, proxy_lookup_age_ms(old)));
    } else if (old != NULL && (is_good || answer->status == HTTP_STATUS_FORBIDDEN ||
                               answer->status == HTTP_STATUS_NOT_FOUND)) {
        lookups->is_changed = true;
    } else {
        return true;
    }
    if (old != NULL) {
        entry_remove(lookups, old);
    } else if (id.is_dns_query) {
        dns_queries_limit(lookups);
    }
    shrink(lookups, CACHE_SIZE_MAX);
    return true;
}

bool proxy_lookups_update(struct proxy_lookups *lookups, const struct proxy_request *request,
                          struct proxy_answer *answer)
{
    /* A missing right for a key says nothing about services, but an unknown token has lost all its rights. A prepared query
     * can have a token of its own. */
    if (proxy_answer_code(answer) == ERROR_TOKEN_NOT_FOUND && !request->is_prepared_query) {
        const struct proxy_lookup_id id = id_of(request);
        token_forget(lookups, &id);
        return true;
    }
    return !request->is_lookup || lookup_update(lookups, request, answer);
}

const struct proxy_lookup *proxy_lookups_find(struct proxy_lookups *lookups,
                                              const struct proxy_request *request)
{
    if (!request->is_lookup) {
        return NULL;
    }
    const struct proxy_lookup_id id = id_of(request);
    struct proxy_lookup *entry = entry_find(lookups, &id);

    if (entry == NULL || !is_young_enough(entry, request)) {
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
    http_response_header_u64(response, "Age", proxy_lookup_age_ms(lookup) / 1000);
    http_response_header_u64(response, "X-Consul-Lastcontact", proxy_lookup_age_ms(lookup));
    http_response_header_static(response, "X-Consul-Knownleader", "false");
    http_response_header_static(response, "X-Consul-Effective-Consistency", "stale");
    proxy_answer_render(lookup->answer, response);
}
