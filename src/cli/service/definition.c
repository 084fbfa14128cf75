#include "cli/service/definition.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/ascii.h"
#include "base/text/parse.h"
#include "cli/credentials.h"
#include "cli/reply.h"
#include "cli/service/hcl.h"
#include "cli/warning.h"
#include "registry/fields.h"

enum { NAME_SIZE_MAX = 255, SKIPPED_SHOWN_MAX = 8 };

struct reader {
    const char *path;
    char *error;
};

enum field_type {
    FIELD_STRING,
    FIELD_DURATION,
    FIELD_STATUS,
    FIELD_TOKEN,
    FIELD_PORT,
    FIELD_NUMBER,
    FIELD_BOOLEAN,
    FIELD_STRINGS,
    FIELD_BLOCK,       /* repeated blocks are merged */
    FIELD_BLOCKS,      /* repeated blocks form a list */
    FIELD_MAP,         /* any keys; all values are of the type block->fields[0] */
    FIELD_IGNORED,     /* Consul has it, and the service works without it */
    FIELD_SCOPE,       /* a namespace or a partition, of which only the default exists */
    FIELD_UNSUPPORTED, /* Consul has it, and the check cannot work without it */
};

struct field {
    const char *name; /* name in the API; NULL ends a table */
    enum field_type type;
    const struct block *block;
    const char *key; /* name in a file; NULL: the same as `name` */
};

struct block {
    const struct field *fields;
    /* Validates the converted block and adds defaults. May be NULL. */
    bool (*finish)(const struct reader *reader, uint32_t line, json_t *object);
};

static void message_format(const struct reader *reader, uint32_t line, char *ret,
                           const char *format, va_list arguments)
    __attribute__((format(printf, 4, 0)));
