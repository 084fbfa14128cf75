/* heap.h -- memory allocation; the only module that calls malloc().
 *
 * No function returns NULL. Running out of memory exits the process with a message, because many callers
 * apply committed entries, and a failure on only one node would make the replicas diverge. Callers bound
 * their memory use with explicit limits.
 *
 * Thread: any. */
#ifndef RK_BASE_HEAP_H
#define RK_BASE_HEAP_H

#include <stddef.h>

enum { RK_HEAP_ARENAS = 2 }; /* malloc arenas; one per thread would waste memory */

/* Tunes malloc for a few threads that often free each other's memory. Call once, before starting threads. */
void rk_heap_tune(void);

/* Allocates `size` uninitialized bytes. A size of 0 still returns a unique pointer. */
void *rk_heap_alloc(size_t size) __attribute__((malloc, returns_nonnull));
/* Allocates zeroed memory. count * size must not overflow (asserted). */
void *rk_heap_zalloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull));
void *rk_heap_realloc(void *memory, size_t size) __attribute__((returns_nonnull));
char *rk_heap_text(const char *text) __attribute__((malloc, returns_nonnull)); /* like strdup() */
void rk_heap_free(void *memory);                                               /* NULL is allowed */

/* Ends the process as a failed allocation does. For libraries and system calls that report a lack
 * of memory, which must not be mistaken for a failure of the disk. */
_Noreturn void rk_heap_exhausted(const char *detail);

#endif
