/* lookups_file.h -- saves the stored lookups, so that they outlast a restart of the proxy. Thread: the main one. */
#ifndef RK_CLI_PROXY_LOOKUPS_FILE_H
#define RK_CLI_PROXY_LOOKUPS_FILE_H

#include "cli/proxy/proxy.h"

/* Zeroed, it saves nothing. */
struct proxy_lookups_file {
    struct proxy *proxy;
    struct proxy_saver *saver;
    uint64_t retry_ms;
    uint64_t written_ms;
    uint64_t pause_ms; /* before a change is written */
    bool was_ready;    /* a member was, at the last tick */
};

/* Loads the file beside `members_file`. Call it after proxy_members_init(). */
void proxy_lookups_file_init(struct proxy_lookups_file *file, struct proxy *proxy,
                             const char *members_file);
void proxy_lookups_file_tick(struct proxy_lookups_file *file, uint64_t now_ms);
/* Keeps the answers of the former cluster out of the file. */
void proxy_lookups_file_leave_cluster(struct proxy_lookups_file *file);
/* Writes the file a last time, and waits for that. */
void proxy_lookups_file_done(struct proxy_lookups_file *file);

#endif
