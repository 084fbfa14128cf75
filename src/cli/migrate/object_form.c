#include "cli/migrate/object_form.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text/rfc3339.h"
#include "cli/reply.h"
#include "registry/fields.h"

enum { DERIVED_MAX = 5 };

#define NAME(identifier, tag, type, max, name, ...) name,
#define NAMES(...)                                  ((const char *const[]){__VA_ARGS__, NULL})

static const char *const *const copied[ITEM_OBJECT_KINDS_COUNT] = {
    [ITEM_POLICY] = NAMES("ID", "Name", "Description", "Rules", "Datacenters"),
    [ITEM_ROLE] = NAMES("ID", "Name", "Description", "Policies", "ServiceIdentities",
                        "NodeIdentities", "TemplatedPolicies"),
    [ITEM_AUTH_METHOD] = NAMES("Name", "Type", "DisplayName", "Description", "MaxTokenTTL",
                               "TokenLocality", "Config"),
    [ITEM_BINDING_RULE] =
        NAMES("ID", "Description", "AuthMethod", "Selector", "BindType", "BindName", "BindVars"),
    [ITEM_TOKEN] = NAMES("AccessorID", "Description", "Policies", "Roles", "ServiceIdentities",
                         "NodeIdentities", "TemplatedPolicies", "Local", "AuthMethod",
                         "ExpirationTime", "SecretID", "CreateTime"),
    [ITEM_QUERY] = NAMES("ID", "Name", "Session", "Token", "Template", "Service", "DNS"),
    [ITEM_NODE] = NAMES("Node", REGISTRY_NODE_FIELDS(NAME) "Meta"),
    [ITEM_SERVICE] =
        NAMES("Node", "ID", "Service", REGISTRY_SERVICE_FIELDS(NAME) "Weights", "Connect"),
    [ITEM_CHECK] = NAMES("Node", "CheckID", REGISTRY_CHECK_FIELDS(NAME) "Definition"),
};
static const struct {
    const char *name;
    const char *const *copied;
} nested[] = {
    {"Weights", (const char *const[]){REGISTRY_WEIGHTS_FIELDS(NAME) NULL}},
    {"Connect", (const char *const[]){REGISTRY_CONNECT_FIELDS(NAME) NULL}},
    {"Definition", (const char *const[]){REGISTRY_DEFINITION_FIELDS(NAME) NULL}},
};
/* The target changes or hides these members after they are copied. */
static const char *const uncompared[] = {"SecretID", "CreateTime", "Status", "Output", NULL};

/* These members are not copied, but nothing is lost: they follow from others, or selection.c translates them. */
static const char *const bookkeeping[] = {"CreateIndex", "ModifyIndex", "RaftIndex", "Hash", NULL};
static const char *const derived[ITEM_OBJECT_KINDS_COUNT][DERIVED_MAX] = {
    [ITEM_TOKEN] = {"Legacy", "Type", "Rules", "ExpirationTTL"},
    [ITEM_NODE] = {"Datacenter"},
    [ITEM_SERVICE] = {"Datacenter"},
    [ITEM_CHECK] = {"ServiceName", "ServiceTags"},
};

/* Seconds since 1970 of an RFC 3339 time; 0 if it is missing, invalid or earlier. */
static uint64_t time_parse(const char *text)
{
    uint64_t time_ms = 0;

    return rk_rfc3339_parse(text, &time_ms) ? time_ms / 1000 : 0;
}

bool object_form_is_expired(const json_t *object)
{
    const uint64_t end_s = time_parse(reply_text(object, "ExpirationTime"));

    return end_s > 0 && end_s <= rk_wall_ms() / 1000;
}

bool object_form_has_grants(const json_t *token)
{
    static const char *const lists[] = {"Policies", "Roles", "ServiceIdentities", "NodeIdentities",
                                        "TemplatedPolicies"};
    size_t count = 0;

    for (size_t i = 0; i < RK_COUNT_OF(lists); i++) {
        count += json_array_size(json_object_get(token, lists[i]));
    }
    return count > 0 || *reply_text(token, "Rules") != '\0';
}

