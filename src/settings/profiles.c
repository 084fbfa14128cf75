#include "settings/profiles.h"

#include "base/ascii.h"
#include "schema/text.h"
#include "settings/cursor.h"

/* The profiles of one document. */
struct activation {
    struct reading *reading;
    struct rk_bytes profiles[SETTINGS_SECTIONS_MAX - 1];
    uint32_t count;
};

/* The start of a setting's full name, with a dot after each part. Spring ignores case, dashes and underscores in names,
 * and does not distinguish nested names from dotted ones. A list index is left out. */
struct path {
    char text[48];
    uint32_t size;
};

static const char too_many[] = "the file has more than 63 profiles";
static const char condition[] = "spring.config.activate.";

static struct path path_join(struct path path, struct rk_bytes name)
{
    for (uint32_t i = 0; i < name.size && name.data[i] != '[' && path.size + 2 < sizeof(path.text);
         i++) {
        if (name.data[i] != '-' && name.data[i] != '_') {
            path.text[path.size++] = (char)rk_ascii_lower(name.data[i]);
        }
    }
    path.text[path.size++] = '.';
    return path;
}

static bool profile_add(struct activation *activation, struct rk_bytes profile, uint32_t line)
{
    for (uint32_t i = 0; i < activation->count; i++) {
        if (text_compare(activation->profiles[i], profile) == 0) {
            return true;
        }
    }
    if (activation->count == SETTINGS_SECTIONS_MAX - 1) {
        return reading_fail(activation->reading, line, too_many);
    }
    activation->profiles[activation->count++] = profile;
    return true;
}

static bool profiles_add(struct activation *activation, const struct document_node *node)
{
    if (node->kind == DOCUMENT_ARRAY && node->count > 0) {
        for (uint32_t i = 0; i < node->count; i++) {
            if (!profiles_add(activation, &node->items[i])) {
                return false;
            }
        }
        return true;
    }
    const bool has_text = node->kind == DOCUMENT_STRING || node->kind == DOCUMENT_NUMBER;
    struct text_cursor cursor = {.rest = has_text ? node->text : rk_bytes_of("")};
    for (bool has_more = true; has_more;) {
        (void)cursor_span(&cursor, CURSOR_BLANKS);
        const struct rk_bytes profile = cursor_span(&cursor, CURSOR_LETTERS CURSOR_DIGITS "_.+-");
        (void)cursor_span(&cursor, CURSOR_BLANKS "\n");
        has_more = cursor_accept(&cursor, ",") || cursor_accept(&cursor, "|");
        if (profile.size == 0 || (!has_more && cursor.rest.size > 0)) {
            return reading_fail(activation->reading, node->line,
                                "expected comma-separated profile names with only A-Z, a-z, 0-9 "
                                "and _.+-; expressions with ! or & are not supported");
        }
        if (!profile_add(activation, profile, node->line)) {
            return false;
        }
    }
    return true;
}

/* Before version 2.4, Spring Boot used `spring.profiles` in YAML files with several documents. */
static bool is_legacy_condition(const struct path *path, const struct document_node *value)
{
    return strcmp(path->text, "spring.profiles.") == 0 && value->kind != DOCUMENT_OBJECT &&
           value->kind != DOCUMENT_NULL;
}

static bool has_condition(struct path parent, const struct document_node *object)
{
    for (uint32_t i = 0; object->kind == DOCUMENT_OBJECT && i < object->count; i++) {
        const struct document_member *member = &object->members[i];
        const struct path path = path_join(parent, member->key.text);
        if (is_legacy_condition(&path, &member->value) ||
            strncmp(path.text, condition, strlen(condition)) == 0 ||
            (strncmp(path.text, condition, path.size) == 0 &&
             has_condition(path, &member->value))) {
            return true;
        }
    }
    return false;
}

bool profiles_has_condition(const struct document_node *root)
{
    return has_condition((struct path){.size = 0}, root);
}

/* Moves the profile names from `object` to `activation`, and removes the objects that held nothing else. */
static bool activation_extract(struct activation *activation, struct path parent,
                               struct document_node *object)
{
    struct reading *reading = activation->reading;
    struct rk_buf kept;
    bool is_valid = true;

