#include "api/guesses.h"

#include <string.h>
#include <strings.h>

#include "api/body.h"
#include "api/record_json.h"
#include "api/request.h"
#include "api/router.h"
#include "base/array.h"
#include "base/ascii.h"
#include "base/equal.h"
#include "base/text/typed.h"

/* Do not add names: see guesses.h. */
static const struct {
    const char *letters;
    enum guess_meaning meaning;
} names[] = {
    {"key", GUESS_PREFIX},       {"keybytes", GUESS_PREFIX},
    {"keyname", GUESS_PREFIX},   {"keypath", GUESS_PREFIX},
    {"keyprefix", GUESS_PREFIX}, {"name", GUESS_PREFIX},
    {"prefix", GUESS_PREFIX},    {"path", GUESS_PREFIX},
    {"dir", GUESS_PREFIX},       {"directory", GUESS_PREFIX},
    {"folder", GUESS_PREFIX},    {"tree", GUESS_PREFIX},
    {"service", GUESS_PART},     {"serviceid", GUESS_PART},
    {"servicename", GUESS_PART}, {"svcid", GUESS_PART},
    {"check", GUESS_PART},       {"checkid", GUESS_PART},
    {"checkname", GUESS_PART},   {"id", GUESS_ID},
    {"instance", GUESS_ID},      {"instanceid", GUESS_ID},
};

void guess_letters_of(struct rk_bytes name, char ret[GUESS_LETTERS_SIZE])
{
    size_t size = 0;

    for (uint32_t i = 0; i < name.size && size < GUESS_LETTERS_SIZE - 1; i++) {
        const uint8_t letter = rk_ascii_lower(name.data[i]);
        if (letter >= 'a' && letter <= 'z') {
            ret[size++] = (char)letter;
        }
    }
    ret[size] = '\0';
}

bool guess_name_means(struct rk_bytes name, enum guess_meaning meaning)
{
    char letters[GUESS_LETTERS_SIZE];

    guess_letters_of(name, letters);
    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        if (names[i].meaning == meaning && rk_typed_distance(letters, names[i].letters) <= 1) {
            return true;
        }
    }
    return false;
}

/* --- the fields of an object --- */

struct likeness {
    enum guess_meaning meaning;
    bool needs_path;
    bool is_found;
};

static bool compare(void *context, const struct rk_json_unused *field)
{
    struct likeness *search = context;
    const struct rk_bytes text = field->value.text;
    /* A slash may be escaped. The closing quote ends the span. */
    const bool is_path = field->value.kind == RK_JSON_ARRAY ||
                         (field->value.kind == RK_JSON_TEXT &&
                          strspn((const char *)text.data + 1, "/\\") < text.size - 2);

    search->is_found = (search->needs_path ? is_path : field->value.kind != RK_JSON_BOOL) &&
                       guess_name_means(field->name, search->meaning);
    return !search->is_found;
}

bool guess_object_has(const struct rk_json_value *object, enum guess_meaning meaning,
                      bool needs_path)
{
    struct likeness search = {.meaning = meaning, .needs_path = needs_path};
    struct rk_json_usage usage = {.marks = NULL};
    struct rk_json_value copy = *object;

    /* To a new tracker, every field that is not empty is unused. */
    rk_json_usage_begin(&usage, &copy);
    rk_json_mark_searched(&copy, true);
    rk_json_usage_visit(&usage, compare, &search);
    rk_json_usage_done(&usage);
    return search.is_found;
}

/* --- a prefix in the query --- */

/* Unknown parameters are ignored, so a write with ?recurse&prefix=app/ would affect every key. */
bool guess_query_has_prefix(const struct api_call *call)
{
    for (uint32_t i = 0; i < call->fields_count && call->route->method != HTTP_GET; i++) {
        const struct http_field *field = &call->fields[i];
        /* ?keys resembles "key", but is a flag of listings that a client may add to any request. */
        const bool is_flag = strcmp(field->name, "keys") == 0 &&
                             parameter_flag_word(field->value) != FLAG_WORD_OTHER;
        /* ?name=nightly-cleanup labels the request, whereas ?name=app/ seems to be a folder. */
        const bool is_label = strcmp(field->name, "name") == 0 && strchr(field->value, '/') == NULL;
        if (!is_flag && !is_label && request_strip_slashes(rk_bytes_of(field->value)).size > 0 &&
            guess_name_means(rk_bytes_of(field->name), GUESS_PREFIX)) {
            return true;
        }
    }
    return false;
}

