#include "options/options.h"

#include <errno.h>
#include <ftw.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/feature_levels.h"
#include "base/os/cgroup.h"
#include "base/utf8.h"
#include "options/advertise.h"
#include "options/dns_token.h"
#include "options/file.h"
#include "options/load.h"
#include "options/memory.h"
#include "options/secret_file.h"
#include "options/table.h"

enum { SHOWN_SIZE_MAX = 120, HTTP_THREADS_MAX = 64, SILENCE_MS_MAX = 30 * 1000 };

/* How many of the `size` bytes are a character that may be shown; 0: a stray byte, or one that would
 * steer the reader's terminal. */
static size_t shown_size(const char *at, size_t size)
{
    const uint8_t *bytes = (const uint8_t *)at;
    const uint32_t character = rk_utf8_size(bytes, (uint32_t)(size < 4 ? size : 4));
    const bool is_control = character == 1   ? bytes[0] < 0x20 || bytes[0] == 0x7f
                            : character == 2 ? bytes[0] == 0xc2 && bytes[1] < 0xa0
                                             : false;

    return is_control ? 0 : character;
}

static void show(const char *text, char ret[SHOWN_SIZE_MAX + 8])
{
    size_t to = 0;
    size_t left = strlen(text);

    while (left > 0 && to < SHOWN_SIZE_MAX) {
        const size_t size = shown_size(text, left);
        if (size > 0) {
            memcpy(ret + to, text, size);
        } else {
            ret[to] = '?';
        }
        to += size > 0 ? size : 1;
        text += size > 0 ? size : 1;
        left -= size > 0 ? size : 1;
    }
    memcpy(ret + to, left > 0 ? "..." : "", left > 0 ? 4 : 1);
}

/* Whether `key`, as it was typed, is dns-token or a slip for it. The value may have slipped into it
 * ("dns-token: x", "--dns-tokn=x"): that is cut off. */
static bool secret_cut(char *key)
{
    char word[SHOWN_SIZE_MAX + 8];
    const size_t size = strcspn(key, " ?=:");

    snprintf(word, sizeof(word), "%.*s", (int)size, key);
    const char *meant = options_nearest(word + strspn(word, "-"), (const char *const[]){NULL});
    const struct options_row *row = meant != NULL ? options_row_find(meant, strlen(meant)) : NULL;
    const bool is_secret =
        (row != NULL && row->kind == OPTIONS_SECRET) || strcasestr(key, "token") != NULL;
    if (is_secret) {
        key[size] = '\0';
    }
    return is_secret;
}

void options_refuse(const char *place, const char *key, const char *value, const char *why,
                    char *message, size_t message_size)
{
    char key_shown[SHOWN_SIZE_MAX + 8];
    char value_shown[SHOWN_SIZE_MAX + 8];

    show(key != NULL ? key : "", key_shown);
    const bool is_secret = secret_cut(key_shown);
    show(value == NULL ? "" : is_secret ? "<hidden>" : value, value_shown);
    snprintf(message, message_size, "%s%s%s%s%s: %s", place, key != NULL ? ": " : "", key_shown,
             value != NULL ? " = " : "", value_shown, why);
}

enum rk_status options_loading_refuse(const struct options_loading *loading, const char *place,
                                      const char *key, const char *value, const char *why)
{
    options_refuse(place, key, value, why, loading->message, loading->message_size);
    return RK_INVALID;
}

static enum rk_status file_apply(const struct options_loading *loading)
{
    char why[512];
    struct rk_buf text;

    if (loading->config == NULL) {
        return RK_OK;
    }
    rk_buf_init(&text, 2 * OPTIONS_FILE_SIZE_MAX);
    enum rk_status status =
        options_file_read(loading->config, SILENCE_MS_MAX, &text, why, sizeof(why));
    if (status == RK_OK) {
        status = options_apply_text(loading->config, rk_buf_bytes(&text), loading->options,
                                    loading->message, loading->message_size);
    } else {
        status = options_loading_refuse(loading, "--config", loading->config, NULL, why);
    }
    rk_buf_done(&text);
    return status;
}

