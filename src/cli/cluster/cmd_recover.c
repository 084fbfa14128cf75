/* raftkv recover: founds a new cluster on one node's data directory or on a backup, when the quorum is gone for good. */
#include <string.h>

#include "base/heap.h"
#include "base/text/json_write.h"
#include "cli/backup_check.h"
#include "cli/cli.h"
#include "cli/output.h"
#include "options/table.h"
#include "snapshots/recover.h"

enum { REPORT_SIZE_MAX = 64 * 1024 };

static void report_json(const struct cli *cli, const struct recovered *recovered)
{
    struct rk_buf buf;
    struct rk_json json;

    rk_buf_init(&buf, REPORT_SIZE_MAX);
    rk_json_init(&json, &buf, true);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "node", recovered->node);
    rk_json_member_text(&json, "peer_address", recovered->peer_address);
    rk_json_member_text(&json, "former_cluster_id", recovered->former_cluster);
    rk_json_member_text(&json, "cluster_id", recovered->cluster);
    rk_json_member_u64(&json, "members_lost", recovered->members_lost);
    rk_json_member_u64(&json, "last_index", recovered->last.index);
    rk_json_member_u64(&json, "last_term", recovered->last.term);
    rk_json_member_u64(&json, "lost_index", recovered->lost_index);
    rk_json_member_u64(&json, "index", recovered->entry.index);
    rk_json_member_u64(&json, "term", recovered->entry.term);
    rk_json_object_end(&json);
    output_bytes(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
}

/* On standard error, whatever is done with the output: it is to be read. */
static void warn(const struct cli *cli, const struct recovered *recovered)
{
    fprintf(cli->err,
            "raftkv: WARNING: node %s alone is the cluster now, under a new id.\n"
            "raftkv: WARNING: what its log did not hold up to entry %llu of term %llu is lost, and "
            "what it "
            "held\nraftkv: WARNING: without a majority counts from now on.\n",
            recovered->node, (unsigned long long)recovered->last.index,
            (unsigned long long)recovered->last.term);
    if (recovered->entry.index == recovered->last.index + 1) {
        fputs("raftkv: WARNING: the disk has no room for a snapshot, so fencing tokens may fall.\n"
              "raftkv: WARNING: to raise them, free up space and recover again with the new id.\n",
              cli->err);
    }
    if (recovered->lost_index > 0) {
        fprintf(cli->err,
                "raftkv: WARNING: this log once reached to entry %llu: its end was lost before.\n",
                (unsigned long long)recovered->lost_index);
    }
    fprintf(
        cli->err,
        "raftkv: WARNING: never start the other %u former member%s on their directories again:\n"
        "raftkv: WARNING: a majority of them would go on as the former cluster.\n",
        recovered->members_lost, recovered->members_lost == 1 ? "" : "s");
}

/* Parses the list as raftkvd does, and puts this node first. */
static bool members_parse(const struct cli *cli, const struct args *args, struct rebuild *ret)
{
    static const char key[] = "initial-cluster";
    struct options *options = rk_heap_zalloc(1, sizeof(*options));
    char why[RECOVER_MESSAGE_SIZE] = "it does not have the node that --node names";
    uint32_t count = 1;

    if (options_row_set(options_row_find(key, strlen(key)), args->initial_cluster, options, why,
                        sizeof(why)) == RK_OK) {
        for (uint32_t i = 0; i < options->initial_cluster_count; i++) {
            const struct options_peer *peer = &options->initial_cluster[i];
            const uint32_t at = strcmp(peer->name, args->node) == 0 ? 0 : count++;
            if (at < RAFT_VOTERS_MAX) {
                memcpy(ret->members[at].name, peer->name, sizeof(peer->name));
                memcpy(ret->members[at].peer_address, peer->address, sizeof(peer->address));
            }
        }
    }
    rk_heap_free(options);
    ret->members_count = count;
    if (ret->members[0].name[0] == '\0') {
        cli_note(cli, "--initial-cluster: %s", why);
    }
    return ret->members[0].name[0] != '\0';
}

