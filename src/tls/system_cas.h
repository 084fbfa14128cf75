/* system_cas.h -- finds the CAs of the system. libcurl knows only the path of the distribution that built it, and the
 * portable programs run on others. Thread: any. */
#ifndef RK_TLS_SYSTEM_CAS_H
#define RK_TLS_SYSTEM_CAS_H

#include <curl/curl.h>

/* Returns SSL_CERT_FILE, or else the bundle of another distribution, or NULL for libcurl's default. */
const char *tls_system_cas_path(void);
/* Makes a request trust that file, if it is readable. */
void tls_system_cas_trust(CURL *easy);

#endif
