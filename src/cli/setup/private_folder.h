/* private_folder.h -- the folder with a cluster's secrets, from which invitations are made.
 *
 *    ca.pem, ca-key.pem   the CA
 *    encryption.keys
 *    management.token
 *    dns.token            only with --dns
 *    shared.conf          the settings that every new member gets
 *    addresses            the members' client addresses; exists once the cluster does
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_PRIVATE_FOLDER_H
#define RK_CLI_SETUP_PRIVATE_FOLDER_H

#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

/* Creates the site's private folder, and those of its first five files that are missing. */
bool private_folder_create(const struct site *site);

/* Copies the files of `folder`, except its addresses, into the site's private folder. Fails if one differs there. */
bool private_folder_import(const struct site *site, const char *folder);

/* Closes the site's private folder, if it has one, to other users. A restored copy may have lost its modes. */
bool private_folder_protect(const struct site *site);

/* Reads a file of the folder into a field. A token loses its line break. */
bool private_folder_read(const struct cli *cli, const char *folder, const char *name,
                         struct invitation *invitation, enum invitation_field field);

/* Parses NAME=HOST[,HOST]..., and sets the name and host. With `folder`, also sets the CA and a new certificate.
 * If the operand has only one host, the certificate also gets `kept`, in which a comma precedes each name. */
bool private_folder_issue(const struct cli *cli, const char *folder, const struct args *args,
                          const char *kept, struct invitation *invitation);

/* Sets the encryption keys and the shared settings. */
bool private_folder_share(const struct cli *cli, const char *folder, struct invitation *invitation);

#endif
