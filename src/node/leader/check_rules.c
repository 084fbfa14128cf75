/* check_rules.c -- see check_rules.h. */
#include "node/leader/check_rules.h"

#include "registry/report.h"

#define EXPIRED REGISTRY_TTL_EXPIRED_TEXT

enum { NS_PER_MS = 1000000, HALTED_LOOK_MS = 10 * 1000 };

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t lesser(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t duration_ms(const struct registry_item *check, uint8_t tag)
{
    return (registry_number(&check->record, tag) + NS_PER_MS - 1) / NS_PER_MS;
}

static struct rk_bytes output_of(const struct registry_item *check)
{
    return registry_text(&check->record, REGISTRY_CHECK_OUTPUT);
}

static bool has_expired(const struct registry_item *check)
{
    return registry_check_status(check) == REGISTRY_CRITICAL &&
           registry_begins_with(output_of(check), REGISTRY_BYTES(EXPIRED));
}

static bool is_failing(const struct registry_item *check)
{
    return registry_check_status(check) == REGISTRY_CRITICAL && registry_check_is_vital(check);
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
    return check_has_ttl(check) || is_failing(check);
}

/* --- changes --- */

void check_restart_ttl(const struct timed_check *check)
{
    check->timer->heard_ms = check->clock->now_ms;
    check->timer->inherited_ms = 0;
}

static void restart(const struct timed_check *check, bool is_status_new)
{
    struct check_timer *timer = check->timer;
    const bool is_note_free = is_status_new || has_expired(check->item);

    timer->is_reported = false;
    timer->is_revived = false;
    check_restart_ttl(check);
    timer->note_after_ms = is_note_free ? 0 : check->clock->now_ms + CHECK_NOTE_INTERVAL_MS;
    check_timer_keep_note(timer, NULL);
    if (is_status_new) {
        timer->critical_since_ms = check_clock_of_removal(check->clock, check->item)->now_ms;
    }
}

void check_follow(const struct timed_check *check, raft_term term)
{
    const struct registry_item *item = check->item;
    struct check_timer *timer = check->timer;

    if (timer->term == term && timer->modify_index == item->modify_index) {
        return;
    }
    restart(check, timer->term != term || timer->create_index != item->create_index ||
                       timer->status != registry_check_status(item));
    timer->term = term;
    timer->create_index = item->create_index;
    timer->modify_index = item->modify_index;
    timer->status = registry_check_status(item);
}

void check_registered(const struct timed_check *check)
{
    check_restart_ttl(check);
    check->timer->critical_since_ms = check_clock_of_removal(check->clock, check->item)->now_ms;
}

/* An expiry that is in the log cannot be taken back: only an entry behind it makes the heartbeat count. */
bool check_renew(const struct timed_check *check, const struct sm_command_check *heartbeat)
{
    struct check_timer *timer = check->timer;
    const bool is_note_new = omap_bytes_compare(heartbeat->output, output_of(check->item)) != 0;

    check_restart_ttl(check);
    check_timer_keep_note(timer, is_note_new ? &heartbeat->output : NULL);
    return timer->is_reported || timer->is_awaited || heartbeat->status != timer->status ||
           (is_note_new && check->clock->now_ms >= timer->note_after_ms);
}

/* --- what is left --- */

/* One more, because the millisecond in which it began was partly over. */
static uint64_t left_ms(uint64_t since_ms, uint64_t lasts_ms, uint64_t now_ms)
{
    return greater(since_ms + lasts_ms + 1, now_ms) - now_ms;
}

/* A stall gives clients time to send their update again. All stalls together add at most a third of `lasts_ms`,
 * so that repeated ones cannot keep a dead instance passing. */
static uint64_t silence_left_ms(const struct timed_check *check, uint64_t lasts_ms)
{
    const struct check_timer *timer = check->timer;
    const uint64_t since_ms =
        lesser(greater(timer->heard_ms, check->clock->resumed_ms), timer->heard_ms + lasts_ms / 3);

    return left_ms(since_ms, lasts_ms - lesser(timer->inherited_ms, lasts_ms),
                   check->clock->now_ms);
}

bool check_is_heard_within(const struct timed_check *check, uint64_t limit_ms)
{
    return silence_left_ms(check, lesser(duration_ms(check->item, REGISTRY_CHECK_TTL), limit_ms)) >
           0;
}

uint64_t check_ttl_left_ms(const struct timed_check *check)
{
    if (check->timer->is_reported || !check_may_expire(check->item)) {
        return UINT64_MAX;
    }
    return silence_left_ms(check, duration_ms(check->item, REGISTRY_CHECK_TTL));
}

uint64_t check_removal_left_ms(const struct timed_check *check)
{
    const struct removal_clock *clock = check_clock_of_removal(check->clock, check->item);
    const uint64_t own_ms = duration_ms(check->item, REGISTRY_CHECK_DEREGISTER_AFTER);
    const uint64_t after_ms =
        own_ms > 0 ? greater(own_ms, CHECK_REMOVAL_MS_MIN) : check->reap_after_ms;

    if (check->timer->is_reported || !is_failing(check->item) || after_ms == 0) {
        return UINT64_MAX;
    }
    return greater(left_ms(check->timer->critical_since_ms, after_ms, clock->now_ms),
                   clock->is_halted ? HALTED_LOOK_MS : 0);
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
    rk_buf_append_text(&output,
                       last.size > 0 ? EXPIRED " (last output before timeout follows): " : EXPIRED);
    const size_t room = REGISTRY_TEXT_SIZE_MAX - output.size;
    rk_buf_append(&output, last.data, last.size < room ? last.size : room);
    report(check->item, REGISTRY_REPORT_STATUS, rk_buf_bytes(&output), items);
    rk_buf_done(&output);
}

void check_report_removal(const struct timed_check *check, struct rk_buf *items)
{
    report(check->item, REGISTRY_REPORT_REAP, (struct rk_bytes){.data = NULL}, items);
}
