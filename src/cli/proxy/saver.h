/* saver.h -- writes one file on a thread of its own, so that a stalled disk does not stop the event loop.
 *
 * Only the latest contents are kept. A write that fails is logged, and repeated with the next call. Thread: the main one. */
#ifndef RK_CLI_PROXY_SAVER_H
#define RK_CLI_PROXY_SAVER_H

#include "cli/cli.h"

struct proxy_saver;

struct proxy_saver *proxy_saver_new(const struct cli *cli, const char *path, unsigned mode);
/* Waits for the last write. NULL is allowed. */
void proxy_saver_free(struct proxy_saver *saver);

/* Takes over `text`, which is from malloc(). If `outdates` is set, the old contents must not remain, even if the disk is full. */
void proxy_saver_write(struct proxy_saver *saver, char *text, bool outdates);
/* The same for binary data from rk_heap_alloc(), which never outdates the old contents. */
void proxy_saver_write_bytes(struct proxy_saver *saver, void *data, size_t size);
/* Sets the file's modification time, once the file has the latest contents. */
void proxy_saver_date(struct proxy_saver *saver, uint64_t unix_ms);
/* Repeats the last write if it has failed. */
void proxy_saver_retry(struct proxy_saver *saver);
/* Whether the latest contents have been neither written nor refused yet. */
bool proxy_saver_is_busy(struct proxy_saver *saver);

#endif
