#include "encryption/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/le.h"
#include "base/text/parse.h"
#include "base/utf8.h"

enum { LINE_SIZE_MAX = 256 };
enum { OPEN_FLAGS = O_RDONLY | O_CLOEXEC | O_NONBLOCK }; /* a FIFO would block */

void key_derive(const struct encryption_key *key, struct rk_bytes info, uint8_t *ret, size_t size)
{
    /* GnuTLS changes neither input. */
    const gnutls_datum_t secret = {(uint8_t *)(uintptr_t)key->secret, KEY_SECRET_SIZE};
    const gnutls_datum_t label = {(uint8_t *)(uintptr_t)info.data, info.size};
    const int code = gnutls_hkdf_expand(GNUTLS_MAC_SHA256, &secret, &label, ret, size);

    RK_ASSERT(code == 0);
}

struct key_file *key_file_new(void)
{
    struct key_file *file = rk_heap_zalloc(1, sizeof(*file));

    rk_buf_init(&file->text, KEY_FILE_SIZE_MAX);
    return file;
}

void key_file_free(struct key_file *file)
{
    if (file != NULL) {
        rk_buf_done(&file->text);
        rk_heap_free(file);
    }
}

static uint64_t last_number(const struct key_file *file)
{
    return file->count > 0 ? file->keys[file->count - 1].id.number : 0;
}

/* This function and the next two return NULL, or the cause of the failure. */
static const char *key_add(struct key_file *file, uint64_t number, const uint8_t *secret)
{
    static const uint8_t label[] = "raftkv key fingerprint";
    uint8_t fingerprint[sizeof(uint64_t)];

    if (number <= last_number(file) || number > UINT32_MAX) {
        return "the numbers of the keys must increase, from 1 to at most 4294967295";
    }
    if (file->count == KEY_FILE_KEYS_MAX) {
        return "the file has more than 1000 keys";
    }
    struct encryption_key *key = &file->keys[file->count++];
    memcpy(key->secret, secret, KEY_SECRET_SIZE);
    key_derive(key, (struct rk_bytes){label, sizeof(label) - 1}, fingerprint, sizeof(fingerprint));
    key->id = (struct key_id){(uint32_t)number, rk_le_u64(fingerprint)};
    return NULL;
}

static const char *line_parse(struct key_file *file, struct rk_bytes line)
{
    char text[LINE_SIZE_MAX];
    char digits[LINE_SIZE_MAX] = "";
    char base64[LINE_SIZE_MAX] = "";
    char extra = '\0';
    uint64_t number = 0;
    struct rk_buf secret;
    const char *cause = "expected a number and a key of 32 bytes in base64";

    (void)snprintf(text, sizeof(text), "%.*s", (int)line.size, (const char *)line.data);
    const int words_count = sscanf(text, "%255s %255s %c", digits, base64, &extra);
    const bool is_complete = strlen(text) == line.size;
    if (digits[0] == '#' || (is_complete && words_count <= 0)) {
        return NULL;
    }
    rk_buf_init(&secret, LINE_SIZE_MAX);
    if (is_complete && (words_count == 2 || extra == '#') &&
        rk_parse_u64(digits, &number) == RK_OK &&
        rk_base64_decode((struct rk_bytes){(uint8_t *)base64, (uint32_t)strlen(base64)}, &secret) ==
            RK_OK &&
        secret.size == KEY_SECRET_SIZE) {
        cause = key_add(file, number, secret.data);
    }
    rk_buf_done(&secret);
    return cause;
}

static const char *text_read(int fd, struct rk_buf *text, bool *ret_is_world_readable)
{
    uint8_t chunk[4096];
    struct stat status;
    ssize_t size = 0;

    if (fd < 0 || fstat(fd, &status) != 0) {
        return strerror(errno);
    }
    if (!S_ISREG(status.st_mode)) {
        return "not a regular file";
    }
    *ret_is_world_readable = (status.st_mode & S_IROTH) != 0;
    while (!text->overflowed && (size = read(fd, chunk, sizeof(chunk))) > 0) {
        rk_buf_append(text, chunk, (size_t)size);
    }
    if (size < 0) {
        return strerror(errno);
    }
    return text->overflowed ? "too large for a key file" : NULL;
}

/* A file that was just copied may not be on disk yet, and a power failure would then leave data without its key.
 * Errors are ignored, because the read-only file systems of secret managers cannot be synced. */
static void make_durable(int fd, const char *path)
{
    char *copy = rk_heap_text(path);
    const int directory = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    (void)fsync(fd);
    if (directory >= 0) {
        (void)fsync(directory);
        (void)close(directory);
    }
    rk_heap_free(copy);
}

struct key_file *key_file_read(const char *path, char *message, size_t message_size)
{
    struct key_file *file = key_file_new();
    const int fd = open(path, OPEN_FLAGS);
    const char *cause = text_read(fd, &file->text, &file->is_world_readable);
    const struct rk_bytes text = rk_utf8_skip_mark(rk_buf_bytes(&file->text));
    uint32_t start = 0;
    uint32_t line = 0;

    for (; cause == NULL && start < text.size; line++) {
        const uint8_t *newline = memchr(text.data + start, '\n', text.size - start);
        const uint32_t end = newline != NULL ? (uint32_t)(newline - text.data) : text.size;
        cause = line_parse(file, (struct rk_bytes){text.data + start, end - start});
        start = end + 1;
    }
    if (fd >= 0 && cause == NULL && file->count > 0) {
        make_durable(fd, path);
        (void)close(fd);
        return file;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (cause != NULL && line > 0) {
        (void)snprintf(message, message_size, "encryption key file %s: line %u: %s", path, line,
                       cause);
    } else {
        (void)snprintf(message, message_size, "encryption key file %s: %s", path,
                       cause != NULL ? cause : "the file has no key");
    }
    key_file_free(file);
    return NULL;
}

bool key_file_is_current(const struct key_file *file, const char *path)
{
    const int fd = open(path, OPEN_FLAGS);
    bool is_world_readable = false;
    struct rk_buf text;

    if (fd < 0) {
        return false;
    }
    rk_buf_init(&text, KEY_FILE_SIZE_MAX);
    const bool is_current = text_read(fd, &text, &is_world_readable) == NULL &&
                            is_world_readable == file->is_world_readable &&
                            rk_bytes_equal(rk_buf_bytes(&text), rk_buf_bytes(&file->text));
    rk_buf_done(&text);
    (void)close(fd);
    return is_current;
}

bool key_file_generate(struct key_file *file)
{
    struct rk_buf *text = &file->text;
    uint8_t secret[KEY_SECRET_SIZE];
    const int code = gnutls_rnd(GNUTLS_RND_KEY, secret, sizeof(secret));

    RK_ASSERT(code == 0);
    if (key_add(file, last_number(file) + 1, secret) != NULL) {
        return false;
    }
    rk_buf_append_text(text, text->size > 0 && text->data[text->size - 1] != '\n' ? "\n" : "");
    rk_buf_append_u64(text, last_number(file));
    rk_buf_append_byte(text, ' ');
    rk_base64_encode((struct rk_bytes){secret, sizeof(secret)}, text);
    rk_buf_append_byte(text, '\n');
    return !text->overflowed;
}
