/* scraping.h -- collects the running node's values for src/metrics on each metrics request. It only reads
 * data that other threads have published, and sends them no requests.
 *
 * Thread: create before the HTTP loops start, and free after they stop. Scrapes run on any loop. */
#ifndef RK_SERVER_SCRAPING_H
#define RK_SERVER_SCRAPING_H

#include "http/loops.h"
#include "node/common/root.h"
#include "node/node.h"
#include "options/options.h"
#include "server/gateway.h"

/* All are borrowed. */
struct scraping_options {
    const struct options *options;
    struct node *node;
    const struct gateway *gateway;
    const struct http_loops *loops;
    struct root_board *board;
    uint32_t slot; /* a board slot reserved for this module */
};

struct scraping;

/* Also registers the result as the exporter of the node's meters. */
struct scraping *scraping_new(const struct scraping_options *with);
void scraping_free(struct scraping *scraping); /* call before freeing the node; NULL is allowed */

#endif
