#include "cli/setup/member_files.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#include "base/net/origin.h"
#include "cli/input.h"
#include "cli/security/certificate.h"
#include "cli/settings_text.h"
#include "cli/setup/backups.h"
#include "cli/setup/node_process.h"

/* -- checks -- */

bool member_files_exist(const struct site *site)
{
    struct path cert;
    struct path key;

    (void)site_setting(site, "raftkv.conf", "tls-cert", cert.text, sizeof(cert.text));
    (void)site_setting(site, "raftkv.conf", "tls-key", key.text, sizeof(key.text));
    return strcmp(cert.text, site_path(site, "node.pem").text) == 0 &&
           strcmp(key.text, cert.text) == 0;
}

bool member_files_trust(const struct site *site, const char *pem)
{
    struct rk_buf cas;

    rk_buf_init(&cas, CERTIFICATE_PEM_SIZE_MAX);
    const bool is_trusted = input_try_text(site_path(site, "ca.pem").text, &cas) &&
                            certificate_is_trusted(rk_bytes_of(pem), rk_buf_bytes(&cas));
    rk_buf_done(&cas);
    return is_trusted;
}

bool member_files_check_cluster(const struct site *site, const struct invitation *invitation)
{
    const char *certificate = invitation->fields[INVITATION_CERTIFICATE];

    if ((!member_files_exist(site) && !path_exists(site_path(site, "client.env").text)) ||
        member_files_trust(site,
                           certificate != NULL ? certificate : invitation->fields[INVITATION_CA])) {
        return true;
    }
    cli_note(site->cli,
             "this machine is set up for another cluster, whose CA is in %s/ca.pem. Nothing was "
             "changed. To reuse the machine, stop its node, and move the contents of %s and %s "
             "elsewhere",
             site->directory.text, site->directory.text, site->data.text);
    return false;
}

