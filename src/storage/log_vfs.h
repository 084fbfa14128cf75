/* log_vfs.h -- an SQLite VFS that merges adjacent writes into one system call.
 *
 * SQLite makes two system calls per WAL page and one per checkpointed page. Writes are not durable before
 * a sync anyway, so they are buffered until the next read, truncation, size query or sync. The call that
 * flushes the buffer reports any write error. After a failed write or sync, all later calls return the
 * same error, because a retry could falsely succeed. Syncing an unchanged file is skipped.
 *
 * It also clears the unused part of each table leaf that it writes to the database file, which may hold deleted rows.
 *
 * Thread: any, with one user per file. Memory: one GATHER_SIZE buffer for each written file. */
#ifndef RK_STORAGE_LOG_VFS_H
#define RK_STORAGE_LOG_VFS_H

/* A database must not grow beyond this (763 GiB). Overflow and freelist pages start with a page number, and a
 * much higher one would make them look like leaves. */
enum { LOG_VFS_PAGES_MAX = 200000000 };

/* Returns the VFS name for sqlite3_open_v2(). It wraps the VFS that was the default at the first call. */
const char *log_vfs_name(void);

#endif
