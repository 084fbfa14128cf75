/* line_breaks.h -- recognizes a settings file that was uploaded with `curl -d @FILE`, which removes its line breaks,
 * or with `curl -F`, which adds some.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_SCHEMA_LINE_BREAKS_H
#define RK_API_SCHEMA_LINE_BREAKS_H

#include "api/api.h"
#include "schema/document.h"

enum line_breaks_verdict {
    LINE_BREAKS_KEPT,
    LINE_BREAKS_KEPT_IF_CURRENT, /* the verdict rests on the stored value, which call->root may lack */
    LINE_BREAKS_LOST,            /* *violation has the reason and the way to proceed */
};

enum line_breaks_verdict line_breaks_judge(const struct api_call *call,
                                           struct schema_violation *violation);

#endif
