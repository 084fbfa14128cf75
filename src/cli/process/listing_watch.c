#include "cli/process/listing_watch.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/equal.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/json_check.h"
#include "base/text/parse.h"
#include "base/text/slice.h"
#include "cli/advice.h"
#include "cli/backoff.h"
#include "cli/first_read.h"
#include "cli/readable.h"
#include "cli/reply.h"
#include "cli/url.h"

enum {
    WAIT_MS = 20 * 1000, /* blocking query wait; bounds the time to notice a hung node */
    ANSWER_MS = 10 * 1000,
    TURN_MS = 50,   /* minimum pause between blocking queries */
    POLL_MS = 1000, /* for several prefixes */
    PASSES_MAX = 5,
    RETRY_MS = 500,
    DEPTH_MAX = 256, /* Consul does not limit the nesting of a proxy's configuration */
    LISTING_SIZE_MAX = 64 << 20,
};

bool listing_prefix_check(const struct cli *cli, const struct args *args, const char *prefix)
{
    const bool is_meant = prefix[strspn(prefix, "/")] != '\0' || args_has(args, ARGS_ALL);

    if (!is_meant) {
        cli_note(cli,
                 "the prefix is empty; to give the command every key of the store, pass --all");
    }
    return is_meant;
}

void listing_watch_init(struct listing_watch *watch, struct child *child, const struct args *args,
                        struct listing_source source)
{
    *watch =
        (struct listing_watch){.child = child, .source = source, .timeout_ms = args->timeout_ms};
    watch->debounce_ms = args->debounce_ms;
    watch->refuses_hidden = !source.is_of_service && !args_has(args, ARGS_NO_REQUIRE_KEYS);
    rk_buf_init(&watch->listing, LISTING_SIZE_MAX);
    rk_buf_init(&watch->answer.body, LISTING_SIZE_MAX);
}

void listing_watch_done(struct listing_watch *watch)
{
    json_decref(watch->entries);
    rk_buf_done(&watch->listing);
    client_response_done(&watch->answer);
}

/* A 404 without X-Consul-Index comes from a proxy and does not mean that the keys were deleted. */
static struct rk_bytes listing_of(const struct client_response *answer)
{
    if (answer->status == HTTP_STATUS_NOT_FOUND && answer->index != 0) {
        return (struct rk_bytes){.data = (const uint8_t *)"[]", .size = 2};
    }
    return answer->status == HTTP_STATUS_OK ? rk_buf_bytes(&answer->body)
                                            : (struct rk_bytes){.size = 0};
}

/* Returns false if the response is a denial, because the token may not read enough. A node reports only whether the
 * rules could hide a key, and not whether such a key exists. */
static bool ask(struct listing_watch *watch, const char *name, uint32_t wait_ms)
{
    struct client_request request = {
        .method = "GET", .timeout_ms = ANSWER_MS + wait_ms, .is_blocking = wait_ms > 0};
    struct rk_buf url;

    url_begin(&url, watch->source.is_of_service ? "/v1/health/service/" : "/v1/kv/", name);
    rk_buf_append_text(&url, watch->source.is_of_service ? watch->source.query : "?recurse");
    if (wait_ms > 0) {
        url_number(&url, "index", watch->index);
        url_query(&url, "wait=");
        rk_duration_append(wait_ms, &url);
    }
    request.url = url_text(&url);
    RK_ASSERT(request.url != NULL);
    memcpy(request.interrupts, watch->child->interrupts, sizeof(request.interrupts));
    client_call(&request, &watch->answer);
    rk_buf_done(&url);
    if (watch->refuses_hidden && watch->answer.readable.extent == CLIENT_READS_SOME) {
        readable_deny(watch->child->cli, name, &watch->answer);
        watch->answer.advice = "grant the token that right, or pass --no-require-keys to run the "
                               "command without those keys";
        return false;
    }
    return readable_require(watch->child->cli, name, &watch->answer);
}

