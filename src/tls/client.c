/* client.c -- see client.h. */
#include "tls/client.h"

#include <gnutls/crypto.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/assert.h"

enum { COPIES_MAX = 16, DIGEST_SIZE = 32, PATH_SIZE = 32 };

struct copy {
    uint8_t digest[DIGEST_SIZE];
    char path[PATH_SIZE]; /* empty: unused */
};

/* Copies of CA bundles, which libcurl reads from /proc/self/fd. libcurl may cache CAs and verified connections by
 * path, so the files stay open until the process exits: a reused descriptor would give two bundles the same path. */
static struct copy copies[COPIES_MAX];
static pthread_mutex_t copies_lock = PTHREAD_MUTEX_INITIALIZER;

static const char *copy_create(struct copy *copy, gnutls_datum_t pem)
{
    const int file = memfd_create("raftkv-ca", MFD_CLOEXEC);
    const char *cause = NULL;

    if (file < 0) {
        return "memfd_create() failed";
    }
    (void)snprintf(copy->path, sizeof copy->path, "/proc/self/fd/%d", file);
    if (write(file, pem.data, pem.size) != (ssize_t)pem.size) {
        cause = "cannot write to an anonymous file";
    } else if (access(copy->path, R_OK) != 0) {
        cause = "cannot read /proc/self/fd";
    }
    if (cause != NULL) {
        (void)close(file);
        copy->path[0] = '\0';
    }
    return cause;
}

static const char *copy_find_or_create(struct tls_bundle *bundle, const uint8_t digest[DIGEST_SIZE])
{
    for (struct copy *copy = copies; copy < copies + COPIES_MAX; copy++) {
        if (copy->path[0] == '\0') {
            const char *cause = copy_create(copy, bundle->pem);
            if (cause != NULL) {
                return cause;
            }
            memcpy(copy->digest, digest, DIGEST_SIZE);
        }
        if (memcmp(copy->digest, digest, DIGEST_SIZE) == 0) {
            bundle->path = copy->path;
            return NULL;
        }
    }
    return "the limit of 16 different large CA files is reached; a restart resets it";
}

const char *tls_bundle_publish(struct tls_bundle *bundle)
{
    uint8_t digest[DIGEST_SIZE];
    const int error =
        gnutls_hash_fast(GNUTLS_DIG_SHA256, bundle->pem.data, bundle->pem.size, digest);

    RK_ASSERT(error == 0);
    (void)pthread_mutex_lock(&copies_lock);
    const char *cause = copy_find_or_create(bundle, digest);
    (void)pthread_mutex_unlock(&copies_lock);
    return cause;
}

/* Some TLS backends of libcurl take no blobs, which matters only if there is one to set. */
static CURLcode set_blob(CURL *easy, CURLoption option, gnutls_datum_t text)
{
    struct curl_blob blob = {.data = text.data, .len = text.size, .flags = CURL_BLOB_COPY};
    const CURLcode code = curl_easy_setopt(easy, option, text.size > 0 ? &blob : NULL);

    return text.size > 0 ? code : CURLE_OK;
}

/* A CA directory would add the system's CAs, and libcurl would not cache the result. */
CURLcode tls_client_trust(CURL *easy, const struct tls_bundle *bundle)
{
    const gnutls_datum_t none = {.data = NULL};

    (void)curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    (void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, -1L);
    const CURLcode code =
        set_blob(easy, CURLOPT_CAINFO_BLOB, bundle->path != NULL ? none : bundle->pem);
    return code != CURLE_OK ? code : curl_easy_setopt(easy, CURLOPT_CAINFO, bundle->path);
}

CURLcode tls_client_identify(CURL *easy, const struct tls_identity *identity)
{
    const CURLcode code = set_blob(easy, CURLOPT_SSLCERT_BLOB, identity->cert);

    return code != CURLE_OK ? code : set_blob(easy, CURLOPT_SSLKEY_BLOB, identity->key);
}
