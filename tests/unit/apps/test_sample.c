/* The check of a write with a sample of each large folder, compared with merging all keys. */
#include "apps/sample.h"

#include "apps/folder_bound.h"
#include "support/sm_commands.h"
#include "unit/apps/apps_fixture.h"

enum {
    SEEDS = 6,
    ROUNDS = 40,
    STEPS = 12,
    FILLERS = APP_SAMPLE_KEYS + 40,
    CHANGES_MAX = 3,
    TEXT_SIZE = 64
};

static struct {
    struct sm *sm;
    raft_index index;
    uint64_t random;
    struct sm_app_definition definition;
    struct rk_buf text;
} model;

static void setup(void)
{
    memset(&model, 0, sizeof(model));
    model.sm = sm_new();
    rk_buf_init(&model.text, SIZE_MAX);
}

static void teardown(void)
{
    rk_buf_done(&model.text);
    sm_free(model.sm);
}

static uint32_t draw(uint32_t count)
{
    model.random = model.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(model.random >> 33) % count;
}

#define DRAW(array) (array)[draw((uint32_t)COUNT(array))]

static void apply(const struct app_change *change)
{
    struct sm_command command = {.type = SM_COMMAND_KV_PUT,
                                 .put = {.key = change->key, .value = change->value}};

    if (change->is_prefix) {
        command = (struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX,
                                      .delete_prefix = {change->key}};
    } else if (change->is_deletion) {
        command = (struct sm_command){.type = SM_COMMAND_KV_DELETE, .delete = {.key = change->key}};
    }
    (void)sm_do_at(model.sm, &(struct sm_place){.term = 1, .index = ++model.index}, &command);
}

static void store(const char *key, const char *value)
{
    apply(&(struct app_change){.key = bytes_of(key), .value = bytes_of(value)});
}

static void numbered_store(const char *prefix, uint32_t number, const char *value)
{
    char key[TEXT_SIZE];

    (void)snprintf(key, sizeof(key), "%s%04u", prefix, number);
    store(key, value);
}

static void layer_add(const char *name)
{
    struct sm_app_layers *layers = &model.definition.layers;

    layers->items[layers->count++] =
        (struct sm_app_layer){.name = bytes_of(name), .is_optional = true};
}

/* These sort first, so the sample has none of the other keys. */
static void fillers_store(const char *prefix, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        numbered_store(prefix, i, "f");
    }
}

static enum sm_app_fault whole_fault(const struct app_changes *changes)
{
    const struct sm_root root = sm_view(model.sm);
    struct app_trial trial = {.root = &root, .changes = changes, .budget = {APP_MERGE_STEPS}};
    struct app_merge merge;

    app_merge_try(&trial, &model.definition, &merge);
    const enum sm_app_fault fault = merge.fault;
    app_merge_done(&merge);
    return fault;
}

static bool sample_merges(const struct app_changes *changes, int64_t *ret_steps)
{
    const struct sm_root root = sm_view(model.sm);
    struct app_trial trial = {.root = &root, .budget = {APP_MERGE_STEPS}};
    const bool merges = app_sample_merges(&trial, changes, &model.definition);

    *ret_steps = APP_MERGE_STEPS - trial.budget.steps;
    ck_assert(merges || *ret_steps == 0);
    return merges;
}

/* ---- random schemas and writes ---- */

static const char *const names[] = {"a", "b", "c"};

/* Each @ stands for a subschema, and each ? for a name. */
static void schema_append(uint32_t depth)
{
    static const char *const leaves[] = {"true",
                                         "true",
                                         "false",
                                         "{type: integer}",
                                         "{type: object}",
                                         "{type: [string, object]}",
                                         "{type: [integer, object]}",
                                         "{required: [?]}",
                                         "{maxProperties: 1}",
                                         "{maxProperties: 2}",
                                         "{minProperties: 2}",
                                         "{maxLength: 1}",
                                         "{not: {const: {?: x}}}",
                                         "{dependentRequired: {?: [?]}}",
                                         "{propertyNames: {not: {const: ?}}}",
                                         "{not: {required: [?, ?]}}"};
    static const char *const branches[] = {
        "{properties: {?: @}}",
        "{properties: {a: @, b: @, c: @}}",
        "{properties: {a: @, b: @, c: @}}",
        "{properties: {'0': true, ?: @}, additionalProperties: @}",
        "{patternProperties: {'^[ab]': @}}",
        "{patternProperties: {'^[0?]': true}, additionalProperties: @}",
        "{allOf: [@, @]}",
        "{anyOf: [@, @]}",
        "{oneOf: [@, @]}",
        "{not: @}",
        "{if: @, then: @, else: @}",
        "{if: {required: [?]}, then: @}",
        "{dependentSchemas: {?: @}}",
        "{properties: {?: {$ref: '#'}}, allOf: [@]}",
        "{properties: {'0': true}, allOf: [@], unevaluatedProperties: @}"};

    for (const char *at = depth == 0 || draw(5) == 0 ? DRAW(leaves) : DRAW(branches); *at != '\0';
         at++) {
        if (*at == '@') {
            schema_append(depth - 1);
        } else {
            rk_buf_append_byte(&model.text, (uint8_t)(*at == '?' ? *DRAW(names) : *at));
        }
    }
}

