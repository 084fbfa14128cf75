/* state.h -- the current TLS settings and credentials, which can be reloaded at run time.
 *
 * Thread: any. Functions that only read the state treat NULL as "TLS disabled". */
#ifndef RK_TLS_STATE_H
#define RK_TLS_STATE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/net/http_status.h"
#include "base/net/tls_modes.h"
#include "base/status.h"

/* The DNS name that identifies a cluster member's certificate. No other certificate may have it. */
#define TLS_PEER_ROLE "server.raftkv"

enum { TLS_PATH_SIZE = 4096 };
/* The peer's request had no effect. */
enum { TLS_PEER_REFUSED_STATUS = HTTP_STATUS_UPGRADE_REQUIRED };
enum tls_port { TLS_CLIENT_PORT, TLS_PEER_PORT };

struct tls_settings {
    struct rk_tls_modes modes; /* the expiry is not read */
    char cert[TLS_PATH_SIZE];  /* paths; read only where the modes need them */
    char key[TLS_PATH_SIZE];
    char ca[TLS_PATH_SIZE];
    char client_cert[TLS_PATH_SIZE]; /* for the client port; empty: `cert` and `key` */
    char client_key[TLS_PATH_SIZE];
    char check_cert[TLS_PATH_SIZE]; /* for health checks; empty: they present none */
    char check_key[TLS_PATH_SIZE];
    char check_ca[TLS_PATH_SIZE];  /* empty: `system_ca` */
    char system_ca[TLS_PATH_SIZE]; /* SSL_CERT_FILE; empty or unusable: libcurl's default */
    bool is_startup; /* a certificate that only libcurl rejects causes a warning, not an error */
};

/* Callback that rereads the settings. Errors: RK_INVALID, with the reason in `message`. */
typedef enum rk_status (*tls_source)(const void *context, struct tls_settings *ret, char *message,
                                     size_t message_size);

struct tls_state;
struct tls_credentials; /* credentials.h */

/* Reads and checks the files. `context` is borrowed. Errors: RK_INVALID; `message` names the setting,
 * the file and the cause. */
RK_MUST_USE enum rk_status tls_state_new(const struct tls_settings *settings, tls_source source,
                                         const void *context, struct tls_state **ret, char *message,
                                         size_t message_size);
void tls_state_free(struct tls_state *state); /* NULL is allowed */

/* Rereads the settings and files, applies all or none of them, and logs the result. Blocks on file I/O and
 * on a concurrent reload. Errors: RK_INVALID, with the reason in `message`. */
RK_MUST_USE enum rk_status tls_reload(struct tls_state *state, char *message, size_t message_size);

struct rk_tls_modes tls_modes(struct tls_state *state);
/* Not for NULL; release with tls_credentials_drop(). */
struct tls_credentials *tls_hold(struct tls_state *state);

/* These are lock-free. The generation increases with each reload, and is 0 only for a NULL state. */
uint32_t tls_generation(const struct tls_state *state);
bool tls_is_accepted(const struct tls_state *state, enum tls_port port);
bool tls_is_required(const struct tls_state *state, enum tls_port port);

#endif
