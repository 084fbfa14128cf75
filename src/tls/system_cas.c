#include "tls/system_cas.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"

const char *tls_system_cas_path(void)
{
    static const char *const paths[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, where the portable programs are built */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* RHEL */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",                                 /* Alpine */
    };
    const char *named = getenv("SSL_CERT_FILE");

    if (named != NULL && *named != '\0') {
        return named;
    }
    for (size_t i = 0; i < RK_COUNT_OF(paths); i++) {
        if (access(paths[i], R_OK) == 0) {
            return i > 0 ? paths[i] : NULL;
        }
    }
    return NULL;
}

void tls_system_cas_trust(CURL *easy)
{
    const char *path = tls_system_cas_path();

    if (path != NULL && access(path, R_OK) == 0) {
        (void)curl_easy_setopt(easy, CURLOPT_CAINFO, path);
    }
}