static void defaults_apply(struct options *options)
{
    char why[512];
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);

    for (uint32_t i = 0; i < count; i++) {
        if (*rows[i].value != '\0') {
            const enum rk_status status =
                options_row_set(&rows[i], rows[i].value, options, why, sizeof(why));
            RK_ASSERT(status == RK_OK);
        }
    }
}

static uint32_t cores_usable(void)
{
    cpu_set_t cores;

    if (sched_getaffinity(0, sizeof(cores), &cores) != 0) {
        return 1;
    }
    const uint32_t allowed = (uint32_t)CPU_COUNT(&cores);
    const uint32_t quota = rk_cpu_quota_cores();
    const uint32_t count = quota < allowed ? quota : allowed;
    return count > HTTP_THREADS_MAX ? HTTP_THREADS_MAX : count;
}

static enum rk_status node_id_derive(const struct options_loading *loading)
{
    char name[256] = "";
    char why[512];

    if (loading->options->node_id[0] != '\0') {
        return RK_OK;
    }
    loading->options->takes_stored_name =
        loading->options->join[0] == '\0' && loading->options->initial_cluster_count == 0;
    if (gethostname(name, sizeof(name) - 1) != 0) {
        name[0] = '\0';
    }
    if (options_row_set(options_row_find("node-id", 7), name, loading->options, why, sizeof(why)) !=
        RK_OK) {
        return options_loading_refuse(loading, "host name", "node-id", name, why);
    }
    return RK_OK;
}

static const struct options_peer *self_find(const struct options *options)
{
    for (uint32_t i = 0; i < options->initial_cluster_count; i++) {
        if (strcmp(options->initial_cluster[i].name, options->node_id) == 0) {
            return &options->initial_cluster[i];
        }
    }
    return NULL;
}

