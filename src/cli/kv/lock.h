/* lock.h -- a key that a session holds: the requests of `raftkv lock`.
 *
 * Nobody else can take the key before the session has ended, two TTLs after its last renewal at the
 * soonest. So the holder counts from when it sent a renewal, not from when the answer came.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). Memory: lock_done() frees.
 */
#ifndef RK_CLI_KV_LOCK_H
#define RK_CLI_KV_LOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "cli/call.h"

enum { LOCK_ID_SIZE = 64 };

enum lock_answer {
    LOCK_YES,
    LOCK_NO,
    LOCK_UNCLEAR, /* nobody can say just now: ask again */
    LOCK_REFUSED, /* that will not change: lock->call.response says why */
};

struct lock {
    const char *name; /* at most RK_KEY_SIZE_MAX bytes */
    uint64_t ttl_ms;
    int interrupts[CLIENT_INTERRUPTS_MAX]; /* as in client_request */
    char token[CLIENT_TOKEN_SIZE];
    char session[LOCK_ID_SIZE];
    uint64_t fence;
    uint64_t renewed_ms; /* when the last renewal that was answered was sent */
    uint64_t index;      /* of the key, when it was looked at last; 0: there is none */
    bool is_free;        /* nobody held it then */
    struct call call;    /* the last request and its response */
};

void lock_init(struct lock *lock, const struct cli *cli, const char *name, uint64_t ttl_ms);
void lock_done(struct lock *lock);

/* Makes the session. Asked again after LOCK_UNCLEAR it makes no second one. Never LOCK_NO. */
enum lock_answer lock_open(struct lock *lock);

/* Whether the session lives on. Never LOCK_REFUSED. */
enum lock_answer lock_renew(struct lock *lock);
/* When the next renewal is due: three come in a TTL. */
uint64_t lock_renewal_due_ms(const struct lock *lock);

/* Takes the key if it is free; LOCK_YES: it is held, and lock->fence is its fencing token. */
enum lock_answer lock_take(struct lock *lock);

/* Whether the session holds the key; answers once that is otherwise than it was at the last look, or
 * `wait_ms` later. Never LOCK_REFUSED. */
enum lock_answer lock_look(struct lock *lock, uint64_t wait_ms);

/* Lets go of the key and ends the session. False: no answer came within a TTL, or an interrupt did; the
 * session then ends by itself. */
bool lock_give_back(struct lock *lock);

/* Waits, or until an interrupt can be read; then it returns false. */
bool lock_rest(const struct lock *lock, uint64_t rest_ms);

#endif
