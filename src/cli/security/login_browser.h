/* login_browser.h -- `raftkv login` with an `oidc` auth method. Thread: the main one. */
#ifndef RK_CLI_SECURITY_LOGIN_BROWSER_H
#define RK_CLI_SECURITY_LOGIN_BROWSER_H

#include "cli/call.h"

/* Sends the user to the identity provider, and returns the new token, which the caller owns. `request` is borrowed, and
 * has the fields AuthMethod and Meta. Returns NULL after reporting a failure. */
json_t *login_browser(const struct cli *cli, const struct args *args, json_t *request);

#endif
