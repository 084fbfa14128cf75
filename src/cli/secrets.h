/* secrets.h -- learns which keys are secret, and masks their values in output that is meant for people.
 *
 * Thread: the main one. Memory: secrets_done() frees.
 */
#ifndef RK_CLI_SECRETS_H
#define RK_CLI_SECRETS_H

#include "cli/call.h"
#include "schema/document.h"

/* Not valid base64, so that `kv import` and `txn` reject it in place of a value. */
#define SECRETS_MASK "(secret)"

/* A zeroed struct masks every value. */
struct secrets {
    json_t *prefixes;      /* an array of strings, or NULL if they are unknown */
    bool are_shown;        /* --show-secrets */
    bool is_filtered;      /* there are further prefixes, in which the token may read nothing */
    bool reads_other_keys; /* the token may read every key in the folder that is not secret */
};

/* Requests the prefixes, and warns if that fails. `args` supplies --stale, and `folder` matters only for
 * reads_other_keys. Both may be NULL. */
struct secrets secrets_fetch(const struct cli *cli, const struct args *args, const char *folder);
void secrets_done(struct secrets *secrets);

/* Whether the key is secret, or may be. */
bool secrets_cover(const struct secrets *secrets, struct rk_bytes key);
/* Whether the value of the key must be masked. */
bool secrets_hide(const struct secrets *secrets, struct rk_bytes key);
bool secrets_hide_any(const struct secrets *secrets);

/* The same for the Value of an object with a Key, such as a setting in an app's explanation. */
bool secrets_hide_value_of(const struct secrets *secrets, const struct document_node *object);

/* Appends JSON text. In each object whose Key is hidden, the Value is masked and "Secret":true is added. Numbers keep
 * their digits. Returns false, with the cause on cli->err, if the text cannot be parsed. */
RK_MUST_USE bool secrets_mask_json(const struct secrets *secrets, const struct cli *cli,
                                   struct rk_bytes text, struct rk_buf *out);

/* For the response about one app or a list of them: if an app has secrets, masks the text that parsers and programs
 * wrote about it, in both the body and call->json. */
void secrets_mask_apps(struct call *call);

#endif
