#include "rollouts/occupancy.h"

#include "base/equal.h"
#include "base/hash.h"
#include "base/heap.h"
#include "omap/omap.h"

enum { ROUNDS_KEPT = 2 };

struct occupancy {
    struct omap_heap heap;
    struct omap rounds[ROUNDS_KEPT]; /* the keys are `struct key`, and the values one occupation */
    uint32_t current;
};

/* A collision of the hashes only makes one rollout wait for another. */
struct key {
    uint64_t process;
    uint64_t app;
};

#define BYTES(variable) ((struct rk_bytes){(const uint8_t *)&(variable), sizeof(variable)})

/* Returns the "-pid123" at the end of an ID, or no bytes. */
static struct rk_bytes pid_suffix(struct rk_bytes id)
{
    static const char text[] = "-pid";
    const struct rk_bytes marker = {(const uint8_t *)text, sizeof(text) - 1};
    uint32_t start = id.size;

    while (start > 0 && id.data[start - 1] >= '0' && id.data[start - 1] <= '9') {
        start--;
    }
    if (start == id.size || start < marker.size) {
        return (struct rk_bytes){.size = 0};
    }
    start -= marker.size;
    const struct rk_bytes suffix = {id.data + start, id.size - start};
    return rk_bytes_has_prefix(suffix, marker) ? suffix : (struct rk_bytes){.size = 0};
}

/* Returns false if nothing identifies the process. */
static bool process_hash(const struct registry_item *instance, uint64_t *ret)
{
    const uint64_t port = registry_number(&instance->record, REGISTRY_SERVICE_PORT);
    const struct rk_bytes name = port != 0
                                     ? registry_text(&instance->record, REGISTRY_SERVICE_ADDRESS)
                                     : pid_suffix(instance->id);

    *ret = rk_hash(rk_hash(0, instance->node), BYTES(port));
    *ret = name.size > 0 ? rk_hash(*ret, name) : *ret;
    return port != 0 || name.size > 0;
}

struct occupancy *occupancy_new(void)
{
    struct occupancy *occupancy = rk_heap_zalloc(1, sizeof(*occupancy));

    omap_heap_init(&occupancy->heap, 1);
    for (uint32_t i = 0; i < ROUNDS_KEPT; i++) {
        omap_init(&occupancy->rounds[i], &occupancy->heap);
    }
    return occupancy;
}

void occupancy_free(struct occupancy *occupancy)
{
    for (uint32_t i = 0; i < ROUNDS_KEPT; i++) {
        omap_clear(&occupancy->rounds[i]);
    }
    omap_heap_done(&occupancy->heap);
    rk_heap_free(occupancy);
}

void occupancy_end_round(struct occupancy *occupancy)
{
    occupancy->current = (occupancy->current + 1) % ROUNDS_KEPT;
    omap_clear(&occupancy->rounds[occupancy->current]);
    (void)omap_heap_reclaim(&occupancy->heap, UINT64_MAX, UINT32_MAX);
}

void occupancy_add(struct occupancy *occupancy, uint64_t app, const struct registry_item *instance,
                   enum occupation occupation)
{
    const uint8_t value = (uint8_t)occupation;
    struct key key = {.app = app};

    if (occupation != OCCUPATION_NONE && process_hash(instance, &key.process)) {
        omap_put(&occupancy->rounds[occupancy->current],
                 &(struct omap_entry){.key = BYTES(key), .value = BYTES(value)});
    }
}

static enum occupation round_find(const struct omap_node *root, struct key own)
{
    const struct omap_cut cut = {.key = BYTES(own.process), .side = OMAP_AFTER};
    enum occupation found = OCCUPATION_NONE;
    struct omap_entry entry;

    for (struct omap_place place = omap_first_after(root, cut); place.item != NULL;
         place = omap_next(root, place)) {
        omap_item_read(place.item, &entry);
        if (!rk_bytes_has_prefix(entry.key, cut.key)) {
            break;
        }
        if (!rk_bytes_equal(entry.key, BYTES(own)) && entry.value.data[0] > found) {
            found = (enum occupation)entry.value.data[0];
        }
    }
    return found;
}

enum occupation occupancy_find(const struct occupancy *occupancy, uint64_t app,
                               const struct registry_item *instance)
{
    enum occupation found = OCCUPATION_NONE;
    struct key key = {.app = app};

    for (uint32_t i = 0; i < ROUNDS_KEPT; i++) {
        const struct omap_node *root = occupancy->rounds[i].root;
        if (root != NULL && process_hash(instance, &key.process)) {
            const enum occupation occupation = round_find(root, key);
            found = occupation > found ? occupation : found;
        }
    }
    return found;
}

enum occupation occupation_of(const struct sm_rollout *rollout, const struct sm_app_policy *policy,
                              const struct sm_app_instance *instance, uint64_t now_ms)
{
    if (!sm_rollout_is_active(rollout) || !(instance->is_chosen || instance->is_canary)) {
        return OCCUPATION_NONE;
    }
    /* A running first step may need longer than its bake time for the verdict on its traffic. */
    const bool is_baking =
        instance->is_chosen && instance->assignment.progress == SM_APP_READY &&
        (!sm_rollout_is_in_first_step(rollout) || rollout->reason == SM_ROLLOUT_PAUSE_STEP);
    const uint64_t duration_ms =
        is_baking ? sm_rollout_bake_ms(rollout, policy) : sm_rollout_round_ms(rollout, policy);
    return now_ms < instance->assignment.since_ms + duration_ms ? OCCUPATION_TRYING
                                                                : OCCUPATION_BAKED;
}