static struct app_change change_draw(char key[TEXT_SIZE])
{
    static const char *const folders[] = {"low/", "low/", "high/", "high/", "small/"};
    static const char *const values[] = {
        "1", "1", "x", "x", "long", "{\"a\":1}", "{\"a\":\"x\",\"b\":1}", "{}"};
    static const char *const files[] = {
        "{}", "{}", "a: 1", "a: null", "a:", "a: {b: null}", "b: {a: x, c: 1}", "c: {a: {b: }}"};
    const uint32_t kind = draw(20);
    size_t size = (size_t)snprintf(key, TEXT_SIZE, "%s%s", DRAW(folders), DRAW(names));

    if (kind == 0) {
        return (struct app_change){.key = bytes_of(draw(2) == 0 ? "base.yaml" : "file.yaml"),
                                   .value = bytes_of(DRAW(files))};
    }
    for (uint32_t depth = draw(3); depth > 0; depth--) {
        size += (size_t)snprintf(key + size, TEXT_SIZE - size, "/%s", DRAW(names));
    }
    if (kind == 1) {
        (void)snprintf(key + size, TEXT_SIZE - size, "/");
        return (struct app_change){.key = bytes_of(key), .value = bytes_of("")};
    }
    return (struct app_change){.key = bytes_of(key),
                               .value = bytes_of(DRAW(values)),
                               .is_deletion = kind < 5,
                               .is_prefix = kind == 2};
}

/* Changes the schema, and half of the time removes all settings. The keys then have to satisfy it by chance. */
static void round_begin(void)
{
    static const char *const prefixes[] = {"low/a",  "low/b",  "low/c",  "high/a",
                                           "high/b", "high/c", "small/", "file"};
    bool is_valid = false;

    for (uint32_t tries = 0; !is_valid; tries++) {
        for (int i = draw(2) == 0 || tries > 2 ? 0 : COUNT(prefixes); i < COUNT(prefixes); i++) {
            apply(&(struct app_change){
                .key = bytes_of(prefixes[i]), .is_deletion = true, .is_prefix = true});
        }
        rk_buf_reset(&model.text);
        if (draw(10) > 0) {
            schema_append(3);
        }
        model.definition.schema = rk_buf_bytes(&model.text);
        is_valid = whole_fault(NULL) == SM_APP_OK;
    }
}

START_TEST(sample_accepts_no_write_that_breaks_the_app)
{
    uint32_t accepted_count = 0;
    uint32_t refused_count = 0;

    model.random = (uint64_t)_i;
    layer_add("base.yaml");
    layer_add("low/");
    layer_add(_i % 2 == 0 ? "file.yaml" : "small/");
    layer_add("high/");
    layer_add(_i % 2 == 0 ? "small/" : "file.yaml");
    fillers_store("low/0/", FILLERS);
    fillers_store("high/0/", _i % 3 == 0 ? 0 : FILLERS);
    for (uint32_t step = 0; step < ROUNDS * STEPS; step++) {
        const uint32_t count = draw(3) == 0 ? CHANGES_MAX : 1;
        char keys[CHANGES_MAX][TEXT_SIZE];
        struct app_change list[CHANGES_MAX];
        struct app_changes changes;
        int64_t steps = 0;

        if (step % STEPS == 0) {
            round_begin();
        }
        app_changes_init(&changes);
        for (uint32_t i = 0; i < count; i++) {
            list[i] = change_draw(keys[i]);
            app_changes_add(&changes, list[i]);
        }
        app_changes_seal(&changes);
        const bool is_valid = whole_fault(&changes) == SM_APP_OK;
        const bool is_accepted = sample_merges(&changes, &steps);
        ck_assert_msg(is_valid || !is_accepted, "step %u: %.*s with the schema %.*s", step,
                      (int)list[0].key.size, list[0].key.data, (int)model.text.size,
                      model.text.data);
        for (uint32_t i = 0; is_valid && i < count; i++) {
            apply(&list[i]);
        }
        accepted_count += is_accepted;
        refused_count += !is_valid;
        app_changes_done(&changes);
    }
    ck_assert_uint_gt(accepted_count, ROUNDS);
    ck_assert_uint_gt(refused_count, ROUNDS);
}
END_TEST

