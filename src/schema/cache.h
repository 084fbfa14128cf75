/* cache.h -- keeps the most recently used compiled schemas.
 *
 * An entry is used only if its text equals the requested text, so nothing has to be invalidated when a schema changes or
 * a backup is restored.
 *
 * Thread: any. Each thread has its own cache, which is freed when the thread exits.
 */
#ifndef RK_SCHEMA_CACHE_H
#define RK_SCHEMA_CACHE_H

#include "schema/schema.h"

/* The most recent schema is kept even if it alone exceeds the size. */
enum { SCHEMA_CACHE_ENTRIES_MAX = 256, SCHEMA_CACHE_SIZE_MAX = 32 << 20 };

struct schema_cache;

/* Returns this thread's cache for a series of lookups. Within a series, a text is compared only once and then
 * recognized by its address, so it must not be changed or freed. */
struct schema_cache *schema_cache_begin(void);
/* Whether a schema that this series used has been evicted. Repeating the series would then compile it again. */
bool schema_cache_has_overflowed(const struct schema_cache *cache);

/* Returns the compiled form of `text`, or NULL. `version` is any number that usually differs between schemas, and only
 * saves comparisons. The result is valid until the next schema_cache_add(). */
const struct schema *schema_cache_find(struct schema_cache *cache, uint64_t version,
                                       struct rk_bytes text);
/* Takes ownership of `schema`, and copies `text`. */
void schema_cache_add(struct schema_cache *cache, uint64_t version, struct rk_bytes text,
                      struct schema *schema);

#endif
