/* shared_settings.h -- gives a new member the settings on which the live members agree.
 *
 * Thread: the main one. */
#ifndef RK_CLI_SETUP_SHARED_SETTINGS_H
#define RK_CLI_SETUP_SHARED_SETTINGS_H

#include "cli/reply.h"
#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

/* Edits the invitation's settings, and reports each change. `members` is /v1/cluster/members. */
void shared_settings_adopt(const struct site *site, const json_t *members,
                           struct invitation *invitation);

#endif
