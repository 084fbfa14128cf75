/* doctor_bundle.h -- writes the file of `raftkv doctor --bundle`, which is meant to be attached to a bug report.
 *
 * The bundle is one JSON document with the findings and each member's version, settings, status, metrics and recent log.
 * It contains no values, tokens, key material or names of stored keys.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_DOCTOR_BUNDLE_H
#define RK_CLI_CLUSTER_DOCTOR_BUNDLE_H

#include "cli/member_status.h"

/* Collects from the members in `survey` and writes the bundle to `path`, or to cli->out if that is "-". `findings` is JSON
 * text. What could not be collected is named in the bundle and on cli->err.
 * Returns CLI_DONE, CLI_INCOMPLETE if the file lacks a part, or CLI_REFUSED after reporting that it could not be written. */
enum cli_exit doctor_bundle_write(const struct cli *cli, const struct survey *survey,
                                  const char *findings, const char *path);

#endif
