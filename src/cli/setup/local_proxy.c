#include "cli/setup/local_proxy.h"

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text/parse.h"
#include "cli/defaults.h"
#include "cli/durable_file.h"
#include "cli/own_host.h"
#include "cli/setup/machine_name.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

enum { REASON_SIZE = 400, COMMAND_LINE_SIZE = 4 * PATH_MAX };

static const char unit_name[] = "raftkv-proxy.service";
static const char drop_in_folder[] = "/etc/systemd/system/raftkv-proxy.service.d";
static const char settings_name[] = "proxy.env";

struct local_proxy {
    struct site *site;
    struct path token;
    char address[32];
    char name[RK_NODE_NAME_SIZE_MAX + 1]; /* or "" */
    pid_t child;                          /* that this process started, or 0 */
};

static bool has_word(const char *words, const char *word, size_t size)
{
    for (const char *at = words; *at != '\0'; at += strspn(at, " ")) {
        if (strcspn(at, " ") == size && memcmp(at, word, size) == 0) {
            return true;
        }
        at += strcspn(at, " ");
    }
    return false;
}

bool local_proxy_check(const struct site *site, const struct invitation *invitation)
{
    char old[INVITATION_GRANTS_SIZE];

    (void)site_setting(site, settings_name, "PROXY_GRANTS", old, sizeof(old));
    for (const char *at = old + strspn(old, " "); *at != '\0'; at += strspn(at, " ")) {
        const size_t size = strcspn(at, " ");
        if (!has_word(invitation->fields[INVITATION_GRANTS], at, size)) {
            cli_note(site->cli,
                     "the invitation lacks %.*s, and all services of this machine share one token. "
                     "Nothing was changed. Also pass `%s` to `cluster invite`, or remove what is "
                     "no longer needed from PROXY_GRANTS in %s",
                     (int)size, at, old, site_path(site, settings_name).text);
            return false;
        }
        at += size;
    }
    return true;
}

/* -- the process -- */

/* Returns 0 unless the proxy of this folder runs. The file outlives it, and the ID may have been reused. */
static pid_t pid_find(const struct local_proxy *proxy)
{
    char text[COMMAND_LINE_SIZE];
    uint64_t pid = 0;

    if (!process_read_line(site_path(proxy->site, "proxy.pid").text, text, sizeof(text)) ||
        rk_parse_u64(text, &pid) != RK_OK || pid < 2 || pid > INT_MAX) {
        return 0;
    }
    const struct path file = path_join(path_join("/proc", text).text, "cmdline");
    memset(text, 0, sizeof(text));
    const bool is_ours =
        process_read_line(file.text, text, sizeof(text)) &&
        memmem(text, sizeof(text), proxy->token.text, strlen(proxy->token.text) + 1) != NULL;
    return is_ours ? (pid_t)pid : 0;
}

static bool is_running(const struct local_proxy *proxy)
{
    return proxy->site->uses_systemd ? systemctl_test("is-active", unit_name)
                                     : pid_find(proxy) != 0;
}

/* Returns 0 or an errno value. */
static int port_try(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return errno;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    const int error = bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 ? 0 : errno;
    (void)close(fd);
    return error;
}

static bool stop(const struct local_proxy *proxy)
{
    const pid_t pid = pid_find(proxy);

    if (pid != 0) {
        (void)kill(pid, SIGTERM);
    }
    while (pid_find(proxy) != 0) {
        if (!site_wait(proxy->site, "the previous proxy to exit")) {
            return false;
        }
    }
    return true;
}

/* The new process records its own ID, so that an interrupted command leaves no unknown proxy behind. */
static bool restart(struct local_proxy *proxy, const char *addresses)
{
    const struct site *site = proxy->site;
    const struct path pid = site_path(site, "proxy.pid");
    const struct path ca = site_path(site, "ca.pem");
    const struct path members = site_path(site, "proxy.members");
    struct path program;

    if (site->uses_systemd) {
        return systemctl(site, "restart", unit_name);
    }
    if (!process_own_path(&program)) {
        return site_fail(site, "/proc/self/exe");
    }
    if (!stop(proxy)) {
        return false;
    }
    (void)unsetenv("RAFTKV_PROXY_NODE"); /* these would override proxy.env */
    (void)unsetenv("RAFTKV_PROXY_PREFIX");
    (void)unsetenv(DEFAULTS_LOCAL_CHECKS);
    (void)unsetenv(DEFAULTS_DNS_LISTEN);
    errno = process_spawn(
        (const char *const[]){"/bin/sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", pid.text,
                              program.text, "proxy", "--default-token-file", proxy->token.text,
                              "--listen", proxy->address, "--members-file", members.text, "--ca",
                              ca.text, "--addr", addresses, NULL},
        site_path(site, "proxy.log").text, &proxy->child);
    return errno == 0 || site_fail(site, "/bin/sh");
}

