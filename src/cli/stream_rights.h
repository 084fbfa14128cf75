/* stream_rights.h -- notices that a resumed stream may show less than before.
 *
 * A node ends a stream when its token's rules change. Resuming with fewer rights would skip changes silently, and
 * after a `reset` the hidden items would look deleted. A stream is therefore resumed only while the token can
 * read what it could before. If its rules cover only part of the stream, that is checked for each key or node
 * that the stream has delivered.
 *
 * Thread: the main one. Memory: stream_rights_done() frees.
 */
#ifndef RK_CLI_STREAM_RIGHTS_H
#define RK_CLI_STREAM_RIGHTS_H

#include <jansson.h>

#include "cli/cli.h"

struct stream_rights {
    bool is_of_service;
    struct client_readable accepted;
    json_t *names; /* {key or node: {instance ID or "": true}}, percent-encoded; NULL: none yet */
    json_t *lost;  /* the name that failed the last check; NULL: none */
    bool has_overflowed; /* `names` is incomplete */
};

void stream_rights_done(struct stream_rights *rights);

/* Records an event that was delivered. */
void stream_rights_record(struct stream_rights *rights, const char *event, const json_t *data);

/* Whether a stream whose response has this header may be read. If not, call stream_rights_verify(). */
bool stream_rights_accept(struct stream_rights *rights, const struct client_readable *now);

/* Call this if stream_rights_accept() returned false. `name` is the watched prefix or service. Returns true if the
 * token can still read what it could before; the stream may then be reopened. Otherwise *response holds either a
 * denial that names the missing permission, or the error of a failed request. */
bool stream_rights_verify(struct stream_rights *rights, const struct cli *cli, const char *name,
                          struct client_response *response);

#endif
