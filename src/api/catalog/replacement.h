/* replacement.h -- warns when a registration replaces another instance by accident.
 *
 * The host and the ID identify an instance. Instances collide if they leave out the ID, or if a proxy that is not in
 * trusted-proxies makes their machines look like one host.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_REPLACEMENT_H
#define RK_API_CATALOG_REPLACEMENT_H

#include "api/catalog/registration.h"

/* Adds the warnings for `command`, which was made from `registration`. Returns false if the request must begin again on
 * a fresh root. */
bool replacement_warn(struct api_call *call, const struct registration *registration,
                      const struct sm_command *command);
/* Names an instance that the registration has displaced. */
void replacement_warn_displaced(struct api_call *call, const char *node, const char *id);

#endif
