#include "server/scheduled_backups.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/min.h"
#include "base/thread.h"
#include "base/time_units.h"
#include "server/backup_folder.h"

enum {
    UNDO_RETRY_MS = 5,
    SWEEP_INTERVAL_MS = 60000,
    PAUSE_MS = 100,
    CHECK_INTERVAL_MS = 1000,
    RETRY_FACTOR = 20, /* the pause after a failed attempt, as a multiple of its duration */
};

struct scheduled_backups {
    const struct options *options;
    struct node *node;
    struct rk_upkeep *upkeep;
    struct root_board *board;
    uint32_t slot;
    pthread_t thread;
    _Atomic bool is_stopping;
    struct node_view view;
    struct backup_about newest;  /* the latest one that was verified; zero: none */
    struct backup_folder stored; /* as of the latest backup that this process took */
    bool is_prune_due;
    struct restore_undo *undo;
    uint64_t undo_made_ms;
};

static struct backup_folder folder_of(const struct scheduled_backups *backups)
{
    const bool has_dir = backups->options->backup_dir[0] != '\0';
    struct backup_folder folder = {
        .path = has_dir ? backups->options->backup_dir : backups->options->data_dir,
        .keep_count = backups->options->backup_keep,
        .interval_ms = backups->options->backup_interval_ms,
        .progress = &backups->undo->progress,
        .about = {.made_ms = rk_wall_ms(),
                  .key = keyring_wanted(),
                  .is_wrapped = backups->options->backup_format == OPTIONS_BACKUP_CONSUL},
        .state_size = backups->view.state_size,
        .is_stopping = &backups->is_stopping,
    };

    memcpy(folder.about.cluster_id, backups->view.cluster_id, sizeof(folder.about.cluster_id));
    memcpy(folder.about.node, backups->view.node_name, sizeof(folder.about.node));
    return folder;
}

/* A file that this process did not write counts only once it is verified. */
static void newest_find(struct scheduled_backups *backups, const struct backup_folder *folder)
{
    const uint64_t made_ms = backup_folder_newest_ms(folder);

    if (made_ms / 1000 != backups->newest.made_ms / 1000 &&
        !backup_folder_verify(folder, made_ms, &backups->newest)) {
        backups->newest = (struct backup_about){.made_ms = 0};
    }
}

/* After a rotation, the key of the newest backup may soon be deleted. */
static bool is_due(const struct scheduled_backups *backups, const struct backup_about *now)
{
    const struct backup_about *newest = &backups->newest;

    return now->made_ms >= newest->made_ms + backups->options->backup_interval_ms ||
           !key_id_equal(now->key, newest->key);
}

static int take(struct scheduled_backups *backups, const struct backup_folder *folder,
                const struct sm_root *root)
{
    const int error = backup_folder_store(folder, root);

    if (error == 0) {
        backups->newest = folder->about;
        backups->stored = *folder;
        backups->is_prune_due = true;
        rk_log(RK_LOG_INFO, "backup", "stored", RK_TEXT("directory", folder->path),
               RK_U64("index", root->last_applied), RK_END);
    }
    return error;
}

static void report(struct scheduled_backups *backups, const struct backup_folder *folder, int error)
{
    char cause[128];

    if (error != 0 && error != backups->upkeep->backup_error && !backups->is_stopping) {
        rk_log(RK_LOG_ERROR, "backup", "store_failed", RK_TEXT("directory", folder->path),
               RK_TEXT("cause", strerror_r(error, cause, sizeof(cause))), RK_END);
    }
    backups->upkeep->backup_error = error;
}

/* Returns the time until the next check. A node with old or diverged data must not displace its good backups. */
static uint64_t check(struct scheduled_backups *backups)
{
    const uint64_t began_ms = rk_monotonic_ms();

    node_view_copy(backups->node, &backups->view);
    if (!backups->view.is_current) {
        return PAUSE_MS;
    }
    struct backup_folder folder = folder_of(backups);
    newest_find(backups, &folder);
    const struct sm_root *root = root_acquire(backups->board, backups->slot);
    folder.about.id = (struct raft_entry_id){.term = root->last_term, .index = root->last_applied};
    folder.is_extra = !is_due(backups, &folder.about);
    const bool takes = !folder.is_extra || root->restored_index > backups->newest.id.index;
    const int error = takes ? take(backups, &folder, root) : 0;
    root_release(backups->board, backups->slot);
    const int prune_error =
        error == 0 && backups->is_prune_due ? backup_folder_prune(&backups->stored) : 0;
    backups->is_prune_due = prune_error != 0;
    report(backups, &folder, error != 0 ? error : prune_error);
    backups->upkeep->backup_stored_ms = backups->newest.made_ms;
    return CHECK_INTERVAL_MS +
           (backups->upkeep->backup_error != 0 ? RETRY_FACTOR * (rk_monotonic_ms() - began_ms) : 0);
}

