#include "node/leader/check_silence.h"

enum { SWEEP_STEPS = 2 }; /* more than one per insertion, so removed checks do not accumulate */

void check_silence_open(struct check_silence *silence)
{
    omap_heap_init(&silence->heap, 1);
    omap_init(&silence->logged, &silence->heap);
}

void check_silence_close(struct check_silence *silence)
{
    omap_clear(&silence->logged);
    omap_heap_done(&silence->heap);
}

/* --- applied entries --- */

void check_silence_forget(struct check_silence *silence)
{
    silence->terms_count = 0;
    silence->is_term_complete = false;
}

void check_silence_applied(struct check_silence *silence, struct raft_entry_id id)
{
    if (id.term != silence->applied.term) {
        silence->first_index = id.index;
        silence->is_term_complete = true;
    }
    if (id.index != silence->applied.index + 1) {
        check_silence_forget(silence);
    }
    silence->applied = id;
}

/* Examines the next key, in a cycle, and drops it if its check was removed. */
static void sweep_step(struct check_silence *silence, const struct registry_root *root)
{
    const struct omap_cut cut = {.key = registry_key_bytes(&silence->sweep), .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(silence->logged.root, cut).item;
    struct omap_entry entry;

    silence->sweep.size = 0;
    if (item == NULL) {
        return;
    }
    omap_item_read(item, &entry);
    registry_key_add(&silence->sweep, entry.key);
    if (omap_find(root->rows, entry.key) == NULL) {
        (void)omap_delete(&silence->logged, registry_key_bytes(&silence->sweep));
    }
}

void check_silence_restarted(struct check_silence *silence, const struct registry_root *root,
                             const struct registry_item *check)
{
    struct registry_key key;

    if (check->modify_index == silence->applied.index) {
        return; /* the row itself records this entry */
    }
    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    omap_put(&silence->logged, &(struct omap_entry){.key = registry_key_bytes(&key),
                                                    .modify_index = silence->applied.index});
    for (uint32_t i = 0; i < SWEEP_STEPS; i++) {
        sweep_step(silence, root);
    }
    (void)omap_heap_reclaim(&silence->heap, silence->heap.version, UINT32_MAX);
}

/* The position in the ring of the term that has `age` newer ones. */
static uint64_t slot_of(const struct check_silence *silence, uint64_t age)
{
    return (silence->terms_count - 1 - age) % CHECK_SILENCE_TERMS_MAX;
}

void check_silence_elapsed(struct check_silence *silence, uint64_t elapsed_ms)
{
    if (!silence->is_term_complete) {
        return;
    }
    if (silence->terms_count == 0 ||
        silence->terms[slot_of(silence, 0)].first_index != silence->first_index) {
        silence->terms_count++;
    }
    silence->terms[slot_of(silence, 0)] =
        (struct silence_term){.first_index = silence->first_index, .elapsed_ms = elapsed_ms};
}

/* --- queries --- */

static raft_index last_entry_of(const struct check_silence *silence,
                                const struct registry_item *check)
{
    struct omap_entry entry = {.modify_index = 0};
    struct registry_key key;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    const struct omap_item *item = omap_find(silence->logged.root, registry_key_bytes(&key));
    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    return entry.modify_index > check->modify_index ? entry.modify_index : check->modify_index;
}

bool check_silence_is_logged(const struct check_silence *silence, const struct registry_item *check,
                             raft_term term)
{
    return silence->applied.term == term && last_entry_of(silence, check) >= silence->first_index;
}

uint64_t check_silence_ms(const struct check_silence *silence, const struct registry_item *check,
                          raft_term term)
{
    const raft_index restart_index = last_entry_of(silence, check);
    uint64_t sum_ms = 0;

    if (silence->applied.term != term) {
        return 0;
    }
    for (uint64_t age = 0; age < silence->terms_count && age < CHECK_SILENCE_TERMS_MAX; age++) {
        const struct silence_term *past = &silence->terms[slot_of(silence, age)];
        if (past->first_index <= restart_index) {
            break;
        }
        sum_ms += past->first_index < silence->first_index ? past->elapsed_ms : 0;
    }
    return sum_ms;
}
