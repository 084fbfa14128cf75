#include "cli/setup/single_node.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/data_look.h"
#include "base/array.h"
#include "base/equal.h"
#include "cli/reply.h"
#include "cli/settings_text.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"
#include "options/table.h"

enum { MESSAGE_SIZE = 1024, UNUSED_LOG_SIZE_MAX = 32 << 20 };

/* The data directory may be a mount point, so the files move into a subdirectory. It has this name until all are in it. */
static const char partial_name[] = "before-setup.part";
static const char *const file_names[] = {"raft.db",   "raft.db-wal", "raft.db-shm", "high-water",
                                         "snapshots", "new-cluster", "differs"};
enum { FILES_COUNT = RK_COUNT_OF(file_names) };

/* -- checking -- */

/* An unknown command counts as a user's. */
static bool is_housekeeping(const json_t *command, uint32_t *history_configs_count)
{
    static const char *const types[] = {"feature-level", "node-set",  "node-clear",
                                        "history-trim",  "ttl-clock", "removal-clock",
                                        "journal"};
    const struct rk_bytes type = reply_bytes(command, "type");

    for (size_t i = 0; i < RK_COUNT_OF(types); i++) {
        if (rk_bytes_equal_text(type, types[i])) {
            return true;
        }
    }
    /* A new cluster enables the key history once. */
    return rk_bytes_equal_text(type, "history-config") && ++*history_configs_count == 1;
}

/* `report` is the output of `raftkv inspect`. Returns why the node must be kept, or NULL. */
static const char *report_judge(const json_t *report)
{
    const json_t *log = json_object_get(report, "log");
    const json_t *entries = json_object_get(log, "entries");
    const json_t *mark = json_object_get(report, "high_water");
    uint32_t history_configs_count = 0;

    if (!json_is_array(entries) || json_object_get(log, "damage") != NULL ||
        json_is_false(json_object_get(mark, "log_reaches_it"))) {
        return "its Raft log is corrupt or incomplete";
    }
    if (json_array_size(json_object_get(report, "snapshots")) > 0 ||
        reply_take_number(log, "base_index") > 0) {
        return "it has a snapshot";
    }
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *command = json_object_get(json_array_get(entries, i), "command");
        const json_t *config = json_object_get(json_array_get(entries, i), "configuration");
        if (json_array_size(json_object_get(config, "members")) > 1) {
            return "it belongs to a cluster with other members";
        }
        if (command != NULL && !is_housekeeping(command, &history_configs_count)) {
            return "clients have written to it";
        }
    }
    return NULL;
}

static const char *view_judge(const char *view)
{
    char message[MESSAGE_SIZE];
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    if (out == NULL) {
        return strerror(errno);
    }
    const enum rk_status status = data_look(view, out, message, MESSAGE_SIZE);
    (void)fclose(out);
    json_t *report = reply_load((struct rk_bytes){(const uint8_t *)text, (uint32_t)size});
    const char *reason =
        status == RK_OK ? report_judge(report) : "its Raft log is encrypted or cannot be read";
    json_decref(report);
    free(text);
    return reason;
}

/* data_look() refuses a directory that is in use, but only copies its files. It therefore gets links to them. */
static const char *log_judge(const struct site *site)
{
    const char *temporary = getenv("TMPDIR");
    struct path view = path_join(temporary != NULL ? temporary : "/tmp", "raftkv-setup-XXXXXX");
    bool is_linked = true;
    off_t size = 0;

    if (mkdtemp(view.text) == NULL) {
        return "no temporary directory can be created to check it";
    }
    for (size_t i = 0; i < FILES_COUNT; i++) {
        const struct path file = path_join(site->data.text, file_names[i]);
        struct stat status;
        if (lstat(file.text, &status) == 0) {
            size += status.st_size;
            /* The node's user could point root at a device or a pipe. */
            is_linked &= (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) &&
                         symlink(file.text, path_join(view.text, file_names[i]).text) == 0;
        }
    }
    const char *reason = !is_linked                   ? "a link or special file cannot be checked"
                         : size > UNUSED_LOG_SIZE_MAX ? "its Raft log is large"
                                                      : view_judge(view.text);
    for (size_t i = 0; i < FILES_COUNT; i++) {
        (void)unlink(path_join(view.text, file_names[i]).text);
    }
    (void)rmdir(view.text);
    return reason;
}

bool single_node_is_unused(const struct site *site)
{
    return log_judge(site) == NULL;
}

static bool has_file(const struct site *site, const char *name)
{
    return path_exists(path_join(site->data.text, name).text) || errno != ENOENT;
}

bool single_node_check(const struct site *site)
{
    const char *reason = NULL;

    if (has_file(site, partial_name) && !path_exists(site_path(site, "raftkv.conf").text)) {
        return true; /* it was checked before the move began, and no node could start since */
    }
    if (has_file(site, "raft.db")) {
        reason = log_judge(site);
    } else if (has_file(site, "snapshots") || has_file(site, "raft.db-wal")) {
        reason = "it has some files of a node, but no raft.db";
    }
    if (reason != NULL) {
        cli_note(
            site->cli,
            "%s may hold your data, and was not changed: %s.\n"
            "To do without the data, stop the node, move the contents of that directory elsewhere, "
            "and repeat this command.\n"
            "To move the data to another cluster, first run `raftkv snapshot save FILE`. Later, "
            "`raftkv snapshot restore FILE --keep-tokens` replaces the cluster's data with it.\n"
            "To found a cluster on the data, run `raftkv cluster init` with --keep-data and the "
            "node's current name.",
            site->data.text, reason);
    }
    return reason == NULL;
}