/* Lists each prefix, and leaves all the keys in watch->answer, or else the response that failed. */
static bool ask_each(struct listing_watch *watch)
{
    struct client_response *answer = &watch->answer;
    struct client_readable readable = {.extent = CLIENT_READS_UNKNOWN};
    const char *const *next = watch->source.others;
    uint64_t index = 0;
    struct rk_buf all;

    rk_buf_init(&all, LISTING_SIZE_MAX);
    for (const char *name = watch->source.name; name != NULL; name = *next++) {
        const bool is_readable = ask(watch, name, 0);
        const struct rk_bytes text = text_trim(listing_of(answer));
        if (!is_readable || text.size < strlen("[]") || text.data[0] != '[') {
            rk_buf_done(&all);
            return is_readable;
        }
        if (text.size > strlen("[]")) {
            rk_buf_append_byte(&all, all.size == 0 ? '[' : ',');
            rk_buf_append(&all, text.data + 1, text.size - strlen("[]"));
        }
        index = rk_max_u64(index, answer->index);
        readable = readable.extent == CLIENT_READS_SOME ? readable : answer->readable;
    }
    rk_buf_append_text(&all, all.size == 0 ? "[]" : "]");
    rk_buf_done(&answer->body);
    answer->body = all;
    answer->status = HTTP_STATUS_OK;
    answer->index = index;
    answer->readable = readable;
    return true;
}

/* A transaction can fall between two requests. If a pass gives the same keys as the one before, none did. */
static bool ask_all(struct listing_watch *watch)
{
    struct rk_bytes before = rk_buf_bytes(&watch->listing);
    bool is_readable = ask_each(watch);
    struct rk_buf copy;

    rk_buf_init(&copy, LISTING_SIZE_MAX);
    for (uint32_t i = 1; i < PASSES_MAX && watch->answer.status == HTTP_STATUS_OK &&
                         !rk_bytes_equal(before, rk_buf_bytes(&watch->answer.body));
         i++) {
        rk_buf_reset(&copy);
        rk_buf_append(&copy, watch->answer.body.data, watch->answer.body.size);
        before = rk_buf_bytes(&copy);
        is_readable = ask_each(watch);
    }
    rk_buf_done(&copy);
    return is_readable;
}

/* The keys of `entries`, or the catalog nodes of its instances, as the names of an object. */
static json_t *names_of(const struct listing_watch *watch, const json_t *entries)
{
    json_t *names = json_object();
    struct rk_buf name;

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        if (watch->source.is_of_service) {
            readable_name_take(&name, json_object_get(entry, "Node"), "Node");
        } else {
            readable_name_take(&name, entry, "Key");
        }
        (void)json_object_set_new(names, (const char *)name.data, json_true());
        rk_buf_done(&name);
    }
    return names;
}

/* Whether ACLs may hide more keys than in the previous listing. */
static bool may_hide_more(const struct listing_watch *watch)
{
    const struct client_readable *now = &watch->answer.readable;

    return now->extent == CLIENT_READS_SOME && strcmp(now->rules, watch->readable.rules) != 0;
}

/* Requests each key that `entries` no longer has. False: one is hidden, exists again, or could not be requested;
 * watch->answer is then the response for that key. An instance is gone if its node is readable. */
static bool missing_are_deleted(struct listing_watch *watch, const json_t *entries)
{
    json_t *before = names_of(watch, watch->entries);
    json_t *now = names_of(watch, entries);
    const bool is_node = watch->source.is_of_service;
    struct client_response probe;
    bool are_deleted = true;

    client_response_init(&probe);
    for (void *at = json_object_iter(before); at != NULL && are_deleted;
         at = json_object_iter_next(before, at)) {
        const char *name = json_object_iter_key(at);
        are_deleted =
            json_object_get(now, name) != NULL ||
            (readable_probe(watch->child->cli, is_node, name, watch->child->interrupts, &probe) &&
             (is_node || probe.status == HTTP_STATUS_NOT_FOUND));
    }
    if (!are_deleted) {
        struct rk_buf body = watch->answer.body; /* it has the listing's size limit */
        rk_buf_reset(&body);
        rk_buf_append(&body, probe.body.data, probe.status == HTTP_STATUS_OK ? 0 : probe.body.size);
        watch->answer = probe;
        watch->answer.body = body;
    }
    client_response_done(&probe);
    json_decref(before);
    json_decref(now);
    return are_deleted;
}

