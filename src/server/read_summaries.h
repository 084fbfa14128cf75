/* read_summaries.h -- limits the audit records of repeated reads of secrets.
 *
 * The first read is reported at once. Equal reads are counted, and reported once per interval. If the table is full, a
 * read is reported by itself, so that none is lost.
 *
 * Thread: any. Only audited reads of secrets take the lock. */
#ifndef RK_SERVER_READ_SUMMARIES_H
#define RK_SERVER_READ_SUMMARIES_H

#include "base/bytes.h"

enum { READ_SUMMARIES_INTERVAL_MS = 60 * 1000, READ_SUMMARIES_MAX = 4096 };

/* `read` is the caller's description of a read. The function must not call back into the table. */
typedef void read_summaries_report(void *context, struct rk_bytes read, uint64_t count);

struct read_summaries *read_summaries_new(read_summaries_report *report, void *context);
/* Reports the remaining counts. Accepts NULL. */
void read_summaries_free(struct read_summaries *summaries);

void read_summaries_add(struct read_summaries *summaries, struct rk_bytes read, uint64_t now_ms);
/* Reports the counts whose interval has ended, and forgets the reads that were not repeated. */
void read_summaries_tick(struct read_summaries *summaries, uint64_t now_ms);

#endif
