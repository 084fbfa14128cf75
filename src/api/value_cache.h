/* value_cache.h -- keeps the most recently parsed values, so that each ?pointer into a large one does not parse it again.
 *
 * An entry is found by its whole text, so it is never out of date, and reveals nothing to a caller who lacks that text.
 *
 * Thread: one at a time. */
#ifndef RK_API_VALUE_CACHE_H
#define RK_API_VALUE_CACHE_H

#include "settings/value.h"

struct value_cache;

/* The results of settings_value_parse(). */
struct parsed_value {
    enum rk_status status;
    struct settings_value value;
    struct schema_violation violation;
};

/* The newest entry is kept even if it alone exceeds `size_max` bytes. */
struct value_cache *value_cache_new(size_t size_max);
void value_cache_free(struct value_cache *cache);

/* Parses the source unless it is cached. The result is valid until the next call. */
const struct parsed_value *value_cache_get(struct value_cache *cache,
                                           const struct settings_source *source);

#endif
