/* dns_catalog.h -- implements the DNS server's lookup interface (dns/catalog.h) on this node's replica.
 *
 * Lookups are stale reads, so they also work while the cluster has no leader.
 *
 * Thread: created on the main thread; the lookups run on the DNS server's thread.
 */
#ifndef RK_SERVER_DNS_CATALOG_H
#define RK_SERVER_DNS_CATALOG_H

#include "dns/catalog.h"
#include "node/common/root.h"
#include "node/node.h"
#include "options/options.h"

struct dns_source;

/* All arguments are borrowed. Nothing else may use `slot` of the board. */
struct dns_source *dns_source_new(const struct options *options, const struct node *node,
                                  struct root_board *board, uint32_t slot);
void dns_source_free(struct dns_source *source); /* NULL is allowed */
const struct dns_catalog *dns_source_catalog(const struct dns_source *source);

/* Whether queries fail because the DNS token does not exist. Use a source that no other thread uses. */
bool dns_source_lacks_token(struct dns_source *source);

#endif
