#include "server/dns_catalog.h"

#include <string.h>

#include "api/access.h"
#include "api/catalog/catalog_checks.h"
#include "base/ascii.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/text/parse.h"
#include "dns/spelling.h"
#include "options/dns_token.h"
#include "server/gateway.h"

enum {
    /* Some milliseconds, in which nobody else is answered. */
    SCANNED_MAX = 1 << 14, /* nodes that are looked at for an address */
    PRIORITY = 1,
    TOKEN_LOG_INTERVAL_MS = 60000,
    GENERATION_SHIFT = 48, /* above any log index, multiplied by DNS_SPELLINGS_MAX */
    WALKED_MAX = 1 << 17,  /* instances that are looked at for a name; the result is cached */
};

#define TEXT(text) ((struct rk_bytes){.data = (const uint8_t *)(text), .size = sizeof(text) - 1})

struct dns_source {
    struct dns_catalog catalog;
    const struct node *node;
    struct root_board *board;
    uint32_t slot;
    bool only_passing;
    bool awaits_tokens;         /* acl = auto */
    struct api_access *token;   /* owned, with its guard: that of dns-token; NULL with acl = off */
    struct api_access *access;  /* `token`, or NULL if ACLs are not enforced at the held root */
    const struct sm_root *root; /* while it is held */
    struct catalog_node found;  /* lent until the next one */
    const struct options *options;
    char secret[OPTIONS_NAME_SIZE]; /* of the DNS token; "": anonymous */
    uint32_t secret_generation;
    uint64_t next_log_ms;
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

/* An invalid token may read nothing, but NXDOMAIN would tell clients that their services are gone. After
 * SERVFAIL they keep their addresses or try another server. */
static bool follow_token(struct dns_source *source)
{
    options_dns_token_update(source->options, &source->secret_generation, source->secret);
    source->access->secret = source->secret[0] != '\0' ? source->secret : NULL;
    access_follow(source->access, source->root);
    if (source->access->secret != NULL && !source->access->token.exists) {
        log_invalid_token(source);
        return false;
    }
    return true;
}

static bool hold(void *context)
{
    struct dns_source *source = context;
    const bool has_caught_up = node_has_caught_up(source->node);

    source->root = root_acquire(source->board, source->slot);
    source->access = source->awaits_tokens && source->root->acl_index == 0 ? NULL : source->token;
    return has_caught_up && (source->access == NULL || follow_token(source));
}

static void release(void *context)
{
    struct dns_source *source = context;

    root_release(source->board, source->slot);
    source->root = NULL;
}

/* ---- services ---- */

static bool is_same(struct rk_bytes a, struct rk_bytes b)
{
    uint32_t i = 0;

    while (i < a.size && a.size == b.size &&
           rk_ascii_lower(a.data[i]) == rk_ascii_lower(b.data[i])) {
        i++;
    }
    return a.size == b.size && i == a.size;
}

static bool has_tag(const struct registry_record *service, struct rk_bytes wanted)
{
    struct rk_bytes rest = registry_text(service, REGISTRY_SERVICE_TAGS);
    struct rk_bytes tag;

    while (rk_list_next(&rest, &tag)) {
        if (is_same(tag, wanted)) {
            return true;
        }
    }
    return wanted.size == 0;
}

/* Its metadata may say dns-priority. */
static uint16_t priority_of(const struct registry_record *service)
{
    char text[RK_U64_DIGITS_MAX + 1] = "";
    struct rk_bytes value;
    uint64_t number = PRIORITY;

    if (registry_map_get(registry_text(service, REGISTRY_SERVICE_META), TEXT("dns-priority"),
                         &value) &&
        value.size < sizeof(text)) {
        rk_bytes_copy(text, value);
        if (rk_parse_u64(text, &number) != RK_OK || number > UINT16_MAX) {
            number = PRIORITY;
        }
    }
    return (uint16_t)number;
}

static struct dns_instance instance_of(const struct catalog_instance *instance, uint64_t status)
{
    const struct registry_record *service = &instance->service.record;
    const struct rk_bytes own = registry_text(service, REGISTRY_SERVICE_ADDRESS);
    const uint8_t weight = status == REGISTRY_PASSING ? REGISTRY_SERVICE_WEIGHT_PASSING
                                                      : REGISTRY_SERVICE_WEIGHT_WARNING;

