#include "node/leader/check_expiry.h"

#include "base/log.h"
#include "base/min.h"
#include "node/leader/host_liveness.h"
#include "registry/report.h"

enum {
    RECHECK_MS = 60 * 1000, /* the removal of a check is noticed only when its timer is due */
    SECOND_MS = 1000,
    /* The interval between SM_COMMAND_TTL_CLOCK entries grows with the age of the term. That keeps them
     * few, and leaves at most a ninth of the term's duration unlogged. */
    CLOCK_ENTRY_MS_MIN = 20,
    CLOCK_ENTRY_DIVISOR = 8,
};

void check_expiry_open(struct check_expiry *expiry, struct proposals *proposals,
                       const struct cluster_time *time)
{
    expiry->context = proposals->context;
    expiry->proposals = proposals;
    expiry->time = time;
    check_timers_open(&expiry->timers);
    check_silence_open(&expiry->silence);
    dead_machines_open(&expiry->machines, proposals);
}

void check_expiry_close(struct check_expiry *expiry)
{
    check_timers_close(&expiry->timers);
    check_silence_close(&expiry->silence);
    dead_machines_close(&expiry->machines);
}

/* --- one check --- */

static void carry_failure(struct check_expiry *expiry, const struct timed_check *check)
{
    const bool is_carried = check_removal_after_ms(check) > 0 &&
                            check_silence_failed_earlier(&expiry->silence, check->item);

    check_timers_set_carried(&expiry->timers, check->timer, is_carried);
    check->timer->carried_ms =
        is_carried ? check_silence_failing_ms(&expiry->silence, check->item, check->timer->term)
                   : 0;
}

/* Returns the check with its timer, which is created or brought up to date. */
static struct timed_check get_timed_check(struct check_expiry *expiry,
                                          const struct registry_item *item)
{
    const struct node_context *context = expiry->context;
    const struct timed_check check = {.item = item,
                                      .timer = check_timers_get(&expiry->timers, item),
                                      .clock = &expiry->clock,
                                      .reap_after_ms = context->options->reap_critical_after_ms,
                                      .is_reap_default = context->options->is_reap_default};
    const raft_term term = context->view.hard_state.term;
    const bool is_new_term = check.timer->term != term;
    const bool is_changed = check.timer->modify_index != item->modify_index;
    const struct registry_root root = sm_registry(context->sm);

    check_sync_timer(&check, term);
    check_sync_cause(&check, &root);
    if (is_new_term || is_changed || check.timer->is_awaited) {
        check_timers_set_awaited(&expiry->timers, check.timer,
                                 check_may_expire(item) &&
                                     !check_silence_is_logged(&expiry->silence, item, term));
    }
    if (is_new_term && check.timer->is_awaited) {
        check.timer->inherited_ms = check_silence_ms(&expiry->silence, item, term);
    }
    if (is_new_term || is_changed) {
        carry_failure(expiry, &check);
    }
    return check;
}

static bool is_revival_due(const struct timed_check *check)
{
    return check->timer->is_revived && !check->timer->is_reported;
}

/* Periodic rechecks fall on whole seconds, so that they share an iteration. */
static void schedule(struct check_expiry *expiry, const struct timed_check *check)
{
    const uint64_t now_ms = expiry->clock.now_ms;
    const uint64_t left_ms =
        is_revival_due(check) ? 0
                              : rk_min_u64(check_ttl_left_ms(check), check_removal_left_ms(check));

    check_timers_set(&expiry->timers, check->timer,
                     now_ms + rk_min_u64(left_ms, RECHECK_MS - now_ms % SECOND_MS));
}

static void revive_host(struct check_expiry *expiry, const struct registry_root *root,
                        struct rk_bytes node)
{
    struct registry_item item;

    if (host_liveness_find_critical(root, node, &item)) {
        const struct timed_check check = get_timed_check(expiry, &item);
        check.timer->is_revived = true;
        schedule(expiry, &check);
    }
}

bool check_expiry_renew(struct check_expiry *expiry, const struct sm_command_check *update,
                        enum sm_reason *ret_reason)
{
    const struct node_context *context = expiry->context;
    const struct registry_root root = sm_registry(context->sm);
    struct registry_item item;