static bool fail(const struct reader *reader, uint32_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void warn(const struct reader *reader, uint32_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void message_format(const struct reader *reader, uint32_t line, char *ret,
                           const char *format, va_list arguments)
{
    const int size = snprintf(ret, DEFINITION_MESSAGE_SIZE, "%.512s:%u: ", reader->path, line);

    (void)vsnprintf(ret + size, DEFINITION_MESSAGE_SIZE - (size_t)size, format, arguments);
}

static bool fail(const struct reader *reader, uint32_t line, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    message_format(reader, line, reader->error, format, arguments);
    va_end(arguments);
    return false;
}

static void warn(const struct reader *reader, uint32_t line, const char *format, ...)
{
    char message[DEFINITION_MESSAGE_SIZE];
    va_list arguments;

    va_start(arguments, format);
    message_format(reader, line, message, format, arguments);
    va_end(arguments);
    warning_print(rk_bytes_of(message));
}

static bool has(const json_t *object, const char *name)
{
    return json_object_get(object, name) != NULL;
}

/* --- rules for complete blocks --- */

static void default_set(json_t *object, const char *name, const char *from)
{
    if (!has(object, name) && has(object, from)) {
        (void)json_object_set(object, name, json_object_get(object, from));
    }
}

/* A file name need not be UTF-8. */
static void source_set(const struct reader *reader, uint32_t line, json_t *object)
{
    char source[DEFINITION_MESSAGE_SIZE];

    (void)snprintf(source, sizeof(source), "%.512s:%u", reader->path, line);
    (void)json_object_set_new(object, "Source", json_string_nocheck(source));
}

static bool check_finish(const struct reader *reader, uint32_t line, json_t *check)
{
    const bool is_script = has(check, "Args");
    const bool is_probe =
        is_script || has(check, "HTTP") || has(check, "TCP") || has(check, "GRPC");
    const bool is_alias = has(check, "AliasService") || has(check, "AliasNode");

    if (is_probe + is_alias + has(check, "TTL") != 1) {
        return fail(reader, line,
                    "a check needs exactly one of http, tcp, grpc, ttl, args and alias_service");
    }
    if (is_probe != has(check, "Interval")) {
        return fail(reader, line, "%s",
                    is_probe ? "the check needs an interval"
                             : "a TTL or alias check cannot have an interval");
    }
    if (json_integer_value(json_object_get(check, "FailuresBeforeWarning")) >
        json_integer_value(json_object_get(check, "FailuresBeforeCritical"))) {
        return fail(reader, line, "failures_before_warning exceeds failures_before_critical");
    }
    if (is_script) {
        warn(reader, line,
             "script and Docker checks are never run, and are rejected unless script-checks is set "
             "to keep");
    }
    return true;
}

/* As in Consul, a nested check belongs to the enclosing service and uses its token. */
static bool nested_check_finish(const struct reader *reader, uint32_t line, json_t *check)
{
    (void)json_object_del(check, "ServiceID");
    (void)json_object_del(check, "Token");
    return check_finish(reader, line, check);
}

static bool top_check_finish(const struct reader *reader, uint32_t line, json_t *check)
{
    default_set(check, "CheckID", "Name");
    default_set(check, "Name", "CheckID");
    source_set(reader, line, check);
    return has(check, "Name") ? check_finish(reader, line, check)
                              : fail(reader, line, "a check outside a service needs a name");
}

static bool weights_finish(const struct reader *reader, uint32_t line, json_t *weights)
{
    const json_t *passing = json_object_get(weights, "Passing");

    return passing == NULL || json_integer_value(passing) > 0 ||
           fail(reader, line, "the passing weight must be at least 1");
}

static bool service_finish(const struct reader *reader, uint32_t line, json_t *service)
{
    const char *name = reply_text(service, "Name");
    const char *address = reply_text(service, "Address");

    default_set(service, "ID", "Name");
    source_set(reader, line, service);
    if (*name == '\0') {
        return fail(reader, line, "the service needs a name");
    }
    if (strlen(name) > NAME_SIZE_MAX || strlen(reply_text(service, "ID")) > NAME_SIZE_MAX) {
        return fail(reader, line, "the name and the ID must each be at most %d bytes",
                    NAME_SIZE_MAX);
    }
    if (strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0 ||
        strcmp(address, "[::]") == 0) {
        return fail(reader, line, "clients cannot connect to %s; omit the address", address);
    }
    return true;
}

/* --- the schema --- */

#define FIELDS(...)                  ((const struct field[]){__VA_ARGS__, {.name = NULL}})
#define PLAIN(name_, type_)          {.name = (name_), .type = FIELD_##type_}
#define NESTED(name_, type_, block_) {.name = (name_), .type = FIELD_##type_, .block = &(block_)}
/* Consul reads the plural first. The order determines the default IDs of checks. */
#define LISTED(plural, singular, block_)              \
    NESTED(plural, BLOCKS, block_),                   \
    {                                                 \
        (plural), FIELD_BLOCKS, &(block_), (singular) \
    }

static const struct block strings_map = {.fields = FIELDS(PLAIN("", STRING))};
static const struct block lists_map = {.fields = FIELDS(PLAIN("", STRINGS))};

/* Converts a row of registry/fields.h. The first entry that matches a key applies, so exceptions precede the rows. */
#define ROW(identifier, tag, type_, max, name_, ...) {.name = (name_), .type = AS_##type_},

#define AS_TEXT      FIELD_STRING
#define AS_ADDRESS   FIELD_STRING
#define AS_OUTPUT    FIELD_IGNORED
#define AS_NUMBER    FIELD_NUMBER
#define AS_FLAG      FIELD_BOOLEAN
#define AS_DURATION  FIELD_DURATION
#define AS_STATUS    FIELD_STATUS
#define AS_LIST      FIELD_STRINGS
#define AS_HEADER    FIELD_MAP, .block = &lists_map
#define AS_META      FIELD_MAP, .block = &strings_map
#define AS_PORTS     FIELD_BLOCKS, .block = &port_block
#define AS_ENDPOINTS FIELD_MAP, .block = &addresses_map

static const struct field check_fields[] = {
    PLAIN("CheckID", STRING),
    {.name = "CheckID", .type = FIELD_STRING, .key = "ID"},
    PLAIN("Token", TOKEN),
    PLAIN("Args", STRINGS),
    {.name = "Args", .type = FIELD_STRINGS, .key = "ScriptArgs"},
    PLAIN("UDP", UNSUPPORTED),
    PLAIN("H2PING", UNSUPPORTED),
    PLAIN("OSService", UNSUPPORTED),
    PLAIN("H2PingUseTLS", IGNORED),
    PLAIN("Namespace", SCOPE),
    PLAIN("Partition", SCOPE),
    REGISTRY_CHECK_FIELDS(ROW) REGISTRY_DEFINITION_FIELDS(ROW){.name = NULL},
};
static const struct block nested_check = {check_fields, nested_check_finish};
static const struct block top_check = {check_fields, top_check_finish};

static const struct block sidecar = {
    .fields =
        FIELDS(PLAIN("Address", STRING), PLAIN("Port", PORT), PLAIN("Tags", STRINGS),
               NESTED("Meta", MAP, strings_map), LISTED("Checks", "Check", nested_check),
               PLAIN("Name", IGNORED), PLAIN("Kind", IGNORED), PLAIN("Token", IGNORED),
               PLAIN("Weights", IGNORED), PLAIN("TaggedAddresses", IGNORED),
               PLAIN("EnableTagOverride", IGNORED), PLAIN("Locality", IGNORED),
               PLAIN("SocketPath", IGNORED), PLAIN("Ports", IGNORED), PLAIN("Connect", IGNORED),
               PLAIN("Proxy", IGNORED), PLAIN("Namespace", SCOPE), PLAIN("Partition", SCOPE))};
static const struct block connect_block = {
    .fields = FIELDS(REGISTRY_CONNECT_FIELDS(ROW) NESTED("SidecarService", BLOCK, sidecar),
                     PLAIN("Proxy", IGNORED))};
static const struct block weights_block = {
    (const struct field[]){REGISTRY_WEIGHTS_FIELDS(ROW){.name = NULL}}, weights_finish};
static const struct block address_block = {
    .fields = FIELDS(PLAIN("Address", STRING), PLAIN("Port", PORT))};
static const struct block port_block = {
    .fields = FIELDS(PLAIN("Name", STRING), PLAIN("Port", PORT), PLAIN("Default", BOOLEAN))};
static const struct block addresses_map = {.fields = FIELDS(NESTED("", BLOCK, address_block))};

static const struct field service_fields[] = {
    PLAIN("Name", STRING),
    PLAIN("ID", STRING),
    PLAIN("Port", PORT),
    REGISTRY_SERVICE_FIELDS(ROW) PLAIN("Token", TOKEN),
    NESTED("Weights", BLOCK, weights_block),
    NESTED("Connect", BLOCK, connect_block),
    LISTED("Checks", "Check", nested_check),
    PLAIN("Proxy", IGNORED),
    PLAIN("Locality", IGNORED),
    PLAIN("AI", IGNORED),
    PLAIN("Namespace", SCOPE),
    PLAIN("Partition", SCOPE),
    {.name = NULL},
};
static const struct block service_block = {service_fields, service_finish};

static const struct field file_fields[] = {
    LISTED("Services", "Service", service_block),
    LISTED("Checks", "Check", top_check),
    {.name = NULL},
};

/* --- conversion --- */

/* Ignores case and underscores, so that "tls_skip_verify" matches "TLSSkipVerify". */
static bool field_matches(const struct field *field, const char *key)
{
    const char *name = field->key != NULL ? field->key : field->name;

    for (; *key != '\0'; key++) {
        if (*key != '_' && rk_ascii_lower((uint8_t)*key) != rk_ascii_lower((uint8_t)*name++)) {
            return false;
        }
    }
    return *name == '\0';
}

static const struct field *field_find(const struct field *fields, const char *key)
{
    while (fields->name != NULL && !field_matches(fields, key)) {
        fields++;
    }
    return fields->name != NULL ? fields : NULL;
}

static bool is_token(const char *text)
{
    size_t size = 0;

    while ((uint8_t)text[size] > ' ' && (uint8_t)text[size] <= '~') {
        size++;
    }
    return text[size] == '\0' && size < CREDENTIALS_TOKEN_SIZE;
}

/* Generated files spell out unset fields as "", "0s" or []. */
static bool is_unset(enum field_type type, const json_t *value)
{
    const char *text = json_string_value(value);
    int64_t duration_ns = 0;

    if (text == NULL) {
        return json_is_null(value) || (json_is_array(value) && json_array_size(value) == 0);
    }
    return *text == '\0' || (type == FIELD_DURATION &&
                             rk_parse_duration(text, &duration_ns) == RK_OK && duration_ns == 0);
}

/* Returns what a value of this type must be, or NULL if `value` is valid. */
static const char *scalar_fault(enum field_type type, const json_t *value)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    const double number = json_is_number(value) ? json_number_value(value) : -1;
    const bool is_count = number >= 0 && number <= INT32_MAX && number == (int32_t)number;
    int64_t duration_ns = 0;

    if (type == FIELD_DURATION) {
        return rk_parse_duration(text, &duration_ns) == RK_OK && duration_ns > 0
                   ? NULL
                   : "a duration such as \"10s\"";
    }
    if (type == FIELD_STATUS) {
        return strcmp(text, "passing") == 0 || strcmp(text, "warning") == 0 ||
                       strcmp(text, "critical") == 0
                   ? NULL
                   : "\"passing\", \"warning\" or \"critical\"";
    }
    if (type == FIELD_TOKEN) {
        return json_is_string(value) && is_token(text) ? NULL : "the SecretID of an ACL token";
    }
    if (type == FIELD_PORT) {
        return is_count && number <= UINT16_MAX ? NULL : "a number from 0 to 65535, without quotes";
    }
    if (type == FIELD_NUMBER) {
        return is_count ? NULL : "a non-negative integer, without quotes";
    }
    if (type == FIELD_BOOLEAN) {
        return json_is_boolean(value) ? NULL : "true or false, without quotes";
    }
    return json_is_string(value) ? NULL : "a string in double quotes";
}

/* Returns the member `name` of `parent`. If there is none, `empty` becomes that member. Consumes `empty`. */
static json_t *member_ensure(json_t *parent, const char *name, json_t *empty)
{
    if (!has(parent, name)) {
        (void)json_object_set(parent, name, empty);
    }
    json_decref(empty);
    return json_object_get(parent, name);
}

static bool strings_convert(const struct reader *reader, const char *key, const json_t *node,
                            json_t *ret)
{
    const json_t *list = hcl_value(node);
    bool is_valid = json_is_array(list);

    for (size_t i = 0; i < json_array_size(list) && is_valid; i++) {
        json_t *element = hcl_value(json_array_get(list, i));
        is_valid = json_is_string(element) && json_array_append(ret, element) == 0;
    }
    return is_valid ||
           fail(reader, hcl_line(node), "%.64s must be a list of strings, such as [\"a\"]", key);
}

static bool field_convert(const struct reader *reader, const struct field *field, const char *key,
                          const json_t *node, json_t *ret);

/* Converts each occurrence of a key. */
static bool occurrences_convert(const struct reader *reader, const struct field *field,
                                const char *key, const json_t *nodes, json_t *ret)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (!is_unset(field->type, hcl_value(node)) &&
            !field_convert(reader, field, key, node, ret)) {
            return false;
        }
    }
    return true;
}

