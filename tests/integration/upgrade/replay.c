/* replay.c -- replays the log of a stopped node without a leader, and prints digests of the state.
 *
 *   replay DATA_DIR [KEY_FILE]
 *
 * The output is the last index, the digest of the final state, and a digest of the states after all entries. The last one
 * reveals a difference that a later entry overwrites. The replay begins as early as the log allows, not at the newest
 * snapshot. Opening the database modifies it, so pass a copy of the directory. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/frame.h"
#include "encryption/keyring.h"
#include "snapshots/backup_state.h"
#include "snapshots/work.h"
#include "storage/log_store_sqlite.h"
#include "storage/snap_store.h"

enum { PATH_SIZE = 4096, MESSAGE_SIZE = 512 };

#define FNV_PRIME UINT64_C(0x100000001b3)

struct replay {
    struct sm *sm;
    raft_index snapshot_index; /* 0 if the replay begins with an empty state */
    uint64_t steps_digest;
};

static void require(enum rk_status status, const char *what)
{
    if (status != RK_OK) {
        (void)fprintf(stderr, "replay: %s: %s\n", what, rk_status_text(status));
        exit(EXIT_FAILURE);
    }
}

static void load_oldest_snapshot(struct replay *replay, const struct log_store *store,
                                 const char *data_dir)
{
    struct snap_store *snapshots = NULL;
    struct snap_info info;
    char path[PATH_SIZE];
    char message[MESSAGE_SIZE] = "";
    uint32_t i = 0;

    while (i < store->snapshots_count && store->snapshots[i].id.index < store->bounds.base.index) {
        i++;
    }
    require(i < store->snapshots_count ? RK_OK : RK_NOT_FOUND, "a snapshot that the log continues");
    (void)snprintf(path, sizeof(path), "%s/snapshots", data_dir);
    require(snap_store_file_open(path, &snapshots, message, sizeof(message)), message);
    require(snap_load(snapshots, store->snapshots[i].id, &replay->sm, &info), path);
    replay->snapshot_index = store->snapshots[i].id.index;
    snap_store_close(snapshots);
}

static enum rk_status apply(void *context, const struct raft_entry *entry)
{
    struct replay *replay = context;
    struct rk_frame frame;
    uint32_t size = 0;
    enum rk_status status = rk_frame_read(entry->frame, &frame, &size);

    if (status != RK_OK || frame.index <= replay->snapshot_index) {
        return status;
    }
    const struct sm_place place = {frame.term, frame.index, frame.time_ms};
    if (entry->type == RAFT_ENTRY_COMMAND) {
        status = offline_apply(&replay->sm, &place, frame.body);
    } else {
        sm_skip(replay->sm, &place);
    }
    replay->steps_digest = (replay->steps_digest ^ sm_digest_now(replay->sm)) * FNV_PRIME;
    return status;
}

int main(int argc, char **argv)
{
    struct replay replay = {.sm = NULL};
    struct log_store *store = NULL;
    raft_index bad_index = 0;
    char path[PATH_SIZE];
    char message[MESSAGE_SIZE] = "";

    if (argc != 2 && argc != 3) {
        (void)fputs("usage: replay DATA_DIR [KEY_FILE]\n", stderr);
        return EXIT_FAILURE;
    }
    if (argc == 3) {
        require(keyring_load(argv[2], true, message, sizeof(message)), message);
    }
    (void)snprintf(path, sizeof(path), "%s/raft.db", argv[1]);
    const struct log_store_sqlite_options options = {.path = path};
    require(log_store_sqlite_open(&options, &store, message, sizeof(message)), message);
    if (store->bounds.base.index == 0) {
        replay.sm = sm_new();
    } else {
        load_oldest_snapshot(&replay, store, argv[1]);
    }
    require(log_store_scan(store, apply, &replay, &bad_index), "the log");
    (void)printf("%" PRIu64 " %016" PRIx64 " %016" PRIx64 "\n", store->bounds.last.index,
                 sm_digest_now(replay.sm), replay.steps_digest);
    sm_free(replay.sm);
    log_store_close(store);
    return EXIT_SUCCESS;
}
