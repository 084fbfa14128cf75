/* credentials.h -- the CA that raftkv trusts, and the client certificate and ACL token that it presents.
 *
 * Thread: the main one. Memory: paths are borrowed from argv and the environment. */
#ifndef RK_CLI_CREDENTIALS_H
#define RK_CLI_CREDENTIALS_H

#include "base/bytes.h"
#include "cli/args.h"

enum { CREDENTIALS_TOKEN_SIZE = 512 };

struct credentials {
    /* Paths of PEM files. They are reread for each connection, so long-running commands pick up renewals. */
    const char *ca;                     /* NULL: use the system's CAs */
    const char *cert;                   /* NULL: none */
    const char *key;                    /* NULL: the key is in `cert` */
    const char *token_file;             /* NULL: the token is from elsewhere, or there is none */
    char token[CREDENTIALS_TOKEN_SIZE]; /* valid as a header value; "" if none */
    bool is_of_login;                   /* auto_login.h supplies the token */
    bool needs_sudo; /* the token of client.env would apply, but this user may not read it */
    const char *token_advice; /* set if that token would apply, but its file does not exist */
};

struct cli;
struct defaults;

/* Fills cli->credentials from flags, else from RAFTKV_* variables, else from `defaults`, which is borrowed. Empty
 * values count as unset. Returns false if a file is unreadable, the token is malformed, or a key has no
 * certificate. The error on cli->err omits the token. */
bool credentials_load(struct cli *cli, const struct args *args, const struct defaults *defaults,
                      bool want_token);

/* The same for the Consul that `raftkv migrate consul` reads: from the --from-* flags, else from CONSUL_*. */
bool credentials_load_source(const struct cli *cli, const struct args *args,
                             struct credentials *ret);

/* Takes the token of cli->credentials from the file that `flag` names, and protects it in cli->nodes. Fails as credentials_load() does. */
bool credentials_load_token(struct cli *cli, const char *flag, const char *path);

/* Whether the text is not empty and has only visible ASCII characters. A token must also fit struct credentials. */
bool credentials_is_word(struct rk_bytes text);
bool credentials_is_token(struct rk_bytes text);

/* Replaces the token with one that is neither reloaded nor renewed. */
void credentials_set_token(struct credentials *credentials, const char *token);

/* Rereads the token file, and returns true if it holds a new token. The current token stays in use if the file is
 * missing or invalid, as it may be while it is replaced, or is not a regular file. */
bool credentials_reload(struct credentials *credentials);

/* Whether a long-running command should retry after its credentials were rejected. If any come from a file,
 * it should for a few seconds, because a rotation may revoke the old ones first, or replace the certificate before
 * its key. A refused login is retried for a minute.
 * *denied_since_ms is the caller's state: set it to 0 at the start and after each accepted request. */
bool credentials_may_be_rotating(const struct credentials *credentials, uint64_t *denied_since_ms);

/* Whether a file exists whose name is the token. */
bool credentials_token_names_file(const struct credentials *credentials);

/* Whether every address without a scheme means https, even on loopback or without a token. */
bool credentials_want_tls(const struct credentials *credentials);

#endif
