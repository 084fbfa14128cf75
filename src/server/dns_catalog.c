#include "server/dns_catalog.h"

#include <string.h>

#include "api/catalog/dns_view.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/net/network.h"
#include "options/dns_token.h"
#include "server/dns_addresses.h"
#include "server/dns_denials.h"
#include "server/gateway.h"

enum { TOKEN_LOG_INTERVAL_MS = 60000 };

struct dns_source {
    struct dns_view view; /* first, because both are the context of `catalog` */
    struct dns_catalog catalog;
    const struct node *node;
    struct root_board *board;
    uint32_t slot;
    bool awaits_tokens;              /* acl = auto */
    struct api_access *token;        /* for dns-token; owned, with its guard; NULL if acl = off */
    struct dns_addresses *addresses; /* owned */
    const struct options *options;
    char secret[OPTIONS_SECRET_SIZE]; /* secret of the DNS token; "": anonymous */
    uint64_t next_log_ms;
    struct dns_denials denials;
};

static void log_invalid_token(struct dns_source *source)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (now_ms >= source->next_log_ms) {
        source->next_log_ms = now_ms + TOKEN_LOG_INTERVAL_MS;
        rk_log(RK_LOG_ERROR, "dns", "token_invalid",
               RK_TEXT("meaning",
                       "the DNS token is unknown, deleted or expired; queries get SERVFAIL"),
               RK_END);
    }
}

static bool resolve_token(struct dns_source *source)
{
    options_dns_token_update(source->options, &source->view.secret_generation, source->secret);
    source->token->secret = source->secret[0] != '\0' ? source->secret : NULL;
    access_follow(source->token, source->view.root);
    return source->token->secret == NULL || source->token->token.exists;
}

/* An invalid token may read nothing, but NXDOMAIN would tell clients that their services are gone. After
 * SERVFAIL they keep their addresses or try another server. */
static bool follow_token(struct dns_source *source)
{
    const bool is_valid = resolve_token(source);

    dns_denials_follow(&source->denials, source->view.access);
    if (!is_valid) {
        log_invalid_token(source);
    }
    return is_valid;
}

/* Returns whether the root is recent enough to answer from. */
static bool acquire(struct dns_source *source)
{
    const bool has_caught_up = node_has_caught_up(source->node);

    source->view.root = root_acquire(source->board, source->slot);
    source->view.access =
        source->awaits_tokens && source->view.root->acl_index == 0 ? NULL : source->token;
    return has_caught_up;
}

static bool hold(void *context)
{
    struct dns_source *source = context;

    return acquire(source) && (source->view.access == NULL || follow_token(source));
}

static void release(void *context)
{
    struct dns_source *source = context;

    dns_view_close(&source->view);
    root_release(source->board, source->slot);
    source->view.root = NULL;
}

/* ---- reverse lookups ---- */

static bool member_at(const struct dns_source *source, const uint8_t address[RK_IP_SIZE],
                      struct rk_bytes *ret)
{
    struct sm_node member;
    uint8_t other[RK_IP_SIZE];
    uint16_t port = 0;

    for (*ret = rk_bytes_of(""); sm_node_next(source->view.root, *ret, &member);) {
        const struct rk_bytes host = sm_node_host(&member, &port);
        *ret = member.name;
        if (rk_ip_parse((const char *)host.data, host.size, other) &&
            memcmp(other, address, RK_IP_SIZE) == 0 &&
            access_shows(source->view.access, ACL_NODE, member.name)) {
            return true;
        }
    }
    return false;
}

static bool is_visible(void *context, const struct registry_item *item)
{
    const struct dns_source *source = context;

    return access_shows(source->view.access, ACL_NODE, item->node) &&
           (item->record.kind == REGISTRY_NODE || access_shows_service(source->view.access, item));
}

static struct dns_owner owner_of(void *context, struct rk_bytes text)
{
    const struct dns_source *source = context;
    struct dns_owner owner = {.kind = DNS_OWNER_NODE};
    uint8_t address[RK_IP_SIZE];
    struct registry_item item;

    if (!rk_ip_parse((const char *)text.data, text.size, address)) {
        return (struct dns_owner){.kind = DNS_OWNER_NONE};
    }
    if (member_at(source, address, &owner.name)) {
        return owner;
    }
    const enum rk_status status = dns_addresses_find(source->addresses, source->view.root, address,
                                                     is_visible, context, &item);
    if (status != RK_OK) {
        owner.kind = status == RK_BUSY ? DNS_OWNER_UNKNOWN : DNS_OWNER_NONE;
    } else if (item.record.kind == REGISTRY_NODE) {
        owner.name = item.node;
    } else {
        owner.kind = DNS_OWNER_SERVICE;
        owner.name = registry_text(&item.record, REGISTRY_SERVICE_NAME);
    }
    return owner;
}

static void on_missing(void *context, const struct dns_name *name)
{
    struct dns_source *source = context;

    if (source->view.access != NULL) {
        dns_denials_check(&source->denials, source->view.access, source->view.root, name);
    }
}

static bool maintain(void *context)
{
    const struct dns_source *source = context;

    /* A new token or new permissions end a denial, even if no query follows. */
    if (dns_denials_totals().latest_ms != 0) {
        (void)hold(context);
        release(context);
    }
    const bool has_more =
        dns_addresses_maintain(source->addresses, root_acquire(source->board, source->slot));
    root_release(source->board, source->slot);
    return has_more;
}

/* ---- life cycle ---- */

static struct api_access *access_new(const struct options *options)
{
    struct api_access *access = rk_heap_zalloc(1, sizeof(*access));

    access->guard = gateway_guard_new(options);
    return access;
}

struct dns_source *dns_source_new(const struct options *options, const struct node *node,
                                  struct root_board *board, uint32_t slot)
{
    struct dns_source *source = rk_heap_alloc(sizeof(*source));

    *source = (struct dns_source){
        .view = {.datacenter = options->datacenter,
                 .own_node = options->node_id,
                 .only_passing = options->dns_only_passing},
        .node = node,
        .addresses = dns_addresses_new(),
        .options = options,
        .board = board,
        .slot = slot,
        .awaits_tokens = options->acl == OPTIONS_ACL_AUTO,
        .token = options->acl != OPTIONS_ACL_OFF ? access_new(options) : NULL,
    };
    source->catalog = dns_view_catalog(&source->view);
    source->catalog.hold = hold;
    source->catalog.release = release;
    source->catalog.owner_of = owner_of;
    source->catalog.on_missing = on_missing;
    source->catalog.maintain = maintain;
    return source;
}

void dns_source_free(struct dns_source *source)
{
    if (source == NULL) {
        return;
    }
    dns_addresses_free(source->addresses);
    if (source->token != NULL) {
        rk_heap_free(source->token->guard);
        rk_heap_free(source->token);
    }
    rk_heap_free(source);
}

const struct dns_catalog *dns_source_catalog(const struct dns_source *source)
{
    return &source->catalog;
}

bool dns_source_lacks_token(struct dns_source *source)
{
    const bool is_lacking =
        acquire(source) && source->view.access != NULL && !resolve_token(source);

    release(source);
    return is_lacking;
}
