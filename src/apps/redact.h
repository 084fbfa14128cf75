/* redact.h -- replaces secret values in free text with "(secret)".
 *
 * Programs shorten and escape the values that they quote. The search therefore finds every run of eight bytes that a secret
 * also has, both in the text and in the text without backslash and percent escapes. A shorter secret must occur as a whole, and
 * one of up to three bytes as a whole word. The work is linear in the sizes of the text and the secrets.
 *
 * Thread: the owner's.
 */
#ifndef RK_APPS_REDACT_H
#define RK_APPS_REDACT_H

#include "base/buf.h"

struct redactor {
    struct rk_buf secrets; /* a 32-bit size and the bytes of each */
    uint32_t run_sizes;    /* bit N: runs of N bytes must be looked for */
};

void redactor_init(struct redactor *redactor);
void redactor_done(struct redactor *redactor);
/* Copies the secret. The caller bounds their total size. */
void redactor_add(struct redactor *redactor, struct rk_bytes secret);
/* Appends at most `size_max` bytes of the redacted text, and splits no UTF-8 character. */
void redactor_append(const struct redactor *redactor, struct rk_bytes text, uint32_t size_max,
                     struct rk_buf *out);

#endif
