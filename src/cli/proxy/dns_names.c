#include "cli/proxy/dns_names.h"

#include <search.h>

#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/reply.h"

enum {
    GRACE_MS = 150, /* after a refresh is due, so that steady queries need not wait for it */
    PATIENCE_MS_MAX = 800,
    /* For names with data, and again for those without, so that queries for random names starve no others. */
    REQUESTS_MAX = 32,
    SLOW_MS = 1000, /* a request without data then gives its place to another */
    NAMES_MAX = 4096,
    IDLE_MS = 60000,
    NOTE_MS = 60000,
};

static int compare(const void *a, const void *b)
{
    return strcmp(((const struct proxy_dns_name *)a)->target,
                  ((const struct proxy_dns_name *)b)->target);
}

static void request_end(struct proxy_dns_names *names, struct proxy_dns_name *name)
{
    proxy_errand_cancel(&name->errand);
    LIST_REMOVE(name, run);
    names->running_counts[name->is_first]--;
}

static void name_remove(struct proxy_dns_names *names, struct proxy_dns_name *name)
{
    if (name->errand.relay != NULL) {
        request_end(names, name);
    }
    (void)tdelete(name, &names->tree, compare);
    TAILQ_REMOVE(&names->by_use, name, use);
    names->count--;
    proxy_answer_release(name->answer);
    json_decref(name->data);
    rk_heap_free(name);
}

/* Takes the stored answer for the name. If there is none, takes `latest`, which says that the name does not exist. */
static void data_update(struct proxy_dns_names *names, struct proxy_dns_name *name,
                        const struct proxy_answer *latest)
{
    const struct http_request http = {.method = HTTP_GET, .target = name->target};
    struct proxy_request request;

    proxy_request_init(&request, &http, &names->proxy->cli->credentials);
    const struct proxy_lookup *stored = proxy_lookups_find(&names->proxy->lookups, &request);
    proxy_request_done(&request);
    if (stored != NULL && stored->answer == name->answer) {
        return;
    }
    const struct proxy_answer *source = stored != NULL ? stored->answer : latest;
    proxy_answer_release(name->answer);
    json_decref(name->data);
    name->answer = stored != NULL ? proxy_answer_retain(stored->answer) : NULL;
    name->data = source != NULL ? proxy_answer_json(source) : NULL;
    name->serial = ++names->serial;
}

static struct proxy_dns_name *name_use(struct proxy_dns_names *names, const char *target)
{
    const struct proxy_dns_name key = {.target = target};
    struct proxy_dns_name *const *found = (void *)tfind(&key, &names->tree, compare);
    struct proxy_dns_name *name = found != NULL ? *found : NULL;

    if (name != NULL) {
        TAILQ_REMOVE(&names->by_use, name, use);
    } else {
        const size_t size = strlen(target) + 1;
        name = rk_heap_alloc(sizeof(*name) + size);
        *name = (struct proxy_dns_name){.target = memcpy(name + 1, target, size)};
        if (tsearch(name, &names->tree, compare) == NULL) {
            rk_heap_exhausted("a DNS name");
        }
        names->count++;
        data_update(names, name, NULL);
    }
    TAILQ_INSERT_TAIL(&names->by_use, name, use);
    return name;
}

static bool slow_request_end(struct proxy_dns_names *names, uint64_t now_ms)
{
    for (struct proxy_dns_name *at = LIST_FIRST(&names->running); at != NULL;
         at = LIST_NEXT(at, run)) {
        if (at->is_first && now_ms >= at->began_ms + SLOW_MS) {
            request_end(names, at);
            data_update(names, at, NULL);
            at->checked_ms = now_ms;
            return true;
        }
    }
    return false;
}

static void request_start(struct proxy_dns_names *names, struct proxy_dns_name *name,
                          uint64_t now_ms)
{
    struct proxy_errand_plan plan = {.target = name->target};

    name->is_first = name->answer == NULL;
    if (names->running_counts[name->is_first] == REQUESTS_MAX &&
        !(name->is_first && slow_request_end(names, now_ms))) {
        return;
    }
    if (!name->is_first) {
        plan.headers[0] = (struct http_field){
            PROXY_VERSION_HEADER, proxy_answer_header(name->answer, PROXY_VERSION_HEADER)};
    }
    proxy_errand_start(names->proxy, &name->errand, &plan);
    name->began_ms = now_ms;
    names->running_counts[name->is_first]++;
    LIST_INSERT_HEAD(&names->running, name, run);
}

