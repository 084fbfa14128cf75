/* node_process.h -- starts and stops this machine's raftkvd, through systemd or as a background process.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_NODE_PROCESS_H
#define RK_CLI_SETUP_NODE_PROCESS_H

#include "cli/setup/site.h"

/* Starts a program without input. With `log`, it gets its own session and appends all its output to that file, so that
 * it keeps no pipe of ssh open. Otherwise only its errors are shown. Returns 0 or an errno value. */
int process_spawn(const char *const *words, const char *log, pid_t *ret);
/* Reads the first line of a file. Prints nothing. */
bool process_read_line(const char *path, char *ret, size_t ret_size);
/* Reports that `what` has exited, with the last line of the log at `path`. */
void process_report_exit(const struct site *site, const char *what, const char *path);

/* Runs `systemctl --quiet VERB UNIT`. */
bool systemctl(const struct site *site, const char *verb, const char *unit);
/* The same, for a command whose failure is not an error. Prints nothing. */
bool systemctl_test(const char *verb, const char *unit);

/* Has raftkvd validate a configuration file. */
bool node_process_check_config(const struct site *site, const char *path);

/* Starts the node unless it runs. With systemd, also enables it at boot. */
bool node_process_start(struct site *site);
/* Returns when the node has exited. */
bool node_process_stop(struct site *site);
/* Edits raftkv.conf, and records that the node needs a restart. The record outlasts an interruption. */
bool node_process_configure(const struct site *site, const char *const settings[][2]);
bool node_process_needs_restart(const struct site *site);
/* Leaves the node running if raftkv.conf is invalid. */
bool node_process_restart(struct site *site);
/* Sends SIGHUP to a running node. */
bool node_process_reload(const struct site *site);

/* Fails if the node that node_process_start() started has exited. */
bool node_process_check(struct site *site);

/* Finds the file that starts this program. Sets errno on failure. */
bool process_own_path(struct path *ret);

#endif
