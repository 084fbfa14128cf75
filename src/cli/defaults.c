#include "cli/defaults.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/net/local_proxy.h"
#include "base/net/origin.h"
#include "cli/input.h"
#include "cli/settings_text.h"

const char *defaults_directory(void)
{
    const bool is_local = access("/etc/raftkv/raftkv.conf", F_OK) != 0 &&
                          access("/etc/raftkv/raftkv.conf.before-setup", F_OK) != 0 &&
                          access("/usr/local/etc/raftkv", F_OK) == 0;

    return is_local ? "/usr/local/etc/raftkv" : "/etc/raftkv";
}

bool defaults_are_listed(const char *addr, const char *list)
{
    struct nodes chosen;
    struct nodes listed = {.count = 0};

    if (nodes_parse(addr, true, &chosen) != RK_OK ||
        (*list != '\0' && nodes_parse(list, true, &listed) != RK_OK)) {
        return false;
    }
    for (uint32_t i = 0; i < chosen.count; i++) {
        struct rk_origin origin;
        bool is_listed = listed.count == 0 &&
                         rk_origin_parse(rk_bytes_of(chosen.urls[i]), &origin) &&
                         rk_host_is_loopback(origin.authority.host);
        for (uint32_t at = 0; at < listed.count; at++) {
            is_listed |= strcmp(chosen.urls[i], listed.urls[at]) == 0;
        }
        if (!is_listed) {
            return false;
        }
    }
    return true;
}

bool defaults_load(const char *addr, struct defaults *ret)
{
    const char *named = getenv("RAFTKV_CLIENT_ENV");
    const bool is_named = named != NULL && *named != '\0';
    struct rk_buf text;

    memset(ret, 0, sizeof(*ret));
    (void)snprintf(ret->source, sizeof(ret->source), "%s%s",
                   is_named ? named : defaults_directory(), is_named ? "" : "/client.env");
    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    const bool is_read = input_try_text(ret->source, &text);
    const struct rk_bytes bytes = rk_buf_bytes(&text);
    if (is_read) {
        (void)settings_text_get(bytes, "RAFTKV_ADDR", ret->addr, sizeof(ret->addr));
        ret->is_unlisted = addr != NULL && *addr != '\0' && !defaults_are_listed(addr, ret->addr);
    }
    if (is_read && !ret->is_unlisted) {
        /* A CA selects TLS, which nothing says of a node that the file does not name. */
        if (ret->addr[0] != '\0' || (addr != NULL && strstr(addr, "https://") == addr)) {
            (void)settings_text_get(bytes, "RAFTKV_CA", ret->ca, sizeof(ret->ca));
        }
        (void)settings_text_get(bytes, "RAFTKV_TOKEN_FILE", ret->token_file,
                                sizeof(ret->token_file));
    }
    rk_buf_done(&text);
    /* The token is for root. Other users still get the addresses and the CA. */
    if (access(ret->token_file, R_OK) != 0) {
        ret->is_token_unreadable = errno == EACCES;
        /* A value without a slash may be a token in the wrong variable. */
        if (errno == ENOENT && ret->token_file[0] != '\0') {
            (void)snprintf(ret->token_advice, sizeof(ret->token_advice),
                           "no token was sent: %s does not exist; check RAFTKV_TOKEN_FILE in %s",
                           strchr(ret->token_file, '/') != NULL ? ret->token_file
                                                                : "the token file",
                           ret->source);
        }
        ret->token_file[0] = '\0';
    }
    return is_read || !is_named || access(named, R_OK) == 0;
}

static bool sibling_find(const char *path, const char *name, char ret[PATH_MAX])
{
    const char *slash = strrchr(path, '/');
    const int directory_size = slash != NULL ? (int)(slash + 1 - path) : 0;

    return snprintf(ret, PATH_MAX, "%.*s%s", directory_size, path, name) < PATH_MAX &&
           access(ret, R_OK) == 0;
}

void defaults_choose_app(struct defaults *defaults, const char *app)
{
    const char *base = strrchr(defaults->token_file, '/');
    char name[PATH_MAX];
    char path[PATH_MAX];

    (void)snprintf(name, sizeof(name), "apps/%s.token", app);
    if (base != NULL && strcmp(base, "/proxy.token") == 0 &&
        sibling_find(defaults->token_file, name, path)) {
        memcpy(defaults->token_file, path, sizeof(path));
    }
}

bool defaults_find_file(const char *addr, const char *name, char ret[PATH_MAX])
{
    struct defaults defaults;

    if (!defaults_load(addr != NULL ? addr : getenv("RAFTKV_ADDR"), &defaults) ||
        defaults.ca[0] == '\0') {
        return false;
    }
    return sibling_find(defaults.source, name, ret);
}

bool defaults_host_name(const char *prefix, char ret[RK_NODE_NAME_SIZE_MAX + 1])
{
    struct utsname host;

    (void)uname(&host); /* fails only for a bad pointer */
    const bool is_covered =
        strncmp(host.nodename, prefix, strlen(prefix)) == 0 && proxy_name_is_valid(host.nodename);
    (void)snprintf(ret, RK_NODE_NAME_SIZE_MAX + 1, "%s", is_covered ? host.nodename : "");
    return is_covered;
}

/* `text` is that of proxy.env. systemd passes its settings to the proxy in the environment instead. */
static void name_read(struct rk_bytes text, char ret[RK_NODE_NAME_SIZE_MAX + 1])
{
    const char *prefix = getenv("RAFTKV_PROXY_PREFIX");
    char recorded[RK_NODE_NAME_SIZE_MAX + 1];

    (void)settings_text_get(text, "RAFTKV_PROXY_NODE", ret, RK_NODE_NAME_SIZE_MAX + 1);
    (void)settings_text_get(text, "RAFTKV_PROXY_PREFIX", recorded, sizeof(recorded));
    prefix = prefix != NULL && *prefix != '\0' ? prefix : recorded;
    if (*ret == '\0' && *prefix != '\0' && !defaults_host_name(prefix, ret)) {
        fprintf(stderr,
                "raftkv: warning: the host name does not begin with %s, so this machine has no "
                "name, and its token allows no sessions or locks\n",
                prefix);
    }
}

const char *defaults_machine_name(const char *beside)
{
    static char recorded[RK_NODE_NAME_SIZE_MAX + 1];
    static bool is_read;
    const char *name = getenv("RAFTKV_PROXY_NODE");
    char path[PATH_MAX];
    struct rk_buf text;

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    if (!is_read && (name == NULL || *name == '\0')) {
        if (beside != NULL ? sibling_find(beside, "proxy.env", path)
                           : defaults_find_file("", "proxy.env", path)) {
            (void)input_try_text(path, &text);
        }
        name_read(rk_buf_bytes(&text), recorded);
        is_read = true;
    }
    rk_buf_done(&text);
    name = name != NULL && *name != '\0' ? name : recorded;
    return proxy_name_is_valid(name) ? name : NULL;
}

void defaults_proxy_setting(const char *beside, const char *name, char *ret, size_t ret_size)
{
    const char *value = getenv(name);
    char path[PATH_MAX];
    struct rk_buf text;

    (void)snprintf(ret, ret_size, "%s", value != NULL ? value : "");
    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    if (*ret == '\0' && beside != NULL && sibling_find(beside, "proxy.env", path) &&
        input_try_text(path, &text)) {
        (void)settings_text_get(rk_buf_bytes(&text), name, ret, ret_size);
    }
    rk_buf_done(&text);
}
