/* lock_advice.h -- the refusal to delete a protected lock, which the API and a dry run share. */
#ifndef RK_BASE_TEXT_LOCK_ADVICE_H
#define RK_BASE_TEXT_LOCK_ADVICE_H

/* A printf format that takes the holder's session ID. */
#define LOCK_ADVICE                                                                              \
    "a session holds the key's lock; to end it, run `raftkv session destroy %s`, or delete the " \
    "key with its ModifyIndex as cas (--cas INDEX)"

#endif
