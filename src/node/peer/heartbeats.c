/* heartbeats.c -- see heartbeats.h. */
#include "node/peer/heartbeats.h"

#include <stddef.h>

enum { IN_FLIGHT_MAX = 2 };

void heartbeats_keep(struct heartbeats *heartbeats, const struct raft_message *message)
{
    heartbeats->is_waiting = true;
    heartbeats->waiting = *message;
}

bool heartbeats_begin(struct heartbeats *heartbeats, const struct raft_message *message)
{
    if (heartbeats->in_flight >= IN_FLIGHT_MAX) {
        heartbeats_keep(heartbeats, message);
        return false;
    }
    heartbeats->is_waiting = false;
    heartbeats->in_flight++;
    return true;
}

/* A peer that left and came back began to count anew. */
void heartbeats_ended(struct heartbeats *heartbeats)
{
    heartbeats->in_flight -= heartbeats->in_flight > 0;
}

const struct raft_message *heartbeats_take(struct heartbeats *heartbeats)
{
    const bool is_waiting = heartbeats->is_waiting;

    heartbeats->is_waiting = false;
    return is_waiting ? &heartbeats->waiting : NULL;
}