/* A listener on localhost has both loopback addresses, and a proxy's resolver decides which one it comes from. */
static void trusted_proxies_complete(struct options *options)
{
    static const struct rk_network v4 = {{[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1}, 128};
    static const struct rk_network v6 = {{[15] = 1}, 128};
    struct rk_networks *proxies = &options->trusted_proxies;
    const bool has_v4 = rk_networks_have(proxies, v4.address);

    if (strncasecmp(options->client_listen, "localhost:", strlen("localhost:")) == 0 &&
        has_v4 != rk_networks_have(proxies, v6.address) && proxies->count < RK_NETWORKS_MAX) {
        proxies->network[proxies->count++] = has_v4 ? v6 : v4;
    }
}

/* Fills in what follows from other keys. */
static enum rk_status derive(const struct options_loading *loading)
{
    struct options *options = loading->options;
    const enum rk_status status = node_id_derive(loading);

    if (status != RK_OK) {
        return status;
    }
    const struct options_peer *self = self_find(options);
    if (options->join[0] != '\0' && options->initial_cluster_count > 0) {
        return options_loading_refuse(loading, "join", "join", options->join,
                                      "cannot be combined with initial-cluster: a node either "
                                      "joins a cluster or bootstraps one");
    }
    if (self == NULL && options->initial_cluster_count > 0) {
        return options_loading_refuse(
            loading, "initial-cluster", "node-id", options->node_id,
            "this node is not in initial-cluster; allowed: one of the names there");
    }
    if (options->peer_advertise[0] == '\0' && self != NULL) {
        memcpy(options->peer_advertise, self->address, sizeof(options->peer_advertise));
    }
    options_advertise_derive(options);
    trusted_proxies_complete(options);
    if (self == NULL) {
        memcpy(options->initial_cluster[0].name, options->node_id, sizeof(options->node_id));
        memcpy(options->initial_cluster[0].address, options->peer_advertise,
               sizeof(options->peer_advertise));
        options->initial_cluster_count = 1;
    }
    if (options->feature_level_max == 0) {
        options->feature_level_max = RK_FEATURE_LEVEL_MAX;
    }
    if (options->http_threads == 0) {
        const uint32_t cores = cores_usable();
        options->http_threads = cores > 1 ? cores - 1 : 1; /* one is for the node and the disk */
    }
    if (options->max_state_size == 0) {
        options->max_state_size =
            options_state_size_for(options_memory_usable(options->http_threads));
    }
    return RK_OK;
}

static enum rk_status tls_check(const struct options_loading *loading)
{
    const struct options *options = loading->options;
    const bool has_client_cert = options->client_tls_cert[0] != '\0';
    const bool has_check_cert = options->check_tls_cert[0] != '\0';
    const bool needs_cert = (options->client_tls != RK_CLIENT_TLS_OFF && !has_client_cert) ||
                            options->peer_tls != RK_PEER_TLS_OFF;
    const bool verifies =
        options->client_certs != RK_CLIENT_CERTS_OFF || options->peer_tls != RK_PEER_TLS_OFF;
    const struct {
        bool is_broken;
        const char *key;
        const char *why;
    } rules[] = {
        {has_client_cert != (options->client_tls_key[0] != '\0'),
         has_client_cert ? "client-tls-key" : "client-tls-cert",
         "not set; client-tls-cert and client-tls-key must be set together"},
        {has_check_cert != (options->check_tls_key[0] != '\0'),
         has_check_cert ? "check-tls-key" : "check-tls-cert",
         "not set; check-tls-cert and check-tls-key must be set together"},
        {needs_cert && options->tls_cert[0] == '\0', "tls-cert",
         "not set; client-tls and peer-tls need it"},
        {needs_cert && options->tls_key[0] == '\0', "tls-key",
         "not set; client-tls and peer-tls need it"},
        {verifies && options->tls_ca[0] == '\0', "tls-ca",
         "not set; peer-tls and client-certs need it"},
        {options->client_certs == RK_CLIENT_CERTS_REQUIRE &&
             options->client_tls != RK_CLIENT_TLS_REQUIRE,
         "client-certs", "require needs client-tls = require: plain clients show no certificate"},
        {options->client_certs == RK_CLIENT_CERTS_WANT && options->client_tls == RK_CLIENT_TLS_OFF,
         "client-certs", "want needs client-tls = accept or require"},
        {options->tls_cert[0] != '\0' && options->client_tls == RK_CLIENT_TLS_OFF &&
             options->peer_tls == RK_PEER_TLS_OFF,
         "tls-cert",
         "unused, so all traffic would be plaintext; set client-tls and peer-tls (to accept in a "
         "running cluster, otherwise to require), or remove tls-cert"},
        {has_client_cert && options->client_tls == RK_CLIENT_TLS_OFF, "client-tls-cert",
         "unused, so clients would use plaintext; set client-tls, or remove client-tls-cert and "
         "client-tls-key"},
    };

    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        if (rules[i].is_broken) {
            return options_loading_refuse(loading, "configuration", rules[i].key, NULL,
                                          rules[i].why);
        }
    }
    return RK_OK;
}

enum rk_status options_ports_check(const struct options *options, char *message,
                                   size_t message_size)
{
    const bool is_client_open = !options_is_on_loopback(options->client_listen) &&
                                options->client_certs != RK_CLIENT_CERTS_REQUIRE &&
                                (options->acl != OPTIONS_ACL_ON || options->acl_default_allow);
    const bool is_peer_open =
        !options_is_on_loopback(options->peer_listen) && options->peer_tls != RK_PEER_TLS_REQUIRE;
    char why[512];

    if (options->insecure || (!is_client_open && !is_peer_open)) {
        return RK_OK;
    }
    snprintf(why, sizeof(why),
             "any machine that reaches this address could read and change all data. Set up a "
             "secured cluster with `raftkv cluster init`, or set %s%s%s. To run unprotected on a "
             "trusted network, or until a running cluster is secured, set insecure = yes "
             "(RAFTKV_INSECURE=yes, --insecure)",
             is_peer_open ? "peer-tls = require" : "",
             is_peer_open && is_client_open ? ", and " : "",
             is_client_open ? "acl = on with acl-default-policy = deny (or client-certs = require)"
                            : "");
    options_refuse("configuration", is_client_open ? "client-listen" : "peer-listen",
                   is_client_open ? options->client_listen : options->peer_listen, why, message,
                   message_size);
    return RK_INVALID;
}

