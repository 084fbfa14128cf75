#include "cli/lookup.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/net/name_cache.h"

enum {
    FIRST_WAIT_MS = 10 * 1000,
    REFRESH_WAIT_MS = 100, /* well below the shortest TTL of a lock or a registration */
    REFRESH_MS = 500,
};

struct endpoint {
    char host[TARGET_NAME_SIZE];
    char port[sizeof "65535"];
};

static struct name_cache *names; /* created on first use and kept until exit */

static bool copy_part(CURLU *url, CURLUPart part, char *ret, size_t size)
{
    char *text = NULL;
    const bool fits = curl_url_get(url, part, &text, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                      (size_t)snprintf(ret, size, "%s", text) < size;

    curl_free(text);
    return fits;
}

static bool is_ascii(const char *text)
{
    while (*text > 0 && *text <= '~') {
        text++;
    }
    return *text == '\0';
}

/* Returns false for what is left to libcurl: addresses, internationalized names and malformed URLs. */
static bool prepare(const char *url, struct endpoint *ret)
{
    CURLU *parsed = curl_url();
    const bool has_name = curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
                          copy_part(parsed, CURLUPART_HOST, ret->host, sizeof ret->host) &&
                          copy_part(parsed, CURLUPART_PORT, ret->port, sizeof ret->port) &&
                          is_ascii(ret->host) && name_needs_lookup(ret->host);

    curl_url_cleanup(parsed);
    if (has_name && names == NULL) {
        names = name_cache_new(resolver_system);
    }
    return has_name && names != NULL;
}

static const struct name_entry *current_entry(const char *host, uint32_t age_max_ms)
{
    while (name_cache_collect(names) != NULL) {
    }
    return name_cache_get(names, host, age_max_ms);
}

void lookup_abandon(void)
{
    names = NULL;
}

void lookup_start(const char *url)
{
    struct endpoint endpoint;

    if (prepare(url, &endpoint)) {
        (void)current_entry(endpoint.host, REFRESH_MS);
    }
}

static int remaining_wait_ms(const struct name_entry *entry, uint64_t deadline_ms)
{
    const bool is_first = entry->addresses[0] == '\0' && !entry->has_failed;
    const uint64_t limit_ms = entry->started_ms + (is_first ? FIRST_WAIT_MS : REFRESH_WAIT_MS);
    const uint64_t until_ms = limit_ms < deadline_ms ? limit_ms : deadline_ms;
    const uint64_t now_ms = rk_monotonic_ms();

    return entry->is_pending && now_ms < until_ms ? (int)(until_ms - now_ms) : 0;
}

/* Returns false if it was interrupted. */
static bool await_result(const int interrupts[CLIENT_INTERRUPTS_MAX], int timeout_ms)
{
    struct pollfd watched[1 + CLIENT_INTERRUPTS_MAX] = {
        {.fd = name_cache_fd(names), .events = POLLIN}};
    nfds_t count = 1;

    for (int i = 0; i < CLIENT_INTERRUPTS_MAX && interrupts[i] != 0; i++) {
        watched[count++] = (struct pollfd){.fd = interrupts[i], .events = POLLIN};
    }
    return poll(watched, count, timeout_ms) <= 0 || watched[0].revents != 0;
}

struct address_list {
    char at[RESOLVER_ADDRESSES_MAX][RK_IP_TEXT_SIZE]; /* without brackets */
    uint32_t count;
    uint32_t ipv6_count;
};

static void addresses_split(const char *text, struct address_list *ret)
{
    *ret = (struct address_list){.count = 0};
    while (*text != '\0' && ret->count < RESOLVER_ADDRESSES_MAX) {
        ret->ipv6_count += *text == '[';
        text += *text == '[';
        const size_t size = strcspn(text, "],");
        (void)snprintf(ret->at[ret->count++], RK_IP_TEXT_SIZE, "%.*s", (int)size, text);
        text += size + strspn(text + size, "],");
    }
}

static int addresses_compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* libcurl moves to the next address only if it cannot connect. The kernel of a hung node still accepts
 * connections, so the order must change instead. */
static void addresses_order(const char *text, struct nodes_addresses *position,
                            char ret[NAME_ADDRESSES_SIZE])
{
    struct address_list list;
    uint32_t first = 0;
    size_t size = 0;

    addresses_split(text, &list);
    if (position->failed[0] != '\0') {
        qsort(list.at, list.count, sizeof list.at[0], addresses_compare);
        while (first < list.count && strcmp(list.at[first], position->failed) <= 0) {
            first++;
        }
    }
    for (uint32_t i = 0; i < list.count; i++) {
        const char *address = list.at[(first + i) % list.count];
        size += (size_t)snprintf(ret + size, NAME_ADDRESSES_SIZE - size,
                                 strchr(address, ':') != NULL ? "%s[%s]" : "%s%s", i > 0 ? "," : "",
                                 address);
    }
    memcpy(position->used, list.at[first < list.count ? first : 0], sizeof position->used);
    /* A host with one address of each family is a single node. */
    const uint32_t ipv4_count = list.count - list.ipv6_count;
    position->count = ipv4_count > list.ipv6_count ? ipv4_count : list.ipv6_count;
}

struct patience {
    uint32_t age_max_ms; /* of addresses that need no refresh */
    uint64_t deadline_ms;
};

static CURLcode lookup(const char *url, struct patience patience,
                       const int interrupts[CLIENT_INTERRUPTS_MAX],
                       struct nodes_addresses *position, struct curl_slist **ret,
                       char error[CURL_ERROR_SIZE])
{
    struct endpoint endpoint;
    struct nodes_addresses unused = {.count = 0};
    char addresses[NAME_ADDRESSES_SIZE];
    char rule[sizeof endpoint + NAME_ADDRESSES_SIZE];

    *ret = NULL;
    if (!prepare(url, &endpoint)) {
        return CURLE_OK;
    }
    const struct name_entry *entry = current_entry(endpoint.host, patience.age_max_ms);
    for (int wait_ms = remaining_wait_ms(entry, patience.deadline_ms); wait_ms > 0;
         wait_ms = remaining_wait_ms(entry, patience.deadline_ms)) {
        if (!await_result(interrupts, wait_ms)) {
            return CURLE_ABORTED_BY_CALLBACK;
        }
        entry = current_entry(endpoint.host, UINT32_MAX);
    }
    if (entry->addresses[0] == '\0') {
        (void)snprintf(error, CURL_ERROR_SIZE, "Could not resolve host: %.200s%s", endpoint.host,
                       entry->is_pending && !entry->has_failed ? " (the lookup timed out)" : "");
        return CURLE_COULDNT_RESOLVE_HOST;
    }
    if (entry->needs_zone) { /* CURLOPT_RESOLVE cannot express an IPv6 zone */
        return CURLE_OK;
    }
    addresses_order(entry->addresses, position != NULL ? position : &unused, addresses);
    (void)snprintf(rule, sizeof rule, "%s:%s:%s", endpoint.host, endpoint.port, addresses);
    *ret = curl_slist_append(NULL, rule);
    return CURLE_OK;
}

CURLcode lookup_wait(const char *url, uint64_t deadline_ms,
                     const int interrupts[CLIENT_INTERRUPTS_MAX], struct nodes_addresses *position,
                     struct curl_slist **ret, char error[CURL_ERROR_SIZE])
{
    return lookup(url, (struct patience){REFRESH_MS, deadline_ms}, interrupts, position, ret,
                  error);
}

CURLcode lookup_known(const char *url, struct nodes_addresses *position, struct curl_slist **ret,
                      char error[CURL_ERROR_SIZE])
{
    return lookup(url, (struct patience){.age_max_ms = UINT32_MAX}, NULL, position, ret, error);
}
