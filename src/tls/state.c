#include "tls/state.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/heap.h"
#include "base/log.h"
#include "tls/credentials.h"
#include "tls/report.h"
#include "tls/restart.h"

struct tls_state {
    tls_source source;
    const void *context;
    tls_restart_finder *restart_finder;
    const void *restart_context;
    pthread_mutex_t reloading;
    pthread_mutex_t lock; /* protects `current`; never held while files are read */
    struct tls_credentials *current;
    _Atomic uint32_t generation;
    _Atomic enum rk_client_tls client;
    _Atomic enum rk_peer_tls peer;
};

static void put_in_force(struct tls_state *state, struct tls_credentials *credentials)
{
    (void)pthread_mutex_lock(&state->lock);
    struct tls_credentials *old = state->current;
    state->current = credentials;
    atomic_store(&state->client, credentials->modes.client);
    atomic_store(&state->peer, credentials->modes.peer);
    credentials->generation = atomic_fetch_add(&state->generation, 1) + 1;
    (void)pthread_mutex_unlock(&state->lock);
    tls_credentials_drop(old);
}

enum rk_status tls_state_new(const struct tls_settings *settings, tls_source source,
                             const void *context, struct tls_state **ret, char *message,
                             size_t message_size)
{
    struct tls_credentials *credentials = tls_credentials_load(settings, message, message_size);

    if (credentials == NULL) {
        return RK_INVALID;
    }
    struct tls_state *state = rk_heap_zalloc(1, sizeof *state);
    state->source = source;
    state->context = context;
    (void)pthread_mutex_init(&state->reloading, NULL);
    (void)pthread_mutex_init(&state->lock, NULL);
    put_in_force(state, credentials);
    *ret = state;
    return RK_OK;
}

void tls_state_free(struct tls_state *state)
{
    if (state != NULL) {
        tls_credentials_drop(state->current);
        (void)pthread_mutex_destroy(&state->reloading);
        (void)pthread_mutex_destroy(&state->lock);
        rk_heap_free(state);
    }
}

/* Guards against reloading a partly written configuration file, which would appear to disable TLS. */
static bool falls_too_far(struct rk_tls_modes old, struct rk_tls_modes new, char *message,
                          size_t message_size)
{
    const char *key = old.peer > new.peer + 1                   ? "peer-tls"
                      : old.client > new.client + 1             ? "client-tls"
                      : old.client_certs > new.client_certs + 1 ? "client-certs"
                                                                : NULL;

    if (key != NULL) {
        (void)snprintf(message, message_size,
                       "%s: a reload can relax this setting by only one step at a time", key);
    }
    return key != NULL;
}

static struct tls_credentials *load_next(struct tls_state *state, char *message,
                                         size_t message_size)
{
    struct tls_settings settings;

    if (state->source(state->context, &settings, message, message_size) != RK_OK ||
        falls_too_far(tls_modes(state), settings.modes, message, message_size)) {
        return NULL;
    }
    return tls_credentials_load(&settings, message, message_size);
}

static bool is_equal(gnutls_datum_t a, gnutls_datum_t b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/* A node without certificates may still have CAs for its health checks, from SSL_CERT_FILE alone. */
static bool changes_nothing(const struct tls_credentials *old, const struct tls_credentials *next)
{
    return old->modes.expires_s == 0 && next->modes.expires_s == 0 &&
           is_equal(old->check_ca.pem, next->check_ca.pem);
}

enum rk_status tls_reload(struct tls_state *state, char *message, size_t message_size)
{
    (void)pthread_mutex_lock(&state->reloading);
    struct tls_credentials *next = load_next(state, message, message_size);
    if (next != NULL) {
        const bool is_unchanged = changes_nothing(state->current, next);
        put_in_force(state, next);
        if (is_unchanged) {
            rk_log(RK_LOG_INFO, "node", "reload_has_nothing_to_change", RK_END);
        } else {
            tls_report_modes("reloaded", next->modes);
        }
    } else {
        rk_log(RK_LOG_ERROR, "tls", "reload_refused", RK_TEXT("cause", message),
               RK_TEXT("meaning", "the previous TLS settings and certificates remain in use"),
               RK_END);
    }
    (void)pthread_mutex_unlock(&state->reloading);
    return next != NULL ? RK_OK : RK_INVALID;
}

void tls_restart_set_finder(struct tls_state *state, tls_restart_finder *finder,
                            const void *context)
{
    state->restart_finder = finder;
    state->restart_context = context;
}

void tls_restart_report(const struct tls_state *state, struct rk_buf *names)
{
    const bool is_known = state == NULL || state->restart_finder == NULL ||
                          state->restart_finder(state->restart_context, names);
    const bool has_names = names->size > 0;

    rk_buf_append_text(names, has_names ? "" : is_known ? "none" : "unknown");
    rk_buf_append_byte(names, '\0');
    if (has_names) {
        rk_log(RK_LOG_WARN, "node", "restart_needed",
               RK_TEXT("settings", (const char *)names->data),
               RK_TEXT("meaning", "these settings keep their previous values until a restart"),
               RK_END);
    }
}

struct rk_tls_modes tls_modes(struct tls_state *state)
{
    struct rk_tls_modes modes = {.expires_s = 0};

    if (state != NULL) {
        (void)pthread_mutex_lock(&state->lock);
        modes = state->current->modes;
        (void)pthread_mutex_unlock(&state->lock);
    }
    return modes;
}

struct tls_credentials *tls_hold(struct tls_state *state)
{
    (void)pthread_mutex_lock(&state->lock);
    struct tls_credentials *credentials = state->current;
    atomic_fetch_add(&credentials->holders, 1);
    (void)pthread_mutex_unlock(&state->lock);
    return credentials;
}

uint32_t tls_generation(const struct tls_state *state)
{
    return state == NULL ? 0 : state->generation;
}

bool tls_is_accepted(const struct tls_state *state, enum tls_port port)
{
    return state != NULL && (port == TLS_PEER_PORT ? state->peer != RK_PEER_TLS_OFF
                                                   : state->client != RK_CLIENT_TLS_OFF);
}

bool tls_is_required(const struct tls_state *state, enum tls_port port)
{
    return state != NULL && (port == TLS_PEER_PORT ? state->peer == RK_PEER_TLS_REQUIRE
                                                   : state->client == RK_CLIENT_TLS_REQUIRE);
}
