/* served.h -- checks that the document of an app has the values that a patch of one of its files sets.
 *
 * Thread: any. */
#ifndef RK_APPS_SERVED_H
#define RK_APPS_SERVED_H

#include "base/buf.h"
#include "schema/document.h"

enum served_spelling {
    SERVED_EXACT,
    SERVED_RELAXED,  /* as in Spring, case, dashes and underscores do not count */
    SERVED_VARIABLE, /* nor do dots, so that DB_URL is db.url */
};

/* Appends `name` with a dot after each part, so that a[0].b and a.0.b are equal. */
void served_name_append(struct rk_buf *out, struct rk_bytes name, enum served_spelling spelling);

/* Returns the number of values in `patch` that `document` lacks, and in *ret_count the number of all its values. */
uint32_t served_count_missing(const struct document_node *document,
                              const struct document_node *patch, bool is_spring,
                              uint32_t *ret_count);

#endif
