/* import_undo.h -- finds the folder of an import, the keys that it changes, and the locks that it must skip.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_IMPORT_UNDO_H
#define RK_CLI_KV_IMPORT_UNDO_H

#include "base/limits.h"
#include "cli/history/undo_log.h"
#include "cli/kv/key_set.h"
#include "cli/kv/kv_file.h"

/* Finds the only key of the file, or else the deepest folder that contains all its keys and that `kv revert` can name. */
void import_undo_scope(const struct kv_file *file, char ret[static RK_KEY_SIZE_MAX + 1]);

/* Compares the entries with the live keys, and records the differences in `log`. Sets log->lacks_changes as soon as the history
 * cannot hold the changes. Adds the keys whose lock is held to `locks`, and sorts them. Returns false, with the cause on
 * cli->err, if a key cannot be read. file->next must be 0, and is 0 again afterwards. */
RK_MUST_USE bool import_undo_survey(struct kv_file *file, struct undo_log *log,
                                    struct key_set *locks);

#endif
