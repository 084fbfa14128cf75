#include "node/leader/check_timers.h"

#include <stddef.h>

#include "base/equal.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/local_proxy.h"
#include "base/time_units.h"
#include "registry/mark.h"
#include "registry/probed.h"
#include "registry/report.h"

enum { HALTED_RECHECK_MS = 10 * 1000, SURVEYING_RECHECK_MS = 1000 };

/* --- the table --- */

_Static_assert(offsetof(struct check_timer, due) == 0, "a deadline is cast to its timer");

/* A value in `by_key`. */
struct timer_link {
    struct check_timer *timer;
};

void check_timers_open(struct check_timers *timers)
{
    omap_heap_init(&timers->heap, 1);
    omap_init(&timers->by_key, &timers->heap);
    deadlines_init(&timers->by_time);
}

void check_timers_close(struct check_timers *timers)
{
    while (check_timers_first(timers) != NULL) {
        check_timers_remove(timers, check_timers_first(timers));
    }
    omap_clear(&timers->by_key);
    omap_heap_done(&timers->heap);
    deadlines_done(&timers->by_time);
}

static struct rk_bytes key_of(const struct check_timer *timer)
{
    return (struct rk_bytes){.data = timer->key, .size = timer->key_size};
}

struct check_timer *check_timers_find(const struct check_timers *timers,
                                      const struct registry_item *check)
{
    struct timer_link link = {.timer = NULL};
    struct registry_key key;
    struct omap_entry entry;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    const struct omap_item *item = omap_find(timers->by_key.root, registry_key_bytes(&key));
    if (item != NULL) {
        omap_item_read(item, &entry);
        memcpy(&link, entry.value.data, sizeof(link));
    }
    return link.timer;
}

static struct check_timer *timer_add(struct check_timers *timers, const struct registry_item *check)
{
    struct registry_key key;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    const struct timer_link link = {rk_heap_zalloc(1, sizeof(struct check_timer) + key.size)};
    link.timer->key_size = key.size;
    memcpy(link.timer->key, key.bytes, key.size);
    omap_put(&timers->by_key,
             &(struct omap_entry){.key = key_of(link.timer),
                                  .value = {.data = (const uint8_t *)&link, .size = sizeof(link)}});
    deadlines_set(&timers->by_time, &link.timer->due, 0);
    return link.timer;
}

struct check_timer *check_timers_get(struct check_timers *timers, const struct registry_item *check)
{
    struct check_timer *timer = check_timers_find(timers, check);

    return timer != NULL ? timer : timer_add(timers, check);
}

struct check_timer *check_timers_first(const struct check_timers *timers)
{
    return (struct check_timer *)deadlines_first(&timers->by_time);
}

void check_timers_set(struct check_timers *timers, struct check_timer *timer, uint64_t due_ms)
{
    deadlines_cancel(&timers->by_time, &timer->due);
    deadlines_set(&timers->by_time, &timer->due, due_ms);
}

void check_timers_set_awaited(struct check_timers *timers, struct check_timer *timer,
                              bool is_awaited)
{
    timers->awaited_count -= timer->is_awaited;
    timers->awaited_count += is_awaited;
    timer->is_awaited = is_awaited;
}

void check_timers_set_carried(struct check_timers *timers, struct check_timer *timer,
                              bool is_carried)
{
    timers->carried_count -= timer->is_carried;
    timers->carried_count += is_carried;
    timer->is_carried = is_carried;
}

/* The map has no other readers, so its retired nodes are freed at once. */
void check_timers_remove(struct check_timers *timers, struct check_timer *timer)
{
    deadlines_cancel(&timers->by_time, &timer->due);
    check_timers_set_awaited(timers, timer, false);
    check_timers_set_carried(timers, timer, false);
    (void)omap_delete(&timers->by_key, key_of(timer));
    (void)omap_heap_reclaim(&timers->heap, timers->heap.version, UINT32_MAX);
    rk_heap_free(timer->note);
    rk_heap_free(timer);
}

bool check_timer_read(const struct check_timer *timer, const struct registry_root *root,
                      struct registry_item *ret)
{
    struct rk_bytes id = {.data = timer->key + 1, .size = timer->key_size - 1};
    const struct rk_bytes node = registry_key_take(&id);

    return registry_get(root, REGISTRY_CHECK, node, id, ret);
}

/* --- properties of a check --- */

static uint64_t duration_ms(const struct registry_item *check, uint8_t tag)
{
    return (registry_number(&check->record, tag) + NS_PER_MS - 1) / NS_PER_MS;
}

/* The TTL that a proxy registers does not count. Its check is removed instead of becoming critical, which would make all instances
 * of the host critical. That ends only its sessions. */