/* ---- single writes ---- */

/* Returns the steps that the sample took, or 0 if it did not accept the write. */
static int64_t write_try(const char *key, const char *value)
{
    struct app_changes changes;
    int64_t steps = 0;

    app_changes_init(&changes);
    app_changes_add(&changes, (struct app_change){.key = bytes_of(key), .value = bytes_of(value)});
    app_changes_seal(&changes);
    (void)sample_merges(&changes, &steps);
    app_changes_done(&changes);
    return steps;
}

/* The keys of each case are valid until the last one is written. They follow the fillers, so a sample does not have them. */
static const struct {
    const char *schema;
    const char *keys[4][2]; /* a value of NULL deletes the key */
} traps[] = {
    {"{properties: {a: {type: object, required: [b]}}}",
     {{"base.yaml", "a: {b: 1}"}, {"low/a", "{\"b\":1}"}, {"high/a/c", "1"}}},
    {"{properties: {a: {required: [b]}}}", {{"high/a/", ""}, {"high/a/d/", ""}, {"high/a/c", "1"}}},
    {"{properties: {a: {type: integer}}}",
     {{"base.yaml", "a: 1"}, {"low/a", "x"}, {"high/a", "1"}, {"high/a", NULL}}},
    {"{maxProperties: 2}", {{"low/a", "1"}, {"low/b", "1"}}},
    {"{properties: {a: {maxProperties: 1}}}", {{"low/a/b", "1"}, {"high/a/c", "1"}}},
};

START_TEST(sample_does_not_overlook_the_keys_that_it_leaves_out)
{
    const char *const(*keys)[2] = traps[_i].keys;
    struct app_changes changes;
    int64_t steps = 0;

    layer_add("base.yaml");
    layer_add("low/");
    layer_add("high/");
    fillers_store("low/0/", FILLERS);
    fillers_store("high/0/", FILLERS);
    model.definition.schema = bytes_of(traps[_i].schema);
    for (int i = 1; i < COUNT(traps[_i].keys) && keys[1][0] != NULL; i++, keys++) {
        store(keys[0][0], keys[0][1]);
    }
    app_changes_init(&changes);
    app_changes_add(&changes,
                    (struct app_change){.key = bytes_of(keys[0][0]),
                                        .value = bytes_of(keys[0][1] != NULL ? keys[0][1] : ""),
                                        .is_deletion = keys[0][1] == NULL});
    app_changes_seal(&changes);
    ck_assert_int_eq(whole_fault(NULL), SM_APP_OK);
    ck_assert_int_eq(whole_fault(&changes), SM_APP_SCHEMA);
    ck_assert(!sample_merges(&changes, &steps));
    app_changes_done(&changes);
}
END_TEST

static const char *const common_schemas[] = {
    "",
    "{type: object}",
    "{required: [z], additionalProperties: {type: object, minProperties: 1, additionalProperties: "
    "{type: integer}}}",
    "{$ref: '#/$defs/a', $defs: {a: {properties: {z: {maxProperties: 9000, propertyNames: "
    "{maxLength: 9}}}}}}",
    "{if: {required: [tls]}, then: {required: [key]}, patternProperties: {'^z': "
    "{additionalProperties: {type: integer}}}}",
};

START_TEST(work_of_a_write_does_not_grow_with_the_folder)
{
    int64_t steps[2];
    uint32_t count = 0;

    layer_add("big/");
    model.definition.schema = bytes_of(common_schemas[_i]);
    for (uint32_t i = 0; i < 2; i++) {
        while (count < (i == 0 ? 300 : 3000)) {
            numbered_store("big/z/k", count++, "1");
        }
        ck_assert_int_gt(write_try("big/z/new", "1"), 0);
        numbered_store("big/z/k", count++, "1");
        store("big/z/k0200", i == 0 ? "2" : "3");
        apply(&(struct app_change){.key = bytes_of(i == 0 ? "big/z/k0201" : "big/z/k0202"),
                                   .is_deletion = true});
        steps[i] = write_try("big/z/new", "1");
    }
    ck_assert_int_gt(steps[0], 0);
    ck_assert_int_eq(steps[1], steps[0]);
}
END_TEST