    const bool exists = registry_get(&root, REGISTRY_CHECK, update->node, update->id, &item);
    *ret_reason = !exists ? SM_CHECK_UNKNOWN : check_has_ttl(&item) ? SM_DONE : SM_CHECK_HAS_NO_TTL;
    if (*ret_reason != SM_DONE) {
        return false;
    }
    check_clock_advance(&expiry->clock, context->now_ms);
    const struct timed_check check = get_timed_check(expiry, &item);
    const bool needs_entry = check_renew(&check, update);
    schedule(expiry, &check);
    revive_host(expiry, &root, update->node);
    return needs_entry;
}

void check_expiry_filter(struct check_expiry *expiry, struct rk_bytes items, struct rk_buf *kept)
{
    const struct node_context *context = expiry->context;
    const struct registry_root root = sm_registry(context->sm);
    const struct host_liveness liveness = {.root = &root,
                                           .timers = &expiry->timers,
                                           .clock = &expiry->clock,
                                           .term = context->view.hard_state.term};

    check_clock_advance(&expiry->clock, context->now_ms);
    host_liveness_filter(&liveness, items, kept);
}

/* --- applied entries --- */

/* The applied entry was a TTL update or a registration of this check. It restarts the timer even if it changed
 * no row, as when a restarted service repeats its registration, because it is acknowledged only now. */
static void restart_applied(struct check_expiry *expiry, struct rk_bytes node, struct rk_bytes id,
                            bool is_registration)
{
    const struct registry_root root = sm_registry(expiry->context->sm);
    struct registry_item item;

    if (!registry_get(&root, REGISTRY_CHECK, node, id, &item) ||
        !(is_registration ? check_needs_timer(&item) : check_has_ttl(&item))) {
        return;
    }
    if (check_has_ttl(&item)) {
        check_silence_restarted(&expiry->silence, &root, &item);
    }
    if (is_registration && check_is_failing(&item)) {
        check_silence_failed(&expiry->silence, &root, &item, 0);
    }
    if (context_leads_in(expiry->context, expiry->silence.applied.term)) {
        check_clock_advance(&expiry->clock, expiry->context->now_ms);
        const struct timed_check check = get_timed_check(expiry, &item); /* clears is_awaited */
        if (is_registration) {
            check_registered(&check);
            carry_failure(expiry, &check);
        } else {
            check_restart_ttl(&check);
        }
    }
}

static void registration_applied(struct check_expiry *expiry,
                                 const struct registry_registration *registration)
{
    struct rk_bytes record;
    struct rk_bytes id;

    for (struct rk_bytes rest = registration->checks; registry_check_next(&rest, &id, &record);) {
        restart_applied(expiry, registration->node, id, true);
    }
}

static bool is_loss_of_member(const struct check_expiry *expiry,
                              const struct registry_report *report)
{
    const struct sm_root root = sm_view(expiry->context->sm);
    struct sm_node member;

    return report->verb == REGISTRY_REPORT_DOUBT && sm_node_get(&root, report->node, &member);
}

/* Records the failures in an applied report. A check that only changes its output keeps its removal timer. */
static void reports_applied(struct check_expiry *expiry, struct rk_bytes items)
{
    const struct registry_root root = sm_registry(expiry->context->sm);
    struct registry_report report;
    struct registry_item item;

    while (registry_report_next(&items, &report)) {
        if (report.verb == REGISTRY_REPORT_STATUS &&
            registry_get(&root, REGISTRY_CHECK, report.node, report.id, &item) &&
            item.modify_index == expiry->silence.applied.index && check_is_failing(&item)) {
            check_silence_failed(&expiry->silence, &root, &item, report.modify_index);
        } else if (is_loss_of_member(expiry, &report)) {
            expiry->clock.resumed_ms = expiry->clock.now_ms; /* its clients must reconnect */
        }
    }
}

