/* client.c -- see client.h. */
#include "tls/client.h"

#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tls/pem.h"

/* libcurl identifies parsed CAs and reusable connections by the path, and descriptor numbers repeat. To keep
 * CAs that a reload removed from being trusted again, each bundle spells its path differently: the bits of a
 * serial number become the redundant components "./" and "/". */
static void path_write(struct tls_bundle *bundle)
{
    static _Atomic uint32_t count;
    char *end = stpcpy(bundle->path, "/proc/self/fd/");

    for (uint32_t serial = atomic_fetch_add(&count, 1); serial > 0; serial /= 2) {
        end = stpcpy(end, serial % 2 != 0 ? "./" : "/");
    }
    (void)snprintf(end, sizeof bundle->path - (size_t)(end - bundle->path), "%d", bundle->file);
}

void tls_bundle_publish(struct tls_bundle *bundle)
{
    bundle->file = memfd_create("raftkv-ca", MFD_CLOEXEC);
    if (bundle->file < 0) {
        return;
    }
    path_write(bundle);
    if (write(bundle->file, bundle->pem.data, bundle->pem.size) != (ssize_t)bundle->pem.size ||
        access(bundle->path, R_OK) != 0) {
        (void)close(bundle->file);
        bundle->path[0] = '\0';
    }
}

void tls_bundle_done(struct tls_bundle *bundle)
{
    if (bundle->path[0] != '\0') {
        (void)close(bundle->file);
    }
    tls_pem_free(&bundle->pem);
}

static CURLcode set_blob(CURL *easy, CURLoption option, gnutls_datum_t text)
{
    struct curl_blob blob = {.data = text.data, .len = text.size, .flags = CURL_BLOB_COPY};

    return curl_easy_setopt(easy, option, text.size > 0 ? &blob : NULL);
}

/* A CA directory would add the system's CAs, and libcurl would not cache the result. */
CURLcode tls_client_trust(CURL *easy, const struct tls_bundle *bundle)
{
    const bool has_file = bundle->path[0] != '\0';
    const gnutls_datum_t none = {.data = NULL};

    (void)curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    (void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, -1L);
    const CURLcode code = set_blob(easy, CURLOPT_CAINFO_BLOB, has_file ? none : bundle->pem);
    return code != CURLE_OK
               ? code
               : curl_easy_setopt(easy, CURLOPT_CAINFO, has_file ? bundle->path : NULL);
}

CURLcode tls_client_identify(CURL *easy, const struct tls_identity *identity)
{
    const CURLcode code = set_blob(easy, CURLOPT_SSLCERT_BLOB, identity->cert);

    return code != CURLE_OK ? code : set_blob(easy, CURLOPT_SSLKEY_BLOB, identity->key);
}
