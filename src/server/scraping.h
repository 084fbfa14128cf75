/* scraping.h -- fills the port of src/metrics from the running node, whenever an HTTP loop is asked for metrics.
 * It reads what other threads have published, and asks none of them.
 *
 * Thread: new before the loops start, free after they have ended; in between any loop.
 */
#ifndef RK_SERVER_SCRAPING_H
#define RK_SERVER_SCRAPING_H

#include "http/loops.h"
#include "node/common/root.h"
#include "node/node.h"
#include "options/options.h"

/* All are borrowed. */
struct scraping_options {
    const struct options *options;
    struct node *node;
    const struct http_loops *loops;
    struct root_board *board;
    uint32_t slot; /* of the board, for this alone */
};

struct scraping;

/* Becomes the exporter of the node's meters. */
struct scraping *scraping_new(const struct scraping_options *with);
void scraping_free(struct scraping *scraping); /* before the node; NULL is allowed */

#endif
