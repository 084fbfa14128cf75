#include "checks/jobs.h"

#include "base/heap.h"

_Static_assert(offsetof(struct job, due) == 0, "a deadline's address is its job's");

struct job *job_new(const struct registry_item *check)
{
    struct job *job = rk_heap_zalloc(1, sizeof(*job) + check->node.size + check->id.size);

    rk_bytes_copy(job->names, check->node);
    rk_bytes_copy(job->names + check->node.size, check->id);
    job->node = (struct rk_bytes){.data = job->names, .size = check->node.size};
    job->id = (struct rk_bytes){.data = job->names + check->node.size, .size = check->id.size};
    job->hash = roster_check_hash(check->node, check->id);
    job->kind = check_kind_of(check);
    job->definition = check_definition_hash(check);
    job->interval_ms = check_interval_ms(check);
    job->replicated = registry_check_status(check);
    job->status = job->replicated;
    job->lane = JOB_UNTRIED;
    rk_buf_init(&job->output, REGISTRY_TEXT_SIZE_MAX);
    return job;
}

void job_free(struct job *job)
{
    rk_buf_done(&job->output);
    rk_heap_free(job);
}

/* --- lists --- */

void job_list_push(struct job_list *list, struct job *job)
{
    TAILQ_INSERT_TAIL(list, job, link);
}

struct job *job_list_pop(struct job_list *list)
{
    struct job *job = TAILQ_FIRST(list);

    if (job != NULL) {
        TAILQ_REMOVE(list, job, link);
    }
    return job;
}

void job_list_done(struct job_list *list)
{
    for (struct job *job = TAILQ_FIRST(list); job != NULL;) {
        struct job *next = TAILQ_NEXT(job, link);
        job_free(job);
        job = next;
    }
}

/* --- the table --- */

void jobs_done(struct jobs *jobs)
{
    for (uint32_t place = 1; place <= jobs->waiting.count; place++) {
        job_free((struct job *)jobs->waiting.heap[place]);
    }
    deadlines_done(&jobs->waiting);
}

struct job *jobs_find(const struct jobs *jobs, struct rk_bytes node, struct rk_bytes id)
{
    struct job *job = jobs->buckets[roster_check_hash(node, id) % JOBS_BUCKETS];

    while (job != NULL &&
           (rk_bytes_compare(job->id, id) != 0 || rk_bytes_compare(job->node, node) != 0)) {
        job = job->next_in_bucket;
    }
    return job;
}

struct job *jobs_find_hash(const struct jobs *jobs, uint64_t hash)
{
    struct job *job = jobs->buckets[hash % JOBS_BUCKETS];

    while (job != NULL && job->hash != hash) {
        job = job->next_in_bucket;
    }
    return job;
}

void jobs_add(struct jobs *jobs, struct job *job)
{
    struct job **bucket = &jobs->buckets[job->hash % JOBS_BUCKETS];

    job->next_in_bucket = *bucket;
    job->is_listed = true;
    *bucket = job;
}

void jobs_remove(struct jobs *jobs, struct job *job)
{
    struct job **at = &jobs->buckets[job->hash % JOBS_BUCKETS];

    if (!job->is_listed) {
        return;
    }
    while (*at != job) {
        at = &(*at)->next_in_bucket;
    }
    *at = job->next_in_bucket;
    job->is_listed = false;
    if (job->due.place != 0) {
        deadlines_cancel(&jobs->waiting, &job->due);
        job_free(job);
    }
}

/* --- waiting jobs --- */

void jobs_wait(struct jobs *jobs, struct job *job, uint64_t until_ms)
{
    if (!job->is_listed) {
        job_free(job);
        return;
    }
    rk_buf_done(&job->output);
    rk_buf_init(&job->output, REGISTRY_TEXT_SIZE_MAX);
    deadlines_set(&jobs->waiting, &job->due, until_ms);
}

void jobs_hurry(struct jobs *jobs, struct job *job, uint64_t until_ms)
{
    if (job->due.place == 0) {
        job->is_hurried = true;
    } else if (until_ms < job->due.at_ms) {
        deadlines_cancel(&jobs->waiting, &job->due);
        deadlines_set(&jobs->waiting, &job->due, until_ms);
    }
}

uint64_t jobs_due_ms(const struct jobs *jobs)
{
    const struct deadline *first = deadlines_first(&jobs->waiting);

    return first == NULL ? UINT64_MAX : first->at_ms;
}

struct job *jobs_take_due(struct jobs *jobs, uint64_t now_ms)
{
    if (jobs_due_ms(jobs) > now_ms) {
        return NULL;
    }
    struct deadline *first = deadlines_first(&jobs->waiting);
    deadlines_cancel(&jobs->waiting, first);
    return (struct job *)first;
}