static bool fields_convert(const struct reader *reader, const struct field *fields, json_t *members,
                           json_t *ret)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        for (void *at = json_object_iter(members); at != NULL;
             at = json_object_iter_next(members, at)) {
            const char *key = json_object_iter_key(at);
            if (field_matches(field, key) && field_find(fields, key) == field &&
                !occurrences_convert(reader, field, key, json_object_iter_value(at), ret)) {
                return false;
            }
        }
    }
    return true;
}

/* Unlike a field, an entry of a map keeps an empty value. */
static bool map_convert(const struct reader *reader, const struct field *entry, json_t *members,
                        json_t *ret)
{
    for (void *at = json_object_iter(members); at != NULL;
         at = json_object_iter_next(members, at)) {
        const json_t *nodes = json_object_iter_value(at);
        struct field field = *entry;
        field.name = json_object_iter_key(at);
        for (size_t i = 0; i < json_array_size(nodes); i++) {
            if (!field_convert(reader, &field, field.name, json_array_get(nodes, i), ret)) {
                return false;
            }
        }
    }
    return true;
}

static bool unknown_refuse(const struct reader *reader, const struct field *fields, json_t *members)
{
    for (void *at = json_object_iter(members); at != NULL;
         at = json_object_iter_next(members, at)) {
        if (field_find(fields, json_object_iter_key(at)) == NULL) {
            return fail(reader, hcl_line(json_array_get(json_object_iter_value(at), 0)),
                        "unknown field \"%.64s\": correct it, or leave it out",
                        json_object_iter_key(at));
        }
    }
    return true;
}

