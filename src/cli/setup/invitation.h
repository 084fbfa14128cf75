/* invitation.h -- what `raftkv cluster invite` sends to `raftkv cluster join`.
 *
 * The encoding is a line with a version and a checksum, followed by a JSON object of strings. No error message quotes an
 * invitation, because it holds secrets. Thread: the main one. */
#ifndef RK_CLI_SETUP_INVITATION_H
#define RK_CLI_SETUP_INVITATION_H

#include "cli/cli.h"

#define INVITATION_CLIENT_PORT "8500"
#define INVITATION_PEER_PORT   "8300"
#define INVITATION_DNS_PORT    "8600"

enum {
    INVITATION_ADDRESS_SIZE = 272,
    INVITATION_GRANTS_SIZE = 20 << 10,
    INVITATION_DIGEST_SIZE = 17
};

enum invitation_field {
    INVITATION_APP_TOKEN,    /* beside the services' token; comes first, and makes the version 4 */
    INVITATION_LOCAL_CHECKS, /* "true"; if it comes first, the version is 3 */
    INVITATION_HOST_PREFIX,  /* of a group of machines; if it comes first, the version is 2 */
    INVITATION_CA,
    INVITATION_ADDRESSES, /* client addresses of the members, separated by commas */
    INVITATION_NAME,
    INVITATION_HOST,
    INVITATION_CERTIFICATE, /* PEM, followed by its key */
    INVITATION_JOIN,        /* a member's peer address */
    INVITATION_ENCRYPTION_KEYS,
    INVITATION_SETTINGS, /* the text of shared.conf */
    INVITATION_DNS_TOKEN,
    INVITATION_TOKEN, /* the programs' token, or a short-lived one that can change the membership */
    INVITATION_APP,
    INVITATION_GRANTS,     /* of a token for services, such as "--service=web --policy=locks" */
    INVITATION_APP_DIGEST, /* machine_token_digest() of the app's token */
    INVITATION_SERVICES_DIGEST,
    INVITATION_FIELDS_COUNT,
};

enum invitation_kind {
    INVITATION_FOR_MEMBER,
    INVITATION_FOR_RENEWAL,
    INVITATION_FOR_APP,
    INVITATION_FOR_SERVICES, /* and possibly for an app */
};

struct invitation {
    char *fields[INVITATION_FIELDS_COUNT]; /* owned; NULL if absent */
};

enum invitation_kind invitation_kind(const struct invitation *invitation);

/* Copies the value. */
void invitation_set(struct invitation *invitation, enum invitation_field field,
                    struct rk_bytes value);
void invitation_done(struct invitation *invitation);

/* These validate the invitation, and print an error if they return false. */
bool invitation_write(const struct cli *cli, const struct invitation *invitation);
bool invitation_read(const struct cli *cli, struct invitation *ret);

bool invitation_is_name(const char *text);
bool invitation_is_host(const char *text);
bool invitation_is_host_prefix(const char *text);
bool invitation_is_app(const char *text);

/* Formats HOST:PORT, with brackets around an IPv6 address. */
void invitation_address(const char *host, const char *port, char ret[INVITATION_ADDRESS_SIZE]);

#endif
