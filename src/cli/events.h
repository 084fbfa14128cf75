/* events.h -- an incremental parser for server-sent events.
 *
 * Thread: the main one. */
#ifndef RK_CLI_EVENTS_H
#define RK_CLI_EVENTS_H

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"

enum { EVENTS_LINE_SIZE_MAX = 2 << 20, EVENTS_NAME_SIZE = 64 };

struct events {
    /* Called for each complete event. `name` and the NUL-terminated `data` are valid only during the call. */
    void (*on_event)(void *context, const char *name, struct rk_bytes data);
    void *context;
    char last_id[EVENTS_NAME_SIZE]; /* ID of the last complete event, or "" */
    char id[EVENTS_NAME_SIZE];      /* ID of the event being received */
    char name[EVENTS_NAME_SIZE];
    struct rk_buf data;
    struct rk_buf line;
};

void events_init(struct events *events);
void events_done(struct events *events);

/* Parses the next bytes of the stream. Errors: RK_TOO_LARGE (a line is longer than any node sends). */
RK_MUST_USE enum rk_status events_take(struct events *events, struct rk_bytes bytes);

/* Discards a partly received event. Call it for each new connection. */
void events_restart(struct events *events);

#endif