static bool share_a_name(const struct listing_watch *watch, const json_t *left, const json_t *right)
{
    json_t *left_names = names_of(watch, left);
    json_t *right_names = names_of(watch, right);
    const size_t count = json_object_size(left_names) + json_object_size(right_names);

    (void)json_object_update(left_names, right_names);
    const bool share = json_object_size(left_names) < count;
    json_decref(left_names);
    json_decref(right_names);
    return share;
}

/* Whether the response may come from a cluster other than the one from which `kept` was read. A node that has
 * not joined one names no cluster, but within one cluster the index of a listing never falls. */
static bool may_be_other_cluster(const struct listing_watch *watch, const json_t *kept,
                                 const char *cluster)
{
    if (watch->answer.cluster[0] != '\0') {
        return strcmp(watch->answer.cluster, cluster) != 0;
    }
    for (size_t i = 0; i < json_array_size(kept); i++) {
        const json_t *entry = json_array_get(kept, i);
        const json_t *item =
            watch->source.is_of_service ? json_object_get(entry, "Service") : entry;
        if (json_number_value(json_object_get(item, "ModifyIndex")) > (double)watch->answer.index) {
            return true;
        }
    }
    return false;
}

/* Returns the keys that only a restore brings back. Applications create their locks, keys with a TTL and instances
 * again by themselves, possibly under other names. */
static json_t *lasting_keys(const struct listing_watch *watch, const json_t *entries)
{
    json_t *keys = json_array();

    for (size_t i = 0; !watch->source.is_of_service && i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        if (json_object_get(entry, "Session") == NULL && json_object_get(entry, "TTL") == NULL) {
            (void)json_array_append(keys, entry);
        }
    }
    return keys;
}

/* Whether replacing `kept` with the listing `now` of the last response would lose data that nobody deleted. */
static bool would_lose(const struct listing_watch *watch, const json_t *kept, const char *cluster,
                       const json_t *now)
{
    if (json_array_size(kept) == 0 || !may_be_other_cluster(watch, kept, cluster)) {
        return false;
    }
    json_t *lasting = lasting_keys(watch, kept);
    const bool loses = json_array_size(lasting) > 0 ? !share_a_name(watch, lasting, now)
                                                    : json_array_size(now) == 0;
    json_decref(lasting);
    return loses;
}

/* A new cluster rejects its predecessor's tokens until its backup is restored. */
static bool is_denied_by_other_cluster(const struct listing_watch *watch, const char *cluster)
{
    return watch->answer.is_denied && client_is_other_cluster(&watch->answer, cluster);
}

enum update { UPDATE_TAKEN, UPDATE_OUTDATED, UPDATE_FAILED };

json_t *listing_watch_entries(struct listing_watch *watch)
{
    if (watch->entries == NULL && watch->listing.size > 0) {
        watch->entries = reply_load(rk_buf_bytes(&watch->listing));
    }
    return watch->entries;
}

/* Whether `text` may replace the listing, although it could lack entries that nobody deleted. */
static enum update losses_check(struct listing_watch *watch, struct rk_bytes text)
{
    const json_t *kept = listing_watch_entries(watch);
    json_t *entries = json_array_size(kept) > 0 ? reply_load(text) : NULL;
    enum update update = UPDATE_TAKEN;

