/* key_spool.h -- a list of keys in ascending order, kept in a temporary file so that memory use does not depend
 * on the number of keys. The file is in TMPDIR, has no name, and only its owner can read it.
 *
 * A function that returns false has put an error in the report. Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_KEY_SPOOL_H
#define RK_CLI_MIGRATE_KEY_SPOOL_H

#include "cli/key_record.h"
#include "cli/migrate/report.h"

struct key_spool {
    struct report *report;
    FILE *file; /* NULL: the spool was never filled, and is empty */
    uint64_t count;
    uint64_t index; /* X-Consul-Index of the listing */
    /* The reading position. */
    bool has_current;
    struct key_record current;
    uint64_t unread_count;
    struct rk_buf bytes; /* storage for `current`, or the last key that was added */
};

void key_spool_init(struct key_spool *spool, struct report *report);
void key_spool_done(struct key_spool *spool);

/* Empties the spool and prepares it for key_spool_add(). */
bool key_spool_clear(struct key_spool *spool);
/* Fails unless the key sorts after the previous one. */
bool key_spool_add(struct key_spool *spool, const struct key_record *record);

/* These two move `current` to the first or the next record. At the end, has_current is false. */
bool key_spool_rewind(struct key_spool *spool);
bool key_spool_advance(struct key_spool *spool);

#endif
