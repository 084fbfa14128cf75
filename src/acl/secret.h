/* secret.h -- the strings that can be the secret of an ACL token. Thread: any; no state. */
#ifndef RK_ACL_SECRET_H
#define RK_ACL_SECRET_H

#include <stdbool.h>
#include <string.h>

enum { ACL_SECRET_SIZE_MAX = 512 };

/* Stands for a secret that is not stored, or that the caller may not read. */
#define ACL_HIDDEN "<hidden>"
#define ACL_HIDDEN_WARNING                                                             \
    "token secrets are hidden, unless they are created and read with acl:write while " \
    "ReadableSecrets is on (raftkv acl readable-secrets on)"

/* New secrets are UUIDs, but Consul's initial management token and its legacy tokens can be any string. A secret
 * must survive an HTTP header, which excludes control characters and spaces at either end. */
static inline bool acl_secret_is_valid(const char *secret)
{
    const size_t size = strlen(secret);

    for (size_t i = 0; i < size; i++) {
        if ((unsigned char)secret[i] < ' ' || secret[i] == 0x7f) {
            return false;
        }
    }
    return size > 0 && size <= ACL_SECRET_SIZE_MAX && secret[0] != ' ' && secret[size - 1] != ' ' &&
           strcmp(secret, "anonymous") != 0 && strcmp(secret, ACL_HIDDEN) != 0;
}

#endif