/* -- keeping -- */

bool single_node_check_keepable(const struct site *site, const char *name)
{
    char address[INVITATION_ADDRESS_SIZE];
    char url[INVITATION_ADDRESS_SIZE + 32];
    char own_name[INVITATION_ADDRESS_SIZE];
    struct path value;
    const bool has_address =
        site_setting(site, "raftkv.conf", "client-listen", address, sizeof(address));

    if (!has_file(site, "raft.db")) {
        cli_note(site->cli, "%s has no data to keep", site->data.text);
        return false;
    }
    (void)snprintf(url, sizeof(url), "http://%s", has_address ? address : "127.0.0.1:8500");
    struct call call = call_begin(site->cli, "GET", url, "/v1/status/node");
    const json_t *status = requests_send(&call, NULL) ? call_json(&call) : NULL;
    reply_take_text(status, "node", own_name, sizeof(own_name));
    bool is_plain = reply_is_true(status, "ready") &&

                    !reply_is_true(json_object_get(status, "acl"), "enabled") &&
                    !site_setting(site, "raftkv.conf", "tls-cert", value.text, PATH_MAX) &&
                    !site_setting(site, "raftkv.conf", "encryption-key-file", value.text, PATH_MAX);
    call_next(&call, "GET", url, "/v1/cluster/members");
    is_plain = is_plain && requests_send(&call, NULL) && json_array_size(call_json(&call)) == 1;
    call_done(&call);
    if (!is_plain) {
        cli_note(site->cli,
                 "--keep-data needs a running single node without TLS, ACLs and encryption, and %s "
                 "shows none; start the node, or see \"Existing data\" in the manual",
                 url);
    } else if (strcmp(own_name, name) != 0) {
        cli_note(site->cli,
                 "a node keeps its name with its data; repeat this command with %s instead of %s",
                 own_name, name);
    }
    return is_plain && strcmp(own_name, name) == 0;
}

bool single_node_keep(const struct site *site, struct invitation *invitation)
{
    const struct path path = site_path(site, "raftkv.conf");
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);
    struct rk_buf text;
    char value[8192];

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    rk_buf_printf(&text, "%s\n# Settings of the former single node.\n",
                  invitation->fields[INVITATION_SETTINGS]);
    for (const struct options_row *row = rows; row < rows + count; row++) {
        const bool is_outdated =
            row->kind == OPTIONS_CLUSTER || row->kind == OPTIONS_SECRET ||
            strcmp(row->key, "dns-token-file") == 0 || strcmp(row->key, "insecure") == 0 ||
            (row->kind == OPTIONS_ADDRESS && strcmp(row->key, "dns-listen") != 0);
        if (!is_outdated &&
            !settings_text_get(rk_buf_bytes(&text), row->key, value, sizeof(value)) &&
            site_setting(site, "raftkv.conf", row->key, value, sizeof(value))) {
            settings_text_set(&text, row->key, " = ", value);
        }
    }
    invitation_set(invitation, INVITATION_SETTINGS, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return site_keep_copy(site, path.text) &&
           node_process_configure(site, (const char *const[][2]){{NULL, NULL}});
}

/* -- moving -- */

static bool files_move(int from, int to)
{
    for (size_t i = 0; i < FILES_COUNT; i++) {
        struct stat status;
        if (fstatat(from, file_names[i], &status, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT) {
            continue;
        }
        if (fstatat(to, file_names[i], &status, AT_SYMLINK_NOFOLLOW) == 0) {
            errno = EEXIST;
            return false;
        }
        if (renameat(from, file_names[i], to, file_names[i]) != 0) {
            return false;
        }
    }
    return fsync(to) == 0 && fsync(from) == 0;
}

/* The node's user owns the data directory, so root follows no link in it. */
static bool data_move(const struct site *site)
{
    const struct path partial = path_join(site->data.text, partial_name);
    struct path aside = path_join(site->data.text, "before-setup");

    if (!site_make_directory(site, partial.text, 0700)) {
        return false;
    }
    const int from = open(site->data.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int to = open(partial.text, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const bool is_moved =
        (from >= 0 && to >= 0 && files_move(from, to)) || site_fail(site, partial.text);
    if (from >= 0) {
        (void)close(from);
    }
    if (to >= 0) {
        (void)close(to);
    }
    if (!is_moved || !site_set_aside(site, aside.text) ||
        !site_rename(site, partial.text, aside.text)) {
        return false;
    }
    fprintf(site->cli->out, "Moved the unused single node to %s.\n", aside.text);
    return true;
}

bool single_node_set_aside(struct site *site)
{
    if (!node_process_stop(site)) {
        return false;
    }
    /* A client may have written just before the node stopped. */
    if (!single_node_check(site)) {
        (void)node_process_start(site);
        return false;
    }
    /* Without its configuration, no node can start on a half-moved directory, even after a reboot. */
    return site_set_aside(site, site_path(site, "raftkv.conf").text) &&
           (!(has_file(site, "raft.db") || has_file(site, partial_name)) || data_move(site));
}
