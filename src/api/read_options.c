#include "api/read_options.h"

#include "api/access.h"
#include "base/heap.h"
#include "base/net/blocking_wait.h"

enum { NS_PER_US = 1000, NS_PER_MS = 1000000 };

static const uint64_t wait_default_us = BLOCKING_WAIT_DEFAULT_MS * UINT64_C(1000);
static const uint64_t wait_max_us = BLOCKING_WAIT_MAX_MS * UINT64_C(1000);

static uint64_t wait_us_of(int64_t wait_ns)
{
    const uint64_t wait_us = wait_ns <= 0 ? 0 : ((uint64_t)wait_ns + NS_PER_US - 1) / NS_PER_US;

    if (wait_us == 0) {
        return wait_default_us;
    }
    return wait_us < wait_max_us ? wait_us : wait_max_us;
}

static enum api_consistency consistency_of(const struct api_parameters *given,
                                           const struct node_view *node)
{
    const uint64_t max_stale_ms =
        given->max_stale_ns > 0 ? (uint64_t)given->max_stale_ns / NS_PER_MS : UINT64_MAX;

    if (given->consistent) {
        return API_CONSISTENT;
    }
    return (given->stale || given->max_stale_ns > 0) && node->data_age_ms <= max_stale_ms
               ? API_STALE
               : API_DEFAULT;
}

void read_options_take(struct api_call *call, const struct node_view *node)
{
    call->consistency = consistency_of(&call->parameters, node);
    if (call->consistency == API_STALE && access_is_too_stale(call, node)) {
        call->consistency = API_DEFAULT;
    }
}

void read_options_watch(struct api_call *call, enum sm_topic_kind kind, struct rk_bytes key)
{
    if (call->parameters.index > 0) {
        call->topic = access_topic(call->access, kind, key);
        call->after = call->parameters.index;
        call->wait_us = wait_us_of(call->parameters.wait_ns);
    }
}

void read_options_watch_content(struct api_call *call, enum sm_topic_kind kind, struct rk_bytes key)
{
    rk_heap_free(call->topic_key);
    call->topic_key = rk_heap_alloc(key.size);
    rk_bytes_copy(call->topic_key, key);
    call->topic =
        (struct sm_topic){.kind = kind, .key = {.data = call->topic_key, .size = key.size}};
    call->after = 0;
    call->wait_us = wait_us_of(call->parameters.wait_ns);
}