/* On a member, a named proxy gets its own user, which cannot read the node's secrets. The token keeps its owner, so each new
 * file needs a reload. Clears *is_working if the proxy must restart. */
static bool user_separate(const struct local_proxy *proxy, bool *is_working)
{
    static const char share[] =
        "+/bin/sh -c 'chgrp --reference=/run/raftkv-proxy \"$$0\" && chmod g+r \"$$0\"'";
    const struct site *site = proxy->site;
    const struct path file = path_join(drop_in_folder, "00-own-user.conf");
    char text[COMMAND_LINE_SIZE];

    if (access(file.text, F_OK) == 0) {
        *is_working = *is_working && systemctl(site, "reload", unit_name);
        return true;
    }
    if (proxy->name[0] == '\0' || !member_files_exist(site)) {
        return true;
    }
    *is_working = false;
    (void)snprintf(text, sizeof(text),
                   "[Service]\nDynamicUser=yes\nUser=raftkv-proxy\nRuntimeDirectory=raftkv-proxy\n"
                   "ExecStartPre=%s %s\nExecReload=%s %s\n",
                   share, proxy->token.text, share, proxy->token.text);
    (void)mkdir(drop_in_folder, 0755);
    errno = durable_file_write(file.text, 0644, (uid_t)-1, (gid_t)-1, rk_bytes_of(text));
    return errno == 0 || site_fail(site, file.text);
}

/* -- readiness -- */

static bool responds(const struct local_proxy *proxy, const char *path, char ret_why[REASON_SIZE])
{
    char url[NODES_URL_SIZE];

    (void)snprintf(url, sizeof(url), "http://%s%s", proxy->address, path);
    credentials_set_token(&proxy->site->cli->credentials, ""); /* the proxy must add its own */
    struct call call = call_begin(proxy->site->cli, "GET", url, NULL);
    const bool is_ok = requests_send(&call, NULL);
    requests_describe(&call, ret_why, REASON_SIZE);
    call_done(&call);
    return is_ok;
}

/* Unlike /readyz, the lookup also shows that the cluster accepts the token. */
static bool lookup_wait(const struct local_proxy *proxy)
{
    struct site *site = proxy->site;
    char reason[REASON_SIZE];

    while (!responds(proxy, "/v1/catalog/services?consistent", reason)) {
        if (proxy->child != 0 && waitpid(proxy->child, NULL, WNOHANG) != 0) {
            process_report_exit(site, "proxy", site_path(site, "proxy.log").text);
            return false;
        }
        if (!site_wait(site, "the proxy (see %s): %s",
                       site->uses_systemd ? "`journalctl -u raftkv-proxy`" : "proxy.log", reason)) {
            return false;
        }
    }
    return true;
}

static uint16_t port_recorded(const struct site *site)
{
    char text[8];

    return own_host_proxy_port_parse(
        site_setting(site, settings_name, "PROXY_PORT", text, sizeof(text)) ? text : "");
}

/* Only for a new proxy, so that the operator's later choice lasts. A member has its own DNS server. */
static bool dns_enable(const struct local_proxy *proxy)
{
    static const char address[] = "127.0.0.1:" INVITATION_DNS_PORT;
    const struct site *site = proxy->site;
    struct path old;

    if (path_exists(proxy->token.text) || member_files_exist(site) ||
        site_setting(site, settings_name, DEFAULTS_DNS_LISTEN, old.text, PATH_MAX)) {
        return true;
    }
    fprintf(site->cli->out, "The proxy answers DNS on %s, unless that port is taken.\n", address);
    return site_edit(site, settings_name, SITE_PUBLIC,
                     (const char *const[][2]){{DEFAULTS_DNS_LISTEN, address}, {NULL, NULL}});
}

static bool client_configure(const struct local_proxy *proxy, const struct invitation *invitation)
{
    const struct site *site = proxy->site;
    char list[ADDRESS_LIST_SIZE] = "";
    struct path old;
    const struct path apps = site_path(site, "apps/");
    /* With an invitation for both, an app's token gives way, because `app` commands still find it. */
    const bool has_token =
        site_setting(site, "client.env", "RAFTKV_TOKEN_FILE", old.text, PATH_MAX) &&
        (invitation->fields[INVITATION_APP] == NULL || strstr(old.text, apps.text) != old.text);

    if (member_files_exist(site)) {
        member_files_address(site, list);
    }
    address_list_add(list, invitation->fields[INVITATION_ADDRESSES]);
    return member_files_set_client(site, list, has_token ? NULL : proxy->token.text);
}

