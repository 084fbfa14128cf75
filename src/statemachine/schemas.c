#include "statemachine/schemas.h"

#include "base/equal.h"
#include "omap/omap.h"
#include "statemachine/key_visitor.h"
#include "statemachine/table_rows.h"

static bool schema_read(const struct omap_item *item, struct sm_schema *ret)
{
    struct omap_entry entry;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &entry);
    return sm_schema_row_read(&entry, ret);
}

const char *sm_schema_format_name(enum sm_schema_format format)
{
    static const char *const names[] = {"json", "yaml", "jsonc", "env", "properties"};

    return names[format];
}

enum sm_schema_format sm_schema_format_parse(const char *name)
{
    const struct rk_bytes text = rk_bytes_of(name);
    enum sm_schema_format format = SM_SCHEMA_JSON;

    while (format < SM_SCHEMA_FORMATS_COUNT &&
           !rk_bytes_equal_text(text, sm_schema_format_name(format))) {
        format++;
    }
    return format;
}

bool sm_schema_get(const struct sm_root *root, struct rk_bytes prefix, struct sm_schema *ret)
{
    return schema_read(omap_find(root->schemas, prefix), ret);
}

bool sm_schema_next(const struct sm_root *root, struct rk_bytes after, struct sm_schema *ret)
{
    const struct omap_cut cut = {.key = after, .side = OMAP_AFTER};

    return schema_read(omap_first_after(root->schemas, cut).item, ret);
}

/* Finds the schema with the longest prefix of `key`. Each miss shortens the key to the part that matched. */
static bool longest_prefix_find(const struct sm_root *root, struct rk_bytes key,
                                struct sm_schema *ret)
{
    struct omap_cut cut = {.key = key, .side = OMAP_AFTER};

    while (schema_read(omap_last_before(root->schemas, cut).item, ret)) {
        uint32_t shared = 0;
        while (shared < cut.key.size && shared < ret->prefix.size &&
               key.data[shared] == ret->prefix.data[shared]) {
            shared++;
        }
        if (shared == ret->prefix.size) {
            return true;
        }
        cut.key.size = shared;
    }
    return false;
}

bool sm_schema_value_is_folder(const struct sm_schema_value *value)
{
    return value->value.size == 0 && value->key.data[value->key.size - 1] == '/';
}

bool sm_schema_first_of(const struct sm_root *root, const struct sm_schema_value *value,
                        struct sm_schema *ret)
{
    return !sm_schema_value_is_folder(value) && longest_prefix_find(root, value->key, ret) &&
           (ret->modify_index >= value->written_index || sm_schema_next_of(root, value, ret));
}

bool sm_schema_next_of(const struct sm_root *root, const struct sm_schema_value *value,
                       struct sm_schema *schema)
{
    do {
        const struct rk_bytes shorter = {.data = value->key.data, .size = schema->prefix.size - 1};
        if (!longest_prefix_find(root, shorter, schema)) {
            return false;
        }
    } while (schema->modify_index < value->written_index);
    return true;
}

bool sm_command_visit_values(const struct sm_root *root, const struct sm_command *command,
                             bool (*visit)(void *context, const struct sm_schema_value *value),
                             void *context)
{
    const struct sm_key_visitor visitor = {.root = root, .context = context, .on_store = visit};

    return sm_command_visit_keys(&visitor, command);
}

struct validation {
    const struct sm_root *root;
    raft_index index;
};

static bool schemas_are_unchanged(void *context, const struct sm_schema_value *value)
{
    const struct validation *validation = context;
    struct sm_schema schema;

    for (bool exists = sm_schema_first_of(validation->root, value, &schema); exists;
         exists = sm_schema_next_of(validation->root, value, &schema)) {
        if (schema.modify_index > validation->index) {
            return false;
        }
    }
    return true;
}

/* Returns the index of the state from which the command takes its values, or 0 if it contains them. */
static raft_index source_index(const struct sm_root *root, const struct sm_command *command)
{
    if (command->type == SM_COMMAND_KV_REVERT) {
        return command->revert.guard; /* a later write to its keys makes the revert fail */
    }
    return command->type == SM_COMMAND_KV_RENAME ? sm_kv_index_of_key(root, command->rename.key)
                                                 : 0;
}

bool sm_validation_is_outdated(const struct sm_root *root, const struct sm_command *command,
                               raft_index validated_index)
{
    /* If the keys that the command copies from have changed since the validation, treat it as unvalidated. */
    struct validation validation = {
        .root = root, .index = source_index(root, command) > validated_index ? 0 : validated_index};

    return omap_total(root->schemas).index_max > validation.index &&
           !sm_command_visit_values(root, command, schemas_are_unchanged, &validation);
}
