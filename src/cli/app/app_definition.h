/* app_definition.h -- builds and prints the JSON definition of an app, for `raftkv app set` and `app apply`.
 *
 * The server validates the values. Thread: the main one.
 */
#ifndef RK_CLI_APP_APP_DEFINITION_H
#define RK_CLI_APP_APP_DEFINITION_H

#include <jansson.h>

#include "cli/cli.h"

/* A field other than the layers. In a file, it has the name of its flag. */
struct app_field {
    const char *member; /* its name in JSON */
    enum args_flag flag;
    bool is_of_policy;
};
extern const struct app_field app_fields[];
extern const uint32_t app_fields_count;

/* Sets a field from UTF-8 text. Steps are separated by commas, and a schema is read from the file `value`. The value "none"
 * removes the predecessor, the profile or the schema, or sets the policy to null. The other fields of the policy have no
 * effect unless it has steps. `is_stored`: `definition` is what the server has now. Returns false after it has
 * reported an unusable schema. */
RK_MUST_USE bool app_definition_set(const struct cli *cli, json_t *definition,
                                    const struct app_field *field, const char *value,
                                    bool is_stored);

/* Applies a repeated --profile, after the other fields have been set. */
void app_definition_set_profiles(const struct cli *cli, json_t *definition,
                                 const struct args_list *profiles);
/* `name` may end with a format, as in config/shop/data:yaml. */
void app_definition_add_layer(json_t *layers, const char *name, bool is_optional);
bool app_definition_has_policy(const json_t *definition);
/* Compares the layers and fields of two definitions that the server has returned. */
bool app_definition_equal(const json_t *a, const json_t *b);

/* Appends a line for each layer and each field that is set, and then the text of the schema. */
void app_definition_describe(const json_t *definition, struct rk_buf *out);

#endif
