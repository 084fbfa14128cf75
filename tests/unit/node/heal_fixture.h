/* heal_fixture.h -- builds and corrupts a data directory in the real stores. Its log has LAST entries of term 1,
 * with snapshots at OLDER and NEWEST. In database format 3, the rows end with the entries 16, 32, 48 and 50. */
#ifndef RK_TESTS_UNIT_NODE_HEAL_FIXTURE_H
#define RK_TESTS_UNIT_NODE_HEAL_FIXTURE_H

#include "unit/node/node_fixture.h"
#include "unit/storage/storage_support.h"

enum { LAST = 50, OLDER = 20, NEWEST = 40 };

extern char dir[TEST_DIR_SIZE];
extern char message[512];
extern struct node_start_options start; /* has the stores while they are open */

/* The inputs of make_directory(). */
extern struct membership membership; /* in the first entry */
extern struct membership changed;    /* in the entry `changes_at` */
extern raft_index changes_at;        /* 0: never */
extern bool is_packed;               /* a row has several entries */

void execute(const char *sql);
enum rk_status try_open_stores(void);
void open_stores(void);
void close_stores(void);

/* Creates a directory whose log begins after `base`, and closes it. The high-water mark lags behind. */
void make_directory(raft_index base);

/* Appends the entries that the log lacks, several in each transaction. */
void fill_log(void);

void remove_entry(raft_index index);
void damage_entry(raft_index index);

/* Changes one byte, which only the checksum of the payload reveals. */
void damage_payload(raft_index index);

const char *path_of_snapshot(raft_index index);
void damage_snapshot(raft_index index);

#endif
