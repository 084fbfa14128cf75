/* tls.c -- the TLS settings, which can be reloaded at run time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/heap.h"
#include "options/dns_token.h"
#include "options/load.h"
#include "options/secret_file.h"
#include "tls/state.h"
#include "tls/system_cas.h"

_Static_assert((int)TLS_PATH_SIZE == (int)OPTIONS_PATH_SIZE, "paths are copied whole");

static void settings_of(const struct options *options, struct tls_settings *ret)
{
    const char *system_ca = tls_system_cas_path();

    ret->modes = (struct rk_tls_modes){.client = options->client_tls,
                                       .client_certs = options->client_certs,
                                       .peer = options->peer_tls};
    ret->is_startup = false;
    memcpy(ret->cert, options->tls_cert, sizeof ret->cert);
    memcpy(ret->key, options->tls_key, sizeof ret->key);
    memcpy(ret->ca, options->tls_ca, sizeof ret->ca);
    memcpy(ret->client_cert, options->client_tls_cert, sizeof ret->client_cert);
    memcpy(ret->client_key, options->client_tls_key, sizeof ret->client_key);
    memcpy(ret->check_cert, options->check_tls_cert, sizeof ret->check_cert);
    memcpy(ret->check_key, options->check_tls_key, sizeof ret->check_key);
    memcpy(ret->check_ca, options->check_tls_ca, sizeof ret->check_ca);
    (void)snprintf(ret->system_ca, sizeof ret->system_ca, "%s", system_ca != NULL ? system_ca : "");
}

/* Changing one of these fails the whole reload: the same edit may relax TLS because it relies on ACLs. */
static bool needs_restart(const struct options *first, const struct options *now, char *message,
                          size_t message_size)
{
    const char *key = first->acl != now->acl                               ? "acl"
                      : first->acl_default_allow != now->acl_default_allow ? "acl-default-policy"
                      : strcmp(first->dns_token, now->dns_token) != 0      ? "dns-token"
                      : strcmp(first->audit_log, now->audit_log) != 0      ? "audit-log"
                                                                           : NULL;

    if (key == NULL && strcmp(first->dns_token_file, now->dns_token_file) != 0) {
        key = "the path of dns-token-file";
    }
    if (key == NULL && strcmp(first->encryption_key_file, now->encryption_key_file) != 0) {
        key = "the path of encryption-key-file";
    }
    if (key == NULL && first->encrypts != now->encrypts) {
        key = "encryption-mode";
    }
    if (key != NULL) {
        (void)snprintf(message, message_size, "%s: changing it needs a restart", key);
    }
    return key != NULL;
}

static enum rk_status read_again(const void *context, struct tls_settings *ret, char *message,
                                 size_t message_size)
{
    const struct options *first = context;

    if (options_dns_token_reload(first, message, message_size) != RK_OK) {
        return RK_INVALID;
    }
    if (first->argv == NULL) {
        settings_of(first, ret);
        return options_keys_load(first, message, message_size);
    }
    struct options *now = rk_heap_alloc(sizeof *now);
    enum rk_status status = options_read(first->argc, first->argv, now, message, message_size);
    if (status == RK_OK && needs_restart(first, now, message, message_size)) {
        status = RK_INVALID;
    }
    if (status == RK_OK) {
        /* The node keeps listening where it started, whatever the file says now. */
        memcpy(now->client_listen, first->client_listen, sizeof now->client_listen);
        memcpy(now->peer_listen, first->peer_listen, sizeof now->peer_listen);
        status = options_ports_check(now, message, message_size);
    }
    settings_of(now, ret);
    rk_heap_free(now);
    return status == RK_OK ? options_keys_load(first, message, message_size) : status;
}

enum rk_status options_tls_open(struct options *options, char *message, size_t message_size)
{
    struct tls_settings settings;

    settings_of(options, &settings);
    settings.is_startup = true;
    return tls_state_new(&settings, read_again, options, &options->tls, message, message_size);
}

void options_tls_close(struct options *options)
{
    tls_state_free(options->tls);
    options->tls = NULL;
}
