/* login_subject.h -- the subject of the JWT from which a token was created.
 *
 * The subject is stored near the start of the token's description, where the key history records it:
 *
 *     token created via login as "dana@example.com": {"pod":"a"}
 *
 * The metadata that the client chooses follows a colon, so it cannot pose as a subject.
 *
 * Thread: any.
 */
#ifndef RK_API_LOGIN_SUBJECT_H
#define RK_API_LOGIN_SUBJECT_H

#include "base/text/json_read.h"

enum { LOGIN_SUBJECT_SIZE = 256 }; /* with the NUL; OpenID Connect allows 255 characters */

/* Copies a name, truncated if necessary. */
void login_subject_of_text(struct rk_bytes text, char ret[LOGIN_SUBJECT_SIZE]);
/* The same for a `sub` claim. The result is empty unless the claim is a string or a number. */
void login_subject_of_claim(const struct rk_json_value *claim, char ret[LOGIN_SUBJECT_SIZE]);
/* Appends the description up to the colon. `subject` may be empty. */
void login_subject_describe(const char *subject, struct rk_buf *description);
/* The result is empty if the description names no subject. */
void login_subject_of_description(struct rk_bytes description, char ret[LOGIN_SUBJECT_SIZE]);

#endif
