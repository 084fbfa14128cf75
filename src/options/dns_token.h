/* dns_token.h -- the current secret of the DNS token, from dns-token or dns-token-file.
 *
 * Thread: any, between options_dns_token_open() and options_dns_token_close().
 */
#ifndef RK_OPTIONS_DNS_TOKEN_H
#define RK_OPTIONS_DNS_TOKEN_H

#include "options/options.h"

/* Sets options->dns_secret. Errors: RK_INVALID; `message` names the setting and the cause. */
RK_MUST_USE enum rk_status options_dns_token_open(struct options *options, char *message,
                                                  size_t message_size);
void options_dns_token_close(struct options *options); /* allowed if it is not open */

/* Reads dns-token-file again, if it is set, and logs a new secret or the first of a series of failures.
 * Errors: as above; the previous secret stays in use. */
RK_MUST_USE enum rk_status options_dns_token_reload(const struct options *options, char *message,
                                                    size_t message_size);

/* Copies the secret ("": none) if it has changed since *generation, which starts at 0, and updates that.
 * Takes no lock otherwise. */
void options_dns_token_update(const struct options *options, uint32_t *generation,
                              char secret[OPTIONS_SECRET_SIZE]);

#endif