static void rebuild_report(const struct cli *cli, const struct args *args,
                           const struct rebuild *rebuild, const struct recovered *recovered)
{
    if (recovered->was_rebuilt) {
        cli_note(cli, "%s was already built from this backup, and keeps its current data",
                 args->data_dir);
    }
    if (args->json) {
        /* The name has only characters that need no escape. */
        fprintf(cli->out, "{\"node\": \"%s\", \"cluster_id\": \"%s\", \"changed\": %s}\n",
                args->node, recovered->cluster, recovered->was_rebuilt ? "false" : "true");
    } else if (!recovered->was_rebuilt) {
        backup_describe(cli->out, args->from_snapshot, ": restored: ", &rebuild->backup.summary);
        fprintf(cli->out, "Start %s, which is the first member of cluster %s.\n", args->node,
                recovered->cluster);
        if (rebuild->members_count > 1) {
            fputs("When it is ready, start the other nodes with empty data directories.\n",
                  cli->out);
        }
    }
}

static enum cli_exit rebuild_run(const struct cli *cli, const struct args *args)
{
    char message[RECOVER_MESSAGE_SIZE];
    struct rebuild rebuild = {.members_count = 0};
    struct recovered recovered;
    struct backup_disk disk;

    if (args->data_dir == NULL || args->node == NULL || args->initial_cluster == NULL) {
        return cli_fail(cli, CLI_USAGE,
                        "--from-snapshot needs --data-dir, --node and --initial-cluster");
    }
    if (!members_parse(cli, args, &rebuild)) {
        return CLI_USAGE;
    }
    enum rk_status status = backup_check(cli, args->from_snapshot, &disk, &rebuild.backup);
    if (status == RK_CONFLICT) {
        cli_note(cli, "%s is encrypted, and %s", args->from_snapshot,
                 args->encryption_key_file == NULL ? "needs --encryption-key-file"
                                                   : "its key is not in that key file");
    }
    if (status == RK_OK) {
        /* The other commands only decrypt with the file. */
        if (args->encryption_key_file != NULL) {
            status = keyring_load(args->encryption_key_file, true, message, sizeof(message));
        }
        if (status == RK_OK) {
            status =
                recover_from_backup(args->data_dir, &rebuild, &recovered, message, sizeof(message));
        }
        if (status == RK_OK) {
            rebuild_report(cli, args, &rebuild, &recovered);
        } else {
            cli_note(cli, "%s", message);
        }
    }
    backup_disk_close(&disk);
    return status == RK_OK ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit cmd_recover(struct cli *cli, const struct args *args)
{
    char message[RECOVER_MESSAGE_SIZE];
    struct recovered recovered;

    if (args_has(args, ARGS_FROM_SNAPSHOT)) {
        return rebuild_run(cli, args);
    }
    if (args_has(args, ARGS_NODE) || args_has(args, ARGS_INITIAL_CLUSTER)) {
        return cli_fail(cli, CLI_USAGE, "--node and --initial-cluster need --from-snapshot");
    }
    if (!args_has(args, ARGS_DATA_DIR) || !args_has(args, ARGS_CLUSTER_ID)) {
        fputs("raftkv: recover needs --data-dir and --cluster-id\n", cli->err);
        return CLI_USAGE;
    }
    if (recover(args->data_dir, args->cluster_id, &recovered, message, sizeof(message)) != RK_OK) {
        fprintf(cli->err, "raftkv: recover: %s\n", message);
        return CLI_REFUSED;
    }
    warn(cli, &recovered);
    if (args->json) {
        report_json(cli, &recovered);
    } else {
        fprintf(cli->out,
                "cluster %s is gone; %s is cluster %s\n"
                "start it with join = %s and no initial-cluster, then add members with empty "
                "directories\n",
                recovered.former_cluster, recovered.node, recovered.cluster,
                recovered.peer_address);
    }
    return CLI_DONE;
}
