/* peer_refusal.h -- the reasons for refusing a peer on which other members and the CLI act.
 *
 * A reason travels as a text, in the peer protocol and in the field `failure` of a member. Released versions compare the
 * phrases below, so they must not change. Thread: any. */
#ifndef RK_BASE_NET_PEER_REFUSAL_H
#define RK_BASE_NET_PEER_REFUSAL_H

#include <string.h>

#define PEER_PHRASE_REFUSES         "it refuses: "
#define PEER_PHRASE_OTHER_CLUSTER   "another cluster"
#define PEER_PHRASE_NOT_MEMBER      "not a member"
#define PEER_PHRASE_TIMEOUT_DIFFERS "election-timeout differs"

#define PEER_NEEDS_KEY                                                             \
    "it would store in plaintext what all members encrypt. Restart it with their " \
    "encryption-key-file, or a new one from `raftkv encryption init`"

enum peer_refusal {
    PEER_REFUSAL_NONE, /* the peer did not respond, or there was no failure */
    PEER_REFUSAL_OTHER_CLUSTER,
    PEER_REFUSAL_NOT_MEMBER,
    PEER_REFUSAL_TIMEOUT_DIFFERS,
    PEER_REFUSAL_OTHER,
};

/* Classifies the `failure` of a member. */
static inline enum peer_refusal peer_refusal_of(const char *failure)
{
    return strstr(failure, PEER_PHRASE_OTHER_CLUSTER) != NULL     ? PEER_REFUSAL_OTHER_CLUSTER
           : strstr(failure, PEER_PHRASE_NOT_MEMBER) != NULL      ? PEER_REFUSAL_NOT_MEMBER
           : strstr(failure, PEER_PHRASE_TIMEOUT_DIFFERS) != NULL ? PEER_REFUSAL_TIMEOUT_DIFFERS
           : strstr(failure, PEER_PHRASE_REFUSES) != NULL         ? PEER_REFUSAL_OTHER
                                                                  : PEER_REFUSAL_NONE;
}

#endif
