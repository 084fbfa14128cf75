#include "cli/cluster/restore_preview.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "backup/backup_diff.h"
#include "backup/backup_token.h"
#include "base/clock.h"
#include "base/feature_levels.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "cli/call.h"
#include "cli/cluster/backup_download.h"
#include "cli/defaults.h"
#include "cli/output.h"

/* For each kind of change. */
enum { DRY_RUN_KEYS_MAX = 100000, QUESTION_KEYS_MAX = 10 };

enum fate { FATE_UNKNOWN, FATE_KEPT, FATE_IN_BACKUP, FATE_LOST, FATE_NO_TOKEN };

static const struct {
    const char *name;
    const char *text;
} fates[] = {
    [FATE_UNKNOWN] = {"unknown", "Whether your token survives is unknown, because the backup's "
                                 "tokens cannot be read."},
    [FATE_KEPT] = {"kept", "The cluster keeps its ACL objects, so your token, if any, survives."},
    [FATE_IN_BACKUP] = {"in-backup", "Your token survives, with the permissions that it has in the "
                                     "backup."},
    [FATE_LOST] = {"lost", "Your token does NOT survive: it is not valid in the backup. Pass "
                           "--keep-tokens to keep the current tokens."},
    [FATE_NO_TOKEN] = {"none",
                       "You use no token, but the backup has ACLs. Afterwards, you may need "
                       "one of its tokens."},
};

static const char *const change_names[BACKUP_CHANGES_COUNT] = {"removed", "changed", "added"};

struct preview {
    const struct cli *cli;
    const struct args *args;
    struct backup_disk *disk;
    const struct backup_summary *summary;
    const struct restore_plan *plan;
    enum fate fate;
    char why[512]; /* why the changes are unknown; "" if they are known */
    struct backup_diff diff;
    json_t *keys[BACKUP_CHANGES_COUNT];
    size_t keys_max;
};

/* --- finding the changes --- */

static void give_up(struct preview *preview, const char *what, const char *cause)
{
    (void)snprintf(preview->why, sizeof(preview->why), "%s: %s", what, cause);
}

static void key_file_request(struct preview *preview, const char *what, const char *advice)
{
    const size_t size = sizeof(preview->why);
    char path[PATH_MAX];

    give_up(preview, what, advice);
    const size_t used = strlen(preview->why);
    if (preview->args->encryption_key_file != NULL) {
        (void)snprintf(preview->why + used, size - used,
                       "; one file can hold the keys of two clusters only if their numbers differ");
    } else if (defaults_find_file(preview->args->addr, "encryption.keys", path)) {
        (void)snprintf(preview->why + used, size - used,
                       "; the target cluster's keys are in %.300s", path);
    }
}

static void fate_find(struct preview *preview, bool keeps_tokens)
{
    const char *secret = preview->cli->credentials.token;
    enum backup_token found = BACKUP_HAS_NO_ACLS;
    const char *why = NULL;

    if (!keeps_tokens && backup_token_find(backup_disk_read, preview->disk, secret, rk_wall_ms(),
                                           &found, &why) != RK_OK) {
        preview->fate = FATE_UNKNOWN;
        give_up(preview, "cannot read the backup", why);
    } else if (found == BACKUP_HAS_NO_ACLS) {
        const bool is_undo = preview->plan->is_own && preview->summary->about.undoes_tokens;
        preview->fate = is_undo && !keeps_tokens ? FATE_LOST : FATE_KEPT;
    } else if (secret[0] == '\0') {
        preview->fate = FATE_NO_TOKEN;
    } else {
        preview->fate = found == BACKUP_HAS_TOKEN ? FATE_IN_BACKUP : FATE_LOST;
    }
    preview->diff.keeps_acls = preview->fate == FATE_KEPT;
    preview->diff.keeps_prefixes =
        preview->diff.keeps_acls ||
        (preview->plan->is_own && !preview->summary->about.undoes_tokens);
}

static void on_key(void *context, enum backup_change change, struct rk_bytes key)
{
    struct preview *preview = context;

    if (json_array_size(preview->keys[change]) < preview->keys_max) {
        (void)json_array_append_new(preview->keys[change],
                                    json_stringn_nocheck((const char *)key.data, key.size));
    }
}

