/* app_unreported.h -- remembers, for one response, the counts of the instances of each service that report to no app.
 *
 * Those instances count for every app of their service, so only the first such app has to walk the service.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_UNREPORTED_H
#define RK_API_APPS_APP_UNREPORTED_H

#include "api/apps/app_instance.h"

/* Starts zeroed. */
struct app_unreported {
    struct unreported_service *first;
    /* The other services. NULL until there is one, because most responses have a single service. */
    struct unreported_service **buckets;
};

/* Returns the counts of the service, whose name is borrowed. If *ret_is_new, they are zero and the caller fills them in. */
struct app_counts *app_unreported_of(struct app_unreported *unreported, struct rk_bytes service,
                                     bool *ret_is_new);
void app_unreported_done(struct app_unreported *unreported);

#endif
