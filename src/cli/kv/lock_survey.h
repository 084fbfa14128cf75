/* lock_survey.h -- finds out who uses a lock's name, and describes that for the user.
 *
 * Thread: the main one. */
#ifndef RK_CLI_KV_LOCK_SURVEY_H
#define RK_CLI_KV_LOCK_SURVEY_H

#include "cli/kv/lock.h"

struct lock_survey {
    uint32_t limit;                /* the caller's; 1 for a plain lock */
    uint32_t other_limit;          /* with which the name is in use, or 0 */
    uint32_t held_count;           /* locks or slots that other sessions hold */
    uint32_t delayed_count;        /* free ones in their lock delay */
    uint64_t delay_ms;             /* the shortest of those delays */
    uint64_t waiters_count;        /* other sessions */
    bool is_own;                   /* the caller's session is a holder */
    char holder[LOCK_HOLDER_SIZE]; /* the name of a holder's session, or "" */
};

/* Fills *ret, which stays empty if the server refuses. With `only_slots`, it may omit the key NAME itself, which saves
 * listing every lock that begins with the name. Returns false after a failure that may be temporary. */
bool lock_survey(struct lock *lock, uint32_t limit, bool only_slots, struct lock_survey *ret);

/* Whether a newcomer would have to wait. */
bool lock_survey_is_busy(const struct lock_survey *survey);

/* Prints `prefix` and a line that says what is in the way. */
void lock_survey_print(const struct lock_survey *survey, const struct lock *lock,
                       const char *prefix);

#endif
