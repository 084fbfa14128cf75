/* event_stream.h -- prints a node's server-sent events, a line each, and resumes them at any node.
 *
 * Positions mean nothing in a different cluster. The stream pauses until that cluster has data, and then starts over.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_EVENT_STREAM_H
#define RK_CLI_EVENT_STREAM_H

#include <jansson.h>

#include "cli/cli.h"

struct event_stream {
    const char *what;    /* the command, for messages */
    const char *operand; /* what its third word is, for messages */
    const char *path;    /* in front of that word */
    const char *query;   /* behind it, escaped already */
    /* Likewise, for a request that lists what the stream is about. */
    const char *listing_path;
    const char *listing_query;
    bool is_of_service; /* else of keys */
    /* Appends what the data of an event says, with a tab before each cell. */
    void (*cells_append)(struct rk_buf *line, const json_t *data);
};

/* Returns CLI_REFUSED, with the reason said, when the stream is refused or no node has answered for a minute;
 * CLI_DONE when the output has failed. */
enum cli_exit event_stream_print(const struct cli *cli, const struct args *args,
                                 const struct event_stream *kind);

#endif