static void name_recorded(const struct site *site, char ret[RK_NODE_NAME_SIZE_MAX + 1])
{
    char prefix[RK_NODE_NAME_SIZE_MAX + 1];

    if (!site_setting(site, settings_name, "RAFTKV_PROXY_NODE", ret, RK_NODE_NAME_SIZE_MAX + 1) &&
        site_setting(site, settings_name, "RAFTKV_PROXY_PREFIX", prefix, sizeof(prefix))) {
        (void)defaults_host_name(prefix, ret);
    }
}

static bool has_local_checks(const struct site *site)
{
    char text[8];

    return site_setting(site, settings_name, DEFAULTS_LOCAL_CHECKS, text, sizeof(text)) &&
           strcmp(text, "true") == 0;
}

static void result_print(const struct local_proxy *proxy, const struct invitation *invitation)
{
    const char *prefix = invitation->fields[INVITATION_HOST_PREFIX];
    FILE *out = proxy->site->cli->out;

    fprintf(out,
            "The proxy serves http://%s. Every user of this machine has the rights of %s there.\n",
            proxy->address, invitation->fields[INVITATION_GRANTS]);
    if (proxy->name[0] != '\0') {
        fprintf(out, "This machine is %s in the catalog.\n", proxy->name);
    }
    if (has_local_checks(proxy->site)) {
        fprintf(out, "The proxy runs this machine's health checks%s.\n",
                proxy->name[0] != '\0' ? "" : " once it has a name");
    }
    if (prefix != NULL) {
        fprintf(out,
                "Each machine from this image goes by its host name, if that begins with %s. Any "
                "other%s has no name, sessions or locks.\n",
                prefix, proxy->name[0] == '\0' ? ", such as this one," : "");
    }
}

bool local_proxy_set_up(struct machine_token *token, const struct invitation *invitation,
                        uint16_t port, const char *name)
{
    struct site *site = token->site;
    struct local_proxy proxy = {.site = site, .token = token->file};
    char *const *fields = invitation->fields;
    const uint16_t old_port = port_recorded(site);
    char reason[REASON_SIZE];

    port = port != 0 ? port : old_port;
    (void)snprintf(proxy.address, sizeof(proxy.address), "127.0.0.1:%u", (unsigned)port);
    const uint16_t running_port = is_running(&proxy) ? old_port : 0;
    const bool is_there = port == running_port;
    const int error = is_there ? 0 : port_try(port);
    if (error != 0) {
        cli_note(site->cli,
                 "the proxy cannot listen on %s: %s. Stop the program there, give a node on this "
                 "machine another client-listen, or pass --port to `cluster join`",
                 proxy.address, strerror(error));
        return false;
    }
    const char *prefix = fields[INVITATION_HOST_PREFIX];
    char old_name[sizeof(proxy.name)];
    name_recorded(site, old_name);
    if (prefix != NULL) {
        (void)defaults_host_name(prefix, proxy.name);
    } else if (!machine_name_claim(token, name, running_port, proxy.name)) {
        return false;
    }
    /* An invitation without local checks leaves them on, because a firewall may depend on them. */
    const bool adds_checks = fields[INVITATION_LOCAL_CHECKS] != NULL && !has_local_checks(site);
    const char *const settings[][2] = {
        {"PROXY_PORT", strchr(proxy.address, ':') + 1},
        {"PROXY_GRANTS", fields[INVITATION_GRANTS]},
        {"RAFTKV_PROXY_NODE", prefix == NULL && proxy.name[0] != '\0' ? proxy.name : NULL},
        {"RAFTKV_PROXY_PREFIX", prefix},
        {adds_checks ? DEFAULTS_LOCAL_CHECKS : NULL, "true"},
        {NULL, NULL}};
    if (!dns_enable(&proxy) || !site_edit(site, settings_name, SITE_PUBLIC, settings) ||
        !machine_token_install(token, SITE_NODE_SECRET) || !client_configure(&proxy, invitation)) {
        return false;
    }
    /* A running proxy follows the token file. Only one that has lost all members needs the new addresses. */
    bool is_working = is_there && !adds_checks && strcmp(old_name, proxy.name) == 0 &&
                      responds(&proxy, "/readyz", reason);
    /* `enable` also loads a new drop-in. */
    if (site->uses_systemd &&
        !(user_separate(&proxy, &is_working) && systemctl(site, "enable", unit_name))) {
        return false;
    }
    if (!(is_working || restart(&proxy, fields[INVITATION_ADDRESSES])) || !lookup_wait(&proxy)) {
        return false;
    }
    result_print(&proxy, invitation);
    return true;
}
