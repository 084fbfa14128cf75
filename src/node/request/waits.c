/* waits.c -- see waits.h. */
#include "node/request/waits.h"

#include <stddef.h>

#include "api/access.h"
#include "base/assert.h"

enum { LOOKED_AT_TURN_MAX = 2048 }; /* about a millisecond */

void waits_open(struct waits *waits, struct completions *completions)
{
    *waits = (struct waits){
        .completions = completions,
        .set = sm_watch_set_new(),
        .leaderless_since_ms = UINT64_MAX,
    };
    deadlines_init(&waits->deadlines);
    deadlines_init(&waits->judged);
}

void waits_close(struct waits *waits)
{
    RK_ASSERT(waits->deadlines.count == 0);
    deadlines_done(&waits->deadlines);
    deadlines_done(&waits->judged);
    sm_watch_set_free(waits->set);
}

static struct client_request *request_of_watcher(struct sm_watcher *watcher)
{
    return (struct client_request *)(void *)((uint8_t *)watcher -
                                             offsetof(struct client_request, wait.watcher));
}

static struct client_request *request_of_deadline(struct deadline *deadline)
{
    return (struct client_request *)(void *)((uint8_t *)deadline -
                                             offsetof(struct client_request, wait.deadline));
}

/* -- those that need a leader -- */

static void link_strict(struct waits *waits, struct client_request *request)
{
    request->wait.previous = NULL;
    request->wait.next = waits->first;
    if (waits->first != NULL) {
        waits->first->wait.previous = request;
    }
    waits->first = request;
}

static void unlink_strict(struct waits *waits, struct client_request *request)
{
    struct client_wait *wait = &request->wait;

    if (wait->previous != NULL) {
        wait->previous->wait.next = wait->next;
    } else {
        waits->first = wait->next;
    }
    if (wait->next != NULL) {
        wait->next->wait.previous = wait->previous;
    }
}

/* -- begin and end -- */

static void wait_end(struct waits *waits, struct client_request *request, enum rk_status status)
{
    struct client_wait *wait = &request->wait;

    if (wait->watcher.group != NULL) {
        sm_watch_remove(waits->set, &wait->watcher);
    }
    deadlines_cancel(&waits->deadlines, &wait->deadline);
    deadlines_cancel(&waits->judged, &wait->judged);
    if (!wait->is_stale) {
        unlink_strict(waits, request);
    }
    completions_add(waits->completions, request, status);
}

void waits_add(struct waits *waits, struct client_request *request)
{
    struct client_wait *wait = &request->wait;

    if (wait->topic.kind == SM_TOPIC_NONE || wait->is_given_up ||
        !sm_watch_add(waits->set, &wait->topic, wait->after, &wait->watcher)) {
        completions_add(waits->completions, request, RK_OK);
        return;
    }
    deadlines_set(&waits->deadlines, &wait->deadline, wait->until_ms);
    if (wait->token != NULL) {
        deadlines_set(&waits->judged, &wait->judged, wait->token->acl_index);
    }
    if (!wait->is_stale) {
        link_strict(waits, request);
    }
}

/* It may still be on its way to its wait. */
void waits_give_up(struct waits *waits, struct client_request *request)
{
    struct client_wait *wait = &request->given_up->wait;

    wait->is_given_up = true;
    if (wait->deadline.place != 0) {
        wait_end(waits, request->given_up, RK_OK);
    }
    completions_add(waits->completions, request, RK_OK);
}

void waits_published(struct waits *waits, const struct sm_root *root)
{
    sm_watch_advance(waits->set, root);
    waits->acl_rows = root->registry.rows;
    waits->acl_index = root->acl_index;
}

/* -- a turn -- */

static void wake(struct waits *waits, uint32_t *budget)
{
    struct sm_watcher *watcher = sm_watch_next(waits->set, budget);

    while (watcher != NULL) {
        wait_end(waits, request_of_watcher(watcher), RK_OK);
        watcher = sm_watch_next(waits->set, budget);
    }
}

static void expire(struct waits *waits, uint64_t now_ms, uint32_t *budget)
{
    struct deadline *deadline = deadlines_first(&waits->deadlines);

    while (deadline != NULL && deadline->at_ms <= now_ms && *budget > 0) {
        (*budget)--;
        wait_end(waits, request_of_deadline(deadline), RK_OK);
        deadline = deadlines_first(&waits->deadlines);
    }
}

static void judge_again(struct waits *waits, struct deadline *judged, uint32_t *budget)
{
    struct client_request *request =
        (struct client_request *)(void *)((uint8_t *)judged -
                                          offsetof(struct client_request, wait.judged));
    const struct acl_rights *before = &request->wait.token->rights;
    struct acl_rights now;

    *budget -= *budget > before->count ? before->count + 1 : *budget;
    if (acl_rights_of(waits->acl_rows, before->accessor, false, &now) &&
        now.version == before->version) {
        deadlines_cancel(&waits->judged, judged);
        deadlines_set(&waits->judged, judged, waits->acl_index);
    } else {
        wait_end(waits, request, RK_OK);
    }
}

/* After a change of any token or policy, those wake whom it concerns. */
static void follow_tokens(struct waits *waits, uint32_t *budget)
{
    while (waits->judged.count > 0 && *budget > 0 &&
           deadlines_first(&waits->judged)->at_ms < waits->acl_index) {
        judge_again(waits, deadlines_first(&waits->judged), budget);
    }
}

static uint64_t give_up_ms(const struct waits *waits, const struct node_context *context)
{
    return waits->first == NULL || waits->leaderless_since_ms == UINT64_MAX
               ? UINT64_MAX
               : waits->leaderless_since_ms + context_patience_ms(context);
}

static void look_for_leader(struct waits *waits, const struct node_context *context,
                            uint32_t *budget)
{
    if (context_has_leader(context) || context_is_leader(context)) {
        waits->leaderless_since_ms = UINT64_MAX;
    } else if (waits->leaderless_since_ms == UINT64_MAX) {
        waits->leaderless_since_ms = context->now_ms;
    }
    while (context->now_ms >= give_up_ms(waits, context) && *budget > 0) {
        (*budget)--;
        wait_end(waits, waits->first, RK_NO_LEADER);
    }
}

bool waits_turn(struct waits *waits, const struct node_context *context)
{
    uint32_t budget = LOOKED_AT_TURN_MAX;

    wake(waits, &budget);
    follow_tokens(waits, &budget);
    expire(waits, context->now_ms, &budget);
    look_for_leader(waits, context, &budget);
    return budget == 0;
}

uint64_t waits_deadline_ms(const struct waits *waits, const struct node_context *context)
{
    const struct deadline *first = deadlines_first(&waits->deadlines);
    const uint64_t until_ms = first == NULL ? UINT64_MAX : first->at_ms;
    const uint64_t no_leader_ms = give_up_ms(waits, context);

    return until_ms < no_leader_ms ? until_ms : no_leader_ms;
}

void waits_stop(struct waits *waits)
{
    struct deadline *deadline = deadlines_first(&waits->deadlines);

    while (deadline != NULL) {
        wait_end(waits, request_of_deadline(deadline), RK_OK);
        deadline = deadlines_first(&waits->deadlines);
    }
    completions_flush(waits->completions);
}
