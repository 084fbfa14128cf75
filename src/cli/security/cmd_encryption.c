/* raftkv encryption: creates and extends key files, and shows which keys the members' files use. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "cli/cluster/survey.h"
#include "cli/reply.h"
#include "cli/security/durable_file.h"
#include "encryption/key_file.h"

static enum cli_exit fail(const struct cli *cli, const char *path, const char *cause)
{
    fprintf(cli->err, "raftkv: %s: %s: %s\n", cli->what, path, cause);
    return CLI_REFUSED;
}

enum cli_exit cmd_encryption_init(struct cli *cli, const struct args *args)
{
    const char *path = args->words[2];
    struct key_file *file = key_file_new();

    rk_buf_append_text(&file->text, "# RaftKV encryption keys. The last one encrypts new data.\n");
    const bool has_key = key_file_generate(file);
    RK_ASSERT(has_key);
    const int error = durable_file_create(path, 0600, rk_buf_bytes(&file->text));
    key_file_free(file);
    if (error != 0) {
        return fail(
            cli, path,
            error == EEXIST
                ? "exists, and is not overwritten; to add a key, use `raftkv encryption rotate`"
                : strerror(error));
    }
    fprintf(cli->err,
            "Created %s with key 1. Keep a copy apart from your backups: without it, the data "
            "cannot be read.\n",
            path);
    return CLI_DONE;
}

static enum cli_exit key_append(const struct cli *cli, const char *path)
{
    char message[1024];
    struct key_file *file = key_file_read(path, message, sizeof(message));

    if (file == NULL) {
        fprintf(cli->err, "raftkv: %s: %s\n", cli->what, message);
        return CLI_REFUSED;
    }
    const int error =
        key_file_generate(file) ? durable_file_replace(path, rk_buf_bytes(&file->text)) : EFBIG;
    if (error == 0) {
        fprintf(cli->err,
                "Added key %u to %s. Update your spare copy, copy the file to each node, and run "
                "`raftkv reload`.\n",
                file->keys[file->count - 1].id.number, path);
    }
    key_file_free(file);
    return error == 0 ? CLI_DONE : fail(cli, path, strerror(error));
}

enum cli_exit cmd_encryption_rotate(struct cli *cli, const struct args *args)
{
    const char *path = args->words[2];
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat locked;
    struct stat current;

    if (fd < 0) {
        return fail(cli, path, strerror(errno));
    }
    /* Of two concurrent rotations, one would replace a key that a node may already use. */
    const bool is_ours = flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &locked) == 0 &&
                         stat(path, &current) == 0 && locked.st_ino == current.st_ino;
    const enum cli_exit result =
        is_ours ? key_append(cli, path)
                : fail(cli, path, "cannot lock the file; another rotation may be running");
    (void)close(fd);
    return result;
}

/* -- status -- */

static json_t *member_describe(const struct survey_row *row)
{
    const struct survey_encryption *encryption = &row->encryption;
    const char *state = encryption->key > 0 ? "encrypted" : "plaintext";

    if (row->why[0] != '\0') {
        return json_pack("{ssssss}", "Member", row->name, "State", "unknown", "Detail", row->why);
    }
    return json_pack("{sssssIssss}", "Member", row->name, "State",
                     encryption->remaining[0] != '\0' ? "rewriting" : state, "Key",
                     (json_int_t)encryption->key, "Fingerprint", encryption->fingerprint, "Detail",
                     encryption->remaining);
}

static void member_append(struct rk_buf *table, const json_t *member)
{
    reply_append_cell(table, member, "Member", '\t');
    reply_append_cell(table, member, "State", '\t');
    if (reply_take_number(member, "Key") > 0) {
        reply_append_field(table, "", member, "Key");
    } else {
        rk_buf_append_byte(table, '-');
    }
    rk_buf_append_byte(table, '\t');
    reply_append_cell(table, member, "Fingerprint", '\t');
    reply_append_cell(table, member, "Detail", '\n');
}

/* Returns why the members are not known to have one and the same key, or NULL. */
static const char *unsettled_reason(const struct survey *survey)
{
    if (survey->denial != NULL) {
        return "Only the nodes of --addr are shown, because listing members needs operator:read.";
    }
    for (const struct survey_row *row = survey->rows; row < survey->rows + survey->rows_count;
         row++) {
        if (row->why[0] != '\0') {
            return "Not every member has responded.";
        }
        if (row->encryption.remaining[0] != '\0') {
            return "Not every member has finished rewriting its files.";
        }
        if (strcmp(row->encryption.fingerprint, survey->rows[0].encryption.fingerprint) != 0) {
            return "The members do not use the same key. A backup has the key of the member that "
                   "wrote it.";
        }
    }
    return NULL;
}

static enum cli_exit status_print(const struct cli *cli, const struct survey *survey)
{
    const char *reason = unsettled_reason(survey);
    const char *summary = survey->rows[0].encryption.key > 0
                              ? "No plaintext or older key remains in the members' files."
                              : "The members' files are not encrypted.";
    json_t *members = json_array();

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        json_array_append_new(members, member_describe(&survey->rows[i]));
    }
    if (cli->json) {
        (void)json_dumpf(members, cli->out, JSON_COMPACT);
        fputc('\n', cli->out);
    } else {
        (void)reply_print_table(cli, "MEMBER\tSTATE\tKEY\tFINGERPRINT\tDETAIL\n", members,
                                member_append);
        fprintf(cli->out,
                "%s\nKeep old keys for as long as you keep the backups that they encrypted.\n",
                reason != NULL ? reason : summary);
    }
    json_decref(members);
    return reason != NULL ? CLI_INCOMPLETE : CLI_DONE;
}

enum cli_exit cmd_encryption_status(struct cli *cli, const struct args *args)
{
    struct survey *survey = rk_heap_zalloc(1, sizeof(*survey));
    enum cli_exit result = survey_begin(cli, cli->what, survey);

    (void)args;
    if (result == CLI_DONE) {
        result = status_print(cli, survey);
    }
    rk_heap_free(survey);
    return result;
}