/* What no row can say alone. */
static enum rk_status relations_check(const struct options_loading *loading)
{
    const struct options *options = loading->options;
    char why[256];

    if (3 * (uint64_t)options->heartbeat_interval_ms >= options->election_timeout_ms) {
        snprintf(why, sizeof(why),
                 "%ums is too long for election-timeout = %ums; allowed: less than a third of it",
                 (unsigned)options->heartbeat_interval_ms, (unsigned)options->election_timeout_ms);
        return options_loading_refuse(loading, "configuration", "heartbeat-interval", NULL, why);
    }
    if (options->max_value_size > options->max_request_size) {
        snprintf(why, sizeof(why),
                 "%u bytes exceeds max-request-size = %u bytes; allowed: at most max-request-size",
                 (unsigned)options->max_value_size, (unsigned)options->max_request_size);
        return options_loading_refuse(loading, "configuration", "max-value-size", NULL, why);
    }
    if (strcmp(options->client_listen, options->peer_listen) == 0) {
        return options_loading_refuse(loading, "configuration", "peer-listen", options->peer_listen,
                                      "the same as client-listen; allowed: another address");
    }
    if (options->dns_token[0] != '\0' && options->dns_token_file[0] != '\0') {
        return options_loading_refuse(loading, "configuration", "dns-token-file", NULL,
                                      "dns-token is set too; allowed: one of them");
    }
    if (options->acl_initial_token_file[0] != '\0' && options->acl != OPTIONS_ACL_ON) {
        return options_loading_refuse(loading, "configuration", "acl-initial-token-file", NULL,
                                      "needs acl = on");
    }
    if (options->acl_initial_token_file[0] != '\0' && options->peer_tls != RK_PEER_TLS_REQUIRE &&
        !options->acl_insecure_peers && !options->insecure) {
        return options_loading_refuse(
            loading, "configuration", "acl-initial-token-file", NULL,
            "the peer ports accept writes without an ACL token: set peer-tls = require, or accept "
            "the risk with insecure = yes, or on loopback with acl-insecure-peers = yes");
    }
    return tls_check(loading);
}

/* --dev is one node that leaves nothing behind: what contradicts that is refused.
 * Called before derive(), so that a field that holds anything was set. */
static enum rk_status dev_check(const struct options_loading *loading)
{
    const char *why =
        "cannot be combined with --dev, which runs one node with a temporary data directory";

    if (loading->options->data_dir[0] != '\0') {
        return options_loading_refuse(loading, "--dev", "data-dir", loading->options->data_dir,
                                      why);
    }
    if (loading->options->initial_cluster_count != 0) {
        return options_loading_refuse(loading, "--dev", "initial-cluster", NULL, why);
    }
    return RK_OK;
}

static enum rk_status dev_directory_make(const struct options_loading *loading)
{
    const char *parent = getenv("TMPDIR");
    char *path = loading->options->data_dir;
    const size_t path_size = sizeof(loading->options->data_dir);

    if (parent == NULL || *parent == '\0') {
        parent = "/tmp";
    }
    const int size = snprintf(path, path_size, "%s/raftkv-dev-XXXXXX", parent);
    if (size < 0 || (size_t)size >= path_size) {
        return options_loading_refuse(loading, "--dev", "TMPDIR", parent, "too long");
    }
    errno = 0;
    if (mkdtemp(path) == NULL) {
        return options_loading_refuse(loading, "--dev", "data-dir", path, strerror(errno));
    }
    return RK_OK;
}

static int entry_remove(const char *path, const struct stat *status, int type, struct FTW *at)
{
    (void)status;
    (void)type;
    (void)at;
    return remove(path);
}

