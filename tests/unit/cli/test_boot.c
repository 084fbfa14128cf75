/* The notes by which a proxy's check names its machine. */
#include <check.h>

#include "base/array.h"
#include "cli/boot.h"
#include "support/run.h"

#define ID "0b0e9f0c-8d5e-4c55-9a53-6f1f0c1d2e3f"

static const struct {
    const char *text;
    struct boot_notes notes;
} rows[] = {
    {"10.0.0.1 via 192.0.2.1, boot " ID ", network 4026531840. cookie 7.",
     {"10.0.0.1", "192.0.2.1", {true, ID, 4026531840, 7}}},
    {"fd00::1 via fd00::1, boot " ID ", network 18446744073709551615. cookie 18446744073709551615.",
     {"fd00::1", "fd00::1", {true, ID, UINT64_MAX, UINT64_MAX}}},
    {"10.0.0.1 via 10.0.0.1, boot a, network 1.", {"10.0.0.1", "10.0.0.1", {true, "a", 1, 0}}},
    {" via , boot , network 0.", {"", "", {true, "", 0, 0}}}, /* without /proc */
    {"", {"", "", {false, "", 0, 0}}},
    {"Set by hand", {"", "", {false, "", 0, 0}}},
    {"a via b, boot c, network 1", {"a", "b", {false, "", 0, 0}}},
    {"a via b, boot c, network x.", {"a", "b", {false, "", 0, 0}}},
    {"a via b, boot c, network 1. cookie 7. More.", {"a", "b", {false, "", 0, 0}}},
    {"a via b, boot " ID ID ", network 1.", {"a", "b", {false, "", 0, 0}}},
    {ID ID " via b, boot c, network 1.", {"", "", {false, "", 0, 0}}},
};

START_TEST(notes_are_read_and_written_byte_for_byte)
{
    const struct boot_notes notes = boot_notes_parse(rows[_i].text);
    const struct boot_notes *expected = &rows[_i].notes;
    char text[BOOT_NOTES_SIZE];

    ck_assert_str_eq(notes.local, expected->local);
    ck_assert_str_eq(notes.source, expected->source);
    ck_assert(boot_equal(notes.boot, expected->boot) == expected->boot.is_known);
    if (expected->boot.is_known) {
        boot_notes_format(&notes, text);
        ck_assert_str_eq(text, rows[_i].text);
    }
}
END_TEST

START_TEST(this_boot_is_found_in_its_own_notes)
{
    struct boot_notes own = {"10.0.0.1", "10.0.0.1", boot_read()};
    char text[BOOT_NOTES_SIZE];

    boot_notes_format(&own, text);
    ck_assert(boot_equal(boot_notes_parse(text).boot, own.boot));
    own.boot.inode++;
    ck_assert(!boot_equal(boot_notes_parse(text).boot, own.boot));
}
END_TEST

TEST_SUITE(boot)
{
    tcase_add_loop_test(tcase, notes_are_read_and_written_byte_for_byte, 0, (int)RK_COUNT_OF(rows));
    tcase_add_test(tcase, this_boot_is_found_in_its_own_notes);
}
