/* raftkv snapshot: backups of the whole state, taken and looked at. */
#include <errno.h>
#include <string.h>

#include "backup/backup_file.h"
#include "base/text/json_write.h"
#include "cli/backup_check.h"
#include "cli/call.h"
#include "cli/cli.h"
#include "cli/cluster/backup_download.h"
#include "cli/cluster/restore_preview.h"
#include "cli/cluster/restore_upload.h"
#include "cli/confirm.h"
#include "cli/defaults.h"
#include "cli/loopback_hosts.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/terminal.h"

enum { REPORT_SIZE_MAX = 64 * 1024 };

static const char too_new[] =
    "the backup's checksums are intact, but its records could not be checked, "
    "because it comes from a newer version; upgrade raftkv";

static enum cli_exit cannot(const struct cli *cli, const char *what, const char *path,
                            const char *why)
{
    struct rk_buf buf;

    rk_buf_init(&buf, 16 * 1024);
    output_append_safe(
        &buf, (struct rk_bytes){.data = (const uint8_t *)path, .size = (uint32_t)strlen(path)});
    fprintf(cli->err, "raftkv: snapshot %s: %.*s: %s\n", what, (int)buf.size,
            (const char *)buf.data, why);
    rk_buf_done(&buf);
    return CLI_REFUSED;
}

struct checking {
    struct backup_disk *disk;
    struct progress progress;
};

static enum rk_status check_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                                 size_t *ret_size)
{
    struct checking *checking = context;

    progress_show(&checking->progress, offset);
    return backup_disk_read(checking->disk, offset, to, size, ret_size);
}

static enum rk_status disk_verify(const struct cli *cli, const struct args *args,
                                  struct backup_disk *disk, struct backup_summary *ret,
                                  const char **ret_why)
{
    struct checking checking = {.disk = disk};

    progress_begin(&checking.progress, cli->err, "checking", NULL, disk->size);
    enum rk_status status = backup_verify(check_read, &checking, UINT64_MAX, ret, ret_why);
    if (status == RK_CONFLICT && args->encryption_key_file == NULL) {
        status = backup_verify_opaque(check_read, &checking, ret, ret_why);
    }
    progress_end(&checking.progress);
    return status;
}

/* --- what is in it --- */

static void report_json(struct rk_buf *buf, const char *path, const struct backup_summary *summary)
{
    struct rk_json json;

    rk_json_init(&json, buf, true);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "file", path);
    rk_json_member_bool(&json, "whole", true);
    rk_json_member_u64(&json, "index", summary->about.id.index);
    rk_json_member_u64(&json, "term", summary->about.id.term);
    rk_json_member_text(&json, "cluster_id", summary->about.cluster_id);
    rk_json_member_text(&json, "node", summary->about.node);
    rk_json_member_u64(&json, "made_ms", summary->about.made_ms);
    rk_json_member_u64(&json, "bytes", summary->packed_size);
    rk_json_member_u64(&json, "unpacked_bytes", summary->unpacked_size);
    rk_json_name(&json, "file_digest");
    rk_json_hex64(&json, summary->file_digest);
    if (summary->about.key.number != 0) {
        rk_json_member_u64(&json, "encryption_key", summary->about.key.number);
        rk_json_name(&json, "key_fingerprint");
        rk_json_hex64(&json, summary->about.key.fingerprint);
    }
    if (summary->is_opaque) {
        rk_json_object_end(&json);
        return;
    }
    rk_json_member_u64(&json, "feature_level", summary->feature_level);
    rk_json_name(&json, "state_digest");
    rk_json_hex64(&json, summary->state_digest);
    rk_json_member_u64(&json, "records", summary->records_count);
    rk_json_name(&json, "counts");
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "keys", summary->keys_count);
    rk_json_member_u64(&json, "locks", summary->locks_count);
    rk_json_member_u64(&json, "lock_delays", summary->delays_count);
    rk_json_member_u64(&json, "sessions", summary->sessions_count);
    rk_json_member_u64(&json, "requests", summary->tokens_count);
    rk_json_member_u64(&json, "tombstones", summary->tombstones_count);
    rk_json_member_u64(&json, "services", summary->services_count);
    rk_json_object_end(&json);
    rk_json_object_end(&json);
}

