#include "cli/backup_check.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cli/output.h"

enum { LINE_SIZE_MAX = 64 * 1024 };

enum rk_status backup_check(const struct cli *cli, const char *path, struct backup_disk *disk,
                            struct backup_source *ret)
{
    /* A spool makes a temporary key the wanted one, which must not encrypt a data directory. */
    const char *why = "expected a regular file";
    enum rk_status status = backup_disk_open(disk, path, cli->in);

    *ret = (struct backup_source){.read = backup_disk_read, .context = disk};
    if (status != RK_OK) {
        why = strerror(errno);
    } else if (disk->spool != NULL) {
        status = RK_INVALID;
    } else {
        status = backup_verify(backup_disk_read, disk, UINT64_MAX, &ret->summary, &why);
        if (status != RK_OK &&
            backup_is_from_newer_version(backup_disk_read, disk, &ret->summary)) {
            why = "it comes from a newer version; upgrade RaftKV";
        }
    }
    if (status != RK_OK && status != RK_CONFLICT) {
        cli_note(cli, "%s: %s", path, why);
    }
    return status;
}

void backup_describe(FILE *out, const char *path, const char *verdict,
                     const struct backup_summary *summary)
{
    struct rk_buf line;

    rk_buf_init(&line, LINE_SIZE_MAX);
    output_append_safe(&line, rk_bytes_of(path));
    rk_buf_printf(&line, "%s%" PRIu64 " bytes, ", verdict, summary->packed_size);
    if (summary->about.key.number != 0) {
        rk_buf_printf(&line, "encrypted with key %" PRIu32 ", ", summary->about.key.number);
    }
    if (!summary->is_opaque) {
        rk_buf_printf(&line, "%" PRIu64 " keys, ", summary->keys_count);
    }
    rk_buf_printf(&line, "index %" PRIu64 "\n", summary->about.id.index);
    output_bytes(out, rk_buf_bytes(&line));
    rk_buf_done(&line);
}
