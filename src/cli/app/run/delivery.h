/* delivery.h -- passes a version to a program or to its validator, as variables or in files.
 *
 * Thread: the main one. Memory: delivery_done() frees. */
#ifndef RK_CLI_APP_RUN_DELIVERY_H
#define RK_CLI_APP_RUN_DELIVERY_H

#include "apps/render.h"
#include "cli/app/run/file_set.h"
#include "cli/app/run/version.h"
#include "cli/kv/variables.h"

enum { DELIVERY_FAILURE_SIZE = 512 };

struct delivery {
    const struct args *args;
    enum app_format format;
    char **environment; /* the result of the last successful call */
    /* Why the last call failed; may name settings, but has no values. */
    char failure[DELIVERY_FAILURE_SIZE];
    struct variables variables;
    struct file_set files;
    FILE *err;
};

/* Returns the format of the --file, or APP_FORMAT_ENV if the settings become variables. */
enum app_format delivery_format(const struct args *args);
/* Whether the program might misread the version in that format. */
bool delivery_may_warn(const struct args *args, const struct version *version);

void delivery_init(struct delivery *delivery, const struct args *args);
void delivery_done(struct delivery *delivery);
/* Claims the files, before the functions below are used. On failure, prints an error. */
RK_MUST_USE bool delivery_open(struct delivery *delivery, FILE *err);

/* Prepares the environment of a validator, without touching the program's files. */
RK_MUST_USE bool delivery_stage(struct delivery *delivery, const struct version *version);
/* Removes the temporary files of delivery_stage(). */
void delivery_unstage(struct delivery *delivery);

/* Prepares the environment of the program, and replaces the files that differ. A failure may leave some replaced. */
RK_MUST_USE bool delivery_commit(struct delivery *delivery, const struct version *version);
/* Commits the version of the running program again after a failed switch. On failure, prints an error. */
bool delivery_restore(struct delivery *delivery, const struct version *version);

#endif