static void compare(struct preview *preview, struct backup_disk *download)
{
    struct backup_reader *current = NULL;
    struct backup_reader *restored = NULL;
    const char *why = NULL;
    const enum rk_status status =
        backup_open(backup_disk_read, download, UINT64_MAX, &current, &why);

    if (status == RK_CONFLICT) {
        key_file_request(preview, "the cluster's data is encrypted",
                         "pass a file that has its current key with --encryption-key-file");
    } else if (status != RK_OK ||
               backup_open(backup_disk_read, preview->disk, UINT64_MAX, &restored, &why) != RK_OK ||
               backup_diff_run(&preview->diff, current, restored, &why) != RK_OK) {
        give_up(preview, "cannot compare the backup with the cluster's data", why);
    }
    backup_reader_free(current);
    backup_reader_free(restored);
}

static void changes_find(struct preview *preview)
{
    const struct cli *cli = preview->cli;
    struct client_response response;
    struct backup_disk download;

    client_response_init(&response);
    /* "-" gives an encrypted file without a name, which is never published here. */
    if (backup_disk_create(&download, "-", cli->out) != RK_OK ||
        backup_download(cli, "/v1/snapshot?consistent", "reading the cluster", &download,
                        &response) != RK_OK) {
        give_up(preview, "cannot store the cluster's data in a temporary file", strerror(errno));
    } else if (response.status != HTTP_STATUS_OK) {
        (void)cli_refused(cli, cli->what, &response);
        give_up(preview, "cannot read the cluster's data",
                response.status == HTTP_STATUS_FORBIDDEN ? "permission denied"
                : client_has_no_leader(&response)        ? "the cluster has no leader"
                                                         : "the request failed");
    } else {
        compare(preview, &download);
    }
    backup_disk_close(&download);
    client_response_done(&response);
}

/* --- printing --- */

static struct rk_bytes key_at(const json_t *keys, size_t i)
{
    const json_t *key = json_array_get(keys, i);

    return (struct rk_bytes){(const uint8_t *)json_string_value(key),
                             (uint32_t)json_string_length(key)};
}

static void origin_print(const struct preview *preview, FILE *file)
{
    const struct backup_about *about = &preview->summary->about;
    const uint64_t now_ms = rk_wall_ms();
    const bool is_past = about->made_ms <= now_ms;
    char age[OUTPUT_DURATION_SIZE];

    output_duration((is_past ? now_ms - about->made_ms : about->made_ms - now_ms) / 1000, age);
    fprintf(file, "The backup was taken %s %s, by node ", age,
            is_past ? "ago" : "ahead of this machine's clock");
    output_escaped(file, rk_bytes_of(about->node));
    fputs(" of cluster ", file);
    output_escaped(file, rk_bytes_of(about->cluster_id[0] != '\0' ? about->cluster_id : "unknown"));
    if (preview->plan->cluster_id[0] == '\0' || about->cluster_id[0] == '\0') {
        fputs(".\nWhether that is the target cluster is unknown.\n", file);
    } else if (preview->plan->is_own) {
        fputs(".\nThat is the target cluster.\n", file);
    } else {
        fprintf(file, ".\nThe target is a DIFFERENT cluster: %s.\n", preview->plan->cluster_id);
    }
}

static void keys_print(const struct preview *preview, FILE *file)
{
    for (enum backup_change change = 0; change < BACKUP_CHANGES_COUNT; change++) {
        const size_t listed_count = json_array_size(preview->keys[change]);
        const uint64_t count = preview->diff.counts[BACKUP_KEYS][change];
        if (count > 0) {
            fprintf(file, "\nKeys that would be %s:\n", change_names[change]);
        }
        for (size_t i = 0; i < listed_count; i++) {
            fputs("  ", file);
            output_escaped(file, key_at(preview->keys[change], i));
            fputc('\n', file);
        }
        if (count > listed_count) {
            fprintf(file, "and %" PRIu64 " more\n", count - listed_count);
        }
    }
}

static void counts_print(const struct preview *preview, FILE *file)
{
    fprintf(file, "\n%-20s %9s %9s %9s\n", "DATA", "REMOVED", "CHANGED", "ADDED");
    for (enum backup_kind kind = 0; kind < BACKUP_KINDS_COUNT; kind++) {
        const uint64_t *counts = preview->diff.counts[kind];
        if (kind == BACKUP_KEYS ||
            counts[BACKUP_REMOVED] + counts[BACKUP_CHANGED] + counts[BACKUP_ADDED] > 0) {
            fprintf(file, "%-20s %9" PRIu64 " %9" PRIu64 " %9" PRIu64 "\n", backup_kind_name(kind),
                    counts[BACKUP_REMOVED], counts[BACKUP_CHANGED], counts[BACKUP_ADDED]);
        }
    }
}

