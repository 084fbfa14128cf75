/* event_stream.h -- prints server-sent events, one per line, and resumes on any node after a disconnect.
 *
 * Event IDs are only valid within a cluster. If another cluster responds, the stream starts over once it
 * has data.
 *
 * Thread: the main one. */
#ifndef RK_CLI_EVENT_STREAM_H
#define RK_CLI_EVENT_STREAM_H

#include <jansson.h>

#include "cli/cli.h"

struct event_stream {
    const char *operand; /* "prefix" or "name", for messages */
    const char *path;    /* the URL before the operand */
    const char *query;   /* the URL after the operand, percent-encoded */
    /* The same for the request that lists the watched keys or instances. */
    const char *listing_path;
    const char *listing_query;
    bool is_of_service; /* false if keys are watched */
    /* Appends the fields of an event, with a tab before each cell. */
    void (*cells_append)(struct rk_buf *line, const json_t *data);
};

/* Reports the cause and returns CLI_REFUSED if the stream is rejected or no node has responded for a minute.
 * Returns CLI_DONE if the output cannot be written. */
enum cli_exit event_stream_print(const struct cli *cli, const struct args *args,
                                 const struct event_stream *kind);

#endif
