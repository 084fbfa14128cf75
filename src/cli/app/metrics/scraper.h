/* scraper.h -- reads the request counts of `app run --metrics` from the program, and logs what it counts.
 *
 * The scraper has its own thread, so a slow endpoint delays neither heartbeats nor signals.
 *
 * Thread: the main one calls these functions. Memory: scraper_close() frees. */
#ifndef RK_CLI_APP_METRICS_SCRAPER_H
#define RK_CLI_APP_METRICS_SCRAPER_H

#include <stdio.h>

#include "base/text/json_write.h"
#include "cli/args.h"

struct scraper;

/* Sets *ret, to NULL without --metrics. Prints an error and returns false if the flags are invalid. */
RK_MUST_USE bool scraper_open(const struct args *args, FILE *err, struct scraper **ret);

/* The following functions do nothing if `scraper` is NULL. */

/* `applied_ms` is the time (rk_boottime_ms()) of the program's last start or reload, or 0 while it is not running. */
void scraper_follow(struct scraper *scraper, uint64_t applied_ms);
/* Writes the heartbeat's "Traffic" field into an open object, unless the counts are late for no known reason. */
void scraper_write(struct scraper *scraper, struct rk_json *json);
void scraper_close(struct scraper *scraper);

#endif
