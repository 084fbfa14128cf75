/* comparison.h -- fetches the documents of apps, and prints the settings in which two of them differ.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_COMPARISON_H
#define RK_CLI_APP_COMPARISON_H

#include "cli/call.h"

/* An operand of the form NAME or NAME@VERSION. */
struct app_reference {
    char name[256];
    char version[64]; /* a number or an ID; empty for the stable version */
};

/* Returns false after it has reported a malformed operand. */
RK_MUST_USE bool app_reference_parse(const struct cli *cli, const char *operand,
                                     struct app_reference *ret);
struct app_reference app_reference_of(const char *name, uint64_t number);
/* Prepares the request for the document. The call borrows from `reference`. */
struct call app_reference_call(const struct cli *cli, const struct app_reference *reference);
/* Like call_fetch(), but numbers keep their digits. Free the result with document_free(). */
struct document *app_document_fetch(struct call *call);

/* Prints a unified diff with a line for each setting, or nothing if the documents are equal. Secrets are masked.
 * `omitted` is NULL, or an array with the names of settings to leave out. */
enum cli_exit comparison_print(const struct cli *cli, FILE *file, struct app_reference before,
                               struct app_reference after, const json_t *omitted);

#endif