static void line(struct rk_buf *buf, const char *name, uint64_t value)
{
    rk_buf_append_text(buf, name);
    rk_buf_append_u64(buf, value);
    rk_buf_append_byte(buf, '\n');
}

static void line_text(struct rk_buf *buf, const char *name, const char *value)
{
    rk_buf_append_text(buf, name);
    output_append_safe(
        buf, (struct rk_bytes){.data = (const uint8_t *)value, .size = (uint32_t)strlen(value)});
    rk_buf_append_byte(buf, '\n');
}

static void line_digest(struct rk_buf *buf, const char *name, uint64_t value)
{
    rk_buf_append_text(buf, name);
    rk_buf_append_hex64(buf, value);
    rk_buf_append_byte(buf, '\n');
}

static void report_text(struct rk_buf *buf, const struct backup_summary *summary)
{
    line(buf, "index           ", summary->about.id.index);
    line(buf, "term            ", summary->about.id.term);
    line_text(buf, "cluster id      ", summary->about.cluster_id);
    line_text(buf, "written by      ", summary->about.node);
    line(buf, "made (Unix ms)  ", summary->about.made_ms);
    line(buf, "bytes           ", summary->packed_size);
    line(buf, "unpacked bytes  ", summary->unpacked_size);
    line_digest(buf, "file digest     ", summary->file_digest);
    if (summary->about.key.number != 0) {
        line(buf, "encryption key  ", summary->about.key.number);
        line_digest(buf, "key fingerprint ", summary->about.key.fingerprint);
    }
    if (summary->is_opaque) {
        line_text(buf, "contents        ", "not shown without --encryption-key-file");
        return;
    }
    line(buf, "feature level   ", summary->feature_level);
    line_digest(buf, "state digest    ", summary->state_digest);
    line(buf, "keys            ", summary->keys_count);
    line(buf, "locks           ", summary->locks_count);
    line(buf, "lock delays     ", summary->delays_count);
    line(buf, "sessions        ", summary->sessions_count);
    line(buf, "requests kept   ", summary->tokens_count);
    line(buf, "tombstones      ", summary->tombstones_count);
    line(buf, "services        ", summary->services_count);
}