static bool is_apart(const char *path, const char *other_path)
{
    struct stat one;
    struct stat other;

    return stat(path, &one) == 0 && stat(other_path, &other) == 0 && one.st_dev != other.st_dev;
}

/* Returns 0 or an errno. A second version takes the time, and thus the name, of the first. */
static int undo_write(struct scheduled_backups *backups, const struct sm_root *root, bool is_first)
{
    struct restore_undo *undo = backups->undo;
    char path[PATH_MAX];

    node_view_copy(backups->node, &backups->view);
    struct backup_folder folder = folder_of(backups);
    backups->undo_made_ms = is_first ? folder.about.made_ms : backups->undo_made_ms;
    folder.is_undo = folder.is_extra = true;
    folder.is_apart = is_apart(folder.path, backups->options->data_dir);
    folder.about.made_ms = backups->undo_made_ms;
    folder.about.id = (struct raft_entry_id){.term = root->last_term, .index = root->last_applied};
    folder.about.undoes_tokens = undo->undoes_tokens;
    folder.about.undoes_services = undo->undoes_services;
    undo->index = root->last_applied;
    const int error = backup_folder_store(&folder, root);
    if (error != 0 || !is_first) {
        return error;
    }
    (void)backup_folder_prune(&folder); /* the next backup reports a failure */
    return realpath(backup_folder_path(&folder, folder.about.made_ms, path), undo->path) != NULL
               ? 0
               : errno;
}

/* Stores the current state if a restore asks for that. Returns false if it must be called again soon: two files of the same
 * second would have the same name, and a follower may not have applied the start of the restore yet. */
static bool undo_store(struct scheduled_backups *backups)
{
    struct restore_undo *undo = backups->undo;
    const uint64_t number = undo->wanted;
    const raft_index begin_index = undo->begin_index;
    char cause[128];

    if (number == 0 || number == undo->done) {
        return true;
    }
    const struct sm_root *root = root_acquire(backups->board, backups->slot);
    const bool is_ready = begin_index != 0 ? root->last_applied >= begin_index
                                           : rk_wall_ms() / 1000 != backups->undo_made_ms / 1000;
    const int error = !is_ready ? 0
                      : begin_index != 0 && root->restored_index > begin_index
                          ? ETIMEDOUT
                          : undo_write(backups, root, begin_index == 0);
    root_release(backups->board, backups->slot);
    if (!is_ready) {
        return false;
    }
    if (begin_index != 0 && error == 0) {
        rk_log(RK_LOG_INFO, "restore", "undo_completed", RK_TEXT("path", undo->path), RK_END);
    } else if (begin_index != 0) {
        rk_log(RK_LOG_WARN, "restore", "undo_incomplete", RK_TEXT("path", undo->path),
               RK_TEXT("cause", strerror_r(error, cause, sizeof(cause))), RK_END);
    }
    undo->error = error;
    undo->done = number;
    return true;
}

static void *run(void *context)
{
    struct scheduled_backups *backups = context;
    uint64_t due_ms = backups->options->backup_dir[0] != '\0' ? 0 : UINT64_MAX;
    uint64_t sweep_due_ms = 0;

    while (!backups->is_stopping) {
        backups->upkeep->backup_turned_ms = rk_monotonic_ms();
        const bool is_undo_due = !undo_store(backups);
        if (!is_undo_due && rk_monotonic_ms() >= due_ms) {
            const uint64_t pause_ms = check(backups);
            due_ms = rk_monotonic_ms() + pause_ms;
        }
        if (rk_monotonic_ms() >= sweep_due_ms) {
            struct backup_folder folder = folder_of(backups);
            folder.path = backups->options->data_dir;
            backup_folder_sweep(&folder);
            sweep_due_ms = rk_monotonic_ms() + SWEEP_INTERVAL_MS;
        }
        const uint64_t until_ms =
            is_undo_due ? rk_monotonic_ms() + UNDO_RETRY_MS : rk_min_u64(due_ms, sweep_due_ms);
        const struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
                                       .tv_nsec = (long)(until_ms % 1000 * NS_PER_MS)};
        (void)sem_clockwait(&backups->undo->wake, CLOCK_MONOTONIC, &until);
    }
    return NULL;
}

struct scheduled_backups *scheduled_backups_start(const struct options *options, struct node *node,
                                                  struct root_board *board, uint32_t slot,
                                                  struct restore_undo *undo)
{
    struct scheduled_backups *backups = rk_heap_zalloc(1, sizeof(*backups));
    backups->options = options;
    backups->node = node;
    backups->upkeep = &node_meters(node)->upkeep;
    backups->board = board;
    backups->slot = slot;
    backups->undo = undo;
    rk_thread_need(&backups->thread, "rk-backups", run, backups);
    return backups;
}

void scheduled_backups_stop(struct scheduled_backups *backups)
{
    if (backups != NULL) {
        backups->is_stopping = true;
        (void)sem_post(&backups->undo->wake);
        (void)pthread_join(backups->thread, NULL);
        rk_heap_free(backups);
    }
}
