/* key_source.h -- streams the keys under a prefix, in key order, from the cluster or from a backup file.
 *
 * Thread: the main one. Memory does not depend on the number of keys.
 */
#ifndef RK_CLI_KV_KEY_SOURCE_H
#define RK_CLI_KV_KEY_SOURCE_H

#include "cli/cli.h"
#include "cli/key_record.h"
#include "cli/secrets.h"

struct key_source {
    const char *prefix;
    bool
        is_folder; /* the prefix may lack its final slash, and only the keys in the folder are needed */
    const char *progress; /* the verb of a progress line on the terminal; NULL: no line */
    /* The record is valid during the call. To stop reading, report the cause and return false. */
    bool (*on_key)(void *context, const struct key_record *record);
    void *context;
    struct secrets *secrets; /* optional output, set before the first key; the caller frees it */
    bool is_partial;         /* output: the token's rules may have hidden some keys */
};

/* Reads the backup that --from-snapshot names, or else one listing from the cluster, for which --stale and
 * --consistent apply. A backup is verified before its first key is delivered.
 * Returns CLI_DONE if all keys were delivered. Otherwise the cause is on cli->err. */
enum cli_exit key_source_read(const struct cli *cli, const struct args *args,
                              struct key_source *source);

#endif
