/* combine.h -- applies the patches of a merge to an empty object, as in RFC 7396, and writes the result as JSON. */
#ifndef RK_APPS_COMBINE_H
#define RK_APPS_COMBINE_H

#include "apps/merger.h"

/* Fills in the document of merger->result, and its sources if `has_sources`. */
bool combine(struct merger *merger, bool has_sources);

struct origin {
    struct rk_bytes key; /* in merger->arena; empty for the document as a whole */
    uint32_t line;       /* 0 for a key of a folder */
    uint32_t column;
};

/* After combine() has succeeded: returns the origin of the innermost name or value at this offset of the document. */
struct origin combine_locate(struct merger *merger, size_t offset);

#endif