void options_dev_remove(const struct options *options)
{
    enum { DESCRIPTORS_MAX = 16 };

    if (options->dev && nftw(options->data_dir, entry_remove, DESCRIPTORS_MAX,
                             FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0) {
        rk_log(RK_LOG_WARN, "options", "dev_directory_left", RK_TEXT("path", options->data_dir),
               RK_END);
    }
}

static enum rk_status sources_apply(const struct options_loading *loading)
{
    enum rk_status status = file_apply(loading);

    if (status == RK_OK) {
        const bool is_directory_set = loading->options->data_dir[0] != '\0';
        status = options_variables_apply(loading);
        /* The container image sets RAFTKV_DATA_DIR, which --dev overrides as any flag would. */
        if (loading->options->dev && !is_directory_set) {
            loading->options->data_dir[0] = '\0';
        }
    }
    if (status == RK_OK) {
        status = options_flags_apply(loading);
    }
    return status;
}

/* A pipe that is read again is empty, which would say that every setting has its default. */
static bool can_be_read_again(const char *config)
{
    struct stat status;

    return config != NULL && stat(config, &status) == 0 && S_ISREG(status.st_mode);
}

enum rk_status options_read(int argc, char **argv, struct options *ret, char *message,
                            size_t message_size)
{
    char name[64];
    struct options_loading loading = {.argc = argc,
                                      .argv = argv,
                                      .options = ret,
                                      .config = options_variable("config", name),
                                      .message = message,
                                      .message_size = message_size};

    memset(ret, 0, sizeof(*ret));
    enum rk_status status = options_flags_scan(&loading);
    if (status != RK_OK || ret->want_help || ret->want_version) {
        return status;
    }
    defaults_apply(ret);
    if (ret->dev) {
        ret->data_dir[0] = '\0'; /* so that dev_check() sees whether somebody sets it */
        ret->insecure = true;    /* in a container, it listens on all addresses */
    }
    const uint32_t reap_default_ms = ret->reap_critical_after_ms;
    ret->reap_critical_after_ms = UINT32_MAX; /* beyond its range */
    status = sources_apply(&loading);
    ret->is_reap_default = ret->reap_critical_after_ms == UINT32_MAX;
    if (ret->is_reap_default) {
        ret->reap_critical_after_ms = reap_default_ms;
    }
    if (status == RK_OK && ret->dev) {
        status = dev_check(&loading);
    }
    if (status == RK_OK) {
        status = derive(&loading);
    }
    if (status == RK_OK) {
        status = relations_check(&loading);
    }
    if (status == RK_OK) {
        status = options_ports_check(ret, message, message_size);
    }
    if (can_be_read_again(loading.config)) {
        ret->argc = argc;
        ret->argv = argv;
    }
    return status;
}

enum rk_status options_load(int argc, char **argv, struct options *ret, char *message,
                            size_t message_size)
{
    const struct options_loading loading = {
        .options = ret, .message = message, .message_size = message_size};
    enum rk_status status = options_read(argc, argv, ret, message, message_size);

    if (status != RK_OK || ret->want_help || ret->want_version) {
        return status;
    }
    if (ret->want_check) {
        status = options_tls_open(ret, message, message_size);
        options_tls_close(ret);
        if (status == RK_OK) {
            status = options_dns_token_open(ret, message, message_size);
            options_dns_token_close(ret);
        }
        if (status == RK_OK) {
            char secret[ACL_SECRET_SIZE_MAX + 1];
            status = options_initial_token_read(ret, secret, message, message_size);
        }
        if (status == RK_OK) {
            status = options_keys_load(ret, message, message_size);
        }
    } else if (ret->dev) {
        status = dev_directory_make(&loading);
    }
    return status;
}

static bool begins_with(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

bool options_is_on_loopback(const char *address)
{
    return begins_with(address, "localhost:") || begins_with(address, "[::1]:") ||
           (begins_with(address, "127.") && address[strspn(address, "0123456789.")] == ':');
}
