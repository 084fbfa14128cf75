/* renewal.h -- replaces the certificate of a member that is set up, and keeps its names.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_RENEWAL_H
#define RK_CLI_SETUP_RENEWAL_H

#include "cli/security/certificate.h"
#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

enum { RENEWAL_TIME_SIZE = 64 };

/* Returns the names in the site's node.pem, which are empty if there is none. */
struct certificate_names renewal_installed_names(const struct site *site);
/* Returns the names that the invitation's member serves. They are empty unless the invitation's CA has signed them. */
struct certificate_names renewal_served_names(const struct invitation *invitation);

/* Whether the invitation's certificate has other names or another expiry than node.pem. Prints nothing. */
bool renewal_is_needed(const struct site *site, const struct invitation *invitation);

/* Replaces node.pem, starts or reloads the node, and waits until it serves the certificate. Fails if node.pem is newer, or
 * would lose its further names. Requests must already trust the CA. */
bool renewal_run(struct site *site, const struct invitation *invitation,
                 char ret_expires[RENEWAL_TIME_SIZE]);

#endif
