/* profiles.c -- finds the active profiles and selects their documents. As in Spring Boot, conditions do not apply to the
 * settings below spring.profiles. */
#include <stdio.h>

#include "apps/spring/property.h"
#include "base/equal.h"
#include "schema/report.h"
#include "schema/text.h"

#define CONDITION "spring.config.activate"
#define INCLUDE   "spring.profiles.include"
#define DEFAULT   "spring.profiles.default"
#define GROUP     "spring.profiles.group"

enum { PROFILES_MAX = 128, NESTING_MAX = 32, SCAN_STEPS = 16 };

struct profile {
    struct rk_bytes name;
    const struct property *origin;
    bool is_used;
};

struct selection {
    struct merger *merger;
    bool *is_inactive; /* by document */
    /* Copies of the properties below spring.profiles, the latest document first. */
    struct rk_buf controls;
    struct profile profiles[PROFILES_MAX];
    uint32_t count;
    bool has_conditions;
};

static bool is_below(const struct property *property, const char *prefix)
{
    struct rk_bytes rest = property->name;

    return spring_name_take(&rest, prefix);
}

/* Whether the property is the list `name` or one of its items. `key`, if not empty, selects an entry of the map `name`. */
static bool is_of_entry(const struct property *property, const char *name, struct rk_bytes key)
{
    struct rk_bytes rest = property->name;
    struct spring_part part;

    if (!spring_name_take(&rest, name)) {
        return false;
    }
    while (key.size > 0) {
        if (!spring_part_take(&rest, &part) || !rk_bytes_has_prefix(key, part.text)) {
            return false;
        }
        key = (struct rk_bytes){key.data + part.text.size, key.size - part.text.size};
        if (key.size > 0 && !text_take(&key, ".")) {
            return false;
        }
    }
    return !spring_part_take(&rest, &part) || (part.index != SPRING_NO_INDEX && rest.size == 0);
}

static bool is_of(const struct property *property, const char *name)
{
    return is_of_entry(property, name, rk_bytes_of(""));
}

/* ---- the active profiles ---- */

/* Takes a name, which ends at an operator or a placeholder. Maven replaces a name such as @profile@ during the build. */
static struct rk_bytes name_take(struct rk_bytes *text)
{
    struct rk_bytes name = {text->data, 0};

    while (name.size < text->size && name.data[name.size] > ' ' && name.data[0] != '@' &&
           strchr("!&|()${}", name.data[name.size]) == NULL) {
        name.size++;
    }
    *text = (struct rk_bytes){text->data + name.size, text->size - name.size};
    return name;
}

static struct profile *profile_find(struct selection *it, struct rk_bytes name)
{
    if (!schema_budget_spend(&it->merger->trial->budget,
                             SCAN_STEPS + (uint64_t)it->count * (1 + name.size / 64))) {
        return NULL;
    }
    for (uint32_t i = 0; i < it->count; i++) {
        if (rk_bytes_equal(it->profiles[i].name, name)) {
            return &it->profiles[i];
        }
    }
    return NULL;
}

static bool names_activate(struct selection *it, const struct property *origin)
{
    for (struct rk_bytes list = spring_trim(origin->value.text); list.size > 0;) {
        struct rk_bytes item = spring_item_take(&list);
        const struct rk_bytes name = name_take(&item);
        if (name.size == 0 || item.size > 0) {
            return property_fail(it->merger, origin,
                                 "expected comma-separated names of profiles, without "
                                 "placeholders; the app's --profile overrides " SPRING_ACTIVE);
        }
        if (profile_find(it, name) != NULL) {
            continue;
        }
        if (!merger_spend(it->merger, 0)) {
            return false;
        }
        if (it->count == PROFILES_MAX) {
            return property_fail(it->merger, origin, "more than 128 profiles are active");
        }
        it->profiles[it->count++] = (struct profile){.name = name, .origin = origin};
    }
    return true;
}

/* Activates the list of the latest document that has it, or the includes of all documents. Counts the documents. */
static bool list_activate(struct selection *it, const char *name, struct rk_bytes key,
                          uint32_t *ret_count)
{
    const struct property *controls = (const void *)it->controls.data;
    uint32_t document = 0;

    *ret_count = 0;
    for (size_t i = 0; i < it->controls.size / sizeof(*controls); i++) {
        if (!merger_spend(it->merger, SCAN_STEPS + controls[i].name.size)) {
            return false;
        }
        if (!is_of_entry(&controls[i], name, key)) {
            continue;
        }
        *ret_count += controls[i].document != document;
        document = controls[i].document;
        if ((*ret_count == 1 || strcmp(name, INCLUDE) == 0) && !names_activate(it, &controls[i])) {
            return false;
        }
    }
    return true;
}