/* Looks at the type first, so that other writes are not decoded a second time. */
static bool decode_relevant(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint8_t type = *bytes.data;

    if ((type != SM_COMMAND_CHECK_SET && type != SM_COMMAND_REGISTER &&
         type != SM_COMMAND_REGISTER_DISPLACING && type != SM_COMMAND_CATALOG_REGISTER &&
         type != SM_COMMAND_CHECK_REPORT && type != SM_COMMAND_TTL_CLOCK &&
         type != SM_COMMAND_REMOVAL_CLOCK && type != SM_COMMAND_RESTORE_END &&
         type != SM_COMMAND_APP_HEARTBEAT && type != SM_COMMAND_ONCE) ||
        sm_command_decode(bytes, ret) != RK_OK) {
        return false;
    }
    return type != SM_COMMAND_ONCE || decode_relevant(ret->once.command, ret);
}

void check_expiry_applied(struct check_expiry *expiry, struct raft_entry_id id,
                          struct rk_bytes command)
{
    struct sm_command decoded;

    if (id.index != expiry->silence.applied.index + 1) { /* skipped entries may include a restore */
        memset(&expiry->clock.registrations, 0, sizeof(expiry->clock.registrations));
    }
    check_silence_applied(&expiry->silence, id);
    if (command.size == 0 || !decode_relevant(sm_command_unguarded(command), &decoded)) {
        return;
    }
    if (decoded.type == SM_COMMAND_APP_HEARTBEAT) {
        restart_applied(expiry, decoded.heartbeat.report.node, decoded.heartbeat.check_id, true);
        if (sm_command_decode(decoded.heartbeat.registration, &decoded) != RK_OK) {
            return; /* it has no registration */
        }
    }
    if (decoded.type == SM_COMMAND_CHECK_SET) {
        restart_applied(expiry, decoded.check.node, decoded.check.id, false);
    } else if (decoded.type == SM_COMMAND_REGISTER ||
               decoded.type == SM_COMMAND_REGISTER_DISPLACING ||
               decoded.type == SM_COMMAND_CATALOG_REGISTER) {
        const struct registry_registration *it = &decoded.registration;
        registration_applied(expiry, it);
        dead_machines_registered(&expiry->machines, it->node, it->service_id);
        dead_machines_registered(&expiry->machines, it->node, it->sidecar.id);
        registration_times_add(&expiry->clock.registrations, id.index,
                               sm_view(expiry->context->sm).time_ms);
    } else if (decoded.type == SM_COMMAND_CHECK_REPORT) {
        reports_applied(expiry, decoded.reports);
    } else if (decoded.type == SM_COMMAND_REMOVAL_CLOCK) {
        check_silence_removal_clock(&expiry->silence, &decoded.removal_clock);
    } else if (decoded.type == SM_COMMAND_TTL_CLOCK) {
        check_silence_elapsed(&expiry->silence, decoded.ttl_clock_ms);
    } else {
        check_silence_forget(&expiry->silence);
        memset(&expiry->clock.registrations, 0, sizeof(expiry->clock.registrations));
    }
}

/* --- changes of the registry --- */

/* Returns true if more changes may remain. */
static bool follow_changes(struct check_expiry *expiry, const struct registry_root *root)
{
    struct registry_item item;

    for (uint32_t i = 0; i < CHECK_EXPIRY_TURN_MAX; i++) {
        if (!registry_changes_next(&expiry->changes, root, &item)) {
            return false;
        }
        dead_machines_follow(&expiry->machines, &item);
        if (check_needs_timer(&item) || check_timers_find(&expiry->timers, &item) != NULL) {
            const struct timed_check check = get_timed_check(expiry, &item);
            schedule(expiry, &check);
        }
    }
    return true;
}

/* Returns true if timers remain. */
static bool drop_some_timers(struct check_timers *timers)
{
    for (uint32_t i = 0; i < CHECK_EXPIRY_TURN_MAX && check_timers_first(timers) != NULL; i++) {
        check_timers_remove(timers, check_timers_first(timers));
    }
    return check_timers_first(timers) != NULL;
}

/* --- due timers --- */

struct batch {
    struct rk_buf items;
    struct check_timer *timers[REGISTRY_REPORT_ITEMS_MAX];
    uint32_t count;
};

