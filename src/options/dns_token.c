#include "options/dns_token.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/heap.h"
#include "options/secret_file.h"

struct options_dns_secret {
    pthread_mutex_t reloading; /* held during file I/O, for which the DNS thread must not wait */
    bool is_failing;           /* under `reloading` */
    pthread_mutex_t lock;
    _Atomic uint32_t generation;
    char text[OPTIONS_SECRET_SIZE]; /* written under both locks */
};

static enum rk_status secret_read(const char *path, char ret[OPTIONS_SECRET_SIZE], char *message,
                                  size_t message_size)
{
    return options_secret_read("dns-token-file", path, ret, message, message_size);
}

enum rk_status options_dns_token_open(struct options *options, char *message, size_t message_size)
{
    char text[OPTIONS_SECRET_SIZE];

    memcpy(text, options->dns_token, sizeof(text));
    if (options->dns_token_file[0] != '\0' &&
        secret_read(options->dns_token_file, text, message, message_size) != RK_OK) {
        return RK_INVALID;
    }
    struct options_dns_secret *secret = rk_heap_zalloc(1, sizeof(*secret));
    (void)pthread_mutex_init(&secret->reloading, NULL);
    (void)pthread_mutex_init(&secret->lock, NULL);
    secret->generation = 1;
    memcpy(secret->text, text, sizeof(text));
    options->dns_secret = secret;
    return RK_OK;
}

void options_dns_token_close(struct options *options)
{
    if (options->dns_secret != NULL) {
        (void)pthread_mutex_destroy(&options->dns_secret->reloading);
        (void)pthread_mutex_destroy(&options->dns_secret->lock);
        rk_heap_free(options->dns_secret);
        options->dns_secret = NULL;
    }
}

enum rk_status options_dns_token_reload(const struct options *options, char *message,
                                        size_t message_size)
{
    struct options_dns_secret *secret = options->dns_secret;
    char text[OPTIONS_SECRET_SIZE] = "";

    if (options->dns_token_file[0] == '\0') {
        return RK_OK;
    }
    (void)pthread_mutex_lock(&secret->reloading);
    const enum rk_status status = secret_read(options->dns_token_file, text, message, message_size);
    if (status != RK_OK && !secret->is_failing) {
        rk_log(RK_LOG_WARN, "dns", "token_file_unreadable", RK_TEXT("cause", message),
               RK_TEXT("meaning", "the previous token stays in use"), RK_END);
    }
    secret->is_failing = status != RK_OK;
    if (status == RK_OK && strcmp(text, secret->text) != 0) {
        (void)pthread_mutex_lock(&secret->lock);
        memcpy(secret->text, text, sizeof(text));
        secret->generation++;
        (void)pthread_mutex_unlock(&secret->lock);
        rk_log(RK_LOG_INFO, "dns", "token_reloaded", RK_END);
    }
    (void)pthread_mutex_unlock(&secret->reloading);
    return status;
}

void options_dns_token_update(const struct options *options, uint32_t *generation,
                              char secret[OPTIONS_SECRET_SIZE])
{
    struct options_dns_secret *current = options->dns_secret;

    if (*generation != current->generation) {
        (void)pthread_mutex_lock(&current->lock);
        *generation = current->generation;
        memcpy(secret, current->text, OPTIONS_SECRET_SIZE);
        (void)pthread_mutex_unlock(&current->lock);
    }
}
