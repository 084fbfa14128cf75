#include "cli/setup/private_folder.h"

#include <string.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/equal.h"
#include "base/text/slice.h"
#include "base/uuid.h"
#include "cli/input.h"
#include "cli/security/certificate_files.h"
#include "encryption/key_file.h"

enum { CA_DAYS = 3650 };

static const char shared_settings[] =
    "# Settings that all members share. A new member gets those in shared.conf of the\n"
    "# private folder, unless the live members agree on other values.\n"
    "client-tls = require\n"
    "peer-tls = require\n"
    "acl = on\n"
    "acl-default-policy = deny\n";

/* -- creating -- */

/* The key gets its name last, so that a CA whose creation was interrupted is not taken for one in use. */
static bool ca_create(const struct site *site)
{
    const struct certificate_request request = {.kind = CERTIFICATE_CA, .days = CA_DAYS};
    const struct path crt_path = site_path(site, "private/ca.pem");
    const struct path key_path = site_path(site, "private/ca-key.pem");
    const struct path new_path = site_path(site, "private/ca-key.pem.part");
    struct certificate made;
    struct rk_buf crt;
    struct rk_buf key;

    if (path_exists(key_path.text) || (path_exists(crt_path.text) && !path_exists(new_path.text))) {
        return true;
    }
    rk_buf_init(&crt, CERTIFICATE_PEM_SIZE_MAX);
    rk_buf_init(&key, CERTIFICATE_PEM_SIZE_MAX);
    const char *fault = certificate_make(&request, NULL, &made);
    fault = fault != NULL ? fault : certificate_export(&made, NULL, &crt);
    fault = fault != NULL ? fault : certificate_export_key(&made, &key);
    if (fault != NULL) {
        cli_note(site->cli, "cannot create the CA: %s", fault);
    }
    const bool is_done = fault == NULL &&
                         site_write(site, new_path.text, SITE_SECRET, rk_buf_bytes(&key)) &&
                         site_write(site, crt_path.text, SITE_SECRET, rk_buf_bytes(&crt)) &&
                         site_rename(site, new_path.text, key_path.text);
    certificate_done(&made);
    rk_buf_done(&crt);
    rk_buf_done(&key);
    return is_done;
}

static bool file_ensure(const struct site *site, const char *name, struct rk_bytes contents)
{
    const struct path path = site_path(site, name);

    return path_exists(path.text) || site_write(site, path.text, SITE_SECRET, contents);
}

bool private_folder_create(const struct site *site)
{
    const struct rk_uuid id = rk_random_uuid();
    struct key_file *keys = key_file_new();
    char token[RK_UUID_TEXT_SIZE + 1] = "";

    rk_uuid_format(&id, token);
    token[RK_UUID_TEXT_SIZE - 1] = '\n';
    rk_buf_append_text(&keys->text, "# RaftKV encryption keys. The last one encrypts new data.\n");
    const bool has_key = key_file_generate(keys);
    RK_ASSERT(has_key);
    const bool is_done = site_make_directory(site, site_path(site, "private").text, 0700) &&
                         ca_create(site) &&
                         file_ensure(site, "private/encryption.keys", rk_buf_bytes(&keys->text)) &&
                         file_ensure(site, "private/management.token", rk_bytes_of(token)) &&
                         file_ensure(site, "private/shared.conf", rk_bytes_of(shared_settings));
    key_file_free(keys);
    return is_done;
}

static bool file_import(const struct site *site, const char *folder, const char *name, bool writes)
{
    const struct path from = path_join(folder, name);
    const struct path to = path_join(site_path(site, "private").text, name);
    struct rk_buf text;
    struct rk_buf old;

    rk_buf_init(&text, CERTIFICATE_PEM_SIZE_MAX);
    rk_buf_init(&old, CERTIFICATE_PEM_SIZE_MAX);
    bool is_done = input_read_text(site->cli, site->cli->what, from.text, &text) == RK_OK;
    if (is_done && !path_exists(to.text)) {
        is_done = !writes || site_write(site, to.text, SITE_SECRET, rk_buf_bytes(&text));
    } else if (is_done && !(input_try_text(to.text, &old) &&
                            rk_bytes_equal(rk_buf_bytes(&old), rk_buf_bytes(&text)))) {
        cli_note(
            site->cli,
            "%s differs from %s; omit --private, or move this machine's private folder elsewhere",
            to.text, from.text);
        is_done = false;
    }
    rk_buf_done(&text);
    rk_buf_done(&old);
    return is_done;
}

