/* The encodings of apps: names, commands, and the rows of snapshots and backups, none of which are trusted. */
#include "apps_fixture.h"
#include "statemachine/access/subjects.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"
#include "support/run.h"

START_TEST(names_are_paths_of_plain_segments)
{
    static const char *const valid[] = {"a", "shop/prod", "A-1_b.c/...", ".a/b."};
    static const char *const invalid[] = {"",     "/",     "/a",  "a/", "a//b",    ".",
                                          "a/..", "a/./b", "a b", "a?", "\xc3\xa4"};
    uint8_t name[SM_APP_NAME_SIZE_MAX + 1];

    for (size_t i = 0; i < sizeof(valid) / sizeof(valid[0]); i++) {
        ck_assert_msg(sm_app_name_is_valid(bytes_of(valid[i])), "%s", valid[i]);
    }
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
        ck_assert_msg(!sm_app_name_is_valid(bytes_of(invalid[i])), "%s", invalid[i]);
    }
    memset(name, 'a', sizeof(name));
    ck_assert(sm_app_name_is_valid((struct rk_bytes){name, SM_APP_NAME_SIZE_MAX}));
    ck_assert(!sm_app_name_is_valid((struct rk_bytes){name, SM_APP_NAME_SIZE_MAX + 1}));
}
END_TEST

/* -- commands -- */

#define ZEROS_14 "0000000000000000000000000000"

static const struct {
    const char *hex;
    const char *shown;
    const char *audited;
} golden[] = {
    {"6e010000"
     "0000000000000000"
     "0161"
     "03776562"
     "00"
     "01"
     "000200662f"
     "00000000"
     "010119000000"
     "3075000060ea0000"
     "01050000000119000000",
     "\"app\":\"a\",\"service\":\"web\",\"layers\":1", "app-set"},
    {"6f010000"
     "0001" ZEROS_14 "0009" ZEROS_14 "02"
     "0161"
     "016e"
     "0169"
     "776879",
     "\"reason\":\"exited\"", "app-report"},
    {"70010000"
     "0161"
     "0200000000000000"
     "0200000000000000"
     "0000000000000000"
     "0000000000000000"
     "001402"
     "00000000"
     "0001" ZEROS_14 "0000000000000000"
     "000000000000"
     "01"
     "000200662f"
     "0100000073"
     "0200000000000000"
     "020000007b7d",
     "{\"app\":\"a\",\"merged_index\":2,\"change\":\"version\"", "app-merged"},
    {"71010000"
     "0161"
     "6300000000000000"
     "0101"
     "0200000003000000"
     "08000000"
     "01000100016e0169",
     "\"verdict\":\"run\",\"to_stable\":0,\"to_candidate\":1", "app-plan"},
    {"72010100"
     "04"
     "0100000000000000"
     "0001" ZEROS_14 "0003" ZEROS_14 "0161",
     "\"action\":\"app-rollback\",\"version\":1", "app-rollback"},
    /* The same commands with the additions of feature level 10. */
    {"6e010000"
     "0000000000000000"
     "0161"
     "0005"
     "03776562"
     "0001000200662f000000000101190000003075000060ea000001050000000119000000",
     "\"service\":\"web\"", "app-set"},
    {"6f010100"
     "0001" ZEROS_14 "0009" ZEROS_14 "020161016e0169776879"
     "0700000000000000",
     "\"reason\":\"exited\"", "app-report"},
    {"70010000"
     "0161"
     "02000000000000000200000000000000"
     "00000000000000000000000000000000"
     "001404"
     "00000000"
     "010100000068",
     "\"merged_index\":2", "app-merged"},
    {"71010000"
     "0161"
     "6300000000000000"
     "0802"
     "0000000000000000"
     "0c000000"
     "07000000016e016905000000",
     "\"verdict\":\"settle\"", "app-plan"},
    {"72010700"
     "04"
     "0100000000000000"
     "0001" ZEROS_14 "0003" ZEROS_14 "0161"
     "01040200662f"
     "0100000073"
     "020000007b7d",
     "\"version\":1", "app-rollback-now"},
};
enum { KINDS_COUNT = 5 };

static struct sm_command release_command(void)
{
    struct rk_buf moves;

    rk_buf_init(&moves, RK_COMMAND_SIZE_MAX);
    sm_move_append(
        &(struct sm_move){
            .kind = SM_MOVE_RELEASE, .node = bytes_of("n"), .service_id = bytes_of("i"), .slot = 5},
        &moves);
    rk_buf_reset(&scratch);
    sm_plan_append(&(struct sm_plan){.name = bytes_of("a"),
                                     .seen_index = 99,
                                     .verdict = SM_PLAN_SETTLE,
                                     .is_stalled = true,
                                     .moves = rk_buf_bytes(&moves)},
                   &scratch);
    rk_buf_done(&moves);
    return (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&scratch)};
}