static void batch_consider(struct batch *batch, const struct timed_check *check)
{
    if (is_revival_due(check)) {
        host_liveness_report(check->item, &batch->items);
    } else if (check_removal_left_ms(check) == 0) {
        check_report_removal(check, &batch->items);
    } else if (check_ttl_left_ms(check) == 0) {
        check_report_expired(check, &batch->items);
    } else {
        return;
    }
    RK_ASSERT(batch->count < REGISTRY_REPORT_ITEMS_MAX);
    check->timer->is_reported = true;
    batch->timers[batch->count++] = check->timer;
}

static bool is_due(const struct check_expiry *expiry)
{
    const struct check_timer *first = check_timers_first(&expiry->timers);

    return first != NULL && first->due.at_ms <= expiry->clock.now_ms;
}

/* The timers of a new term are created gradually, and may be due at once. */
bool check_expiry_may_be_due(struct check_expiry *expiry)
{
    const struct node_context *context = expiry->context;

    check_clock_advance(&expiry->clock, context->now_ms);
    return expiry->term != context->view.hard_state.term || expiry->has_more || is_due(expiry);
}

static void examine_first(struct check_expiry *expiry, const struct registry_root *root,
                          struct batch *batch)
{
    struct check_timer *timer = check_timers_first(&expiry->timers);
    struct registry_item item;

    if (!check_timer_read(timer, root, &item) || !check_needs_timer(&item)) {
        check_timers_remove(&expiry->timers, timer);
        return;
    }
    const struct timed_check check = get_timed_check(expiry, &item);
    batch_consider(batch, &check);
    schedule(expiry, &check);
}

static void log_reports(struct rk_bytes items)
{
    struct registry_report report;

    while (registry_report_next(&items, &report)) {
        char host[REGISTRY_NAME_SIZE_MAX + 1] = "";
        char id[REGISTRY_CHECK_ID_SIZE_MAX + 1] = "";
        rk_bytes_copy(host, report.node);
        rk_bytes_copy(id, report.id);
        const char *event = report.status == REGISTRY_PASSING ? "host_revived" : "ttl_expired";
        rk_log(RK_LOG_INFO, "registry",
               report.verb == REGISTRY_REPORT_REAP ? "critical_too_long" : event,
               RK_TEXT("host", host), RK_TEXT("check", id), RK_END);
    }
}

/* If the entry is rejected, its timers become due again. */
static void batch_propose(struct check_expiry *expiry, const struct batch *batch)
{
    const struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT,
                                       .reports = rk_buf_bytes(&batch->items)};

    expiry->proposed = proposals_add_own(expiry->proposals, &command);
    if (expiry->proposed.index != 0) {
        log_reports(command.reports);
        return;
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        batch->timers[i]->is_reported = false;
        check_timers_set(&expiry->timers, batch->timers[i], expiry->clock.now_ms);
    }
}

static void propose_due(struct check_expiry *expiry, const struct registry_root *root)
{
    struct batch batch = {.count = 0};

    rk_buf_init(&batch.items, REGISTRY_REPORT_SIZE_MAX);
    for (uint32_t i = 0;
         i < CHECK_EXPIRY_TURN_MAX && batch.count < REGISTRY_REPORT_ITEMS_MAX && is_due(expiry);
         i++) {
        examine_first(expiry, root, &batch);
    }
    if (batch.count > 0) {
        batch_propose(expiry, &batch);
        const bool is_behind = expiry->proposed.index != 0 && is_due(expiry);
        expiry->batch_until_ms = expiry->context->now_ms + (is_behind ? 0 : CHECK_EXPIRY_BATCH_MS);
    }
    rk_buf_done(&batch.items);
}

/* --- the event loop --- */

static void schedule_clock_entry(struct check_expiry *expiry)
{
    const uint64_t interval_ms =
        (expiry->clock.now_ms - expiry->term_began_ms) / CLOCK_ENTRY_DIVISOR;

    expiry->clock_entry_ms = expiry->clock.now_ms +
                             (interval_ms > CLOCK_ENTRY_MS_MIN ? interval_ms : CLOCK_ENTRY_MS_MIN);
}

