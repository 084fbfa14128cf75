/* member_files.h -- the configuration of a member, which both `cluster init` and `cluster join` write.
 *
 * raftkv.conf is written last. A machine that has it is set up, and later commands leave the file to the operator.
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_MEMBER_FILES_H
#define RK_CLI_SETUP_MEMBER_FILES_H

#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

/* The descriptions of a member's tokens. `member remove` finds the tokens by them, including those of earlier releases. */
#define INVITATION_TOKEN_FORMAT "Invitation of %s (raftkv cluster)"
#define BACKUP_TOKEN_FORMAT     "Scheduled backups on %s (raftkv cluster)"

/* Whether one of the commands has written raftkv.conf. Prints nothing. */
bool member_files_exist(const struct site *site);

/* Whether the site's ca.pem trusts a certificate in `pem`. Prints nothing. */
bool member_files_trust(const struct site *site, const char *pem);
/* Fails if the machine is set up for a cluster with another CA. */
bool member_files_check_cluster(const struct site *site, const struct invitation *invitation);
/* Fails if the invitation's host is not this machine, or the machine is set up as another member. */
bool member_files_check_member(const struct site *site, const struct invitation *invitation);

/* Writes all files, in place of those of a single node. With `initial_token`, the node will bootstrap a cluster. */
bool member_files_create(struct site *site, const struct invitation *invitation,
                         const char *initial_token);

/* Installs the DNS token, which a reload applies. A node that did not have one needs a restart. */
bool member_files_enable_dns(const struct site *site, const char *host, const char *secret);

/* Return the node's client and peer addresses according to raftkv.conf. */
void member_files_address(const struct site *site, char ret[INVITATION_ADDRESS_SIZE]);
void member_files_peer_address(const struct site *site, char ret[INVITATION_ADDRESS_SIZE]);

/* Writes the addresses and the CA to client.env, and `token_file` unless that is NULL. */
bool member_files_set_client(const struct site *site, const char *addresses,
                             const char *token_file);

/* Appends those of the comma-separated `addresses` that `list` lacks, up to NODES_MAX. `list` stays NUL-terminated. */
enum { ADDRESS_LIST_SIZE = NODES_MAX * NODES_URL_SIZE };
void address_list_add(char list[ADDRESS_LIST_SIZE], const char *addresses);

#endif
