/* early.c -- see early.h. */
#include "node/consensus/early.h"

bool early_hold(struct early_appends *early, struct http_exchange *exchange, raft_index previous,
                uint64_t now_ms)
{
    if (early->count == EARLY_MAX) {
        return false;
    }
    if (early->count == 0) {
        early->since_ms = now_ms;
    }
    early->items[early->count].exchange = exchange;
    early->items[early->count].previous = previous;
    early->count++;
    return true;
}

uint32_t early_take(struct early_appends *early, raft_index last,
                    struct http_exchange *ret[EARLY_MAX])
{
    uint32_t kept = 0;
    uint32_t taken = 0;

    for (uint32_t i = 0; i < early->count; i++) {
        if (early->items[i].previous <= last) {
            ret[taken] = early->items[i].exchange;
            taken++;
        } else {
            early->items[kept] = early->items[i];
            kept++;
        }
    }
    early->count = kept;
    return taken;
}