    rk_buf_init(&kept, SIZE_MAX);
    for (uint32_t i = 0; is_valid && i < object->count; i++) {
        struct document_member member = object->members[i];
        const struct path path = path_join(parent, member.key.text);
        const bool is_legacy = is_legacy_condition(&path, &member.value);
        bool is_kept = true;
        if (is_legacy && reading_document(reading, 1) == NULL) {
            reading_warn(reading, member.key.line,
                         "spring.profiles is an ordinary setting in a file with one document; to "
                         "select a profile, use spring.config.activate.on-profile");
        } else if (is_legacy || strcmp(path.text, "spring.config.activate.onprofile.") == 0) {
            is_valid = profiles_add(activation, &member.value);
            is_kept = false;
        } else if (member.value.kind == DOCUMENT_OBJECT && member.value.count > 0 &&
                   path.size < sizeof(condition) && memcmp(path.text, condition, path.size) == 0) {
            is_valid = activation_extract(activation, path, &member.value);
            is_kept = member.value.count > 0;
        } else if (strncmp(path.text, condition, strlen(condition)) == 0) {
            is_valid =
                reading_fail(reading, member.key.line,
                             "the only supported condition is spring.config.activate.on-profile");
        } else if (strcmp(path.text, "spring.config.import.") == 0) {
            reading_warn(reading, member.key.line,
                         "spring.config.import is kept as a setting and is not followed");
        }
        rk_buf_append(&kept, &member, is_kept ? sizeof(member) : 0);
    }
    is_valid = is_valid && (activation->count == 0 || reading_set_members(reading, object, &kept));
    rk_buf_done(&kept);
    return is_valid;
}

static bool section_add(struct reading *reading, struct rk_bytes profile,
                        const struct document_node *root)
{
    struct settings *settings = reading->settings;
    struct settings_section *existing = NULL;
    uint32_t profiles_count = 0;

    for (uint32_t i = 0; i < settings->sections_count; i++) {
        struct settings_section *section = &settings->sections[i];
        existing = text_compare(section->profile, profile) == 0 ? section : existing;
        profiles_count += section->profile.size > 0 ? 1 : 0;
    }
    if (profile.size == 0 && profiles_count > 0) {
        reading_warn(reading, root->line,
                     "the document has no profile, so its settings are common; unlike in Spring "
                     "Boot, the profiles above override it, so move it up");
    } else if (profile.size == 0 && existing != NULL) {
        reading_warn(reading, root->line,
                     "the document has no profile, so it is merged into the common settings");
    }
    if (existing != NULL) {
        return reading_merge(reading, &existing->root, root);
    }
    if (profile.size > 0 && profiles_count == SETTINGS_SECTIONS_MAX - 1) {
        return reading_fail(reading, root->line, too_many);
    }
    settings->sections[settings->sections_count++] =
        (struct settings_section){.profile = profile, .root = *root};
    return true;
}

static bool document_place(struct reading *reading, struct document_node root)
{
    const bool is_alone = reading_document(reading, 1) == NULL;
    const bool may_have_profile =
        reading->format == SETTINGS_YAML || reading->format == SETTINGS_PROPERTIES;
    struct activation activation = {.reading = reading};

    if (root.kind != DOCUMENT_OBJECT && !is_alone) {
        return reading_fail(reading, root.line,
                            "in a file with several documents, each must be a mapping");
    }
    if (!is_alone && document_find(&root, rk_bytes_of("apiVersion")) != NULL &&
        document_find(&root, rk_bytes_of("kind")) != NULL) {
        return reading_fail(reading, root.line,
                            "Kubernetes manifests cannot be merged; put each one in its own file");
    }
    if (root.kind == DOCUMENT_OBJECT && may_have_profile &&
        !activation_extract(&activation, (struct path){.size = 0}, &root)) {
        return false;
    }
    if (activation.count == 0 && (is_alone || root.count > 0)) {
        return section_add(reading, rk_bytes_of(""), &root);
    }
    for (uint32_t i = 0; i < activation.count && root.count > 0; i++) {
        if (!section_add(reading, activation.profiles[i], &root)) {
            return false;
        }
    }
    return true;
}

bool profiles_separate(struct reading *reading)
{
    for (size_t i = 0; reading_document(reading, i) != NULL; i++) {
        reading->settings->documents_count++;
        if (!document_place(reading, *reading_document(reading, i))) {
            return false;
        }
    }
    return true;
}
