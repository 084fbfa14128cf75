/* effects.c -- the events that follow from a change of the state, whichever command has made it. */
#include <string.h>

#include "base/equal.h"
#include "base/net/local_proxy.h"
#include "registry/maintenance.h"
#include "registry/mark.h"
#include "registry/report.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

static void add(struct sm *sm, struct journal_event event)
{
    journal_add(&sm->journal, &sm->versions.entry.place, event);
}

void journal_add_offline(struct sm *sm, const struct journal_event *event)
{
    const struct sm_root root = sm_view(sm);
    const struct sm_place place = {.index = root.last_applied, .time_ms = root.time_ms};

    if (sm_feature_level(sm) >= SM_JOURNAL_LEVEL) {
        journal_apply(&sm->journal, &place,
                      &(struct sm_command_journal){.wall_ms = event->wall_ms});
        journal_add(&sm->journal, &place, *event);
    }
}

/* -- locks -- */

/* A client of Consul's semaphore recipe releases it by deleting the key that is named after its own session. */
static bool is_named_after(struct rk_bytes key, struct rk_bytes session)
{
    return key.size >= session.size &&
           memcmp(key.data + key.size - session.size, session.data, session.size) == 0;
}

void journal_lock_ended(struct sm *sm, const struct omap_item *lock)
{
    struct journal_event event = {.action = JOURNAL_LOCK_BREAK};
    struct session_record record;
    struct omap_entry entry;
    struct rk_uuid holder;
    char id[RK_UUID_TEXT_SIZE];

    omap_item_read(lock, &entry);
    memcpy(holder.bytes, entry.value.data, RK_UUID_SIZE);
    rk_uuid_format(&holder, id);
    event.name = entry.key;
    event.id = rk_bytes_of(id);
    if (sm_session_find(sm, &holder, &entry) &&
        session_record_decode(entry.value, &record) == RK_OK) {
        event.node = record.host.size > 0 ? record.host : record.node;
        event.holder = record.name;
    }
    if (sm->journal.loss_cause != NULL || sm->cause == SM_CAUSE_EXPIRE) {
        event.action = JOURNAL_LOCK_LOST;
        event.cause =
            rk_bytes_of(sm->journal.loss_cause != NULL ? sm->journal.loss_cause : "key_expired");
    } else if (is_named_after(event.name, event.id)) {
        return;
    } else {
        event.cause = rk_bytes_of(sm->cause == SM_CAUSE_SESSION_DESTROY ? "session_destroyed"
                                                                        : "key_deleted");
        journal_attribute(sm, &event);
    }
    add(sm, event);
}

/* -- machines -- */

/* A machine with local checks is not probed, so only its marks and its proxy's check tell. Whatever gets the address of a dead
 * machine makes its host check pass, so the marks count for more. */
void journal_check_stored(void *owner, const struct registry_item *check)
{
    struct sm *sm = owner;
    const struct registry_root root = sm_registry(sm);
    const bool is_of_host = registry_check_is_of_host(check);
    struct registry_item host;

    if (is_of_host ? registry_check_status(check) == REGISTRY_CRITICAL
                   : registry_check_is_mark(check, REGISTRY_MARK_DEAD)) {
        add(sm, (struct journal_event){
                    .action = JOURNAL_MACHINE_DOWN,
                    .name = check->node,
                    .cause = rk_bytes_of(is_of_host ? "unreachable" : "proxy_silent")});
    } else if ((is_of_host || rk_bytes_equal_text(check->id, PROXY_CHECK)) &&
               journal_is_down(sm->journal.rows.root, JOURNAL_RING_MACHINE, check->node) &&
               registry_host_check_get(&root, check->node, &host) &&
               registry_check_status(&host) != REGISTRY_CRITICAL &&
               (!is_of_host || !registry_is_all_dead(&root, check->node))) {
        add(sm, (struct journal_event){.action = JOURNAL_MACHINE_UP, .name = check->node});
    }
}

/* -- drains that end by themselves -- */

void journal_report_over(struct sm *sm, const struct registry_report *report)
{
    const struct registry_root root = sm_registry(sm);
    struct journal_event event = {.action = JOURNAL_NO_ACTION};
    struct registry_item check;

    if (report->id.size == 0) {
        const raft_index begun = registry_maintenance_index(&root, report->node);
        if (begun != 0 && begun <= report->modify_index) {
            event = (struct journal_event){.action = JOURNAL_SERVICE_UNDRAIN, .name = report->node};
        }
    } else if (registry_get(&root, REGISTRY_CHECK, report->node, report->id, &check) &&
               check.modify_index == report->modify_index) {
        event = journal_drain_event(&root, report->node, report->id, false);
    }
    if (event.action != JOURNAL_NO_ACTION) {
        event.cause = REGISTRY_BYTES("expired");
        add(sm, event);
    }
}

/* -- rollouts -- */

void journal_rollout_stored(void *owner, struct rk_bytes app, const struct sm_rollout *before,
                            const struct sm_rollout *after)
{
    const bool was_active = sm_rollout_is_active(before);
    const bool is_same = before->number == after->number;
    struct journal_event end = {
        .action = JOURNAL_ROLLOUT_END, .name = app, .numbers = {before->number}};

    if (was_active && !is_same) {
        end.cause = REGISTRY_BYTES("replaced");
        add(owner, end);
    }
    if (sm_rollout_is_active(after)) {
        if (!was_active || !is_same) {
            add(owner, (struct journal_event){.action = JOURNAL_ROLLOUT_START,
                                              .name = app,
                                              .numbers = {after->number}});
        }
        return;
    }
    /* The trial of a rollback is never active, but it can fail. */
    if (is_same &&
        (was_active || (after->state == SM_ROLLOUT_FAILED && before->state != SM_ROLLOUT_FAILED))) {
        end.cause = rk_bytes_of(sm_rollout_state_text(after->state));
        end.numbers[1] = after->reason;
        if (after->state == SM_ROLLOUT_FAILED) {
            end.node = after->failure.node;
            end.id = after->failure.service_id;
        }
        add(owner, end);
    }
}