static struct sm_command golden_command(int number)
{
    const bool is_new = number >= KINDS_COUNT;
    const int which = number % KINDS_COUNT;
    struct sm_app_definition definition = definition_with_policy();

    (void)define("a", "f/");
    struct sm_app_merged merged = merged_of("a", is_new ? SM_APP_KEEP_VERSION : SM_APP_NEW_VERSION);
    if (which == 3) {
        return is_new ? release_command() : choose_command("n", "i");
    }
    if (which == 4) {
        rk_buf_reset(&scratch);
        if (is_new) {
            merged.version.layers.items[0].is_mixed = true;
            sm_app_content_encode(&merged.version, &scratch);
        }
        return (struct sm_command){.type = SM_COMMAND_APP_CONTROL,
                                   .app_control = {.action = SM_APP_ROLLBACK,
                                                   .name = bytes_of("a"),
                                                   .number = 1,
                                                   .is_hurried = is_new,
                                                   .has_expected = true,
                                                   .expected = version_id(1),
                                                   .new_id = version_id(3),
                                                   .version = rk_buf_bytes(&scratch)}};
    }
    if (which == 1) {
        struct sm_command command = report_command("a", "n", "i", 1);
        command.app_report.sequence = is_new ? 7 : 0;
        return command;
    }
    definition.is_service_granted = is_new;
    definition.keeps_order = is_new;
    merged.has_hold = is_new;
    merged.hold = (struct sm_app_hold){.record = bytes_of("h"), .has_held = true};
    return which == 0 ? set_command(&definition) : merged_command(&merged);
}

START_TEST(commands_keep_their_bytes_and_are_shown)
{
    const struct sm_command command = golden_command(_i);
    struct rk_json json;
    struct rk_buf bytes;
    struct rk_buf text;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&text, RK_COMMAND_SIZE_MAX);
    ck_encoded(&command, golden[_i].hex, &bytes);
    sm_subjects_append(rk_buf_bytes(&bytes), &text);
    ck_assert_str_eq((const char *)text.data, golden[_i].audited);
    rk_buf_reset(&text);
    rk_json_init(&json, &text, false);
    sm_command_show(rk_buf_bytes(&bytes), &json);
    rk_buf_append_byte(&text, 0);
    ck_assert_msg(strstr((const char *)text.data, golden[_i].shown) != NULL, "%s", text.data);
    rk_buf_done(&bytes);
    rk_buf_done(&text);
}
END_TEST

/* Whatever decodes after a truncation or a changed byte must leave a state that can be loaded again. */
START_TEST(damaged_command_is_rejected_or_harmless)
{
    static const uint8_t values[] = {0, 1, 3, '/', 0xff};
    struct sm_command command = golden_command(_i);
    struct rk_buf bytes;
    uint32_t rejected = 0;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &bytes);
    for (uint32_t i = 0; i < bytes.size * (sizeof(values) + 1); i++) {
        const uint32_t at = i % (uint32_t)bytes.size;
        const bool truncates = i / bytes.size == sizeof(values);
        const uint8_t original = bytes.data[at];
        bytes.data[at] = truncates || at == 0 ? original : values[i / bytes.size];
        if (sm_command_decode((struct rk_bytes){bytes.data, truncates ? at : (uint32_t)bytes.size},
                              &command) == RK_OK) {
            apps_close();
            apps_open();
            (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                            .feature_level.level = _i < KINDS_COUNT ? 9 : 10});
            (void)define("a", "f/");
            instance_add("n", "i", "web");
            if (_i % KINDS_COUNT >= 3) {
                canary_add("n", "i");
            }
            (void)apply(command);
            replica_reload(&replica);
        } else {
            rejected++;
        }
        bytes.data[at] = original;
    }
    ck_assert_uint_gt(rejected, bytes.size);
    rk_buf_done(&bytes);
}
END_TEST

START_TEST(definition_needs_a_service_and_distinct_layers)
{
    struct sm_app_definition definition = definition_of("a", _i == 0   ? ""
                                                             : _i == 1 ? "x y x"
                                                                       : "x");
    struct rk_buf bytes;

    definition.service.size = _i == 2 ? 0 : definition.service.size;
    ck_assert(sm_app_definition_is_valid(&definition) == (_i == 3));
    struct sm_command command = set_command(&definition);
    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &bytes);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&bytes), &command),
                     _i == 3 ? RK_OK : RK_CORRUPT);
    rk_buf_done(&bytes);
}
END_TEST

/* -- rows -- */

