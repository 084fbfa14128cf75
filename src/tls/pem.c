/* pem.c -- see pem.h. */
#include "tls/pem.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"

enum { FILE_SIZE_MAX = 1 << 20 };

static const char *read_open_file(int file, gnutls_datum_t *ret)
{
    struct stat status;

    if (fstat(file, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size > FILE_SIZE_MAX) {
        return "not a regular file of at most 1 MiB";
    }
    ret->size = (unsigned)status.st_size;
    ret->data = rk_heap_zalloc(1, (size_t)ret->size + 1);
    return read(file, ret->data, ret->size) == status.st_size ? NULL
                                                              : "could not be read completely";
}

const char *tls_pem_read_file(const char *path, gnutls_datum_t *ret)
{
    const int file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

    *ret = (gnutls_datum_t){.data = NULL};
    if (file < 0) {
        return strerror(errno);
    }
    const char *cause = read_open_file(file, ret);
    (void)close(file);
    return cause;
}

gnutls_datum_t tls_pem_copy(const void *data, size_t size)
{
    const gnutls_datum_t text = {.data = rk_heap_zalloc(1, size + 1), .size = (unsigned)size};

    if (size > 0) {
        memcpy(text.data, data, size);
    }
    return text;
}

void tls_pem_free(gnutls_datum_t *text)
{
    if (text->data != NULL) {
        gnutls_memset(text->data, 0, text->size);
    }
    rk_heap_free(text->data);
    *text = (gnutls_datum_t){.data = NULL};
}

/* Appends `part`, then wipes and frees it. */
static void append(gnutls_datum_t *text, gnutls_datum_t part)
{
    text->data = rk_heap_realloc(text->data, (size_t)text->size + part.size + 1);
    memcpy(text->data + text->size, part.data, part.size);
    text->size += part.size;
    text->data[text->size] = '\0';
    gnutls_memset(part.data, 0, part.size);
    gnutls_free(part.data);
}

bool tls_pem_append_cert(gnutls_datum_t *text, gnutls_x509_crt_t cert)
{
    gnutls_datum_t part;

    if (gnutls_x509_crt_export2(cert, GNUTLS_X509_FMT_PEM, &part) != 0) {
        return false;
    }
    append(text, part);
    return true;
}

bool tls_pem_parse_certs(gnutls_datum_t *text, struct tls_certs *ret)
{
    if (text->size == 0 ||
        gnutls_x509_crt_list_import2(&ret->at, &ret->count, text, GNUTLS_X509_FMT_PEM, 0) < 0) {
        *ret = (struct tls_certs){.at = NULL};
        return false;
    }
    tls_pem_free(text);
    for (unsigned i = 0; i < ret->count; i++) {
        if (!tls_pem_append_cert(text, ret->at[i])) {
            return false;
        }
    }
    return ret->count > 0;
}

void tls_certs_done(struct tls_certs *certs)
{
    while (certs->count > 0) {
        gnutls_x509_crt_deinit(certs->at[--certs->count]);
    }
    gnutls_free(certs->at);
    certs->at = NULL;
}

gnutls_x509_privkey_t tls_pem_parse_key(gnutls_datum_t *text)
{
    gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t part;
    const int error = gnutls_x509_privkey_init(&key);

    RK_ASSERT(error == 0);
    if (text->size == 0 ||
        gnutls_x509_privkey_import2(key, text, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN) != 0 ||
        gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN,
                                          &part) != 0) {
        gnutls_x509_privkey_deinit(key);
        return NULL;
    }
    tls_pem_free(text);
    append(text, part);
    return key;
}
