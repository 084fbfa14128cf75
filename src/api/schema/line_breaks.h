/* line_breaks.h -- recognizes a file that was uploaded with `curl -d @FILE`, which removes its line breaks.
 *
 * Thread: the HTTP loop that owns the request. The functions need call->root. */
#ifndef RK_API_SCHEMA_LINE_BREAKS_H
#define RK_API_SCHEMA_LINE_BREAKS_H

#include "api/api.h"

#define LINE_BREAKS_HINT "curl -d @FILE removes line breaks, so use --data-binary @FILE"

/* Whether the request is a PUT of one key, with curl's default content type and a value without line breaks. */
bool line_breaks_may_be_lost(const struct api_call *call);

enum line_breaks_loss {
    LINE_BREAKS_NO_LOSS,
    LINE_BREAKS_LOSS_IN_FILE,  /* the key is named like a settings file */
    LINE_BREAKS_LOSS_IN_LAYER, /* and belongs to a guarded layer of an app */
};

/* Reports whether such a request's value is a single comment that seems to have swallowed settings. */
enum line_breaks_loss line_breaks_loss(const struct api_call *call);

#endif