bool spring_joins_layers(struct rk_bytes name)
{
    return spring_name_take(&name, INCLUDE) || spring_name_take(&name, SPRING_IMPORT);
}

/* The merged document has a single list of includes, which must name those of all documents. */
static bool includes_activate(struct selection *it)
{
    char name[sizeof(INCLUDE "[4294967295]")];
    uint32_t documents_count = 0;
    bool is_added = list_activate(it, INCLUDE, rk_bytes_of(""), &documents_count);

    for (uint32_t i = 0; is_added && documents_count > 1 && i < it->count; i++) {
        struct property item = *it->profiles[i].origin;
        (void)snprintf(name, sizeof(name), INCLUDE "[%u]", i);
        item.name = rk_bytes_of(name);
        item.value.kind = DOCUMENT_STRING;
        item.value.text = it->profiles[i].name;
        is_added = property_add(it->merger, item);
    }
    return is_added;
}

static bool profiles_activate(struct selection *it, const struct property *chosen)
{
    uint32_t count = 0;

    if (!includes_activate(it) ||
        !(chosen->value.text.size > 0
              ? names_activate(it, chosen) && property_add(it->merger, *chosen)
              : list_activate(it, SPRING_ACTIVE, rk_bytes_of(""), &count)) ||
        (it->count == 0 && !list_activate(it, DEFAULT, rk_bytes_of(""), &count))) {
        return false;
    }
    if (it->count == 0 && count == 0) {
        it->profiles[it->count++].name = rk_bytes_of("default");
    }
    for (uint32_t i = 0; i < it->count; i++) {
        if (!list_activate(it, GROUP, it->profiles[i].name, &count)) {
            return false;
        }
        it->profiles[i].is_used = count > 0;
    }
    return true;
}

/* ---- conditions ---- */

struct expression {
    struct selection *selection;
    struct rk_bytes rest;
    bool is_malformed;
};

static bool token_take(struct expression *in, const char *token)
{
    in->rest = spring_trim(in->rest);
    return text_take(&in->rest, token);
}

static bool expression_evaluate(struct expression *in, uint32_t depth);

static bool operand_evaluate(struct expression *in, uint32_t depth)
{
    if (depth < NESTING_MAX && token_take(in, "!")) {
        return !operand_evaluate(in, depth + 1);
    }
    if (depth < NESTING_MAX && token_take(in, "(")) {
        const bool is_true = expression_evaluate(in, depth + 1);
        in->is_malformed |= !token_take(in, ")");
        return is_true;
    }
    const struct rk_bytes name = name_take(&in->rest);
    struct profile *profile = profile_find(in->selection, name);
    /* A pasted no-break space would become part of the name, which then matches nothing. */
    in->is_malformed |= name.size == 0 || memmem(name.data, name.size, "\u00a0", 2) != NULL;
    if (profile != NULL) {
        profile->is_used = true;
    }
    return profile != NULL;
}

/* Spring gives & no precedence over |, so an expression has only one of them. */
static bool expression_evaluate(struct expression *in, uint32_t depth)
{
    bool is_true = operand_evaluate(in, depth);
    const bool needs_all = rk_bytes_has_prefix(spring_trim(in->rest), rk_bytes_of("&"));

    while (token_take(in, needs_all ? "&" : "|")) {
        const bool is_next_true = operand_evaluate(in, depth);
        is_true = needs_all ? is_true && is_next_true : is_true || is_next_true;
    }
    return is_true;
}

static bool condition_evaluate(struct selection *it, const struct property *condition)
{
    for (struct rk_bytes list = condition->value.text; list.size > 0;) {
        struct expression in = {.selection = it, .rest = spring_item_take(&list)};
        if (expression_evaluate(&in, 0)) {
            it->is_inactive[condition->document] = false;
        }
        if (in.is_malformed || in.rest.size > 0) {
            return property_fail(it->merger, condition,
                                 "expected a profile expression such as `prod & (eu | !test)`, "
                                 "with ordinary spaces and "
                                 "without placeholders");
        }
    }
    return merger_spend(it->merger, 0);
}