static void fill(void)
{
    (void)define("gone", "x.json");
    (void)undefine("gone");
    (void)define("a", "f/");
    put("f/k", "why");
    instance_add("n", "i", "web");
    canary_add("n", "i");
}

/* Passes the state to `reader`, with `rows` as the record of the apps. */
static enum rk_status image_read(struct sm_image_reader *reader, const struct sm_root *root,
                                 struct rk_bytes rows)
{
    struct sm_image_writer writer;
    enum rk_status status = RK_OK;
    struct rk_buf body;
    uint8_t type = 0;

    sm_image_writer_init(&writer, root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    for (; status == RK_OK && sm_image_write(&writer, &body, &type); rk_buf_reset(&body)) {
        status = sm_image_read(reader, type, type == SM_IMAGE_APPS ? rows : rk_buf_bytes(&body));
    }
    rk_buf_done(&body);
    sm_image_reader_free(reader);
    return status;
}

/* Leaves the record in `scratch`. */
static void rows_write(void)
{
    struct sm_image_writer writer;
    uint8_t type = 0;

    sm_image_writer_init(&writer, now());
    while (type != SM_IMAGE_APPS) {
        rk_buf_reset(&scratch);
        ck_assert(sm_image_write(&writer, &scratch, &type));
    }
}

START_TEST(rows_keep_their_bytes)
{
    fill();
    ck_assert_uint_eq(omap_total(now()->apps.rows).count, 12);
    ck_assert_uint_eq(omap_total(now()->apps.rows).digest, UINT64_C(2670879913665931629));
}
END_TEST

/* The rows are: definition, deletion, layer, rollout, report, assignment, detail, two versions of two rows, and status. */
START_TEST(row_that_others_refer_to_cannot_be_missing)
{
    static const char is_needed[] = "y.y.y..yyyy.";
    struct omap_entry row;

    fill();
    rows_write();
    struct rk_bytes rest = rk_buf_bytes(&scratch);
    size_t start = 0;
    for (int i = 0; i <= _i; i++) {
        start = scratch.size - rest.size;
        ck_assert_int_eq(sm_image_entry_next(&rest, &row), RK_OK);
    }
    memmove(scratch.data + start, rest.data, rest.size);
    scratch.size = start + rest.size;
    ck_assert_int_eq(image_read(sm_image_reader_new(), now(), rk_buf_bytes(&scratch)),
                     is_needed[_i] == 'y' ? RK_CORRUPT : RK_OK);
}
END_TEST

START_TEST(row_of_another_size_is_rejected)
{
    struct omap_entry row;
    uint8_t longer[2 * SM_APP_DETAIL_SIZE_MAX] = {0};

    fill();
    rows_write();
    for (struct rk_bytes rest = rk_buf_bytes(&scratch);
         sm_image_entry_next(&rest, &row) == RK_OK;) {
        const bool is_document = rk_bytes_equal_text(row.value, "{}");
        ck_assert(sm_apps_row_is_legal(&row));
        struct omap_entry other = row;
        rk_bytes_copy(longer, row.value);
        other.value = (struct rk_bytes){longer, sizeof(longer)};
        ck_assert(sm_apps_row_is_legal(&other) == is_document);
        other.value.size = 0;
        ck_assert(sm_apps_row_is_legal(&other) == (*row.key.data == APP_ROW_GONE));
        other = row;
        other.key.size = *row.key.data == APP_ROW_GONE ? 0 : 1;
        ck_assert(!sm_apps_row_is_legal(&other));
    }
}
END_TEST

START_TEST(backup_below_level_9_cannot_have_apps)
{
    fill();
    rows_write();
    struct sm_root root = *now();
    root.feature_level = (uint32_t)_i;
    ck_assert_int_eq(image_read(sm_image_checker_new(), &root, rk_buf_bytes(&scratch)),
                     _i == 9 ? RK_OK : RK_CORRUPT);
}
END_TEST

TEST_SUITE(app_format)
{
    tcase_add_checked_fixture(tcase, apps_open, apps_close);
    tcase_add_test(tcase, names_are_paths_of_plain_segments);
    tcase_add_loop_test(tcase, commands_keep_their_bytes_and_are_shown, 0, 2 * KINDS_COUNT);
    tcase_add_loop_test(tcase, damaged_command_is_rejected_or_harmless, 0, 2 * KINDS_COUNT);
    tcase_add_loop_test(tcase, definition_needs_a_service_and_distinct_layers, 0, 4);
    tcase_add_test(tcase, rows_keep_their_bytes);
    tcase_add_loop_test(tcase, row_that_others_refer_to_cannot_be_missing, 0, 12);
    tcase_add_test(tcase, row_of_another_size_is_rejected);
    tcase_add_loop_test(tcase, backup_below_level_9_cannot_have_apps, 8, 10);
}