    watch->is_foreign = would_lose(watch, kept, watch->cluster, entries);
    if (watch->is_foreign) {
        update = UPDATE_FAILED;
    } else if (may_hide_more(watch) && !missing_are_deleted(watch, entries)) {
        update = watch->answer.status == HTTP_STATUS_OK ? UPDATE_OUTDATED : UPDATE_FAILED;
    }
    json_decref(entries);
    return update;
}

/* Building a tree would be most of the work for a change, so that is left to those who need one. */
static enum update listing_replace(struct listing_watch *watch, struct rk_bytes text)
{
    const bool is_same_cluster =
        watch->answer.cluster[0] != '\0' && strcmp(watch->answer.cluster, watch->cluster) == 0;
    struct rk_json_fault fault;
    struct rk_bytes value;

    if (rk_json_check(text, DEPTH_MAX, &value, &fault) != RK_OK ||
        !rk_bytes_has_prefix(text_trim(text), rk_bytes_of("["))) {
        return UPDATE_FAILED;
    }
    const enum update update =
        is_same_cluster && !may_hide_more(watch) ? UPDATE_TAKEN : losses_check(watch, text);
    if (update != UPDATE_TAKEN) {
        return update;
    }
    json_decref(watch->entries);
    watch->entries = NULL;
    rk_buf_reset(&watch->listing);
    rk_buf_append(&watch->listing, text.data, text.size);
    watch->changes++;
    return UPDATE_TAKEN;
}

/* With `wait_ms`, the request is a blocking query. */
static bool listing_read(struct listing_watch *watch, uint32_t wait_ms)
{
    const bool is_readable =
        watch->source.others != NULL ? ask_all(watch) : ask(watch, watch->source.name, wait_ms);

    watch->is_foreign = is_denied_by_other_cluster(watch, watch->cluster);
    if (!is_readable || watch->is_foreign) {
        return false;
    }
    const struct rk_bytes text = listing_of(&watch->answer);
    const bool is_same = text.size > 0 && text.size == watch->listing.size &&
                         memcmp(text.data, watch->listing.data, text.size) == 0;
    const enum update update = is_same ? UPDATE_TAKEN : listing_replace(watch, text);

    if (update == UPDATE_TAKEN) {
        watch->index = watch->answer.index;
        watch->readable = watch->answer.readable;
    }
    if (update == UPDATE_TAKEN && watch->answer.cluster[0] != '\0') {
        memcpy(watch->cluster, watch->answer.cluster, sizeof(watch->cluster));
    }
    return update != UPDATE_FAILED;
}

/* Reports the start and end of an outage. An interrupted request is not an outage. */
static void outage_note(struct listing_watch *watch, bool is_read)
{
    const struct child *child = watch->child;
    const bool is_news = watch->answer.is_denied ? !watch->is_denied : !watch->is_failing;
    const char *subject = watch->source.is_of_service ? "instances" : "keys";
    char what[80];

    if (is_read && watch->is_failing) {
        cli_note(child->cli, "the %s can be read again", subject);
        watch->is_failing = false;
        watch->is_denied = false;
        watch->was_foreign = false;
    } else if (!is_read && watch->is_foreign) {
        if (!watch->was_foreign || watch->is_denied != watch->answer.is_denied) {
            cli_note(child->cli,
                     "%s belongs to a different cluster, which %s; keeping the last known %s until "
                     "that cluster is restored",
                     watch->answer.node,
                     watch->answer.is_denied ? "denies access" : "has none of the data", subject);
            cli_note(child->cli, "%s",
                     advice_other_cluster(&watch->answer, watch->source.is_of_service));
        }
        watch->is_failing = true;
        watch->is_denied = watch->answer.is_denied;
        watch->was_foreign = true;
        client_skip_node();
    } else if (!is_read && is_news && client_rest(child->interrupts, 0)) {
        (void)snprintf(what, sizeof(what), "%s: cannot read the %s, retrying", child->command.what,
                       subject);
        (void)cli_refused(child->cli, what, &watch->answer);
        watch->is_failing = true;
        watch->is_denied = watch->answer.is_denied;
    }
}