/* ---- documents ---- */

static bool document_examine(struct selection *it, const struct property *first,
                             const struct property *end)
{
    bool is_conditional = false;

    for (const struct property *at = first; at < end; at++) {
        if (!is_below(at, CONDITION) || at->value.text.size == 0) {
            continue;
        }
        if (!is_of(at, CONDITION ".on-profile")) {
            return property_fail(it->merger, at,
                                 "the only supported condition is " CONDITION ".on-profile");
        }
        is_conditional = it->has_conditions = true;
        it->is_inactive[at->document] = true;
    }
    for (const struct property *at = first; at < end; at++) {
        if (!is_below(at, "spring.profiles")) {
            continue;
        }
        if (is_of(at, "spring.profiles")) {
            return property_fail(it->merger, at,
                                 "Spring Boot has replaced spring.profiles with " CONDITION
                                 ".on-profile");
        }
        if (is_conditional && is_of(at, INCLUDE)) {
            return property_fail(it->merger, at,
                                 "a document with a condition cannot include profiles; use " GROUP);
        }
        if (is_conditional) {
            property_warn(it->merger, at,
                          "as in Spring Boot, this applies whatever the document's condition; move "
                          "it to a document without one");
        }
        rk_buf_append(&it->controls, at, sizeof(*at));
    }
    return true;
}

static bool documents_examine(struct selection *it)
{
    const struct property *all = properties_of(it->merger);

    for (size_t end = properties_count(it->merger), first = end; end > 0; end = first) {
        while (first > 0 && all[first - 1].document == all[end - 1].document) {
            first--;
        }
        if (!document_examine(it, all + first, all + end)) {
            return false;
        }
    }
    return true;
}

static bool documents_select(struct selection *it)
{
    struct property *all = properties_of(it->merger);
    const size_t count = properties_count(it->merger);
    size_t kept_count = 0;

    for (size_t i = 0; i < count; i++) {
        all[i].is_conditional = it->is_inactive[all[i].document];
    }
    for (size_t i = 0; i < count; i++) {
        if (is_below(&all[i], CONDITION) && !condition_evaluate(it, &all[i])) {
            return false;
        }
    }
    for (size_t i = 0; i < count; i++) {
        const struct property property = all[i];
        if ((it->is_inactive[property.document] && !is_below(&property, "spring.profiles")) ||
            is_below(&property, CONDITION)) {
            continue;
        }
        all[kept_count++] = property;
    }
    it->merger->properties.size = kept_count * sizeof(*all);
    return true;
}

/* A profile may exist only for @Profile beans or for a file such as application-prod.yml. A misspelling is likely only
 * if the layers have conditions. */
static void unused_warn(const struct selection *it, const struct profile *profile)
{
    const struct sm_app_layers *layers = &it->merger->definition->layers;
    bool is_used = profile->is_used || !it->has_conditions;
    char message[192];

    for (uint32_t i = 0; !is_used && i < layers->count; i++) {
        const struct rk_bytes layer = layers->items[i].name;
        is_used = memmem(layer.data, layer.size, profile->name.data, profile->name.size) != NULL;
    }
    if (!is_used) {
        (void)snprintf(message, sizeof(message),
                       "the profile %s selects no document; check its spelling",
                       excerpt_of(profile->name).text);
        property_warn(it->merger, profile->origin, message);
    }
}

bool spring_profiles_apply(struct merger *merger)
{
    const struct property chosen = {
        .name = rk_bytes_of(SPRING_ACTIVE),
        .key = rk_bytes_of(""),
        .value = {.kind = DOCUMENT_STRING, .text = merger->definition->profile},
        .layer = SM_APP_LAYERS_MAX};
    struct selection it = {.merger = merger};

    merger->documents_count++; /* for the properties that are added here */
    const size_t size = (merger->documents_count + 1) * sizeof(*it.is_inactive);
    it.is_inactive = memset(arena_alloc(&merger->arena, size), 0, size);
    rk_buf_init(&it.controls, SIZE_MAX);
    const bool is_applied =
        documents_examine(&it) && profiles_activate(&it, &chosen) && documents_select(&it);
    for (uint32_t i = 0; is_applied && i < it.count; i++) {
        if (it.profiles[i].origin == &chosen) {
            unused_warn(&it, &it.profiles[i]);
        }
    }
    rk_buf_done(&it.controls);
    return is_applied;
}
