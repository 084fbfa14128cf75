#include "node/consensus/reorder_buffer.h"

bool reorder_buffer_hold(struct reorder_buffer *buffer, struct http_exchange *exchange,
                         raft_index previous, uint64_t now_ms)
{
    if (buffer->count == REORDER_BUFFER_MAX) {
        return false;
    }
    if (buffer->count == 0) {
        buffer->since_ms = now_ms;
    }
    buffer->items[buffer->count].exchange = exchange;
    buffer->items[buffer->count].previous = previous;
    buffer->count++;
    return true;
}

uint32_t reorder_buffer_take(struct reorder_buffer *buffer, raft_index last,
                             struct http_exchange *ret[REORDER_BUFFER_MAX])
{
    uint32_t kept = 0;
    uint32_t taken = 0;

    for (uint32_t i = 0; i < buffer->count; i++) {
        if (buffer->items[i].previous <= last) {
            ret[taken] = buffer->items[i].exchange;
            taken++;
        } else {
            buffer->items[kept] = buffer->items[i];
            kept++;
        }
    }
    buffer->count = kept;
    return taken;
}
