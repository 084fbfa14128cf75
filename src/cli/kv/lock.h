/* lock.h -- the requests of `raftkv lock`, which locks a key with a session.
 *
 * Another client can acquire the key no earlier than two TTLs after the session's last renewal. To stay on the safe side,
 * the holder measures that time from when it sent the renewal. If the cluster refuses so short a TTL, an exact session of
 * twice the TTL has the same lifetime.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). Memory: lock_done() frees.
 */
#ifndef RK_CLI_KV_LOCK_H
#define RK_CLI_KV_LOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "cli/call.h"

enum { LOCK_ID_SIZE = 64, LOCK_HOLDER_SIZE = 128, LOCK_DELAY_MS = 1000 };

/* Consul's client libraries recognize a lock by these flags. */
#define LOCK_FLAGS UINT64_C(3304740253564472344)

enum lock_answer {
    LOCK_YES,
    LOCK_NO,
    LOCK_UNCLEAR, /* a temporary failure: retry */
    LOCK_REFUSED, /* a permanent failure: see lock->call.response */
};

/* The key's content, which locking and unlocking must preserve. */
struct lock_content {
    struct rk_buf value;
    uint64_t flags;
    uint64_t index; /* 0 if the key does not exist */
    bool is_known;  /* a read has filled this in since the last write */
};

struct lock {
    const char *name; /* at most RK_KEY_SIZE_MAX bytes */
    const char *gate; /* the key that lock_take_for() has unlocked, or NULL */
    const char *key;  /* the name, unless lock_slots.h has chosen another key */
    const char
        *value; /* stored while the key is locked, and then removed; NULL keeps the key's value */
    bool deletes_key;         /* the end of the session deletes a key that it still holds */
    bool is_exact;            /* the session is an exact one */
    bool is_session_in_doubt; /* makes a renewal due */
    bool may_lack_flags;      /* the queue has handed the key over with whatever flags it had */
    struct lock_content content;
    uint64_t ttl_ms;
    int interrupts[CLIENT_INTERRUPTS_MAX]; /* as in client_request */
    char token[CLIENT_IDEMPOTENCY_KEY_SIZE];
    char session[LOCK_ID_SIZE];
    uint64_t fence;
    uint64_t renewed_ms; /* when the last successful renewal was sent */
    uint64_t index;      /* modify index at the last lock_look(); 0: no key */
    bool is_free;        /* the key was unlocked at that time */
    struct call call;    /* the last request and its response */
};

void lock_init(struct lock *lock, const struct cli *cli, const char *name, uint64_t ttl_ms);
void lock_done(struct lock *lock);

/* Creates the session. A retry after LOCK_UNCLEAR does not create a second one. Never returns LOCK_NO. */
enum lock_answer lock_open(struct lock *lock);
/* Makes the next lock_open() create another session. */
void lock_forget_session(struct lock *lock);

/* Renews the session. Returns LOCK_NO if it no longer exists, and never LOCK_REFUSED. */
enum lock_answer lock_renew(struct lock *lock);
/* Returns when the next renewal is due. There are three per TTL. */
uint64_t lock_renewal_due_ms(const struct lock *lock);

/* Locks the key if it is free. After LOCK_YES, lock->fence is the fencing token. */
enum lock_answer lock_take(struct lock *lock);

/* Like lock_take(), but also unlocks the key `held`, or else does nothing. Does not preserve the content of either key. */
enum lock_answer lock_take_for(struct lock *lock, const char *held);

/* Acquires a key that the session holds once more through its queue, which protects the lock against a careless delete. Without
 * a queue the lock stays as it is. Returns LOCK_NO if the session has lost the lock, and never LOCK_REFUSED. */
enum lock_answer lock_protect(struct lock *lock);

/* Gives an empty key LOCK_FLAGS if it may lack them, as lock_take() does. Call it after lock_look() has returned LOCK_YES. */
void lock_flags_set(struct lock *lock);

/* Waits up to `wait_ms` for the key to change, and returns whether the session holds it. Never returns LOCK_REFUSED. */
enum lock_answer lock_look(struct lock *lock, uint64_t wait_ms);

/* Reads the keys under `prefix` into lock->call, after waiting up to `wait_ms` for a change since *index. Updates *index.
 * Never returns LOCK_NO. */
enum lock_answer lock_list(struct lock *lock, const char *prefix, uint64_t *index,
                           uint64_t wait_ms);

/* Unlocks lock->gate if the session holds it again. A late copy of its acquire can cause that, which would hold up all waiters. */
void lock_gate_release(struct lock *lock);

/* Whether the last request failed because the cluster does not know the token or the certificate, as during a rotation. */
bool lock_is_unauthenticated(const struct lock *lock);

/* Sends the request that call_next() has prepared in lock->call. Never returns LOCK_NO. */
enum lock_answer lock_send(struct lock *lock);

/* Unlocks the key and destroys the session. Returns false after an interrupt, or after a TTL without a response.
 * The session then expires by itself. */
bool lock_give_back(struct lock *lock);

/* Sleeps for `rest_ms`. Returns false as soon as an interrupt is readable. */
bool lock_rest(const struct lock *lock, uint64_t rest_ms);

#endif
