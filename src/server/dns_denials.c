#include "server/dns_denials.h"

#include <stdatomic.h>

#include "api/catalog/query_resolve.h"
#include "base/clock.h"
#include "base/log.h"
#include "statemachine/lookup.h"

enum { LOG_INTERVAL_MS = 60000, INSTANCES_CHECKED_MAX = 16 };

static const char service_read[] = "service:read";
static const char node_read[] = "node:read";

static _Atomic uint64_t denied_count;
static _Atomic uint64_t latest_ms;

/* These functions return the missing permission, or NULL. A hidden name counts whether or not it exists, so that the
 * metric does not reveal that either. */
static const char *missing_for_service(const struct api_access *access, const struct sm_root *root,
                                       struct rk_bytes name)
{
    const struct rk_bytes spelling = sm_lookup_service(root, &access->token.rights, name);
    struct catalog_instances walk;
    struct catalog_instance instance;

    name = spelling.size > 0 ? spelling : name;
    if (!access_shows(access, ACL_SERVICE, name)) {
        return service_read;
    }
    catalog_instances_begin(&walk, root, name);
    for (uint32_t i = 0;
         i < INSTANCES_CHECKED_MAX && catalog_instances_next(&walk, root, &instance); i++) {
        if (!access_shows(access, ACL_NODE, instance.service.node)) {
            return node_read;
        }
    }
    return NULL;
}

/* A query that has its own token does not depend on the DNS token. */
static const char *missing_for_query(const struct api_access *access, const struct sm_root *root,
                                     struct rk_bytes name)
{
    struct query query;

    (void)query_open(&query, root, access, name);
    const char *missing = query.access == access && query_service(&query).size > 0
                              ? missing_for_service(access, root, query_service(&query))
                              : NULL;
    query_close(&query);
    return missing;
}

static const char *missing_for(const struct api_access *access, const struct sm_root *root,
                               const struct dns_name *name)
{
    const struct rk_bytes text = rk_bytes_of(name->name);

    if (name->kind == DNS_NAME_SERVICE) {
        return missing_for_service(access, root, text);
    }
    if (name->kind == DNS_NAME_QUERY) {
        return missing_for_query(access, root, text);
    }
    if (name->kind == DNS_NAME_NODE) {
        return access_shows(access, ACL_NODE, text) ? NULL : node_read;
    }
    const bool reads_nodes =
        acl_allows_some(&access->token.rights, ACL_NODE, rk_bytes_of(NULL), ACL_READ);
    return name->kind == DNS_NAME_REVERSE && !reads_nodes ? node_read : NULL;
}

static void denial_log(const struct api_access *access, const char *name, const char *permission)
{
    char accessor[RK_UUID_TEXT_SIZE];

    rk_uuid_format(&access->token.rights.accessor, accessor);
    rk_log(RK_LOG_WARN, "dns", "query_denied", RK_TEXT("name", name),
           RK_TEXT("permission", permission),
           RK_TEXT("accessor", access->secret != NULL ? accessor : "anonymous"),
           RK_TEXT("remedy", access->secret != NULL
                                 ? "grant the DNS token read on the services that DNS should "
                                   "resolve, and on their nodes"
                                 : "DNS has no token: create one with read on service_prefix and "
                                   "node_prefix, and set dns-token-file to a file with its secret"),
           RK_END);
}

void dns_denials_check(struct dns_denials *denials, const struct api_access *access,
                       const struct sm_root *root, const struct dns_name *name)
{
    const char *permission = missing_for(access, root, name);

    if (permission == NULL) {
        return;
    }
    denials->accessor = access->token.rights.accessor;
    denials->rights_version = access->token.rights.version;
    denied_count++;
    latest_ms = rk_wall_ms();
    const uint64_t now_ms = rk_monotonic_ms();
    if (now_ms >= denials->next_log_ms) {
        denials->next_log_ms = now_ms + LOG_INTERVAL_MS;
        denial_log(access, name->name, permission);
    }
}

void dns_denials_follow(const struct dns_denials *denials, const struct api_access *access)
{
    if (latest_ms != 0 && (denials->rights_version != access->token.rights.version ||
                           !rk_uuid_equal(&denials->accessor, &access->token.rights.accessor))) {
        latest_ms = 0;
    }
}

struct dns_denials_totals dns_denials_totals(void)
{
    return (struct dns_denials_totals){.count = denied_count, .latest_ms = latest_ms};
}
