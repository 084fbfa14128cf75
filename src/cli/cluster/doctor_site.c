#include "cli/cluster/doctor_site.h"

#include <stdlib.h>
#include <string.h>

#include "cli/defaults.h"
#include "cli/setup/member_files.h"
#include "encryption/key_file.h"

enum { COMMAND_SIZE = 440 };

struct machine {
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char host[INVITATION_ADDRESS_SIZE];
};

struct own_site {
    struct site site;
    struct machine machine;
    char dir_flag[PATH_MAX + 16]; /* "" with systemd */
    const char *sudo;
};

static void host_take(const char *address, struct machine *machine)
{
    const bool has_brackets = address[0] == '[';

    address += has_brackets;
    FINDING_SET(machine->host, "%.*s", (int)strcspn(address, has_brackets ? "]" : ":"), address);
}

/* The result is empty if the site has no member. */
static struct machine machine_of(const struct site *site)
{
    struct machine machine = {.name = ""};
    char address[INVITATION_ADDRESS_SIZE] = "";

    (void)site_setting(site, "raftkv.conf", "node-id", machine.name, sizeof(machine.name));
    member_files_address(site, address);
    host_take(address, &machine);
    return machine;
}

static bool own_site_find(const struct args *args, struct own_site *ret)
{
    char *directory = ret->site.directory.text;
    char path[PATH_MAX];

    if (!defaults_find_file(args->addr, "private", path) ||
        !defaults_find_file(args->addr, ".", path) || realpath(path, directory) == NULL) {
        return false;
    }
    ret->site.uses_systemd =
        realpath(defaults_directory(), path) != NULL && strcmp(path, directory) == 0;
    ret->sudo = ret->site.uses_systemd ? "sudo " : "";
    ret->machine = machine_of(&ret->site);
    if (!ret->site.uses_systemd) {
        FINDING_SET(ret->dir_flag, " --dir '%s'", directory);
    }
    return true;
}

/* -- the private folder -- */

static bool has_key(const char *path, const struct survey_encryption *wanted)
{
    char message[256];
    struct key_file *file = key_file_read(path, message, sizeof(message));
    const struct key_id id = {(uint32_t)wanted->key, strtoull(wanted->fingerprint, NULL, 16)};
    bool is_found = false;

    for (uint32_t i = 0; file != NULL && i < file->count; i++) {
        is_found |= key_id_equal(file->keys[i].id, id);
    }
    key_file_free(file);
    return is_found;
}

static void keys_check(const struct own_site *own, const struct survey_row *row,
                       struct findings *findings)
{
    const struct path kept = site_path(&own->site, "private/encryption.keys");
    const struct path used = site_path(&own->site, "encryption.keys");

    if (row->why[0] != '\0' || row->encryption.key == 0 || has_key(kept.text, &row->encryption)) {
        return;
    }
    struct finding finding =
        finding_of(FINDING_PRIVATE_KEYS, "", "private/encryption.keys lacks key %llu of %s",
                   (unsigned long long)row->encryption.key, row->name);
    /* The old file may have the only keys of older backups. */
    if (!has_key(used.text, &row->encryption) ||
        snprintf(finding.remedy, FINDING_TEXT_SIZE,
                 "Run `%scp -p --backup=numbered '%s' '%s'`, and update your copies of the folder.",
                 own->sudo, used.text, kept.text) >= FINDING_TEXT_SIZE) {
        FINDING_SET(
            finding.remedy,
            "Append that key from the key file of %s, and update your copies of the folder.",
            row->name);
    }
    findings_add(findings, finding);
}

/* -- remedies -- */

/* While no member answers, the rows have only addresses, and only this machine's name is known. */
static bool machine_find(const struct own_site *own, const struct survey *survey,
                         const char *member, struct machine *ret)
{
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (strcmp(survey_row_name(row), member) == 0) {
            host_take(row->peer_address[0] != '\0' ? row->peer_address : row->client_address, ret);
            FINDING_SET(ret->name, "%s",
                        row->name[0] == '\0' && strcmp(ret->host, own->machine.host) == 0
                            ? own->machine.name
                            : row->name);
            return invitation_is_name(ret->name) && invitation_is_host(ret->host);
        }
    }
    return false;
}

