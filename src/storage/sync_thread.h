/* sync_thread.h -- a thread that syncs one file in the background, one sync at a time.
 *
 * Thread: one owner at a time, unless stated otherwise. */
#ifndef RK_STORAGE_SYNC_THREAD_H
#define RK_STORAGE_SYNC_THREAD_H

#include <stdint.h>

struct sync_thread;

/* Borrows `fd` until sync_thread_stop(). */
struct sync_thread *sync_thread_start(int fd);

/* Waits for the sync in flight, and frees the thread. NULL is allowed. */
void sync_thread_stop(struct sync_thread *thread);

/* Starts an fdatasync(). The caller must have waited for the previous one, and that must have succeeded. */
void sync_thread_begin(struct sync_thread *thread);

/* Waits for the sync in flight, if any. */
void sync_thread_wait(struct sync_thread *thread);

/* Returns the errno of the sync that failed, or 0. Does not wait. */
int sync_thread_error(const struct sync_thread *thread);

/* The rk_monotonic_ms() at which the sync in flight began; 0: idle. Thread: any. */
uint64_t sync_thread_busy_since_ms(const struct sync_thread *thread);

#endif
