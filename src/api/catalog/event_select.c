#include "api/catalog/event_select.h"

#include "api/request.h"
#include "filter/regexp.h"

enum { BUDGET = 256 * 1024, MATCH_COST = 32 }; /* in bytes of matched text */

struct matcher {
    const struct registry_root *root;
    struct rk_bytes host;
    int64_t budget;
    struct regexp *node; /* the current event's filters; NULL matches anything */
    struct regexp *service;
    struct regexp *tag;
};

static bool matches(struct matcher *matcher, struct regexp *regexp, struct rk_bytes text)
{
    matcher->budget -= (int64_t)text.size + MATCH_COST;
    return matcher->budget > 0 && regexp_matches(regexp, text);
}

static bool has_tag(struct matcher *matcher, const struct registry_record *service)
{
    struct rk_bytes tags = registry_text(service, REGISTRY_SERVICE_TAGS);
    struct rk_bytes tag;

    while (rk_list_next(&tags, &tag)) {
        if (matches(matcher, matcher->tag, tag)) {
            return true;
        }
    }
    return false;
}

static bool has_service(struct matcher *matcher)
{
    struct registry_walk walk;
    struct registry_item service;

    registry_walk_all(&walk, matcher->root, REGISTRY_SERVICE, matcher->host);
    while (matcher->budget > 0 && registry_walk_next(&walk, &service)) {
        if (matches(matcher, matcher->service,
                    registry_text(&service.record, REGISTRY_SERVICE_NAME)) &&
            (matcher->tag == NULL || has_tag(matcher, &service.record))) {
            return true;
        }
    }
    return false;
}

static struct regexp *compile(const struct registry_record *event, uint8_t tag)
{
    const struct rk_bytes pattern = registry_text(event, tag);
    const char *reason = NULL;

    return pattern.size == 0 ? NULL : regexp_new(pattern, &reason);
}

static bool is_for_host(struct matcher *matcher, const struct registry_record *event)
{
    matcher->node = compile(event, REGISTRY_EVENT_NODE_FILTER);
    matcher->service = compile(event, REGISTRY_EVENT_SERVICE_FILTER);
    matcher->tag = compile(event, REGISTRY_EVENT_TAG_FILTER);
    const bool is_taken =
        (matcher->node == NULL || matches(matcher, matcher->node, matcher->host)) &&
        (matcher->service == NULL || has_service(matcher));
    regexp_free(matcher->node);
    regexp_free(matcher->service);
    regexp_free(matcher->tag);
    return is_taken;
}

/* Derives X-Consul-Index from the event ID. Clients use the same formula to find their last event. */
static uint64_t index_of(const struct registry_record *event)
{
    enum { HALF = RK_UUID_SIZE / 2 };
    struct rk_uuid id;
    uint64_t index = 0;

    request_session_id(registry_text(event, REGISTRY_EVENT_ID), &id);
    for (uint32_t i = 0; i < HALF; i++) {
        index = index << 8 | (uint8_t)(id.bytes[i] ^ id.bytes[HALF + i]);
    }
    return index > 0 ? index : 1;
}

void event_select(const struct registry_root *root, const struct api_access *access,
                  struct rk_bytes host, struct rk_bytes name, struct event_selection *ret)
{
    struct matcher matcher = {.root = root, .host = host, .budget = BUDGET};
    struct registry_extra event = {.name = {.size = 0}};

    ret->count = 0;
    ret->index = 1;
    while (ret->count < REGISTRY_EVENTS_MAX &&
           registry_extra_previous(root, REGISTRY_EVENT, event.name, &event)) {
        const struct rk_bytes called = registry_text(&event.record, REGISTRY_EVENT_NAME);
        if ((name.size == 0 || rk_bytes_compare(name, called) == 0) &&
            access_shows(access, ACL_EVENT, called) && is_for_host(&matcher, &event.record)) {
            ret->index = ret->count == 0 ? index_of(&event.record) : ret->index;
            ret->rows[ret->count++] = event.name;
        }
    }
}
