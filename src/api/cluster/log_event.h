/* log_event.h -- one event of the cluster log: who may see it, and its JSON. A NULL access allows everything.
 *
 * Thread: the one that has the request. */
#ifndef RK_API_CLUSTER_LOG_EVENT_H
#define RK_API_CLUSTER_LOG_EVENT_H

#include "api/access.h"
#include "statemachine/journal/journal.h"
#include "statemachine/versions/changes.h"

#define LOG_KIND_OF_KEYS "key"

/* Whether the caller may read the event's object. */
bool log_event_is_shown(const struct api_access *access, const struct sm_root *root,
                        const struct journal_event *event);

void log_event_render(struct rk_json *json, const struct api_access *access,
                      const struct journal_event *event);
void log_change_render(struct rk_json *json, const struct sm_change *change);

#endif