static bool needs_removal_clock(const struct check_expiry *expiry)
{
    return expiry->timers.carried_count > 0 || expiry->clock.outage_ms > 0 ||
           expiry->silence.outage_ms > 0;
}

/* When the clocks must next be logged; UINT64_MAX if no timer or outage needs that. */
static uint64_t clock_entry_due_ms(const struct check_expiry *expiry)
{
    return expiry->timers.awaited_count > 0 || needs_removal_clock(expiry) ? expiry->clock_entry_ms
                                                                           : UINT64_MAX;
}

/* An entry that the log rejects is not retried: the next one includes its time. */
static void propose_clock_entry(struct check_expiry *expiry)
{
    const struct check_clock *clock = &expiry->clock;
    const uint64_t elapsed_ms = clock->now_ms - expiry->term_began_ms - clock->term_overload_ms;
    struct sm_command command = {.type = SM_COMMAND_TTL_CLOCK, .ttl_clock_ms = elapsed_ms};

    if (needs_removal_clock(expiry)) {
        command.type = SM_COMMAND_REMOVAL_CLOCK;
        command.removal_clock = (struct sm_command_removal_clock){
            .elapsed_ms = elapsed_ms,
            .instances_ms = clock->of_instances.now_ms - clock->of_instances.term_began_ms,
            .hosts_ms = clock->of_hosts.now_ms - clock->of_hosts.term_began_ms,
            .outage_ms = clock->outage_ms};
    }
    expiry->proposed = proposals_add_own(expiry->proposals, &command);
    schedule_clock_entry(expiry);
}

void check_expiry_turn(struct check_expiry *expiry)
{
    const struct node_context *context = expiry->context;
    const struct registry_root root = sm_registry(context->sm);

    if (root.rows == NULL || !context_is_leader(context) ||
        expiry->silence.applied.term != context->view.hard_state.term) {
        expiry->has_more = drop_some_timers(&expiry->timers);
        return;
    }
    check_clock_advance(&expiry->clock, context->now_ms);
    if (expiry->term != context->view.hard_state.term) {
        expiry->term = context->view.hard_state.term;
        expiry->changes = (struct registry_changes){.seen = 0};
        expiry->term_began_ms = expiry->clock.now_ms;
        check_clock_begin_term(&expiry->clock, expiry->silence.outage_ms);
        schedule_clock_entry(expiry);
    }
    const bool had_outage = expiry->clock.outage_ms > 0;
    check_clock_count(&expiry->clock, &root, cluster_time_ms(expiry->time, context->now_ms));
    if (had_outage && expiry->clock.outage_ms == 0) {
        expiry->clock_entry_ms = expiry->clock.now_ms; /* log the end of the outage at once */
    }
    expiry->clock.delay_ms = context->cluster_delay_ms;
    expiry->has_more = follow_changes(expiry, &root);
    if (is_due(expiry) && context_may_propose(context, expiry->proposed) &&
        context->now_ms >= expiry->batch_until_ms) {
        propose_due(expiry, &root);
    }
    if (clock_entry_due_ms(expiry) <= expiry->clock.now_ms &&
        context_may_propose(context, expiry->proposed)) {
        propose_clock_entry(expiry);
    }
}

uint64_t check_expiry_deadline_ms(const struct check_expiry *expiry)
{
    const struct node_context *context = expiry->context;
    const struct check_timer *first = check_timers_first(&expiry->timers);
    const uint64_t tick_ms = context->now_ms + CHECK_CLOCK_TICK_MS;

    if (expiry->has_more || first == NULL) {
        return expiry->has_more ? context->now_ms : UINT64_MAX;
    }
    if (!context_may_propose(context, expiry->proposed)) {
        return tick_ms;
    }
    if (is_due(expiry)) {
        return expiry->batch_until_ms;
    }
    const uint64_t due_ms = rk_min_u64(first->due.at_ms, clock_entry_due_ms(expiry));
    return rk_min_u64(tick_ms, context->now_ms + due_ms - rk_min_u64(due_ms, expiry->clock.now_ms));
}
