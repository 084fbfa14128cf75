/* variables.c -- reads settings from RAFTKV_* environment variables and detects unknown ones. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "options/load.h"
#include "options/table.h"

static void variable_name(const char *key, char ret[64])
{
    size_t size = (size_t)snprintf(ret, 64, "RAFTKV_%s", key);

    RK_ASSERT(size < 64);
    while (size-- > strlen("RAFTKV_")) {
        if (ret[size] == '-') {
            ret[size] = '_';
        } else if (ret[size] >= 'a' && ret[size] <= 'z') {
            ret[size] = (char)(ret[size] - 'a' + 'A');
        }
    }
}

/* An empty variable counts as unset, because Compose files and shells often clear variables that way. */
const char *options_variable(const char *key, char name[64])
{
    variable_name(key, name);
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

/* Whether `name` is a variable that Kubernetes injects for a service whose name begins with raftkv:
 * RAFTKV_SERVICE_HOST, RAFTKV_PORT_8500_TCP_ADDR, RAFTKV_CLIENT_PORT=tcp://10.0.0.1:8500 ... */
static bool is_service_link(const char *name, const char *value)
{
    const char *port = strstr(name, "_PORT");

    if (strstr(name, "_SERVICE_HOST") != NULL || strstr(name, "_SERVICE_PORT") != NULL) {
        return true;
    }
    return port != NULL && (port[5] == '\0' ? strstr(value, "://") != NULL
                                            : port[5] == '_' && port[6] >= '0' && port[6] <= '9');
}

/* Returns the KEY of "RAFTKV_KEY=value" if the variable is unrecognized, or NULL. Stores the full name,
 * truncated if necessary, in `name`. */
static const char *unknown_variable(const char *entry, char name[64])
{
    static const char *const others[] = {
        "RAFTKV_CONFIG",    "RAFTKV_ADDR",         "RAFTKV_FENCE",        "RAFTKV_CA",
        "RAFTKV_CERT",      "RAFTKV_KEY",          "RAFTKV_TOKEN",        "RAFTKV_TOKEN_FILE",
        "RAFTKV_INDEX",     "RAFTKV_LOGIN_METHOD", "RAFTKV_LOGIN_FILE",   "RAFTKV_CLIENT_ENV",
        "RAFTKV_PORT_WAIT", "RAFTKV_PROXY_NODE",   "RAFTKV_PROXY_PREFIX", NULL};
    const size_t prefix_size = strlen("RAFTKV_");
    char known[64];
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);
    const size_t size = strcspn(entry, "=");

    if (strncmp(entry, "RAFTKV_", prefix_size) != 0) {
        return NULL;
    }
    snprintf(name, 64, "%.*s", (int)(size < 63 ? size : 63), entry);
    for (uint32_t i = 0; i < count; i++) {
        variable_name(rows[i].key, known);
        if (strcmp(known, name) == 0) {
            return NULL;
        }
    }
    for (uint32_t i = 0; others[i] != NULL; i++) {
        if (strcmp(others[i], name) == 0) {
            return NULL;
        }
    }
    return is_service_link(name, entry + size) ? NULL : name + prefix_size;
}

/* Rejects variables that look like misspelled settings, which would otherwise have no effect. */
static enum rk_status misspelt_check(const struct options_loading *loading)
{
    static const char *const others[] = {"config", NULL};
    char name[64];
    char meant[64];
    char why[128];

    for (char **at = environ; *at != NULL; at++) {
        const char *key = unknown_variable(*at, name);
        const char *nearest = key != NULL ? options_nearest(key, others) : NULL;
        if (nearest != NULL) {
            variable_name(nearest, meant);
            snprintf(why, sizeof(why), "no setting has this name; did you mean %s?", meant);
            return options_loading_refuse(loading, "environment", name, NULL, why);
        }
    }
    return RK_OK;
}

void options_log_variables(void)
{
    char name[64];

    for (char **at = environ; *at != NULL; at++) {
        if (unknown_variable(*at, name) != NULL) {
            rk_log(RK_LOG_WARN, "options", "unknown_variable", RK_TEXT("name", name),
                   RK_TEXT("meaning", "no setting has this name: the variable is ignored"), RK_END);
        }
    }
}

enum rk_status options_variables_apply(const struct options_loading *loading)
{
    char name[64];
    char why[512];
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);

    for (uint32_t i = 0; i < count; i++) {
        const char *value = options_variable(rows[i].key, name);
        if (value == NULL) {
            continue;
        }
        if (options_row_set(&rows[i], value, loading->options, why, sizeof(why)) != RK_OK) {
            return options_loading_refuse(loading, name, rows[i].key, value, why);
        }
    }
    return misspelt_check(loading);
}
