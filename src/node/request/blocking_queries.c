#include "node/request/blocking_queries.h"

#include <stddef.h>

#include "api/access.h"
#include "base/assert.h"
#include "base/min.h"
#include "node/common/completions.h"
#include "statemachine/apps/apps.h"
#include "statemachine/sm.h"

enum { TURN_BUDGET = 2048 }; /* queries examined per iteration: about a millisecond */

void blocking_queries_open(struct blocking_queries *queries, const struct node_context *context)
{
    *queries = (struct blocking_queries){
        .context = context,
        .set = sm_watch_set_new(),
        .leaderless_since_ms = UINT64_MAX,
    };
    deadlines_init(&queries->deadlines);
    deadlines_init(&queries->authorized);
}

void blocking_queries_close(struct blocking_queries *queries)
{
    RK_ASSERT(queries->deadlines.count == 0 && queries->authorized.count == 0 &&
              queries->consistent == NULL);
    deadlines_done(&queries->deadlines);
    deadlines_done(&queries->authorized);
    sm_watch_set_free(queries->set);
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

/* -- lists: a query is in at most one -- */

static void list_add(struct client_request **first, struct client_request *request)
{
    request->wait.previous = NULL;
    request->wait.next = *first;
    if (*first != NULL) {
        (*first)->wait.previous = request;
    }
    *first = request;
}

static void list_remove(struct blocking_queries *queries, struct client_request *request)
{
    struct client_wait *wait = &request->wait;

    if (wait->previous != NULL) {
        wait->previous->wait.next = wait->next;
    } else if (queries->consistent == request) {
        queries->consistent = wait->next;
    } else if (queries->unprobed.first == request) {
        queries->unprobed.first = wait->next;
    } else if (queries->probed.first == request) {
        queries->probed.first = wait->next;
    }
    if (wait->next != NULL) {
        wait->next->wait.previous = wait->previous;
    }
    wait->previous = NULL;
    wait->next = NULL;
}

/* -- adding and completing -- */

static void unregister(struct blocking_queries *queries, struct client_request *request)
{
    struct client_wait *wait = &request->wait;

    if (wait->watcher.group != NULL) {
        sm_watch_remove(queries->set, &wait->watcher);
    }
    deadlines_cancel(&queries->deadlines, &wait->deadline);
    deadlines_cancel(&queries->authorized, &wait->judged);
    list_remove(queries, request);
}

static void complete(struct blocking_queries *queries, struct client_request *request,
                     enum rk_status status)
{
    const bool is_unmerged = status == RK_OK && request->wait.unmerged_index != 0;

    unregister(queries, request);
    completions_add(queries->context->completions, request, is_unmerged ? RK_LAGGING : status);
}

/* Returns false if the read's app needs no merge. */
static bool await_merge(struct blocking_queries *queries, struct client_request *request)
{
    const struct sm_root root = sm_view(queries->context->sm);
    struct client_wait *wait = &request->wait;
    struct sm_app app;
    const bool exists = sm_app_get(&root, wait->app, &app);

    /* A restore creates the app again with new indexes, so an earlier cause no longer applies. */
    if (exists && wait->unmerged_index < app.create_index) {
        wait->unmerged_index = sm_app_due_index(&root, &app);
    }
    /* An earlier merge can make the change of a predecessor irrelevant. No further merge follows then. */
    if (!exists || app.merged_index >= wait->unmerged_index || !sm_app_is_stale(&root, &app)) {
        wait->unmerged_index = 0;
        return false;
    }
    const struct sm_topic topic = {.kind = SM_TOPIC_APP, .key = wait->app};
    const bool is_added = sm_watch_add(queries->set, &topic, root.last_applied, &wait->watcher);
    RK_ASSERT(is_added);
    deadlines_set(&queries->deadlines, &wait->deadline, request->give_up_ms + MERGE_WAIT_MS);
    list_add(&queries->consistent, request);
    return true;
}

/* With an index from another history, the client's data is probably outdated already. But a response at once would make a
 * client spin if it keeps sending that index. */
static void shorten(const struct blocking_queries *queries, struct client_wait *wait)
{
    wait->until_ms = rk_min_u64(wait->until_ms, queries->context->now_ms + FOREIGN_INDEX_WAIT_MS);
}

/* The query's index is ahead of the cluster, so it waits for any change after `index` instead. */
static void rebase(const struct blocking_queries *queries, struct client_wait *wait,
                   raft_index index)
{
    wait->after = index;
    shorten(queries, wait);
}

void blocking_queries_add(struct blocking_queries *queries, struct client_request *request)
{
    struct client_wait *wait = &request->wait;
    const raft_index last_applied = queries->context->last_applied;

    if (wait->after > last_applied && !wait->is_stale) {
        rebase(queries, wait, last_applied);
    }
    if (wait->app.size > 0 && !wait->is_stale && await_merge(queries, request)) {
        return;
    }
    if (wait->is_given_up ||
        (wait->topic.kind == SM_TOPIC_NONE
             ? wait->until_ms <= queries->context->now_ms
             : !sm_watch_add(queries->set, &wait->topic, wait->after, &wait->watcher))) {
        completions_add(queries->context->completions, request, RK_OK);
        return;
    }
    if (wait->watcher.may_be_lost) {
        shorten(queries, wait);
    }
    deadlines_set(&queries->deadlines, &wait->deadline, wait->until_ms);
    if (wait->token != NULL) {
        deadlines_set(&queries->authorized, &wait->judged, wait->token->acl_index);
    }
    if (!wait->is_stale) {
        list_add(&queries->consistent, request);
    } else if (wait->after > last_applied) {
        if (queries->unprobed.first == NULL) {
            queries->unprobed.arrival_index = last_applied;
        }
        list_add(&queries->unprobed.first, request);
    }
}

/* The query may still be waiting for its read index or a merge; blocking_queries_add() then completes it. */
void blocking_queries_give_up(struct blocking_queries *queries, struct client_request *request)
{
    struct client_wait *wait = &request->given_up->wait;

    wait->is_given_up = true;
    if (wait->deadline.place != 0 && wait->unmerged_index == 0) {
        complete(queries, request->given_up, RK_OK);
    }
    completions_add(queries->context->completions, request, RK_OK);
}

void blocking_queries_published(struct blocking_queries *queries, const struct sm_root *root)
{
    sm_watch_advance(queries->set, root);
    queries->acl_rows = root->registry.rows;
    queries->acl_index = root->acl_index;
}

/* -- stale queries that are ahead of this node -- */

static void probe_completed(struct client_request *request)
{
    struct blocking_queries *queries =
        (struct blocking_queries *)(void *)((uint8_t *)request -
                                            offsetof(struct blocking_queries, probe));

    queries->probe_state = PROBE_COMPLETED;
    queries->probe_index = queries->context->last_applied;
}

struct client_request *blocking_queries_probe(struct blocking_queries *queries)
{
    const struct node_context *context = queries->context;

    if (queries->probe_state != PROBE_IDLE) {
        return NULL;
    }
    if (queries->probed.first == NULL) {
        queries->probed = queries->unprobed;
        queries->unprobed.first = NULL;
    }
    if (queries->probed.first == NULL ||
        !(context_has_leader(context) || context_is_leader(context))) {
        return NULL;
    }
    queries->probe_state = PROBE_SENT;
    queries->probe = (struct client_request){
        .kind = CLIENT_READ,
        .completed = probe_completed,
        .give_up_ms = context->now_ms + context_leader_wait_ms(context),
    };
    return &queries->probe;
}

/* Returns true if another probe may be due. After a failure, the queries stay in `probed` for the next one. */
static bool probe_finish(struct blocking_queries *queries, uint32_t *budget)
{
    if (queries->probe_state != PROBE_COMPLETED) {
        return false;
    }
    while (queries->probe.status == RK_OK && queries->probed.first != NULL) {
        struct client_request *request = queries->probed.first;
        if (*budget == 0) {
            return true;
        }
        (*budget)--;
        list_remove(queries, request);
        if (request->wait.after > queries->probe_index) {
            unregister(queries, request);
            rebase(queries, &request->wait, queries->probed.arrival_index);
            blocking_queries_add(queries, request);
        }
    }
    queries->probe_state = PROBE_IDLE;
    return true;
}

/* -- the event loop -- */

/* A backup can hold a write without its merge. Returns false unless a restore has woken the query, which now awaits that merge. */
static bool await_restored_merge(struct blocking_queries *queries, struct client_request *request)
{
    const struct client_wait *wait = &request->wait;

    if (wait->app.size == 0 || wait->is_stale ||
        sm_view(queries->context->sm).restored_index <= wait->after) {
        return false;
    }
    unregister(queries, request);
    request->give_up_ms = queries->context->now_ms + context_leader_wait_ms(queries->context);
    return await_merge(queries, request);
}

static void wake(struct blocking_queries *queries, uint32_t *budget)
{
    struct sm_watcher *watcher = sm_watch_next(queries->set, budget);

    while (watcher != NULL) {
        struct client_request *request = request_of_watcher(watcher);
        if (request->wait.unmerged_index != 0) {
            unregister(queries, request);
            blocking_queries_add(queries, request);
        } else if (!await_restored_merge(queries, request)) {
            complete(queries, request, RK_OK);
        }
        watcher = sm_watch_next(queries->set, budget);
    }
}

static void expire(struct blocking_queries *queries, uint32_t *budget)
{
    struct deadline *deadline = deadlines_first(&queries->deadlines);

    while (deadline != NULL && deadline->at_ms <= queries->context->now_ms && *budget > 0) {
        (*budget)--;
        complete(queries, request_of_deadline(deadline), RK_OK);
        deadline = deadlines_first(&queries->deadlines);
    }
}

static void reauthorize(struct blocking_queries *queries, struct deadline *check, uint32_t *budget)
{
    struct client_request *request =
        (struct client_request *)(void *)((uint8_t *)check -
                                          offsetof(struct client_request, wait.judged));
    const struct acl_rights *before = &request->wait.token->rights;
    struct acl_rights now;

    *budget -= *budget > before->count ? before->count + 1 : *budget;
    if (acl_rights_of(queries->acl_rows, before->accessor, false, &now) &&
        now.version == before->version) {
        deadlines_cancel(&queries->authorized, check);
        deadlines_set(&queries->authorized, check, queries->acl_index);
    } else {
        complete(queries, request, RK_OK);
    }
}

/* After any ACL token or policy has changed, completes the queries whose permissions are affected. */
static void check_permissions(struct blocking_queries *queries, uint32_t *budget)
{
    while (queries->authorized.count > 0 && *budget > 0 &&
           deadlines_first(&queries->authorized)->at_ms < queries->acl_index) {
        reauthorize(queries, deadlines_first(&queries->authorized), budget);
    }
}

static uint64_t leader_deadline_ms(const struct blocking_queries *queries)
{
    return queries->consistent == NULL || queries->leaderless_since_ms == UINT64_MAX
               ? UINT64_MAX
               : queries->leaderless_since_ms + context_leader_wait_ms(queries->context);
}

static void fail_without_leader(struct blocking_queries *queries, uint32_t *budget)
{
    const struct node_context *context = queries->context;

    if (context_has_leader(context) || context_is_leader(context)) {
        queries->leaderless_since_ms = UINT64_MAX;
    } else if (queries->leaderless_since_ms == UINT64_MAX) {
        queries->leaderless_since_ms = context->now_ms;
    }
    while (context->now_ms >= leader_deadline_ms(queries) && *budget > 0) {
        (*budget)--;
        complete(queries, queries->consistent, RK_NO_LEADER);
    }
}

bool blocking_queries_turn(struct blocking_queries *queries)
{
    uint32_t budget = TURN_BUDGET;

    wake(queries, &budget);
    check_permissions(queries, &budget);
    expire(queries, &budget);
    fail_without_leader(queries, &budget);
    return probe_finish(queries, &budget) || budget == 0;
}

uint64_t blocking_queries_deadline_ms(const struct blocking_queries *queries)
{
    const struct deadline *first = deadlines_first(&queries->deadlines);

    if (queries->probe_state == PROBE_COMPLETED) {
        return queries->context->now_ms;
    }
    return rk_min_u64(first == NULL ? UINT64_MAX : first->at_ms, leader_deadline_ms(queries));
}

void blocking_queries_end_waits(struct blocking_queries *queries)
{
    struct client_list unmerged = {0};

    while (queries->deadlines.count > 0) {
        struct client_request *request = request_of_deadline(deadlines_first(&queries->deadlines));
        if (request->wait.unmerged_index != 0) {
            unregister(queries, request);
            client_list_push(&unmerged, request);
        } else {
            complete(queries, request, RK_OK);
        }
    }
    while (unmerged.first != NULL) {
        blocking_queries_add(queries, client_list_pop(&unmerged));
    }
    completions_flush(queries->context->completions);
}

void blocking_queries_stop(struct blocking_queries *queries)
{
    struct deadline *deadline = deadlines_first(&queries->deadlines);

    while (deadline != NULL) {
        complete(queries, request_of_deadline(deadline), RK_OK);
        deadline = deadlines_first(&queries->deadlines);
    }
    completions_flush(queries->context->completions);
}
