/* raftkv encryption: creates and extends key files, and shows and changes which keys the members' files use. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "cli/call.h"
#include "cli/durable_file.h"
#include "cli/member_status.h"
#include "cli/reply.h"
#include "encryption/key_file.h"

enum { REREAD_WAIT_MS = 5000, REREAD_PAUSE_MS = 200 };

static enum cli_exit fail(const struct cli *cli, const char *path, const char *cause)
{
    return cli_fail(cli, CLI_REFUSED, "%s: %s", path, cause);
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
        return cli_fail(cli, CLI_REFUSED, "%s", message);
    }
    if (file->is_world_readable) {
        cli_note(cli, "warning: %s is world-readable", path);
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

static json_t *detail_describe(const struct survey_encryption *encryption)
{
    if (encryption->is_file_unusable) {
        return json_string("the key file is missing, unreadable or malformed");
    }
    if (encryption->missing_key != 0) {
        return json_sprintf(
            "key %llu is missing from the key file or has changed%s",
            (unsigned long long)encryption->missing_key,
            encryption->pending_key == 0 && encryption->remaining[0] != '\0' ? "; rewriting" : "");
    }
    if (encryption->remaining[0] != '\0') {
        return json_string(encryption->remaining);
    }
    if (encryption->pending_key != 0) {
        return json_sprintf("key %llu awaits a reload",
                            (unsigned long long)encryption->pending_key);
    }
    return json_string("");
}

static const char *state_name(const struct survey_encryption *encryption)
{
    if (survey_key_is_missing(encryption)) {
        return "key-missing";
    }
    if (encryption->remaining[0] != '\0') {
        return "rewriting";
    }
    return encryption->key > 0 ? "encrypted" : "plaintext";
}

static json_t *member_describe(const struct survey_row *row)
{
    const struct survey_encryption *encryption = &row->encryption;

    if (row->why[0] != '\0') {
        return json_pack("{ssssss}", "Member", row->name, "State", "unknown", "Detail", row->why);
    }
    return json_pack("{sssssIssso}", "Member", row->name, "State", state_name(encryption), "Key",
                     (json_int_t)encryption->key, "Fingerprint", encryption->fingerprint, "Detail",
                     detail_describe(encryption));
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

/* Returns why the members are not known to have one and the same key in their data and their key files, or NULL. */
static const char *unsettled_reason(const struct survey *survey)
{
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        if (survey->rows[i].why[0] == '\0' && survey_key_is_missing(&survey->rows[i].encryption)) {
            return "Do not restart a member whose key is missing: that key may exist only in its "
                   "memory.\n"
                   "Put the right key file back, or run `raftkv encryption reencrypt` to switch to "
                   "the file's last key.";
        }
    }
    if (survey->denial != NULL) {
        return "Only the nodes of --addr are shown, because listing members needs operator:read.";
    }
    if (!survey_has_members(survey)) {
        return "Only the nodes of --addr are shown, because they have not joined a cluster.";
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
        if (row->encryption.pending_key != 0) {
            return "Not every member uses the last key of its key file. Reload those members "
                   "before you delete a key.";
        }
    }
    return NULL;
}

static bool files_were_read_since(const struct survey *survey, uint64_t since_ms)
{
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        if (survey->rows[i].encryption.file_age_ms > survey->taken_ms - since_ms) {
            return false;
        }
    }
    return true;
}

/* Members read their key files once a second. A script that copies a file and then checks the status must not get the
 * verdict on the previous file. Returns false if a member has not read its file in time. */
static bool await_rereading(const struct cli *cli, struct survey *survey)
{
    const uint64_t began_ms = survey->taken_ms;

    while (!files_were_read_since(survey, began_ms)) {
        if (survey->taken_ms - began_ms > REREAD_WAIT_MS) {
            return false;
        }
        client_pause(REREAD_PAUSE_MS);
        (void)survey_refresh(cli, client_no_interrupts, survey);
    }
    return true;
}

static void file_warn(const struct cli *cli, const struct survey_row *row)
{
    if (row->encryption.is_file_world_readable) {
        cli_note(cli, "warning: the key file of %s is world-readable", row->name);
    }
}

static enum cli_exit status_print(const struct cli *cli, const struct survey *survey,
                                  const char *reason)
{
    const char *summary = survey->rows[0].encryption.key > 0
                              ? "No plaintext or older key remains in the members' files."
                              : "The members' files are not encrypted.";
    json_t *members = json_array();

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        file_warn(cli, &survey->rows[i]);
        json_array_append_new(members, member_describe(&survey->rows[i]));
    }
    if (cli->json) {
        (void)json_dumpf(members, cli->out, JSON_COMPACT);
        fputc('\n', cli->out);
    } else {
        (void)reply_print_table(cli, "MEMBER\tSTATE\tKEY\tFINGERPRINT\tDETAIL\n", members,
                                member_append);
        fprintf(cli->out,
                "%s\nOlder backups still need the key that encrypted them, even if no member uses "
                "it.\n",
                reason != NULL ? reason : summary);
    }
    json_decref(members);
    return reason != NULL ? CLI_INCOMPLETE : CLI_DONE;
}

enum cli_exit cmd_encryption_status(struct cli *cli, const struct args *args)
{
    struct survey *survey = rk_heap_zalloc(1, sizeof(*survey));
    enum cli_exit result = survey_begin_thorough(cli, survey);

    (void)args;
    if (result == CLI_DONE) {
        const bool is_current = await_rereading(cli, survey);
        const char *reason = unsettled_reason(survey);
        if (reason == NULL && !is_current) {
            reason = "Not every member has checked its key file recently.";
        }
        result = status_print(cli, survey, reason);
    }
    rk_heap_free(survey);
    return result;
}

/* -- reencrypt -- */

static bool member_reencrypt(const struct cli *cli, const struct survey_row *row)
{
    const char *name = survey_row_name(row);
    char url[SURVEY_URL_SIZE];

    if (row->why[0] != '\0') {
        (void)fail(cli, name, row->why);
        return false;
    }
    if (!row->encryption.has_file) {
        (void)fail(cli, name, "encryption-key-file is not set");
        return false;
    }
    survey_row_url(row, "/v1/agent/reencrypt", url);
    struct call call = call_begin(cli, "PUT", url, NULL);
    const bool is_done = call_send(&call);
    call.response.node = name;
    call.response.outcome = CLIENT_OUTCOME_NONE; /* it is always safe to repeat */
    if (!is_done) {
        (void)call_refused(&call);
    } else if (!cli->json) {
        fprintf(cli->out, "%s: loaded its key file\n", name);
    }
    call_done(&call);
    return is_done;
}

enum cli_exit cmd_encryption_reencrypt(struct cli *cli, const struct args *args)
{
    static struct survey survey;
    uint32_t done_count = 0;

    (void)args;
    if (survey_begin_thorough(cli, &survey) != CLI_DONE) {
        return CLI_REFUSED;
    }
    const bool is_complete = survey_is_complete(cli, &survey);
    for (uint32_t i = 0; i < survey.rows_count; i++) {
        done_count += member_reencrypt(cli, &survey.rows[i]);
    }
    if (done_count == 0) {
        return CLI_REFUSED;
    }
    fputs("Restart no member until `raftkv encryption status` succeeds. Then take a backup, "
          "because older backups still need the key that encrypted them.\n",
          cli->err);
    if (!is_complete) {
        cli_note(cli, SURVEY_INCOMPLETE);
    }
    return is_complete && done_count == survey.rows_count ? CLI_DONE : CLI_INCOMPLETE;
}