/* Consul and RaftKV differ in which of Go's zero values they omit. */
static bool is_empty(const json_t *value)
{
    const char *text = json_string_value(value);

    if (text != NULL) {
        return *text == '\0';
    }
    return !json_is_true(value) && json_number_value(value) == 0 && json_array_size(value) == 0 &&
           json_object_size(value) == 0;
}

static bool is_zero_time(const char *name, const json_t *value)
{
    static const char *const durations[] = {"Interval", "Timeout", "MaxTokenTTL",
                                            "DeregisterCriticalServiceAfter"};
    const char *text = json_is_string(value) ? json_string_value(value) : "";

    for (size_t i = 0; i < RK_COUNT_OF(durations); i++) {
        if (strcmp(name, durations[i]) == 0) {
            return strcmp(text, "0s") == 0;
        }
    }
    return (strcmp(name, "CreateTime") == 0 || strcmp(name, "ExpirationTime") == 0) &&
           strncmp(text, "0001-", 5) == 0;
}

static bool is_among(const char *const *names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

/* Consul Enterprise names the default namespace and partition, where other editions omit them. */
static bool is_default_scope(const char *name, const json_t *value)
{
    static const char *const scopes[] = {"Namespace", "Partition", "AuthMethodNamespace", NULL};

    return json_is_string(value) && strcmp(json_string_value(value), "default") == 0 &&
           is_among(scopes, name);
}

/* In these maps the user chooses the names, and an empty value has a meaning. */
static bool is_user_map(const char *name)
{
    return strstr(name, "Meta") != NULL || strcmp(name, "Header") == 0 ||
           strcmp(name, "BoundClaims") == 0;
}

/* Removes the empty members at every level. The parsers of both sources limit the depth. */
static void prune(json_t *value) /* NOLINT(misc-no-recursion) */
{
    const char *name = NULL;
    json_t *member = NULL;
    void *next = NULL;

    for (size_t i = 0; i < json_array_size(value); i++) {
        prune(json_array_get(value, i));
    }
    json_object_foreach_safe(value, next, name, member)
    {
        if (!is_user_map(name)) {
            prune(member);
        }
        if (is_empty(member) || is_zero_time(name, member) || is_default_scope(name, member)) {
            (void)json_object_del(value, name);
        }
    }
}

/* Sorts the list `name` of `form` by a member of its entries. Links also lose their names. */
static void list_sort(json_t *form, const char *name, const char *id_member)
{
    const json_t *list = json_object_get(form, name);
    json_t *sorted = json_array();

    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *entry = json_array_get(list, i);
        size_t place = json_array_size(sorted);

        while (place > 0 && strcmp(reply_text(json_array_get(sorted, place - 1), id_member),
                                   reply_text(entry, id_member)) > 0) {
            place--;
        }
        (void)json_object_del(entry, "Name");
        (void)json_array_insert(sorted, place, entry);
    }
    (void)json_object_set_new(form, name, sorted);
}

/* Consul derives TemplateID from the name. Its API spells the variable "name", and its snapshots "Name". */
static void templates_normalize(json_t *form)
{
    const json_t *list = json_object_get(form, "TemplatedPolicies");

    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *variables = json_object_get(json_array_get(list, i), "TemplateVariables");

        (void)json_object_del(json_array_get(list, i), "TemplateID");
        if (json_object_set(variables, "name", json_object_get(variables, "Name")) == 0) {
            (void)json_object_del(variables, "Name");
        }
    }
}

/* RaftKV shows a node without tagged addresses as having its address as "lan" and "wan". */
static void default_addresses_remove(json_t *node)
{
    const char *address = reply_text(node, "Address");
    json_t *defaults = json_pack("{ssss}", "lan", address, "wan", address);

    if (json_equal(json_object_get(node, "TaggedAddresses"), defaults)) {
        (void)json_object_del(node, "TaggedAddresses");
    }
    json_decref(defaults);
}

/* Removes the nested catalog fields that RaftKV does not store. Adds them to `removed`, which may be NULL, as
 * "Parent.Name". */