/* The older the stored data, the longer it is worth waiting for newer. */
static bool is_worth_waiting(const struct proxy_dns_names *names, const struct proxy_dns_name *name,
                             uint64_t now_ms)
{
    const uint64_t patience_ms =
        rk_min_u64(PATIENCE_MS_MAX, (name->began_ms - name->checked_ms) / 4);

    return !proxy_members_have_failed(&names->proxy->members, NULL) &&
           (name->answer == NULL || name->errand.relay == NULL ||
            now_ms < name->began_ms + patience_ms);
}

const struct proxy_dns_name *proxy_dns_names_get(struct proxy_dns_names *names, const char *target,
                                                 uint64_t refresh_ms, uint64_t now_ms,
                                                 struct dns_gaps *gaps)
{
    struct proxy_dns_name *name = name_use(names, target);
    const uint64_t age_ms = name->checked_ms != 0 ? now_ms - name->checked_ms : UINT64_MAX;

    name->used_ms = now_ms;
    if (name->answer != NULL && age_ms >= refresh_ms && name->errand.relay == NULL) {
        data_update(names, name, NULL); /* the answer may have expired, or been removed */
    }
    const bool is_stored = name->answer != NULL;
    refresh_ms = is_stored ? refresh_ms : PROXY_DNS_REFRESH_MS;
    if (age_ms >= refresh_ms && name->errand.relay == NULL) {
        request_start(names, name, now_ms);
    }
    const bool is_old = age_ms >= refresh_ms + GRACE_MS;
    gaps->is_pending |= is_old && is_worth_waiting(names, name, now_ms);
    /* An old denial is no answer, because the name may exist by now. */
    const bool is_missing = name->data == NULL || (is_old && !is_stored);
    gaps->is_missing |= is_missing;
    return is_missing ? NULL : name;
}

/* A DNS response cannot say why it has no records. */
static void problem_note(struct proxy_dns_names *names, const struct proxy_dns_name *name,
                         const struct proxy_answer *answer, uint64_t now_ms)
{
    const bool is_denied = name->answer == NULL && reply_is_true(name->data, "Denied");
    const bool is_refused = answer->status >= HTTP_STATUS_BAD_REQUEST;
    const int size = (int)strcspn(name->target, "?");

    if (now_ms < names->note_ms || !(is_denied || is_refused)) {
        return;
    }
    names->note_ms = now_ms + NOTE_MS;
    if (is_denied) {
        cli_note(names->proxy->cli,
                 "DNS: %.*s gets NXDOMAIN, because the default token lacks service:read or "
                 "node:read for it",
                 size, name->target);
    } else if (answer->status == HTTP_STATUS_NOT_FOUND) {
        cli_note(names->proxy->cli,
                 "DNS: upgrade the members, which cannot serve a proxy's DNS yet");
    } else {
        cli_note(names->proxy->cli, "DNS: a member refused a lookup: %.*s",
                 proxy_answer_line_size(answer), (const char *)answer->body.data);
    }
}

bool proxy_dns_names_turn(struct proxy_dns_names *names, uint64_t now_ms)
{
    struct proxy_dns_name *next = NULL;
    bool has_news = false;

    for (struct proxy_dns_name *name = LIST_FIRST(&names->running); name != NULL; name = next) {
        struct proxy_answer *answer = proxy_errand_take(&name->errand);
        next = LIST_NEXT(name, run);
        if (answer != NULL) {
            request_end(names, name);
            data_update(names, name, answer);
            /* If the confirmed answer has left the store meanwhile, it must be fetched in full. */
            name->checked_ms =
                answer->status == HTTP_STATUS_NO_CONTENT && name->data == NULL ? 0 : now_ms;
            problem_note(names, name, answer, now_ms);
            proxy_answer_release(answer);
            has_news = true;
        }
    }
    for (struct proxy_dns_name *name = TAILQ_FIRST(&names->by_use);
         name != NULL && (names->count > NAMES_MAX || now_ms >= name->used_ms + IDLE_MS);
         name = next) {
        next = TAILQ_NEXT(name, use);
        name_remove(names, name);
    }
    return has_news;
}

void proxy_dns_names_init(struct proxy_dns_names *names, struct proxy *proxy)
{
    *names = (struct proxy_dns_names){.proxy = proxy};
    TAILQ_INIT(&names->by_use);
}

void proxy_dns_names_clear(struct proxy_dns_names *names)
{
    struct proxy_dns_name *next = NULL;

    for (struct proxy_dns_name *name = TAILQ_FIRST(&names->by_use); name != NULL; name = next) {
        next = TAILQ_NEXT(name, use);
        name_remove(names, name);
    }
}