static bool block_convert(const struct reader *reader, const struct field *field, const char *key,
                          const json_t *node, json_t *ret)
{
    const struct block *block = field->block;
    json_t *members = hcl_value(node);
    json_t *object = json_object();

    if (field->type == FIELD_BLOCKS) {
        (void)json_array_append_new(member_ensure(ret, field->name, json_array()), object);
    } else {
        object = member_ensure(ret, field->name, object);
    }
    if (!json_is_object(members)) {
        return fail(reader, hcl_line(node), "%.64s must be a block in braces", key);
    }
    if (field->type == FIELD_MAP) {
        return map_convert(reader, block->fields, members, object);
    }
    if (!unknown_refuse(reader, block->fields, members) ||
        !fields_convert(reader, block->fields, members, object)) {
        return false;
    }
    if (block == &nested_check && json_object_size(object) == 0) {
        json_t *list = json_object_get(ret, field->name);
        return json_array_remove(list, json_array_size(list) - 1) == 0; /* `check {}` is no check */
    }
    return block->finish == NULL || block->finish(reader, hcl_line(node), object);
}

/* A list of blocks is the same as repeated blocks. */
static bool blocks_convert(const struct reader *reader, const struct field *field, const char *key,
                           const json_t *node, json_t *ret)
{
    const json_t *list = hcl_value(node);

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!block_convert(reader, field, key, json_array_get(list, i), ret)) {
            return false;
        }
    }
    return json_is_array(list) || block_convert(reader, field, key, node, ret);
}