static void nested_fields_remove(json_t *object, json_t *removed)
{
    const char *name = NULL;
    json_t *member = NULL;
    void *next = NULL;

    for (size_t i = 0; i < RK_COUNT_OF(nested); i++) {
        json_t *parent = json_object_get(object, nested[i].name);
        json_object_foreach_safe(parent, next, name, member)
        {
            if (!is_among(nested[i].copied, name)) {
                json_t *path = json_sprintf("%s.%s", nested[i].name, name);
                (void)json_object_set(removed, json_string_value(path), member);
                (void)json_object_del(parent, name);
                json_decref(path);
            }
        }
    }
}

/* A warning weight of 0 must be explicit, because an omitted weight is 1. */
static void weights_complete(json_t *service)
{
    json_t *weights = json_object_get(service, "Weights");

    if (json_object_get(weights, "Passing") == NULL) {
        (void)json_object_set_new(service, "Weights",
                                  json_pack("{sisi}", "Passing", 1, "Warning", 1));
    } else if (json_object_get(weights, "Warning") == NULL) {
        (void)json_object_set_new(weights, "Warning", json_integer(0));
    }
}

json_t *object_form_make(enum item_kind kind, const json_t *object)
{
    json_t *form = json_object();

    for (const char *const *name = copied[kind]; *name != NULL; name++) {
        (void)json_object_set_new(form, *name, json_deep_copy(json_object_get(object, *name)));
    }
    list_sort(form, "Policies", "ID");
    list_sort(form, "Roles", "ID");
    list_sort(form, "ServiceIdentities", "ServiceName");
    list_sort(form, "NodeIdentities", "NodeName");
    templates_normalize(form);
    if (kind == ITEM_TOKEN && strcmp(reply_text(form, "AccessorID"), ANONYMOUS_TOKEN_ID) == 0) {
        (void)json_object_del(form, "SecretID");
        (void)json_object_del(form, "CreateTime");
    }
    if (kind == ITEM_TOKEN) {
        (void)json_object_set_new(form, "AccessorID",
                                  lower_case_new(reply_text(form, "AccessorID")));
    }
    if (kind == ITEM_NODE) {
        default_addresses_remove(form);
    }
    nested_fields_remove(form, NULL);
    prune(form);
    if (kind == ITEM_SERVICE) {
        weights_complete(form);
    }
    return form;
}

json_t *object_form_remainder(enum item_kind kind, const json_t *object)
{
    json_t *remainder = json_deep_copy(object);
    const char *name = NULL;
    json_t *member = NULL;
    void *next = NULL;

    prune(remainder);
    nested_fields_remove(remainder, remainder);
    if (kind == ITEM_CHECK && json_object_size(json_object_get(remainder, "Definition")) > 0) {
        (void)json_object_del(remainder, "Type"); /* it follows from the definition */
    }
    json_object_foreach_safe(remainder, next, name, member)
    {
        if (is_among(copied[kind], name) || is_among(bookkeeping, name) ||
            is_among(derived[kind], name)) {
            (void)json_object_del(remainder, name);
        }
    }
    return remainder;
}

static bool member_is_equal(const char *name, const json_t *a, const json_t *b)
{
    const json_t *in_a = json_object_get(a, name);
    const json_t *in_b = json_object_get(b, name);

    if (strcmp(name, "ExpirationTime") == 0) { /* the zone and the precision may differ */
        return time_parse(reply_text(a, name)) == time_parse(reply_text(b, name));
    }
    if (strcmp(name, "Token") == 0 && strcmp(reply_text(b, name), HIDDEN_SECRET) == 0) {
        return in_a != NULL; /* RaftKV shows only whether a prepared query has a token */
    }
    return in_a == in_b || json_equal(in_a, in_b);
}

const char *object_form_difference(enum item_kind kind, const json_t *form, const json_t *object)
{
    json_t *other = object_form_make(kind, object);
    const char *const *name = copied[kind];

    while (*name != NULL && (is_among(uncompared, *name) || member_is_equal(*name, form, other))) {
        name++;
    }
    json_decref(other);
    return *name;
}
