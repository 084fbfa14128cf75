/* key_listing.h -- streams all keys of a running cluster into a spool.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_KEY_LISTING_H
#define RK_CLI_MIGRATE_KEY_LISTING_H

#include "cli/migrate/endpoint.h"
#include "cli/migrate/inventory.h"
#include "cli/migrate/key_spool.h"

/* Replaces the contents of `spool` with one consistent listing. Returns false, with an error in the report,
 * unless the listing is complete. Consul's API cannot return a key name that is not UTF-8. Such keys are not
 * in the spool, and with `want_report` each is reported as failed. Keys of other namespaces and
 * partitions are only counted in `inventory`, which is NULL for the target. */
bool key_listing_fetch(struct endpoint *endpoint, bool want_report, struct key_spool *spool,
                       struct inventory *inventory);

#endif
