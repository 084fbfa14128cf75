/* secret_file.h -- reads the files that hold ACL tokens and encryption keys. Thread: any. */
#ifndef RK_OPTIONS_SECRET_FILE_H
#define RK_OPTIONS_SECRET_FILE_H

#include <stddef.h>

#include "options/options.h"

/* The secret is printable ASCII without spaces. Surrounding whitespace and a byte order mark are ignored.
 * Errors: RK_INVALID; `message` names the setting and the cause, but neither the path nor the contents. */
RK_MUST_USE enum rk_status options_secret_read(const char *setting, const char *path,
                                               char ret[OPTIONS_SECRET_SIZE], char *message,
                                               size_t message_size);

/* Reads acl-initial-token-file. The secret is "" if that is not set. Errors: as above. */
RK_MUST_USE enum rk_status options_initial_token_read(const struct options *options,
                                                      char secret[OPTIONS_SECRET_SIZE],
                                                      char *message, size_t message_size);

/* Loads encryption-key-file, if it is set, into the keyring. Errors: those of keyring_load(). */
RK_MUST_USE enum rk_status options_keys_load(const struct options *options, char *message,
                                             size_t message_size);

#endif
