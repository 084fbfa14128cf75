/* history_image.h -- saves and loads the event buffer, so that a watch stream can resume without a gap or
 * a new listing on a node that loaded a snapshot. history_image.c documents the byte layout.
 *
 * The buffer is derived from the log and is not part of the state digest. Thread: as in image.h. */
#ifndef RK_STATEMACHINE_IMAGE_HISTORY_IMAGE_H
#define RK_STATEMACHINE_IMAGE_HISTORY_IMAGE_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"
#include "statemachine/history.h"

/* Events are added to a record until it reaches this size. */
enum { SM_HISTORY_RECORD_SIZE = 60 * 1024 };

struct sm_history_writer {
    struct sm_event_cursor cursor;
    struct sm_event next;
    bool has_next;
    bool is_due; /* at least one record remains to be written */
};

/* The view's root must stay held. */
void sm_history_writer_init(struct sm_history_writer *writer, const struct sm_history_view *view);
/* Appends the body of the next record. Returns false at the end. */
bool sm_history_write(struct sm_history_writer *writer, struct rk_buf *buf);

/* Loads the next record. The buffer must be empty before the first one. Errors: RK_CORRUPT if the record
 * is not valid for a state at `last_applied`. */
RK_MUST_USE enum rk_status sm_history_read(struct sm_history *history, struct rk_bytes body,
                                           raft_index last_applied);

#endif