static bool first_read(struct listing_watch *watch)
{
    const uint64_t until_ms = first_read_begin(watch->timeout_ms);

    while (!listing_read(watch, 0)) {
        if (!first_read_may_retry(until_ms, &watch->answer)) {
            return false;
        }
        outage_note(watch, false);
        if (!first_read_pause(until_ms, watch->child->interrupts)) {
            return false;
        }
    }
    outage_note(watch, true);
    cli_omission_tell(watch->child->cli, watch->child->command.what, &watch->answer);
    return true;
}

int listing_watch_begin(struct listing_watch *watch)
{
    struct child *child = watch->child;
    const bool is_read = first_read(watch);

    client_clear_deadline();
    watch->changes = 0;
    if (child_signal_take(child)) {
        return child_signal_status(child);
    }
    return is_read ? CLI_DONE : (int)cli_refused(child->cli, child->command.what, &watch->answer);
}

/* An empty answer.node means a local failure, such as a response that is too large. */
bool listing_watch_is_outage(const struct listing_watch *watch)
{
    return client_may_pass(&watch->answer) && watch->answer.node[0] != '\0';
}

bool listing_watch_is_foreign(struct listing_watch *watch, const json_t *entries,
                              const char *cluster)
{
    const json_t *now = listing_watch_entries(watch);

    return now != NULL ? would_lose(watch, entries, cluster, now)
                       : is_denied_by_other_cluster(watch, cluster);
}

void listing_watch_assume(struct listing_watch *watch, json_t *entries, const char *cluster)
{
    watch->is_foreign = listing_watch_is_foreign(watch, entries, cluster);
    if (watch->is_foreign) {
        outage_note(watch, false);
    }
    json_decref(watch->entries);
    watch->entries = json_incref(entries);
    rk_buf_reset(&watch->listing);
    watch->readable = (struct client_readable){.extent = CLIENT_READS_UNKNOWN};
    (void)snprintf(watch->cluster, sizeof(watch->cluster), "%s", cluster);
    watch->is_failing = true;
}

static uint64_t rest_ms(const struct listing_watch *watch)
{
    if (watch->is_failing) {
        return jitter_ms(RETRY_MS);
    }
    if (watch->changes > 0) {
        return watch->debounce_ms;
    }
    return watch->source.others != NULL ? POLL_MS : TURN_MS;
}

/* The first read after an outage sends no index, because a recovery may have lost the last one. */
bool listing_watch_next_within(struct listing_watch *watch, uint64_t wait_ms)
{
    const uint32_t before = watch->changes;
    const bool blocks = before == 0 && !watch->is_failing;

    if (!client_rest(watch->child->interrupts, rest_ms(watch))) {
        return false;
    }
    const bool is_read = listing_read(watch, blocks ? (uint32_t)rk_min_u64(wait_ms, WAIT_MS) : 0);
    const bool is_due =
        is_read && before > 0 && (watch->changes == before || before >= DEBOUNCES_MAX);
    if (is_read) {
        watch->denied_since_ms = 0;
    } else if (watch->ends_at_denial && watch->answer.is_denied && !watch->answer.lacks_right &&
               !watch->is_foreign &&
               !credentials_may_be_rotating(&watch->child->cli->credentials,
                                            &watch->denied_since_ms)) {
        watch->has_ended = true;
        return false;
    }
    outage_note(watch, is_read);
    watch->changes = is_due ? 0 : watch->changes;
    return is_due;
}

bool listing_watch_next(struct listing_watch *watch)
{
    return listing_watch_next_within(watch, WAIT_MS);
}

void listing_watch_refresh(struct listing_watch *watch)
{
    outage_note(watch, listing_read(watch, 0));
}