static void text_print(const struct preview *preview, FILE *file)
{
    origin_print(preview, file);
    if (preview->why[0] == '\0') {
        keys_print(preview, file);
        counts_print(preview, file);
    } else {
        fprintf(file, "\nThe changes are UNKNOWN: %s.\nAny of the cluster's data may be lost.\n",
                preview->why);
    }
    fprintf(
        file,
        "\n%s\nThe restore removes the sessions and held locks that are newer than the backup.\n"
        "To get back only some keys, see \"Recovering a prefix\" in the manual.\n",
        preview->plan->keeps_services
            ? "The cluster keeps the instances that registered through /v1/agent."
            : "The instances in the backup replace those that run.");
    fprintf(file, "\n%s\n", fates[preview->fate].text);
}

static void changes_render(const struct preview *preview, struct rk_json *json)
{
    rk_json_member_object_begin(json, "counts");
    for (enum backup_kind kind = 0; kind < BACKUP_KINDS_COUNT; kind++) {
        rk_json_member_object_begin(json, backup_kind_name(kind));
        for (enum backup_change change = 0; change < BACKUP_CHANGES_COUNT; change++) {
            rk_json_member_u64(json, change_names[change], preview->diff.counts[kind][change]);
        }
        rk_json_object_end(json);
    }
    rk_json_object_end(json);
    rk_json_member_object_begin(json, "keys");
    for (enum backup_change change = 0; change < BACKUP_CHANGES_COUNT; change++) {
        rk_json_member_array_begin(json, change_names[change]);
        for (size_t i = 0; i < json_array_size(preview->keys[change]); i++) {
            (void)rk_json_bytes(json, key_at(preview->keys[change], i));
        }
        rk_json_array_end(json);
    }
    rk_json_object_end(json);
}

static void json_print(const struct preview *preview, FILE *file)
{
    struct rk_buf buf;
    struct rk_json json;

    rk_buf_init(&buf, UINT32_MAX);
    rk_json_init(&json, &buf, true);
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "made_ms", preview->summary->about.made_ms);
    rk_json_member_text(&json, "node", preview->summary->about.node);
    rk_json_member_text(&json, "cluster_id", preview->summary->about.cluster_id);
    rk_json_member_text(&json, "target_cluster_id", preview->plan->cluster_id);
    rk_json_member_text(&json, "token", fates[preview->fate].name);
    rk_json_member_bool(&json, "keeps_services", preview->plan->keeps_services);
    if (preview->why[0] == '\0') {
        changes_render(preview, &json);
    } else {
        rk_json_member_text(&json, "error", preview->why);
    }
    rk_json_object_end(&json);
    output_bytes(file, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
}

bool restore_preview(const struct cli *cli, const struct args *args, struct backup_disk *disk,
                     const struct backup_summary *summary, const struct restore_plan *plan)
{
    const bool is_dry_run = args_has(args, ARGS_DRY_RUN);
    struct preview preview = {
        .cli = cli,
        .args = args,
        .disk = disk,
        .summary = summary,
        .plan = plan,
        .diff = {.keeps_machines = plan->keeps_services, .on_key = on_key, .context = &preview},
        .keys = {json_array(), json_array(), json_array()},
        .keys_max = is_dry_run ? DRY_RUN_KEYS_MAX : QUESTION_KEYS_MAX};

    fate_find(&preview, plan->keeps_tokens);
    if (plan->feature_level >= RK_FEATURE_LEVEL_MIN &&
        summary->feature_level > plan->feature_level) {
        give_up(&preview, "the cluster would refuse the backup",
                "it has a higher feature level than the cluster");
    } else if (summary->is_opaque) {
        key_file_request(&preview, "the backup is encrypted",
                         "pass its key file with --encryption-key-file");
    } else if (preview.why[0] == '\0') {
        changes_find(&preview);
    }
    if (is_dry_run && cli->json) {
        json_print(&preview, cli->out);
    } else {
        text_print(&preview, is_dry_run ? cli->out : cli->err);
    }
    for (enum backup_change change = 0; change < BACKUP_CHANGES_COUNT; change++) {
        json_decref(preview.keys[change]);
    }
    return preview.why[0] == '\0';
}