/* Each fills a limit with far fewer stored bytes. The value is `first`, 1,000 times `repeated`, and `last`. */
static const struct {
    uint32_t name_size;
    const char *first;
    const char *repeated;
    const char *last;
} expansions[] = {
    {1, "", "\x01", ""},
    {1, "", "\"\"\n\n", ""},
    {1, "[\"", "\\b", "\"]"},
    {400, "[", "0,", "0]"},
};

/* Odd runs replace small values, so that the remembered size of the folder is outdated. */
START_TEST(sample_leaves_the_limits_to_the_whole_merge)
{
    const int name_size = (int)expansions[_i / 2].name_size;
    uint32_t count = 0;
    char key[512];

    layer_add("big/");
    fillers_store("big/0/", FILLERS);
    model.definition.schema = bytes_of(
        *expansions[_i / 2].first == '[' ? "{patternProperties: {'^z': {type: array}}}" : "{}");
    rk_buf_append_text(&model.text, expansions[_i / 2].first);
    for (uint32_t i = 0; i < 1000; i++) {
        rk_buf_append_text(&model.text, expansions[_i / 2].repeated);
    }
    rk_buf_printf(&model.text, "%s%c", expansions[_i / 2].last, '\0');
    for (;; count++) {
        (void)snprintf(key, sizeof(key), "big/z%0*u", name_size, count);
        if (_i % 2 == 1) {
            store(key, "[]");
        }
        if (write_try(key, (const char *)model.text.data) == 0) {
            break;
        }
        store(key, (const char *)model.text.data);
    }
    ck_assert_uint_gt(count, 1);
    ck_assert_int_eq(whole_fault(NULL), SM_APP_OK);
    apply(&(struct app_change){.key = bytes_of("big/z"), .is_deletion = true, .is_prefix = true});
    ck_assert_int_gt(write_try(key, (const char *)model.text.data), 0);
}
END_TEST

/* A restore replaces the state machine, and its keys may be older than the remembered size. */
START_TEST(size_of_a_folder_is_not_taken_from_another_state)
{
    static char value[SM_APP_DOCUMENT_SIZE_MAX / 2];

    layer_add("big/");
    fillers_store("big/0/", FILLERS);
    ck_assert_int_gt(write_try("big/new", "1"), 0);
    sm_free(model.sm);
    model.sm = sm_new();
    model.index = 0;
    sm_continue(model.sm, FILLERS);
    memset(value, '"', sizeof(value) - 1); /* twice as long in the document */
    store("big/z", value);
    fillers_store("big/0/", FILLERS);
    ck_assert_int_eq(write_try("big/new", "1"), 0);
}
END_TEST

static int64_t bound_steps(bool is_tight)
{
    const struct sm_root root = sm_view(model.sm);
    struct schema_budget budget = {APP_MERGE_STEPS};

    app_folder_bound_add(&root, bytes_of("once/"), is_tight, &budget,
                         &(struct app_folder_bound){.document_size = 0});
    return APP_MERGE_STEPS - budget.steps;
}

START_TEST(tight_bound_reads_a_folder_again_only_after_a_write)
{
    fillers_store("once/", FILLERS);
    const int64_t whole_steps = bound_steps(false);
    ck_assert_int_eq(bound_steps(true), 0);
    numbered_store("once/", 0, "g");
    ck_assert_int_lt(bound_steps(false), whole_steps);
    ck_assert_int_eq(bound_steps(true), whole_steps);
}
END_TEST

TEST_SUITE(sample)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, sample_accepts_no_write_that_breaks_the_app, 0, SEEDS);
    tcase_add_loop_test(tcase, sample_does_not_overlook_the_keys_that_it_leaves_out, 0,
                        COUNT(traps));
    tcase_add_loop_test(tcase, work_of_a_write_does_not_grow_with_the_folder, 0,
                        COUNT(common_schemas));
    tcase_add_loop_test(tcase, sample_leaves_the_limits_to_the_whole_merge, 0,
                        2 * COUNT(expansions));
    tcase_add_test(tcase, size_of_a_folder_is_not_taken_from_another_state);
    tcase_add_test(tcase, tight_bound_reads_a_folder_again_only_after_a_write);
}