bool private_folder_import(const struct site *site, const char *folder)
{
    static const char *const names[] = {"ca.pem", "ca-key.pem", "encryption.keys",
                                        "management.token", "shared.conf"};
    const size_t count = RK_COUNT_OF(names);
    bool is_done = true;

    for (size_t i = 0; is_done && i < count; i++) {
        is_done = file_import(site, folder, names[i], false);
    }
    is_done = is_done && site_make_directory(site, site_path(site, "private").text, 0700);
    for (size_t i = 0; is_done && i < count; i++) {
        is_done = file_import(site, folder, names[i], true);
    }
    /* An earlier run may have replaced the DNS token. */
    return is_done && (!path_exists(path_join(folder, "dns.token").text) ||
                       path_exists(site_path(site, "private/dns.token").text) ||
                       file_import(site, folder, "dns.token", true));
}

bool private_folder_protect(const struct site *site)
{
    const struct path folder = site_path(site, "private");
    struct stat status;

    if (stat(folder.text, &status) != 0 || (status.st_mode & (S_IRWXG | S_IRWXO)) == 0) {
        return true;
    }
    if (chmod(folder.text, status.st_mode & S_IRWXU) != 0) {
        return site_fail(site, folder.text);
    }
    cli_note(site->cli, "warning: %s was open to other users; removed their permissions",
             folder.text);
    return true;
}

/* -- reading -- */

bool private_folder_read(const struct cli *cli, const char *folder, const char *name,
                         struct invitation *invitation, enum invitation_field field)
{
    struct rk_buf text;

    rk_buf_init(&text, KEY_FILE_SIZE_MAX);
    const bool is_read =
        input_read_text(cli, cli->what, path_join(folder, name).text, &text) == RK_OK;
    const struct rk_bytes bytes = rk_buf_bytes(&text);
    if (is_read) {
        invitation_set(invitation, field,
                       strstr(name, ".token") != NULL ? text_trim(bytes) : bytes);
    }
    rk_buf_done(&text);
    return is_read;
}

/* Splits `text`, into which *ret then points. */
static bool operand_parse(char *text, struct certificate_request *ret)
{
    ret->name = strsep(&text, "=");
    while (text != NULL && ret->hosts_count < CERTIFICATE_HOSTS_MAX) {
        const char *host = strsep(&text, ",");
        if (!(ret->hosts_count == 0 ? invitation_is_host(host) : certificate_is_host(host))) {
            return false;
        }
        ret->hosts[ret->hosts_count++] = host;
    }
    return invitation_is_name(ret->name) && ret->hosts_count > 0 && text == NULL;
}

static bool certificate_issue(const struct cli *cli, const char *folder,
                              const struct certificate_request *request,
                              struct invitation *invitation)
{
    struct certificate made = {.crt = NULL};
    struct certificate_ca ca;
    struct rk_buf pem;

    rk_buf_init(&pem, CERTIFICATE_PEM_SIZE_MAX);
    bool is_done = certificate_files_read_ca(cli, folder, &ca);
    if (is_done) {
        const char *fault = certificate_make(request, &ca, &made);
        fault = fault != NULL ? fault : certificate_export(&made, &ca, &pem);
        fault = fault != NULL ? fault : certificate_export_key(&made, &pem);
        if (fault != NULL) {
            cli_note(cli, "cannot create the certificate: %s", fault);
        }
        is_done = fault == NULL;
        invitation_set(invitation, INVITATION_CERTIFICATE, rk_buf_bytes(&pem));
    }
    certificate_done(&made);
    certificate_ca_done(&ca);
    rk_buf_done(&pem);
    return is_done;
}

bool private_folder_issue(const struct cli *cli, const char *folder, const struct args *args,
                          const char *kept, struct invitation *invitation)
{
    struct certificate_request request = {.kind = CERTIFICATE_NODE, .days = args->days};
    char text[4096];

    if (snprintf(text, sizeof(text), "%s%s", args->words[2],
                 strchr(args->words[2], ',') == NULL ? kept : "") >= (int)sizeof(text) ||
        !operand_parse(text, &request)) {
        cli_note(
            cli,
            "expected NAME=HOST, such as n1=10.0.0.1: a name of up to 64 letters, digits, "
            "dots, dashes and underscores, and the machine's address without a port or brackets");
        return false;
    }
    invitation_set(invitation, INVITATION_NAME, rk_bytes_of(request.name));
    invitation_set(invitation, INVITATION_HOST, rk_bytes_of(request.hosts[0]));
    return folder == NULL ||
           (private_folder_read(cli, folder, "ca.pem", invitation, INVITATION_CA) &&
            certificate_issue(cli, folder, &request, invitation));
}

bool private_folder_share(const struct cli *cli, const char *folder, struct invitation *invitation)
{
    return private_folder_read(cli, folder, "encryption.keys", invitation,
                               INVITATION_ENCRYPTION_KEYS) &&
           private_folder_read(cli, folder, "shared.conf", invitation, INVITATION_SETTINGS);
}