/* Without systemd, another member is in a folder of its name beside this one, or in the same folder on its machine. */
static bool pipe_format(const struct own_site *own, const struct machine *machine, bool only_renews,
                        char ret[COMMAND_SIZE])
{
    const struct site beside = {.directory =
                                    path_join(site_path(&own->site, "..").text, machine->name)};
    char join[2 * PATH_MAX];

    if (strcmp(machine->name, own->machine.name) == 0) {
        FINDING_SET(join, "%sraftkv cluster join%s", own->sudo, own->dir_flag);
    } else if (!own->site.uses_systemd && strcmp(machine_of(&beside).host, machine->host) == 0) {
        FINDING_SET(join, "raftkv cluster join --dir '%s'", beside.directory.text);
    } else {
        FINDING_SET(join, "ssh %s %sraftkv cluster join%s", machine->host, own->sudo,
                    own->dir_flag);
    }
    return snprintf(ret, COMMAND_SIZE, "%sraftkv cluster invite %s=%s%s%s | %s", own->sudo,
                    machine->name, machine->host, only_renews ? " --renew" : "", own->dir_flag,
                    join) < COMMAND_SIZE;
}

/* The pipe renews a member's certificate, starts its node, and replaces lost data and a lost DNS token. */
static void remedy_replace(const struct own_site *own, const struct survey *survey, bool has_quorum,
                           struct finding *finding)
{
    const bool is_certificate =
        finding->subject[0] == '\0' && (finding_is(finding, FINDING_CERTIFICATE_EXPIRED) ||
                                        finding_is(finding, FINDING_CERTIFICATE_EXPIRING));
    const bool is_down =
        finding_is(finding, FINDING_NO_ANSWER) || finding_is(finding, FINDING_UNREACHABLE);
    struct machine machine;
    char pipe[COMMAND_SIZE];
    char text[2 * PATH_MAX] = "";

    if (!machine_find(own, survey, finding->member, &machine) ||
        !pipe_format(own, &machine, is_certificate || !has_quorum, pipe)) {
        return;
    }
    if (is_certificate) {
        FINDING_SET(text, "Run `%s`.", pipe);
    } else if (is_down) {
        FINDING_SET(text, "If it is stopped%s, run `%s`. Otherwise check its log and the network.",
                    has_quorum ? " or has lost its data" : "", pipe);
    } else if (finding_is(finding, FINDING_DNS_TOKEN_INVALID) && has_quorum) {
        FINDING_SET(text, "Run `%sraftkv cluster init %s=%s%s`, and then `%s`.", own->sudo,
                    own->machine.name, own->machine.host, own->dir_flag, pipe);
    }
    if (text[0] != '\0' && strlen(text) < FINDING_TEXT_SIZE) {
        memcpy(finding->remedy, text, FINDING_TEXT_SIZE);
        finding->quorum_remedy[0] = '\0';
    }
}

/* Only root can read the management token. */
static void sudo_insert(char remedy[FINDING_TEXT_SIZE])
{
    static const char sudo[] = {'s', 'u', 'd', 'o', ' '};

    for (char *at = strstr(remedy, "`raftkv ");
         at != NULL && strlen(remedy) + sizeof(sudo) < FINDING_TEXT_SIZE;
         at = strstr(at, "`raftkv ")) {
        at++;
        memmove(at + sizeof(sudo), at, strlen(at) + 1);
        memcpy(at, sudo, sizeof(sudo));
    }
}

void doctor_site_check(const struct args *args, const struct survey *survey, bool has_quorum,
                       struct findings *findings)
{
    struct own_site own = {.dir_flag = ""};

    if (!own_site_find(args, &own)) {
        return;
    }
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        keys_check(&own, &survey->rows[i], findings);
    }
    for (uint32_t i = 0; i < findings->count; i++) {
        remedy_replace(&own, survey, has_quorum, &findings->items[i]);
        if (own.site.uses_systemd) {
            sudo_insert(findings->items[i].remedy);
            sudo_insert(findings->items[i].quorum_remedy);
        }
    }
}
