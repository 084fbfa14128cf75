/* transfer_tls.c -- see transfer_tls.h. */
#include "cli/transfer_tls.h"

#include <string.h>
#include <sys/stat.h>

#include "base/heap.h"
#include "cli/connections.h"
#include "tls/pem.h"
#include "tls/system_cas.h"

/* The canonical form of a file, kept so that an unchanged bundle is not parsed for every request. */
struct pem_file {
    bool (*parse)(gnutls_datum_t *text);
    CURLoption path_option;
    CURLoption blob_option;
    gnutls_datum_t original;
    gnutls_datum_t canonical; /* empty: the parser rejected it */
};

/* GnuTLS skips OpenSSL's TRUSTED CERTIFICATE blocks, but libcurl may be able to use them. */
static void append_trusted_blocks(const char *original, gnutls_datum_t *text)
{
    static const char first_line[] = "-----BEGIN TRUSTED CERTIFICATE-----";
    static const char last_line[] = "\n-----END TRUSTED CERTIFICATE-----";
    const char *begin = strstr(original, first_line);
    const char *end = NULL;

    for (; begin != NULL && (end = strstr(begin, last_line)) != NULL;
         begin = strstr(end, first_line)) {
        const size_t size = (size_t)(end - begin) + strlen(last_line);
        text->data = rk_heap_realloc(text->data, text->size + size + 2);
        memcpy(text->data + text->size, begin, size);
        memcpy(text->data + text->size + size, "\n", 2);
        text->size += (unsigned)size + 1;
    }
}

static bool parse_cas(gnutls_datum_t *text)
{
    gnutls_datum_t original = tls_pem_copy(text->data, text->size);
    struct tls_certs certs = {.at = NULL};
    const bool is_parsed = tls_pem_parse_certs(text, &certs);

    if (is_parsed) {
        append_trusted_blocks((const char *)original.data, text);
    }
    tls_certs_done(&certs);
    tls_pem_free(&original);
    return is_parsed;
}

/* The order of a chain matters, so a chain with a block that GnuTLS skips is left to libcurl. */
static bool parse_certs(gnutls_datum_t *text)
{
    struct tls_certs certs = {.at = NULL};
    const bool is_parsed = strstr((const char *)text->data, "BEGIN TRUSTED") == NULL &&
                           tls_pem_parse_certs(text, &certs);

    tls_certs_done(&certs);
    return is_parsed;
}

static bool parse_key(gnutls_datum_t *text)
{
    gnutls_x509_privkey_t key = tls_pem_parse_key(text);

    if (key == NULL) {
        return false;
    }
    gnutls_x509_privkey_deinit(key);
    return true;
}

static bool refresh(struct pem_file *file, const char *path)
{
    struct stat status;
    gnutls_datum_t text = {.data = NULL};

    /* A pipe is not even opened: its writer would see the reader leave. */
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) ||
        tls_pem_read_file(path, &text) != NULL || text.size == 0) {
        tls_pem_free(&text);
        return false;
    }
    if (text.size != file->original.size ||
        memcmp(text.data, file->original.data, text.size) != 0) {
        connections_clear();
        tls_pem_free(&file->original);
        tls_pem_free(&file->canonical);
        file->original = tls_pem_copy(text.data, text.size);
        file->canonical = tls_pem_copy(text.data, text.size);
        if (!file->parse(&file->canonical)) {
            tls_pem_free(&file->canonical);
        }
    }
    tls_pem_free(&text);
    return file->canonical.size > 0;
}

/* A file that cannot be converted is left to libcurl, which reads it or reports what is wrong with it. */
static bool file_set(CURL *easy, struct pem_file *file, const char *path)
{
    bool is_converted = refresh(file, path);

    if (is_converted) {
        struct curl_blob blob = {
            .data = file->canonical.data, .len = file->canonical.size, .flags = CURL_BLOB_COPY};
        is_converted = curl_easy_setopt(easy, file->blob_option, &blob) == CURLE_OK;
    }
    curl_easy_setopt(easy, file->path_option, is_converted ? NULL : path);
    return is_converted;
}

bool transfer_tls_set(CURL *easy, const struct credentials *credentials)
{
    static struct pem_file ca = {
        .parse = parse_cas, .path_option = CURLOPT_CAINFO, .blob_option = CURLOPT_CAINFO_BLOB};
    static struct pem_file cert = {
        .parse = parse_certs, .path_option = CURLOPT_SSLCERT, .blob_option = CURLOPT_SSLCERT_BLOB};
    static struct pem_file key = {
        .parse = parse_key, .path_option = CURLOPT_SSLKEY, .blob_option = CURLOPT_SSLKEY_BLOB};
    bool is_tracked = true;

    if (credentials->ca != NULL) { /* trust only this CA, not the system's */
        is_tracked = file_set(easy, &ca, credentials->ca);
        curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    } else {
        tls_system_cas_trust(easy);
    }
    if (credentials->cert != NULL) {
        is_tracked &= file_set(easy, &cert, credentials->cert);
        is_tracked &=
            file_set(easy, &key, credentials->key != NULL ? credentials->key : credentials->cert);
    }
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, ""); /* never prompt for a passphrase */
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    return is_tracked;
}