    return (struct dns_instance){
        .address =
            own.size > 0 ? own : registry_text(&instance->node.item.record, REGISTRY_NODE_ADDRESS),
        .port = (uint16_t)registry_number(service, REGISTRY_SERVICE_PORT),
        .priority = priority_of(service),
        .weight = (uint16_t)registry_number(service, weight),
    };
}

static uint64_t spelling_index(const struct dns_source *source, struct rk_bytes service)
{
    bool is_absent = false;
    const raft_index index = sm_service_index(source->root, service, &is_absent);

    if (is_absent || !access_shows(source->access, ACL_SERVICE, service)) {
        return 0;
    }
    return index > source->root->acl_index ? index
                                           : source->root->acl_index; /* rights choose too */
}

static bool service_after(void *context, struct rk_bytes name, struct rk_bytes *ret)
{
    const struct dns_source *source = context;

    return registry_service_next(&source->root->registry, name, ret);
}

/* A spelling that comes or changes has the latest index, and one that goes lowers the count. Another
 * token may see other instances at the same index. */
static uint64_t service_index(void *context, struct rk_bytes service)
{
    const struct dns_source *source = context;
    struct dns_spellings spellings = {.name = service, .after = service_after, .context = context};
    uint64_t latest = 0;
    uint64_t count = 0;

    while (dns_spellings_next(&spellings, &service)) {
        const uint64_t index = spelling_index(context, service);
        latest = index > latest ? index : latest;
        count += index != 0;
    }
    const uint64_t generation = (uint64_t)source->secret_generation << GENERATION_SHIFT;
    return count == 0 ? 0 : generation + latest * DNS_SPELLINGS_MAX + count;
}

struct search {
    struct rk_bytes tag;
    void (*take)(void *of, const struct dns_instance *instance);
    void *of;
    uint32_t walked;
    uint32_t taken;
};

static void instance_offer(const struct dns_source *source, const struct catalog_instance *instance,
                           struct search *search)
{
    const uint64_t status = catalog_instance_status(source->root, instance);
    const bool is_healthy =
        status == REGISTRY_PASSING || (status == REGISTRY_WARNING && !source->only_passing);

    if (is_healthy && access_shows(source->access, ACL_NODE, instance->service.node) &&
        access_shows_service(source->access, &instance->service)) {
        const struct dns_instance found = instance_of(instance, status);
        search->take(search->of, &found);
        search->taken++;
    }
}

static void spelling_search(const struct dns_source *source, struct rk_bytes service,
                            struct search *search)
{
    struct catalog_instances walk;
    struct catalog_instance instance;

    catalog_instances_begin(&walk, source->root, service);
    while (search->taken < DNS_SERVICE_INSTANCES_MAX && search->walked++ < WALKED_MAX &&
           catalog_instances_next(&walk, source->root, &instance)) {
        if (has_tag(&instance.service.record, search->tag)) {
            instance_offer(source, &instance, search);
        }
    }
}

static void instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    struct dns_spellings spellings = {.name = service, .after = service_after, .context = context};
    struct search search = {.tag = tag, .take = take, .of = of};

    while (dns_spellings_next(&spellings, &service)) {
        if (spelling_index(context, service) != 0) {
            spelling_search(context, service, &search);
        }
    }
}

/* ---- nodes ---- */

static void node_show(const struct dns_source *source, struct dns_node *ret)
{
    const struct registry_item *item = &source->found.item;

    *ret = (struct dns_node){
        .name = item->node,
        .address = registry_text(&item->record, REGISTRY_NODE_ADDRESS),
        .meta = registry_text(&item->record, REGISTRY_NODE_META),
    };
}

static bool node_find(void *context, struct rk_bytes name, struct dns_node *ret)
{
    struct dns_source *source = context;

    if (!catalog_node_get(source->root, name, &source->found) ||
        !access_shows(source->access, ACL_NODE, name)) {
        return false;
    }
    node_show(source, ret);
    return true;
}

static bool node_after(void *context, struct rk_bytes name, struct rk_bytes *ret)
{
    struct dns_source *source = context;
    const bool is_there = catalog_node_next(source->root, name, &source->found);

    *ret = source->found.item.node;
    return is_there;
}

/* Of nodes that differ in case alone, that in lower case, else the first. */
static bool node_named(void *context, struct rk_bytes name, struct dns_node *ret)
{
    struct dns_spellings spellings = {.name = name, .after = node_after, .context = context};

    while (!node_find(context, name, ret)) {
        if (!dns_spellings_next(&spellings, &name)) {
            return false;
        }
    }
    return true;
}

/* A host that was never named has its address as its name. */
static bool node_at(void *context, struct rk_bytes address, struct dns_node *ret)
{
    struct dns_source *source = context;
    struct rk_bytes after = {.data = NULL, .size = 0};

    if (node_find(context, address, ret)) {
        return true;
    }
    for (uint32_t i = 0; i < SCANNED_MAX && catalog_node_next(source->root, after, &source->found);
         i++) {
        node_show(source, ret);
        if (is_same(ret->address, address) && access_shows(source->access, ACL_NODE, ret->name)) {
            return true;
        }
        after = ret->name;
    }
    return false;
}

/* ---- the whole ---- */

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
        .catalog = {.context = source,
                    .datacenter = options->datacenter,
                    .hold = hold,
                    .release = release,
                    .service_index = service_index,
                    .instances = instances,
                    .node = node_named,
                    .node_at = node_at,
                    .next_text = rk_list_next},
        .node = node,
        .options = options,
        .board = board,
        .slot = slot,
        .awaits_tokens = options->acl == OPTIONS_ACL_AUTO,
        .token = options->acl != OPTIONS_ACL_OFF ? access_new(options) : NULL,
        .only_passing = options->dns_only_passing,
    };
    return source;
}

void dns_source_free(struct dns_source *source)
{
    if (source != NULL && source->token != NULL) {
        rk_heap_free(source->token->guard);
        rk_heap_free(source->token);
    }
    rk_heap_free(source);
}

const struct dns_catalog *dns_source_catalog(const struct dns_source *source)
{
    return &source->catalog;
}
