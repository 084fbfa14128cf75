/* state.h -- the TLS settings and credentials that are in force, and their replacement while the node runs.
 *
 * Thread: any. A NULL state stands for no TLS wherever a state is only read.
 */
#ifndef RK_TLS_STATE_H
#define RK_TLS_STATE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/net/tls_modes.h"
#include "base/status.h"

/* The DNS name in the certificate of every node, and of nothing else. */
#define TLS_PEER_ROLE "server.raftkv"

enum { TLS_PATH_SIZE = 4096 };
enum { TLS_PEER_REFUSED_STATUS = 426 }; /* of HTTP, at the peer port: nothing was done */
enum tls_port { TLS_CLIENT_PORT, TLS_PEER_PORT };

struct tls_settings {
    struct rk_tls_modes modes; /* the expiry is not read */
    char cert[TLS_PATH_SIZE];  /* paths; read only where the modes need them */
    char key[TLS_PATH_SIZE];
    char ca[TLS_PATH_SIZE];
    char client_cert[TLS_PATH_SIZE]; /* of the client port; empty: `cert` and `key` */
    char client_key[TLS_PATH_SIZE];
    char check_cert[TLS_PATH_SIZE]; /* of health checks; empty: they present none */
    char check_key[TLS_PATH_SIZE];
    char check_ca[TLS_PATH_SIZE];  /* empty: `system_ca` */
    char system_ca[TLS_PATH_SIZE]; /* SSL_CERT_FILE; empty or unusable: libcurl's default */
    bool is_startup; /* a certificate that only libcurl rejects causes a warning, not an error */
};

/* Reads the settings anew. Errors: RK_INVALID; `message` says why. */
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

/* Asks the source, reads the files, and puts all of it in force or nothing; the log says which. Waits
 * for the files, and for a reload under way. Errors: RK_INVALID; `message` says why. */
RK_MUST_USE enum rk_status tls_reload(struct tls_state *state, char *message, size_t message_size);

struct rk_tls_modes tls_modes(struct tls_state *state);
struct tls_credentials *
tls_hold(struct tls_state *state); /* not of NULL; until tls_credentials_drop() */

/* These take no lock. The generation grows with each reload; it is 0 for NULL alone. */
uint32_t tls_generation(const struct tls_state *state);
bool tls_is_accepted(const struct tls_state *state, enum tls_port port);
bool tls_is_required(const struct tls_state *state, enum tls_port port);

#endif
