/* guesses.h -- recognizes a removal whose client seems to have misnamed the field that limits it.
 *
 * An empty prefix selects every key, and a missing ServiceID selects the whole node. Unknown input is normally ignored,
 * so a misnamed field would widen the removal. These guesses let the handlers refuse such a request instead.
 *
 * The list of guesses is closed, because each new name could refuse a request of a released client (CONTRIBUTING.md).
 * A new guess may only warn (api/warning.h) or explain an error (api/field_hints.h).
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_GUESSES_H
#define RK_API_GUESSES_H

#include "api/api.h"
#include "base/text/json_usage.h"
#include "registry/read.h"

enum guess_meaning {
    GUESS_PREFIX, /* a key or a prefix */
    GUESS_PART,   /* an instance or a check of a node */
    GUESS_ID,     /* the ID of an instance, but only if the node has one with that ID */
};

enum { GUESS_LETTERS_SIZE = 40 };

/* Keeps only the letters of `name`, in lower case, which is the form in which names are compared. */
void guess_letters_of(struct rk_bytes name, char ret[GUESS_LETTERS_SIZE]);

/* Whether `name` is within one typo of a name with this meaning. */
bool guess_name_means(struct rk_bytes name, enum guess_meaning meaning);

/* Whether `object` has a field with such a name that is neither empty nor a boolean. With `needs_path`, the field must be
 * an array, or a string of more than slashes. */
bool guess_object_has(const struct rk_json_value *object, enum guess_meaning meaning,
                      bool needs_path);

/* Whether the request is a write that seems to have its key or prefix in a parameter. */
bool guess_query_has_prefix(const struct api_call *call);

/* Whether a request to remove the catalog node `name` seems to mean only one of its instances or checks. `node` is NULL
 * if there is no such node. Returns false in that case, and also while api_waits_for_refresh() is true. */
bool guess_removal_means_part(struct api_call *call, const struct rk_json_value *body,
                              struct rk_bytes name, const struct registry_item *node);

#endif
