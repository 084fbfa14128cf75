/* spelling.h -- normalizes the names of settings and booleans, so that their spellings compare equal. Thread: any. */
#ifndef RK_SETTINGS_SPELLING_H
#define RK_SETTINGS_SPELLING_H

#include "schema/arena.h"

/* The ways in which programs match names. Both ignore case, and do not tell dotted names from nested ones. */
enum matching {
    MATCHING_RELAXED,  /* max-pool, maxPool and max_pool */
    MATCHING_VARIABLE, /* db.url, DB_URL and DB__URL */
    MATCHINGS_COUNT,
};

struct rk_bytes spelling_normalize(struct arena *arena, struct rk_bytes text,
                                   enum matching matching);

/* Returns "true" or "false" for true, false, on, off, yes and no in any case, and otherwise NULL. Trims the text. */
const char *spelling_boolean(struct rk_bytes text);

#endif