/* --- a part of a node --- */

struct extent {
    struct api_call *call;
    struct rk_bytes name;
    const struct registry_item *node; /* NULL if it does not exist */
    bool is_narrower;                 /* the request seems to mean only an instance or a check */
};

/* Clients send back the node that they have read, so its own ID, address and name mean nothing. In the field ID, any
 * other text counts even if nothing has it, or else a repeated request would remove the node. */
static bool text_names_part(const struct extent *it, struct rk_bytes text, bool is_id)
{
    const struct registry_root *registry = &it->call->root->registry;
    struct registry_item item;

    if (text.size == 0 || api_waits_for_refresh(it->call) || it->node == NULL) {
        return false;
    }
    const struct rk_bytes id = registry_text(&it->node->record, REGISTRY_NODE_ID);
    if (rk_bytes_equal(text, registry_text(&it->node->record, REGISTRY_NODE_ADDRESS)) ||
        (id.size == text.size &&
         strncasecmp((const char *)id.data, (const char *)text.data, id.size) == 0)) {
        return false;
    }
    const bool exists = registry_get(registry, REGISTRY_SERVICE, it->name, text, &item) ||
                        registry_get(registry, REGISTRY_CHECK, it->name, text, &item);
    return rk_bytes_equal(text, it->name) ? exists && is_id : exists || is_id;
}

static bool field_examine(void *context, const struct rk_json_unused *field)
{
    struct extent *it = context;
    const bool is_like_id = guess_name_means(field->name, GUESS_ID);
    const bool is_array = field->value.kind == RK_JSON_ARRAY;
    struct rk_json_value value = is_like_id && field->value.kind == RK_JSON_OBJECT
                                     ? record_pick(&field->value, "ID", NULL)
                                     : field->value;
    const bool is_id = field->value.kind == RK_JSON_TEXT && rk_json_name_is(field->name, "ID");
    struct rk_json_walk walk;
    struct rk_buf text;

    if (is_array) {
        rk_json_walk_begin(&walk, &field->value);
    }
    rk_buf_init(&text, BODY_OBJECT_SIZE_MAX);
    do {
        rk_buf_reset(&text);
        it->is_narrower = value.kind == RK_JSON_NUMBER
                              ? is_like_id && text_names_part(it, value.text, false)
                              : rk_json_read_text(&value, &text) == RK_OK &&
                                    text_names_part(it, rk_buf_bytes(&text), is_id);
    } while (!it->is_narrower && is_array && rk_json_walk_element(&walk, &value));
    rk_buf_done(&text);
    return !it->is_narrower;
}

bool guess_removal_means_part(struct api_call *call, const struct rk_json_value *body,
                              struct rk_bytes name, const struct registry_item *node)
{
    struct extent it = {.call = call, .name = name, .node = node};

    rk_json_usage_visit(body->usage, field_examine, &it);
    for (uint32_t i = 0; i < call->fields_count && !it.is_narrower; i++) {
        const char *parameter = call->fields[i].name;
        const struct rk_bytes text = rk_bytes_of(call->fields[i].value);
        const bool is_boolean =
            rk_bytes_equal_text(text, "true") || rk_bytes_equal_text(text, "false");
        it.is_narrower =
            parameter_find(call->route->parameters, parameter) == API_PARAMETERS_COUNT &&
            ((text.size > 0 && !is_boolean &&
              guess_name_means(rk_bytes_of(parameter), GUESS_PART)) ||
             text_names_part(&it, text, false));
    }
    return (it.is_narrower || guess_object_has(body, GUESS_PART, false)) &&
           !api_waits_for_refresh(call) && node != NULL;
}
