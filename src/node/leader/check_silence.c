#include "node/leader/check_silence.h"

#include "registry/check.h"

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
    silence->outage_ms = 0;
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

/* The indexes are 0 if nothing is logged for the check. */
static struct omap_entry logged_get(const struct check_silence *silence,
                                    const struct registry_item *check)
{
    struct omap_entry entry = {.modify_index = 0};
    struct registry_key key;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    const struct omap_item *item = omap_find(silence->logged.root, registry_key_bytes(&key));
    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    return entry;
}

static void logged_put(struct check_silence *silence, const struct registry_root *root,
                       const struct registry_item *check, struct omap_entry entry)
{
    struct registry_key key;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    omap_put(&silence->logged, &(struct omap_entry){.key = registry_key_bytes(&key),
                                                    .flags = entry.flags,
                                                    .create_index = entry.create_index,
                                                    .modify_index = entry.modify_index});
    for (uint32_t i = 0; i < SWEEP_STEPS; i++) {
        sweep_step(silence, root);
    }
    (void)omap_heap_reclaim(&silence->heap, silence->heap.version, UINT32_MAX);
}

void check_silence_restarted(struct check_silence *silence, const struct registry_root *root,
                             const struct registry_item *check)
{
    if (check->modify_index == silence->applied.index) {
        return; /* the check's modify_index already shows the restart */
    }
    struct omap_entry entry = logged_get(silence, check);
    entry.modify_index = silence->applied.index;
    logged_put(silence, root, check, entry);
}

void check_silence_failed(struct check_silence *silence, const struct registry_root *root,
                          const struct registry_item *check, raft_index seen_index)
{
    struct omap_entry entry = logged_get(silence, check);

    if (seen_index == 0 || seen_index != entry.flags) {
        entry.create_index = silence->applied.index;
    }
    entry.flags = check->modify_index;
    logged_put(silence, root, check, entry);
}

/* Returns the ring slot of a term. `age` is 0 for the newest term. */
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
        silence->terms[slot_of(silence, 0)] =
            (struct silence_term){.first_index = silence->first_index};
    }
    silence->terms[slot_of(silence, 0)].elapsed_ms = elapsed_ms;
}

void check_silence_removal_clock(struct check_silence *silence,
                                 const struct sm_command_removal_clock *clock)
{
    silence->outage_ms = clock->outage_ms;
    check_silence_elapsed(silence, clock->elapsed_ms);
    if (silence->is_term_complete) {
        silence->terms[slot_of(silence, 0)].instances_ms = clock->instances_ms;
        silence->terms[slot_of(silence, 0)].hosts_ms = clock->hosts_ms;
    }
}

/* --- queries --- */

/* Adds up the terms that began after the entry `index` and before `term`. */
static struct silence_term sum_after(const struct check_silence *silence, raft_index index,
                                     raft_term term)
{
    struct silence_term sum = {.elapsed_ms = 0};

    if (silence->applied.term != term) {
        return sum;
    }
    for (uint64_t age = 0; age < silence->terms_count && age < CHECK_SILENCE_TERMS_MAX; age++) {
        const struct silence_term *past = &silence->terms[slot_of(silence, age)];
        if (past->first_index <= index) {
            break;
        }
        if (past->first_index < silence->first_index) {
            sum.elapsed_ms += past->elapsed_ms;
            sum.instances_ms += past->instances_ms;
            sum.hosts_ms += past->hosts_ms;
        }
    }
    return sum;
}

static raft_index last_entry_of(const struct check_silence *silence,
                                const struct registry_item *check)
{
    const raft_index logged_index = logged_get(silence, check).modify_index;

    return logged_index > check->modify_index ? logged_index : check->modify_index;
}

bool check_silence_is_logged(const struct check_silence *silence, const struct registry_item *check,
                             raft_term term)
{
    return silence->applied.term == term && last_entry_of(silence, check) >= silence->first_index;
}

uint64_t check_silence_ms(const struct check_silence *silence, const struct registry_item *check,
                          raft_term term)
{
    return sum_after(silence, last_entry_of(silence, check), term).elapsed_ms;
}

static raft_index failing_since(const struct check_silence *silence,
                                const struct registry_item *check)
{
    const struct omap_entry entry = logged_get(silence, check);

    return entry.flags == check->modify_index ? entry.create_index : check->modify_index;
}

bool check_silence_failed_earlier(const struct check_silence *silence,
                                  const struct registry_item *check)
{
    return failing_since(silence, check) < silence->first_index;
}

uint64_t check_silence_failing_ms(const struct check_silence *silence,
                                  const struct registry_item *check, raft_term term)
{
    const struct silence_term sum = sum_after(silence, failing_since(silence, check), term);

    return registry_check_is_of_host(check) ? sum.hosts_ms : sum.instances_ms;
}
