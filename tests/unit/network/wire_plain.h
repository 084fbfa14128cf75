/* wire_plain.h -- a default envelope and a string helper for the wire format tests. */
#ifndef RK_TESTS_UNIT_NETWORK_WIRE_PLAIN_H
#define RK_TESTS_UNIT_NETWORK_WIRE_PLAIN_H

#include <string.h>

#include "network/wire.h"
#include "support/bytes.h"

static const struct wire_envelope plain_envelope = {
    .cluster_high = 1,
    .cluster_low = UINT64_MAX,
    .from = 11,
    .to = 12,
    .from_incarnation = 5,
    .protocol = RK_PROTOCOL_VERSION,
    .election_timeout_ms = 400,
};

#endif