static bool field_convert(const struct reader *reader, const struct field *field, const char *key,
                          const json_t *node, json_t *ret)
{
    json_t *value = hcl_value(node);

    if (field->block != NULL) {
        return blocks_convert(reader, field, key, node, ret);
    }
    if (field->type == FIELD_STRINGS) {
        return strings_convert(reader, key, node, member_ensure(ret, field->name, json_array()));
    }
    if (field->type == FIELD_UNSUPPORTED) {
        return fail(reader, hcl_line(node), "%.64s checks are not supported", key);
    }
    if (field->type == FIELD_SCOPE) {
        const char *name = json_is_string(value) ? json_string_value(value) : "?";
        return *name == '\0' || strcmp(name, "default") == 0 ||
               fail(reader, hcl_line(node), "%.64s is not supported: only \"default\" exists", key);
    }
    if (field->type == FIELD_IGNORED) {
        warn(reader, hcl_line(node), "field \"%.64s\" is not supported and is ignored", key);
        return true;
    }
    const char *expected = scalar_fault(field->type, value);
    if (expected != NULL) {
        return fail(reader, hcl_line(node), "%.64s must be %s", key, expected);
    }
    if (has(ret, field->name)) {
        warn(reader, hcl_line(node), "%.64s is set more than once; this value is used", key);
    }
    (void)json_object_set_new(ret, field->name,
                              json_is_real(value) ? json_integer((json_int_t)json_real_value(value))
                                                  : json_incref(value));
    return true;
}

static void settings_warn(const struct reader *reader, json_t *members)
{
    struct rk_buf text;
    uint32_t count = 0;

    rk_buf_init(&text, DEFINITION_MESSAGE_SIZE);
    rk_buf_append_text(&text, reader->path);
    rk_buf_append_text(&text, ": skipped settings that are not service or check definitions: ");
    for (void *at = json_object_iter(members); at != NULL;
         at = json_object_iter_next(members, at)) {
        const char *key = json_object_iter_key(at);
        if (field_find(file_fields, key) == NULL && count++ <= SKIPPED_SHOWN_MAX) {
            rk_buf_append_text(&text, count > 1 ? ", " : "");
            rk_buf_append_text(&text, count > SKIPPED_SHOWN_MAX ? "..." : key);
        }
    }
    if (count > 0) {
        warning_print(rk_buf_bytes(&text));
    }
    rk_buf_done(&text);
}

void definitions_init(struct definitions *definitions)
{
    *definitions = (struct definitions){.services = json_array(), .checks = json_array()};
}

void definitions_done(struct definitions *definitions)
{
    json_decref(definitions->services);
    json_decref(definitions->checks);
}

bool definitions_parse(struct definitions *definitions, const char *path, struct rk_bytes text,
                       char error[DEFINITION_MESSAGE_SIZE])
{
    const struct reader reader = {.path = path, .error = error};
    struct hcl_error syntax;
    json_t *root = hcl_parse(text, &syntax);

    error[0] = '\0';
    if (root == NULL) {
        return fail(&reader, syntax.line, "%s", syntax.reason);
    }
    json_t *file = json_object();
    settings_warn(&reader, hcl_value(root));
    const bool is_valid = fields_convert(&reader, file_fields, hcl_value(root), file);
    if (is_valid) {
        (void)json_array_extend(definitions->services, json_object_get(file, "Services"));
        (void)json_array_extend(definitions->checks, json_object_get(file, "Checks"));
    }
    json_decref(file);
    json_decref(root);
    return is_valid;
}