static bool is_of_proxy(const struct registry_item *check)
{
    return rk_bytes_equal_text(check->id, PROXY_CHECK);
}

static uint64_t ttl_ms(const struct registry_item *check)
{
    return is_of_proxy(check) ? PROXY_CHECK_TTL_MS : duration_ms(check, REGISTRY_CHECK_TTL);
}

static struct rk_bytes output_of(const struct registry_item *check)
{
    return registry_text(&check->record, REGISTRY_CHECK_OUTPUT);
}

static bool has_expired(const struct registry_item *check)
{
    return registry_check_status(check) == REGISTRY_CRITICAL &&
           registry_output_kind(output_of(check)) == REGISTRY_OUTPUT_TTL_EXPIRED;
}

/* A probed check starts out critical. It is not failing until its first run, which always sets an output. */
bool check_is_failing(const struct registry_item *check)
{
    const bool awaits_first_run = registry_check_connects(&check->record) &&
                                  !check_has_ttl(check) && output_of(check).size == 0;

    return registry_check_status(check) == REGISTRY_CRITICAL && registry_check_is_vital(check) &&
           !awaits_first_run && !registry_check_is_declined(&check->record);
}

bool check_has_ttl(const struct registry_item *check)
{
    return registry_number(&check->record, REGISTRY_CHECK_TTL) > 0;
}

bool check_may_expire(const struct registry_item *check)
{
    return check_has_ttl(check) && !has_expired(check);
}

bool check_needs_timer(const struct registry_item *check)
{
    return check_has_ttl(check) || check_is_failing(check);
}

/* --- restarting a timer --- */

/* Keeps a copy of `note`, which may be NULL. */
static void keep_note(struct check_timer *timer, const struct rk_bytes *note)
{
    rk_heap_free(timer->note);
    timer->note = NULL;
    if (note != NULL) {
        timer->note = rk_heap_alloc((size_t)note->size + 1); /* an empty note differs from none */
        timer->note_size = note->size;
        rk_bytes_copy(timer->note, *note);
    }
}

void check_restart_ttl(const struct timed_check *check)
{
    check->timer->restarted_ms = check->clock->now_ms;
    check->timer->overload_ms = check->clock->overload_ms;
    check->timer->inherited_ms = 0;
}

static void restart_removal(const struct timed_check *check)
{
    const struct removal_clock *clock = check_clock_of_removal(check->clock, check->item);

    check->timer->critical_since_ms = clock->now_ms;
    check->timer->halted_ms = clock->halted_ms;
    check->timer->refused_ms = 0;
}

static void restart(const struct timed_check *check, bool is_status_new)
{
    struct check_timer *timer = check->timer;
    const bool is_note_free = is_status_new || has_expired(check->item);

    timer->is_reported = false;
    timer->is_revived = false;
    check_restart_ttl(check);
    timer->note_after_ms = is_note_free ? 0 : check->clock->now_ms + CHECK_NOTE_INTERVAL_MS;
    keep_note(timer, NULL);
    if (is_status_new) {
        restart_removal(check);
    }
}

void check_sync_timer(const struct timed_check *check, raft_term term)
{
    const struct registry_item *item = check->item;
    struct check_timer *timer = check->timer;

    if (timer->term == term && timer->modify_index == item->modify_index) {
        return;
    }
    restart(check, timer->term != term || timer->create_index != item->create_index ||
                       timer->status != registry_check_status(item) ||
                       timer->is_failing != check_is_failing(item));
    timer->term = term;
    timer->create_index = item->create_index;
    timer->modify_index = item->modify_index;
    timer->status = registry_check_status(item);
    timer->is_failing = check_is_failing(item);
}

void check_sync_cause(const struct timed_check *check, const struct registry_root *root)
{
    const struct removal_clock *clock = check_clock_of_removal(check->clock, check->item);
    struct check_timer *timer = check->timer;

    timer->refused_ms += timer->is_refused ? clock->halted_ms - timer->halted_ms : 0;
    timer->halted_ms = clock->halted_ms;
    timer->is_refused =
        timer->is_failing && registry_instance_has_cause(root, check->item, REGISTRY_CAUSE_REFUSED);
}

void check_registered(const struct timed_check *check)
{
    check_restart_ttl(check);
    restart_removal(check);
}

/* An expiry in the log cannot be withdrawn, so a TTL update counts only if it is logged after it. */
bool check_renew(const struct timed_check *check, const struct sm_command_check *update)
{
    struct check_timer *timer = check->timer;
    const bool is_note_new = rk_bytes_compare(update->output, output_of(check->item)) != 0;

    check_restart_ttl(check);
    keep_note(timer, is_note_new ? &update->output : NULL);
    return timer->is_reported || timer->is_awaited || update->status != timer->status ||
           (is_note_new && check->clock->now_ms >= timer->note_after_ms);
}

