/* read_options.h -- the consistency mode and blocking options of a read.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_READ_OPTIONS_H
#define RK_API_READ_OPTIONS_H

#include "api/api.h"

/* Sets call->consistency from the parameters. With ?max_stale, it depends on the age of the
 * node's data. */
void read_options_take(struct api_call *call, const struct node_view *node);

/* Makes a read with ?index block until the topic's index exceeds that value. The wait defaults to 5
 * minutes and is capped at 10. The key is borrowed for the life of the call. */
void read_options_watch(struct api_call *call, enum sm_topic_kind kind, struct rk_bytes key);

/* The same for a route with `is_unchanged`, which runs at once and after each topic change. The key is
 * copied. */
void read_options_watch_content(struct api_call *call, enum sm_topic_kind kind,
                                struct rk_bytes key);

#endif
