#include "network/link_route.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/net/origin.h"

enum {
    REFRESH_MS = 10 * 1000, /* between lookups of a name */
    RETRY_MS = 500,         /* the same while it has no address, or its peer does not respond */
    ALIAS_SIZE = 32,
};

bool link_is_url_part(const char *text, size_t size_max, const char *refused)
{
    for (size_t i = 0; i <= size_max; i++) {
        if (text[i] == '\0') {
            return i > 0;
        }
        if (text[i] <= ' ' || text[i] > '~' || strchr(refused, text[i]) != NULL) {
            return false;
        }
    }
    return false;
}

bool link_route_set(struct link_route *route, const char *address)
{
    if (address[0] != '\0' && strcmp(route->address, address) == 0) {
        return true;
    }
    const struct rk_address_parts parts = rk_address_split(address);
    if (!link_is_url_part(address, RK_ADDRESS_SIZE_MAX, "/?#@\\%\"<>{}|^`") ||
        *parts.suffix == '\0' || parts.host.size >= TARGET_NAME_SIZE) {
        return false;
    }
    memcpy(route->address, address, strlen(address) + 1);
    memcpy(route->host, address, parts.host.size);
    route->host[parts.host.size] = '\0';
    route->has_name = name_needs_lookup(route->host);
    return true;
}

void link_route_done(struct link_route *route)
{
    curl_slist_free_all(route->connect_to);
    curl_slist_free_all(route->resolve);
}

static const struct name_entry *look_up(struct name_cache *names, const char *host)
{
    const struct name_entry *entry = name_cache_get(names, host, REFRESH_MS);

    return entry->addresses[0] != '\0' ? entry : name_cache_get(names, host, RETRY_MS);
}

/* Sets a list option to one rule, or clears it if `rule` is NULL. */
static void set_rule(CURL *easy, CURLoption option, struct curl_slist **list, const char *rule)
{
    struct curl_slist *old = *list;

    if (old == NULL && rule == NULL) {
        return;
    }
    *list = rule != NULL ? curl_slist_append(NULL, rule) : NULL;
    const CURLcode code = curl_easy_setopt(easy, option, *list);
    RK_ASSERT(code == CURLE_OK && (rule == NULL || *list != NULL));
    curl_slist_free_all(old);
}

/* `addresses` are those of the host in `endpoint`. Either may be NULL. */
static void set_rules(struct link_route *route, CURL *easy, const char *endpoint,
                      const char *addresses)
{
    char rule[sizeof "::" + RK_ADDRESS_SIZE_MAX + NAME_ADDRESSES_SIZE];

    if (endpoint != NULL) {
        (void)snprintf(rule, sizeof rule, "::%s", endpoint);
    }
    set_rule(easy, CURLOPT_CONNECT_TO, &route->connect_to, endpoint != NULL ? rule : NULL);
    if (addresses != NULL) {
        (void)snprintf(rule, sizeof rule, "%s:%s", endpoint, addresses);
    }
    set_rule(easy, CURLOPT_RESOLVE, &route->resolve, addresses != NULL ? rule : NULL);
}

enum link_lookup link_route_apply(struct link_route *route, struct name_cache *names, CURL *easy,
                                  bool is_in_url)
{
    char alias[ALIAS_SIZE];
    const struct name_entry *entry = route->has_name ? look_up(names, route->host) : NULL;

    if (entry == NULL || entry->needs_zone) {
        set_rules(route, easy, is_in_url ? NULL : route->address, NULL);
        return LINK_LOOKUP_OK;
    }
    if (entry->addresses[0] == '\0') {
        return entry->is_pending && !entry->has_failed ? LINK_LOOKUP_PENDING : LINK_LOOKUP_FAILED;
    }
    /* libcurl reuses connections by host name. An alias that changes with the addresses keeps requests
     * off connections to a former address, where another node may be listening by now. */
    (void)snprintf(alias, sizeof alias, "peer-%08x.invalid%.6s", (unsigned)entry->checksum,
                   rk_address_split(route->address).suffix);
    set_rules(route, easy, alias, entry->addresses);
    return LINK_LOOKUP_OK;
}

void link_route_recheck(const struct link_route *route, struct name_cache *names)
{
    if (route->has_name) {
        (void)name_cache_get(names, route->host, RETRY_MS);
    }
}

void link_route_prefetch(struct name_cache *names, const char *address)
{
    struct link_route route = {.has_name = false};

    if (link_route_set(&route, address) && route.has_name) {
        (void)look_up(names, route.host);
    }
}

static void log_change(const struct name_entry *entry)
{
    const uint64_t took_ms = rk_monotonic_ms() - entry->started_ms;

    if (entry->has_failed) {
        rk_log(RK_LOG_WARN, "peer", "lookup_failed", RK_TEXT("host", entry->name),
               RK_TEXT("last_known", entry->addresses), RK_U64("took_ms", took_ms), RK_END);
    } else {
        rk_log(RK_LOG_INFO, "peer", "resolved", RK_TEXT("host", entry->name),
               RK_TEXT("addresses", entry->addresses), RK_U64("took_ms", took_ms), RK_END);
    }
}

void link_route_collect(struct name_cache *names)
{
    for (const struct name_entry *entry = name_cache_collect(names); entry != NULL;
         entry = name_cache_collect(names)) {
        if (entry->has_changed) {
            log_change(entry);
        }
    }
}