/* --- remaining time --- */

/* Adds a millisecond, because part of the first one had already passed. */
static uint64_t left_ms(uint64_t since_ms, uint64_t lasts_ms, uint64_t now_ms)
{
    return rk_max_u64(since_ms + lasts_ms + 1, now_ms) - now_ms;
}

/* After a stall of the leader or the loss of a member, the timer restarts, so that clients can resend their updates.
 * These events add at most a third of `lasts_ms` in total, so they cannot keep a dead instance passing. */
static uint64_t silence_left_ms(const struct timed_check *check, uint64_t lasts_ms)
{
    const struct check_timer *timer = check->timer;
    const uint64_t since_ms = rk_min_u64(rk_max_u64(timer->restarted_ms, check->clock->resumed_ms),
                                         timer->restarted_ms + lasts_ms / 3);
    const uint64_t excused_ms =
        rk_min_u64(check->clock->overload_ms - timer->overload_ms + check->clock->delay_ms,
                   CHECK_CLOCK_OVERLOAD_MS_MAX);

    return left_ms(since_ms + excused_ms, lasts_ms - rk_min_u64(timer->inherited_ms, lasts_ms),
                   check->clock->now_ms);
}

bool check_is_updated_within(const struct timed_check *check, uint64_t limit_ms)
{
    return silence_left_ms(check, rk_min_u64(ttl_ms(check->item), limit_ms)) > 0;
}

uint64_t check_ttl_left_ms(const struct timed_check *check)
{
    if (check->timer->is_reported || !check_may_expire(check->item)) {
        return UINT64_MAX;
    }
    return silence_left_ms(check, ttl_ms(check->item));
}

static bool shows_dead_machine(const struct registry_item *check)
{
    return registry_check_is_of_host(check) || registry_check_is_mark(check, REGISTRY_MARK_DEAD) ||
           registry_check_is_mark(check, REGISTRY_MARK_REPLACED);
}

uint64_t check_removal_after_ms(const struct timed_check *check)
{
    const uint64_t own_ms = duration_ms(check->item, REGISTRY_CHECK_DEREGISTER_AFTER);

    if (!check_is_failing(check->item)) {
        return 0;
    }
    if (own_ms > 0) {
        return rk_max_u64(own_ms, CHECK_REMOVAL_MS_MIN);
    }
    return !check->is_reap_default || shows_dead_machine(check->item) ? check->reap_after_ms : 0;
}

uint64_t check_removal_left_ms(const struct timed_check *check)
{
    const struct removal_clock *clock = check_clock_of_removal(check->clock, check->item);
    const struct check_timer *timer = check->timer;
    const uint64_t after_ms = check_removal_after_ms(check);
    /* Recheck sooner during a survey: a new leader halts removals until its first survey ends. */
    const uint64_t recheck_ms =
        check->clock->is_surveying ? SURVEYING_RECHECK_MS : HALTED_RECHECK_MS;

    if (timer->is_reported || after_ms == 0) {
        return UINT64_MAX;
    }
    const uint64_t rest_ms = after_ms - rk_min_u64(timer->carried_ms, after_ms);
    return rk_max_u64(left_ms(timer->critical_since_ms, rest_ms, clock->now_ms + timer->refused_ms),
                      clock->is_halted && !timer->is_refused ? recheck_ms : 0);
}

/* --- reports --- */

static void report(const struct registry_item *check, enum registry_verb verb,
                   struct rk_bytes output, struct rk_buf *items)
{
    registry_report_put(items, &(struct registry_report){.verb = verb,
                                                         .node = check->node,
                                                         .id = check->id,
                                                         .modify_index = check->modify_index,
                                                         .status = REGISTRY_CRITICAL,
                                                         .output = output});
}

void check_report_expired(const struct timed_check *check, struct rk_buf *items)
{
    const struct rk_bytes kept = {.data = check->timer->note, .size = check->timer->note_size};
    const struct rk_bytes last = kept.data != NULL ? kept : output_of(check->item);
    struct rk_buf output;

    rk_buf_init(&output, REGISTRY_TEXT_SIZE_MAX);
    registry_output_write_expired(&output, last);
    report(check->item, is_of_proxy(check->item) ? REGISTRY_REPORT_OVER : REGISTRY_REPORT_STATUS,
           rk_buf_bytes(&output), items);
    rk_buf_done(&output);
}

void check_report_removal(const struct timed_check *check, struct rk_buf *items)
{
    report(check->item, REGISTRY_REPORT_REAP, (struct rk_bytes){.data = NULL}, items);
}