/* `verdict` NULL: all that is known; else one line with it. */
static void report(const struct cli *cli, const struct args *args, const char *verdict,
                   const struct backup_summary *summary)
{
    struct rk_buf buf;

    rk_buf_init(&buf, REPORT_SIZE_MAX);
    if (args->json) {
        report_json(&buf, args->words[2], summary);
    } else if (verdict != NULL) {
        backup_describe(cli->out, args->words[2], verdict, summary);
    } else {
        report_text(&buf, summary);
    }
    output_bytes(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
}

static enum cli_exit verify(const struct cli *cli, const struct args *args, const char *what,
                            const char *verdict)
{
    struct backup_disk disk;
    struct backup_summary summary;
    const char *why = NULL;
    enum cli_exit result = CLI_DONE;

    if (backup_disk_open(&disk, args->words[2], cli->in) != RK_OK) {
        result = cannot(cli, what, args->words[2], strerror(errno));
    } else if (disk_verify(cli, args, &disk, &summary, &why) != RK_OK) {
        const bool is_newer = backup_is_from_newer_version(backup_disk_read, &disk, &summary);
        result = cannot(cli, what, args->words[2], is_newer ? too_new : why);
    } else {
        report(cli, args, verdict, &summary);
    }
    backup_disk_close(&disk);
    return result;
}

enum cli_exit cmd_snapshot_verify(struct cli *cli, const struct args *args)
{
    return verify(cli, args, "verify", ": whole: ");
}

enum cli_exit cmd_snapshot_inspect(struct cli *cli, const struct args *args)
{
    return verify(cli, args, "inspect", NULL);
}

/* --- save --- */

/* Nothing has the name, or goes through, before it is known to be a backup. */
static enum cli_exit keep(const struct cli *cli, const struct args *args, struct backup_disk *disk)
{
    struct backup_summary summary;
    const char *why = NULL;

    if (disk_verify(cli, args, disk, &summary, &why) != RK_OK) {
        if (!backup_is_from_newer_version(backup_disk_read, disk, &summary)) {
            return cannot(cli, "save", "the download is not a valid backup and was discarded", why);
        }
        cli_note(cli, "warning: %s", too_new);
    }
    if (backup_disk_publish(disk) != RK_OK) {
        return cannot(cli, "save", args->words[2], strerror(errno));
    }
    if (disk->through == NULL) { /* else the backup may stand on standard output */
        report(cli, args, ": saved: ", &summary);
    }
    return CLI_DONE;
}

enum cli_exit cmd_snapshot_save(struct cli *cli, const struct args *args)
{
    const char *url = args_has(args, ARGS_STALE)        ? "/v1/snapshot?stale"
                      : args_has(args, ARGS_CONSISTENT) ? "/v1/snapshot?consistent"
                                                        : "/v1/snapshot";
    struct backup_disk disk;
    struct client_response response;
    enum cli_exit result = CLI_REFUSED;

    if (strcmp(args->words[2], "-") == 0 && terminal_is_output()) {
        return cannot(cli, "save", "-",
                      "refusing to write a binary backup to a terminal: name a file");
    }
    client_response_init(&response);
    if (backup_disk_create(&disk, args->words[2], cli->out) != RK_OK ||
        backup_download(cli, url, "saving", &disk, &response) != RK_OK) {
        result = cannot(cli, "save", args->words[2], strerror(errno));
    } else if (response.status == 200) {
        result = keep(cli, args, &disk);
    } else {
        result = cli_refused(cli, "snapshot save", &response);
    }
    backup_disk_close(&disk);
    client_response_done(&response);
    return result;
}

/* --- restore --- */

/* Scripts need no --yes, unless they would overwrite data with that of another cluster. One that was started at a terminal and
 * redirects its errors would wait at a question that nobody sees. */
static bool is_confirmed(const struct cli *cli, const struct args *args, struct backup_disk *disk,
                         const struct backup_summary *summary, const struct restore_plan *plan)
{
    if (args_has(args, ARGS_YES)) {
        return true;
    }
    if (confirm_is_possible(cli) && terminal_behind(cli->err) != NULL) {
        (void)restore_preview(cli, args, disk, summary, plan);
        return confirm_ask(cli, args, "Replace the data in the cluster?");
    }
    if (plan->is_own || restore_target_is_empty(cli)) {
        return true;
    }
    cli_note(cli,
             "nothing was changed: the backup is from another cluster, and the target is not known "
             "to be empty. Check the address, see the changes with --dry-run, and pass --yes to "
             "replace the target's data, tokens and instances. Add --keep-tokens to keep the "
             "present tokens");
    return false;
}

/* The preview needs the cluster's keys, which a member has beside its client.env. */
static void own_keys_load(const struct args *args)
{
    char path[PATH_MAX];
    char message[1024];

    if (!keyring_is_loaded() && defaults_find_file(args->addr, "encryption.keys", path)) {
        const enum rk_status status = keyring_load(path, false, message, sizeof(message));
        (void)status; /* the preview then asks for the file */
    }
}

/* What is damaged is not even sent. */
static enum cli_exit verified_restore(struct cli *cli, const struct args *args,
                                      struct backup_disk *disk,
                                      const struct backup_summary *summary)
{
    struct restore_plan plan;
    const enum cli_exit planned = restore_plan_make(cli, args, &summary->about, &plan);

    if (args_has(args, ARGS_DRY_RUN)) {
        return restore_preview(cli, args, disk, summary, &plan) ? planned : CLI_INCOMPLETE;
    }
    if (planned != CLI_DONE || !is_confirmed(cli, args, disk, summary, &plan) ||
        !restore_upload(cli, args, disk, summary)) {
        return CLI_REFUSED;
    }
    loopback_hosts_warn(cli);
    report(cli, args, ": restored: ", summary);
    return CLI_DONE;
}

enum cli_exit cmd_snapshot_restore(struct cli *cli, const struct args *args)
{
    struct backup_disk disk;
    struct backup_summary summary;
    const char *why = NULL;
    enum cli_exit result = CLI_REFUSED;

    own_keys_load(args);
    if (backup_disk_open(&disk, args->words[2], cli->in) != RK_OK) {
        result = cannot(cli, "restore", args->words[2], strerror(errno));
    } else if (disk_verify(cli, args, &disk, &summary, &why) != RK_OK) {
        result = cannot(cli, "restore", args->words[2], why);
    } else {
        result = verified_restore(cli, args, &disk, &summary);
    }
    backup_disk_close(&disk);
    return result;
}