/* Returns why the node cannot listen on `host`, or NULL. Binding to port 0 sends nothing. */
static const char *host_fault(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char numeric[RK_IP_TEXT_SIZE] = "";
    const int error = getaddrinfo(host, "0", &hints, &found);

    if (error != 0) {
        return gai_strerror(error);
    }
    const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const char *fault =
        fd >= 0 && bind(fd, found->ai_addr, found->ai_addrlen) == 0 ? NULL : strerror(errno);
    (void)getnameinfo(found->ai_addr, found->ai_addrlen, numeric, sizeof(numeric), NULL, 0,
                      NI_NUMERICHOST);
    /* Debian's /etc/hosts gives the machine's own name this address. */
    if (strcmp(numeric, "127.0.1.1") == 0 && strcmp(host, numeric) != 0) {
        fault = "here the name means 127.0.1.1, which other machines cannot reach";
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    freeaddrinfo(found);
    return fault;
}

/* Replaces a wildcard host in `address` with the host of the address `other`. */
static void address_resolve_wildcard(char address[INVITATION_ADDRESS_SIZE], const char *other)
{
    const struct rk_address_parts given = rk_address_split(other);
    char port[8];

    if (*given.suffix != '\0' && rk_address_is_wildcard(address)) {
        (void)snprintf(port, sizeof(port), "%.6s", rk_address_split(address).suffix);
        (void)snprintf(address, INVITATION_ADDRESS_SIZE, "%.*s%s", (int)given.host.size, other,
                       port);
    }
}

void member_files_peer_address(const struct site *site, char ret[INVITATION_ADDRESS_SIZE])
{
    if (!site_setting(site, "raftkv.conf", "peer-advertise", ret, INVITATION_ADDRESS_SIZE)) {
        (void)site_setting(site, "raftkv.conf", "peer-listen", ret, INVITATION_ADDRESS_SIZE);
    }
}

void member_files_address(const struct site *site, char ret[INVITATION_ADDRESS_SIZE])
{
    char peer[INVITATION_ADDRESS_SIZE];

    if (!site_setting(site, "raftkv.conf", "client-advertise", ret, INVITATION_ADDRESS_SIZE)) {
        (void)site_setting(site, "raftkv.conf", "client-listen", ret, INVITATION_ADDRESS_SIZE);
    }
    member_files_peer_address(site, peer);
    address_resolve_wildcard(ret, peer);
}

bool member_files_check_member(const struct site *site, const struct invitation *invitation)
{
    const char *name = invitation->fields[INVITATION_NAME];
    const char *host = invitation->fields[INVITATION_HOST];
    char own_name[INVITATION_ADDRESS_SIZE];
    char own_address[INVITATION_ADDRESS_SIZE];
    char prefix[INVITATION_ADDRESS_SIZE];

    if (!member_files_exist(site)) {
        const char *fault = host_fault(host);
        if (fault != NULL) {
            cli_note(site->cli, "%s=%s is not this machine: cannot listen on %s: %s", name, host,
                     host, fault);
        }
        return fault == NULL;
    }
    (void)site_setting(site, "raftkv.conf", "node-id", own_name, sizeof(own_name));
    member_files_address(site, own_address);
    invitation_address(host, "", prefix);
    if (strcmp(own_name, name) != 0 || strncmp(own_address, prefix, strlen(prefix)) != 0) {
        cli_note(site->cli, "%s=%s is not this machine: %s/raftkv.conf is for %s at %s", name, host,
                 site->directory.text, own_name, own_address);
        return false;
    }
    return true;
}

/* -- writing -- */

static void path_set(const struct site *site, struct rk_buf *text, const char *setting,
                     const char *name)
{
    settings_text_set(text, setting, " = ", site_path(site, name).text);
}

static void address_set(const struct invitation *invitation, struct rk_buf *text,
                        const char *setting, const char *port)
{
    char address[INVITATION_ADDRESS_SIZE];

    invitation_address(invitation->fields[INVITATION_HOST], port, address);
    settings_text_set(text, setting, " = ", address);
}

static void config_format(const struct site *site, const struct invitation *invitation,
                          struct rk_buf *text)
{
    rk_buf_printf(text,
                  "# Written by `raftkv cluster`. You can edit this file; see raftkv.conf(5).\n\n"
                  "%s\n# Settings of this member.\n",
                  invitation->fields[INVITATION_SETTINGS]);
    settings_text_set(text, "node-id", " = ", invitation->fields[INVITATION_NAME]);
    address_set(invitation, text, "client-listen", INVITATION_CLIENT_PORT);
    address_set(invitation, text, "peer-listen", INVITATION_PEER_PORT);
    settings_text_set(text, "data-dir", " = ", site->data.text);
    settings_text_set(text, "audit-log", " = ",
                      site->uses_systemd ? "/var/log/raftkv/audit.log"
                                         : site_path(site, "audit.log").text);
    settings_text_set(text, "backup-dir", " = ", backups_directory(site).text);
    path_set(site, text, "tls-ca", "ca.pem");
    path_set(site, text, "tls-cert", "node.pem");
    path_set(site, text, "tls-key", "node.pem");
    path_set(site, text, "encryption-key-file", "encryption.keys");
    if (invitation->fields[INVITATION_DNS_TOKEN] != NULL) {
        address_set(invitation, text, "dns-listen", INVITATION_DNS_PORT);
        path_set(site, text, "dns-token-file", "dns.token");
    }
    if (invitation->fields[INVITATION_JOIN] != NULL) {
        settings_text_set(text, "join", " = ", invitation->fields[INVITATION_JOIN]);
    } else {
        path_set(site, text, "acl-initial-token-file", "initial.token");
    }
}

static bool config_write(const struct site *site, const struct invitation *invitation)
{
    const struct path draft = site_path(site, "raftkv.conf.part");
    struct rk_buf text;

    rk_buf_init(&text, (size_t)2 * SETTINGS_TEXT_SIZE_MAX);
    config_format(site, invitation, &text);
    const bool is_done = site_write(site, draft.text, SITE_PUBLIC, rk_buf_bytes(&text)) &&
                         node_process_check_config(site, draft.text) &&
                         site_rename(site, draft.text, site_path(site, "raftkv.conf").text);
    rk_buf_done(&text);
    return is_done;
}

bool member_files_create(struct site *site, const struct invitation *invitation,
                         const char *initial_token)
{
    char *const *fields = invitation->fields;

    return site_install(site, "ca.pem", SITE_PUBLIC, fields[INVITATION_CA]) &&
           site_install(site, "node.pem", SITE_NODE_SECRET, fields[INVITATION_CERTIFICATE]) &&
           site_install(site, "encryption.keys", SITE_NODE_SECRET,
                        fields[INVITATION_ENCRYPTION_KEYS]) &&
           (fields[INVITATION_DNS_TOKEN] == NULL ||
            site_install(site, "dns.token", SITE_NODE_SECRET, fields[INVITATION_DNS_TOKEN])) &&
           (initial_token == NULL ||
            site_install(site, "initial.token", SITE_NODE_SECRET, initial_token)) &&
           config_write(site, invitation);
}

bool member_files_enable_dns(const struct site *site, const char *host, const char *secret)
{
    const struct path file = site_path(site, "dns.token");
    struct path value;

    if (!site_install(site, "dns.token", SITE_NODE_SECRET, secret)) {
        return false;
    }
    if (site_setting(site, "raftkv.conf", "dns-token-file", value.text, PATH_MAX)) {
        return true;
    }
    if (!site_setting(site, "raftkv.conf", "dns-listen", value.text, PATH_MAX)) {
        invitation_address(host, INVITATION_DNS_PORT, value.text);
    }
    return node_process_configure(site, (const char *const[][2]){{"dns-listen", value.text},
                                                                 {"dns-token", NULL},
                                                                 {"dns-token-file", file.text},
                                                                 {NULL, NULL}});
}

bool member_files_set_client(const struct site *site, const char *addresses, const char *token_file)
{
    const struct path ca = site_path(site, "ca.pem");

    return site_edit(site, "client.env", SITE_PUBLIC,
                     (const char *const[][2]){
                         {"RAFTKV_ADDR", addresses},
                         {"RAFTKV_CA", ca.text},
                         {token_file != NULL ? "RAFTKV_TOKEN_FILE" : NULL, token_file},
                         {NULL, NULL},
                     });
}

void address_list_add(char list[ADDRESS_LIST_SIZE], const char *addresses)
{
    for (const char *at = addresses; *at != '\0'; at += strspn(at, ", \n")) {
        const size_t size = strcspn(at, ", \n");
        uint32_t count = 0;
        bool is_listed = size == 0 || size >= NODES_URL_SIZE;
        for (const char *old = list; *old != '\0'; old += *old == ',', count++) {
            const size_t old_size = strcspn(old, ",");
            is_listed = is_listed || (old_size == size && memcmp(old, at, size) == 0);
            old += old_size;
        }
        if (!is_listed && count < NODES_MAX) {
            const size_t used = strlen(list);
            (void)snprintf(list + used, ADDRESS_LIST_SIZE - used, "%s%.*s", used > 0 ? "," : "",
                           (int)size, at);
        }
        at += size;
    }
}
