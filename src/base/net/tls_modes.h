/* tls_modes.h -- the values of the TLS mode settings, from weakest to strictest. Thread: any. */
#ifndef RK_BASE_NET_TLS_MODES_H
#define RK_BASE_NET_TLS_MODES_H

#include <stdint.h>

enum rk_client_tls { RK_CLIENT_TLS_OFF, RK_CLIENT_TLS_ACCEPT, RK_CLIENT_TLS_REQUIRE };
enum rk_client_certs { RK_CLIENT_CERTS_OFF, RK_CLIENT_CERTS_WANT, RK_CLIENT_CERTS_REQUIRE };
enum rk_peer_tls { RK_PEER_TLS_OFF, RK_PEER_TLS_ACCEPT, RK_PEER_TLS_SEND, RK_PEER_TLS_REQUIRE };

struct rk_tls_modes {
    enum rk_client_tls client;
    enum rk_client_certs client_certs;
    enum rk_peer_tls peer;
    /* The earliest of the certificates in use and their CAs, since 1970; 0: none. */
    int64_t expires_s;
    const char *expiring; /* static: the setting whose file holds that certificate */
    int64_t renew_s;      /* warnings begin at this time; 0: unknown */
    /* The period in which clients accept the client port's certificate; 0: there is none. */
    int64_t client_from_s;
    int64_t client_until_s;
};

static inline const char *rk_client_tls_name(enum rk_client_tls mode)
{
    return (const char *const[]){"off", "accept", "require"}[mode];
}

static inline const char *rk_client_certs_name(enum rk_client_certs mode)
{
    return (const char *const[]){"off", "want", "require"}[mode];
}

static inline const char *rk_peer_tls_name(enum rk_peer_tls mode)
{
    return (const char *const[]){"off", "accept", "send", "require"}[mode];
}

#endif
