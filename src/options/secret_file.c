#include "options/secret_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/utf8.h"
#include "encryption/keyring.h"
#include "options/load.h"
#include "options/table.h"

enum { WHY_SIZE = 256 };

/* Returns NULL, or the cause of the failure, which never quotes the file's contents. */
static const char *secret_parse(struct rk_buf *contents, char ret[OPTIONS_SECRET_SIZE])
{
    static const char whitespace[] = " \t\r\n";

    rk_buf_append_byte(contents, '\0');
    const char *text = (const char *)rk_utf8_skip_mark(rk_buf_bytes(contents)).data;
    text += strspn(text, whitespace);
    const size_t size = strcspn(text, whitespace);
    const char *end = text + size + strspn(text + size, whitespace);
    if (end != (const char *)contents->data + contents->size - 1 ||
        !options_is_secret(text, size)) {
        return "invalid token; allowed: one line of UTF-8 with the SecretID of a token";
    }
    memcpy(ret, text, size);
    ret[size] = '\0';
    return NULL;
}

/* The message leaves out the path, in case the secret itself was given in its place. */
enum rk_status options_secret_read(const char *setting, const char *path,
                                   char ret[OPTIONS_SECRET_SIZE], char *message,
                                   size_t message_size)
{
    char why[WHY_SIZE];
    const char *cause = why;
    struct rk_buf contents;
    struct stat status;

    rk_buf_init(&contents, (size_t)2 * OPTIONS_FILE_SIZE_MAX);
    if (stat(path, &status) != 0) {
        cause = strerror(errno);
    } else if (!S_ISREG(status.st_mode)) {
        cause = "not a regular file";
    } else if (options_file_read(path, 0, &contents, why, sizeof(why)) == RK_OK) {
        cause = secret_parse(&contents, ret);
    }
    rk_buf_done(&contents);
    if (cause != NULL) {
        (void)snprintf(message, message_size, "%s: %s", setting, cause);
    }
    return cause == NULL ? RK_OK : RK_INVALID;
}

enum rk_status options_initial_token_read(const struct options *options,
                                          char secret[OPTIONS_SECRET_SIZE], char *message,
                                          size_t message_size)
{
    static const char setting[] = "acl-initial-token-file";

    secret[0] = '\0';
    if (options->acl_initial_token_file[0] == '\0') {
        return RK_OK;
    }
    if (options_secret_read(setting, options->acl_initial_token_file, secret, message,
                            message_size) != RK_OK) {
        return RK_INVALID;
    }
    if (!acl_secret_is_valid(secret)) {
        (void)snprintf(message, message_size, "%s: the secret is a reserved word", setting);
        return RK_INVALID;
    }
    return RK_OK;
}

enum rk_status options_keys_load(const struct options *options, char *message, size_t message_size)
{
    if (options->encryption_key_file[0] == '\0') {
        return RK_OK;
    }
    return keyring_load(options->encryption_key_file, options->encrypts, message, message_size);
}
