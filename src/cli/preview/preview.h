/* preview.h -- collects and prints what a plan would do to apps. Apps with the same change share an entry.
 *
 * Thread: the main one. Memory: preview_done() frees.
 */
#ifndef RK_CLI_PREVIEW_PREVIEW_H
#define RK_CLI_PREVIEW_PREVIEW_H

#include <jansson.h>

#include "cli/cli.h"

struct preview {
    const struct cli *cli;
    json_t *entries;     /* by the JSON text of their change */
    json_t *warnings;    /* a set */
    size_t broken_count; /* apps, including those that would reject the plan */
    bool is_rejected;
    bool needs_confirmation; /* the server refuses the plan without ?strict=false */
    bool is_checked;         /* the server has evaluated the whole plan */
    bool is_filtered;        /* the token may not see every app */
    bool is_partial;         /* the token may not read every layer of an affected app */
    bool hides_values;       /* set by the caller, to omit the settings and the details of faults */
};

void preview_init(struct preview *preview, const struct cli *cli);
void preview_done(struct preview *preview);

/* Adds an AppPreview object of the API. */
void preview_add(struct preview *preview, json_t *app);

void preview_print(const struct preview *preview, FILE *file);
/* These print to cli->err. */
void preview_print_broken(const struct preview *preview);
void preview_print_warnings(const struct preview *preview);
/* Prints a comma and the member "Preview" to cli->out. */
void preview_print_json(const struct preview *preview, bool has_values);

#endif
