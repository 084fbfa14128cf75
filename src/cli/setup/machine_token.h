/* machine_token.h -- decides whether a machine keeps the token of its proxy or app, or takes that of an invitation.
 *
 * A token that a machine has had is never deleted, because a copy of the machine may hold it. The invitation's token is deleted
 * instead, if no machine has accepted it. Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_MACHINE_TOKEN_H
#define RK_CLI_SETUP_MACHINE_TOKEN_H

#include <jansson.h>

#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

struct token_state {
    char secret[CREDENTIALS_TOKEN_SIZE];
    char accessor[64]; /* "" unless the cluster has confirmed the token */
    char digest[INVITATION_DIGEST_SIZE];
    bool is_unused;
};

struct machine_token {
    struct site *site;
    struct path file;
    bool wants_new;
    bool may_be_offline; /* the join goes on without the cluster */
    bool is_offline;
    bool is_kept;
    struct token_state old;
    struct token_state offered;
};

/* Summarizes the grants of a token object, whatever their order, without the policies that `join` adds or removes. */
void machine_token_digest(const json_t *token, char ret[INVITATION_DIGEST_SIZE]);

/* Sets is_kept if `file` has a valid token with the invitation's `digest`, which may be NULL. Otherwise like
 * machine_token_replace(). Needs the first four fields and requests_connect(), and changes nothing. */
bool machine_token_choose(struct machine_token *token, const char *offered, const char *digest);
/* Clears is_kept. Fails if the invitation's token no longer exists. */
bool machine_token_replace(struct machine_token *token);
const char *machine_token_secret(const struct machine_token *token);

/* Accepts the chosen token, writes it to `file`, and deletes the other one or prints how to do that. */
bool machine_token_install(struct machine_token *token, enum site_access access);

#endif
